// The excerpt below a search result in the browser. Pure.
#pragma once

#include <string_view>

#include "exporter/page/html.h"

namespace warden::manual {

// Returns the passage of a section that best matches the query, with the matching words marked.
// `link` is a SearchResult's link. The result is empty if the section has no text.
page::Html RenderExcerpt(std::string_view link, std::string_view query);

}  // namespace warden::manual
