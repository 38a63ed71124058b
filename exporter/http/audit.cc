#include "exporter/http/audit.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/http/auth.h"

namespace warden::http {
namespace {

constexpr std::size_t kNameBytesMax = 128;
constexpr std::size_t kPathBytesMax = 256;

bool IsRefusal(const Response& response) {
  return response.code == 401 || response.code == 403 || response.code == 429;
}

bool IsAction(const Request& request, const Response& response) {
  return request.method != "GET" && request.method != "HEAD" && response.code < 400;
}

// Returns the user who has logged in, otherwise the user name that the request claims.
std::string NameIn(const Request& request) {
  if (!request.user.empty()) return request.user;
  const std::optional<Credentials> credentials = ParseBasicAuth(request);
  return credentials ? credentials->user : "";
}

}  // namespace

void Audit::Note(const Request& request, const Response& response, SteadyTime now) {
  const bool is_refusal = IsRefusal(response);
  if (!is_refusal && !IsAction(request, response)) return;
  std::uint64_t left_out = 0;
  if (!TakeLine(request.client, is_refusal, now, left_out)) return;
  const std::string user = ToSingleLine(is_refusal ? NameIn(request) : request.user, kNameBytesMax);
  const std::string path = ToSingleLine(request.path, kPathBytesMax);
  if (is_refusal) {
    log_.Log(LogLevel::kWarn, "request refused",
             {{"client", request.client},
              {"user", user},
              {"method", request.method},
              {"path", path},
              {"code", response.code},
              {"reason", response.refusal},
              {"suppressed_lines", left_out}});
  } else {
    log_.Log(LogLevel::kInfo, "request completed",
             {{"client", request.client},
              {"user", user},
              {"method", request.method},
              {"path", path},
              {"code", response.code},
              {"suppressed_lines", left_out}});
  }
}

bool Audit::TakeLine(const std::string& client, bool is_refusal, SteadyTime now,
                     std::uint64_t& left_out) {
  std::string name = (is_refusal ? "refused " : "acted ") + client;
  MutexLock lock(mutex_);
  if (accounts_.size() >= kClientsMax && !accounts_.contains(name)) {
    std::erase_if(accounts_, [&](const auto& each) {
      return each.second.settled <= now && each.second.left_out == 0;
    });
    if (accounts_.size() >= kClientsMax) name = is_refusal ? "refused" : "acted";
  }
  Account& account = accounts_[name];
  const SteadyTime settled = std::max(account.settled, now) + kInterval;
  if (settled - now > kInterval * kLinesAtOnce) {
    ++account.left_out;
    return false;
  }
  account.settled = settled;
  left_out = std::exchange(account.left_out, 0);
  return true;
}

}  // namespace warden::http
