// Finds typos in the Go templates of alert labels and annotations, because a single invalid
// template makes Prometheus reject the whole rule file.
#pragma once

#include <string_view>

#include "exporter/base/result.h"

namespace warden::setup {

// Checks braces, quotes, parentheses, blocks and variables, so that `rules --directory` refuses the
// common typos before it replaces working files. Function names are left to promtool, because they
// depend on the version of Prometheus.
Status CheckTemplate(std::string_view text);

}  // namespace warden::setup
