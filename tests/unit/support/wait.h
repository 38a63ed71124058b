// Waits for another thread, with a deadline.
#pragma once

#include <chrono>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <thread>

namespace warden::testing {

// Aborts if the condition still holds after two minutes. Merely failing the test would not end it,
// because its fixture then joins the thread that is stuck.
inline void WaitWhile(const std::function<bool()>& condition, const char* file = __builtin_FILE(),
                      int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (condition()) {
    if (std::chrono::steady_clock::now() > deadline) {
      std::cerr << file << ":" << line << ": still waiting after two minutes\n";
      std::abort();
    }
    std::this_thread::yield();
  }
}

}  // namespace warden::testing
