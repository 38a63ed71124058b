// What holds a pod's namespaces: waits, and buries what is left to it.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

static void End(int signal) {
  (void)signal;
  _exit(0);
}

static void Bury(int signal) {
  (void)signal;
  while (waitpid(-1, 0, WNOHANG) > 0) {
  }
}

int main(int argc, char** argv) {
  (void)argv;
  if (argc > 1) return 0;  // the health check of `kubeadm upgrade` runs `/pause -v`
  signal(SIGINT, End);
  signal(SIGTERM, End);
  signal(SIGCHLD, Bury);
  while (1) pause();
}
