// Makes this process give way to etcd when CPU time, disk time or memory is scarce. All of this is
// best effort and needs no privileges.
#pragma once

#include <functional>

#include "exporter/base/result.h"

namespace warden {

// Runs `work` at a low CPU and I/O priority, and waits for it. It gets a thread of its own, because
// an unprivileged thread cannot raise its CPU priority again.
//
// The threads and programs that `work` starts inherit the priority. It must therefore not call gRPC
// or wake a Background: either can start a shared thread that later serves scrapes.
void RunAtLowPriority(const std::function<void()>& work);

// Lowers only the I/O priority of the calling thread, for the lifetime of the object.
class LowIoPriority {
 public:
  LowIoPriority();
  ~LowIoPriority();
  LowIoPriority(const LowIoPriority&) = delete;
  LowIoPriority& operator=(const LowIoPriority&) = delete;

 private:
  const long before_;
};

// Makes this process and its children the first choice of the kernel's OOM killer. A pod cannot ask
// for this in its manifest, and the kubelet protects a node-critical pod as much as etcd.
Status VolunteerForOomKill();

}  // namespace warden
