// The end of the log of an etcd, which says why it does not start.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"

namespace warden::machine {

// The last lines of `text`. `command` shows more of the log.
std::vector<std::string> DescribeLog(std::string_view text, const std::string& command);

// Both return lines for people: a heading and the last lines of the log, or where to find the log.
std::vector<std::string> DescribeServiceLog(const std::string& unit);
// `pods` is the directory in which the kubelet keeps the logs.
std::vector<std::string> DescribePodLog(Files& files, const Files::Path& pods = "/var/log/pods");

}  // namespace warden::machine
