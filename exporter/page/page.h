// The status page as HTML. Pure: the same model and reader make the same page.
//
// No inline style and no inline script, so that the page can forbid both (kContentSecurityPolicy);
// its look and its liveliness are files (assets.h). Every link is relative, so that it holds behind
// any proxy. It can be read without scripts, by a screen reader, on a phone and on paper.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/page/html.h"
#include "exporter/page/model.h"

namespace warden::page {

inline constexpr std::string_view kContentSecurityPolicy =
    "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

// Up to so many clusters are shown in full; of more there is a table, and each has a page.
inline constexpr std::size_t kShownInFull = 10;

// What the forms of the page do; also the last part of their paths, "actions/take".
inline constexpr std::string_view kTake = "take";
inline constexpr std::string_view kPin = "pin";
inline constexpr std::string_view kUnpin = "unpin";

enum class View { kOverview, kBackups, kJobs, kDrills, kKeys };

struct ViewInfo {
  View view;
  std::string_view path;   // one segment, so that all views share their relative links
  std::string_view label;  // in the navigation bar
  std::string_view title;
};
// In the order of View.
inline constexpr std::array<ViewInfo, 5> kViews = {{
    {View::kOverview, "", "Overview", "Overview"},
    {View::kBackups, "backups", "Backups", "Backups"},
    {View::kJobs, "jobs", "Jobs", "Jobs"},
    {View::kDrills, "drills", "Drills", "Drills"},
    {View::kKeys, "keys", "Keys", "Key history"},
}};

inline constexpr std::size_t kBackupsPerPage = 50;

// Who reads, and what of it they want to see.
struct Reader {
  std::string cluster;  // as ?cluster= has it: a name, or a part of some; empty: all
  std::string state;    // as ?state= has it: a StateName or "backups"; empty: all
  std::string user;     // who it is; empty: not known
  // Whether they may take and pin backups, with the tokens of the forms that do; else there are no
  // forms.
  bool may_act = false;
  std::string take_token;
  std::string pin_token;
  std::string unpin_token;
  std::string message;  // what became of a form, one line; empty: none was sent
  WallTime now{};
  bool may_see_keys = false;  // their names, never their values
  View view = View::kOverview;
  std::string backup = {};  // the ID of the backup to expand; it overrides `page_number`
  std::size_t page_number = 1;
};

std::string Render(const Model& model, const Reader& reader);

// A page that only says something, such as why a form was refused; `base` leads from there to the
// status page, as "../".
std::string RenderMessage(std::string_view title, std::string_view text, std::string_view base);

// A page of the manual in the frame and look of the status page.
std::string RenderContent(std::string_view title, const Html& content, std::string_view base);

// The text as a value in the query of a link.
std::string EscapeQuery(std::string_view text);

}  // namespace warden::page
