// Finds typos in the Go templates of alert labels and annotations, because a single invalid
// template makes Prometheus reject the whole rule file.
#pragma once

#include <string_view>

#include "exporter/base/result.h"

namespace warden::setup {

// Checks braces, quotes, parentheses, blocks, and the names of variables and functions. Accepts the
// names of both Prometheus and vmalert. This is not a full parser, so promtool can find more.
Status CheckTemplate(std::string_view text);

}  // namespace warden::setup
