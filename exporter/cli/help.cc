#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/output/output.h"
#include "exporter/manual/markdown.h"
#include "exporter/manual/pages.h"
#include "exporter/manual/render.h"
#include "exporter/manual/search.h"
#include "exporter/manual/topics.h"

namespace warden::cli {
namespace {

constexpr std::size_t kColumns = 80;

struct Arguments {
  const CLI::App* program = nullptr;
  std::vector<std::string> topic;
  bool all = false;
};

// The command that the words choose; nullptr: they choose none.
const CLI::App* FindCommand(const CLI::App* app, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    const auto commands = app->get_subcommands([](const CLI::App*) { return true; });
    const auto found = std::ranges::find_if(
        commands, [&](const CLI::App* each) { return each->check_name(word); });
    if (found == commands.end()) return nullptr;
    app = *found;
  }
  return app;
}

// Keeps the section with its subsections. An unknown anchor keeps the whole page.
void KeepSection(std::vector<manual::Block>& blocks, std::string_view anchor) {
  const auto heading = std::ranges::find(blocks, anchor, &manual::Block::id);
  if (heading == blocks.end()) return;
  const auto next = std::find_if(heading + 1, blocks.end(), [&](const manual::Block& each) {
    return each.kind == manual::Block::Kind::kHeading && each.level <= heading->level;
  });
  blocks = std::vector<manual::Block>(heading, next);
}

// Prints "TOPIC" or "TOPIC#ANCHOR". Returns false if the page does not exist.
bool PrintPage(Console& console, std::string_view link) {
  const std::vector<std::string_view> parts = Split(link, '#');
  const manual::Page* page = manual::FindPage(parts.front());
  if (page == nullptr) return false;
  manual::Block document = manual::ParseMarkdown(page->text);
  manual::ResolveLinks(document, *page, manual::kTerminalLink);
  const std::string_view merged_page = manual::ResolveTopic(parts.front()).section;
  if (!merged_page.empty()) KeepSection(document.children, merged_page);
  if (parts.size() > 1 && !parts[1].empty()) KeepSection(document.children, parts[1]);
  const std::size_t columns = console.is_screen() ? std::min(console.columns, kColumns) : kColumns;
  // The examples have files and output, whose lines must stay as they are.
  console.verbatim() << manual::RenderText(document, columns);
  return true;
}

int PrintSearchResults(Console& console, const std::string& query) {
  const std::vector<manual::SearchResult> results = manual::Search(query);
  if (results.empty()) {
    return Fail(console, kUsage,
                {Code::kInvalidArgument,
                 fmt::format("nothing in the manual matches \"{}\"", ToSingleLine(query, 80)),
                 Remedy("run ", {"help"}, " for the table of contents")});
  }
  // A section is short enough to show right away; a whole page would bury the other results.
  if (results.front().link.find('#') != std::string::npos) {
    PrintPage(console, results.front().link);
    console.out << "\n";
  }
  console.out << "Search results, best first:\n";
  for (const manual::SearchResult& result : results) {
    console.out << fmt::format("- {}\n    etcd-warden help {}\n", result.title, result.link);
  }
  return kSuccess;
}

int Help(Console& console, const Arguments& arguments) {
  if (arguments.all) {
    PrintHelp(console, ListAllCommands());
    return kSuccess;
  }
  if (arguments.topic.empty()) {
    PrintPage(console, manual::kContents);
    return kSuccess;
  }
  const std::string query = Join(arguments.topic, " ");
  const CLI::App* command = FindCommand(arguments.program, arguments.topic);
  // `members` is both a hidden alias and a page.
  if (command != nullptr && command->get_group().empty() && PrintPage(console, query))
    return kSuccess;
  if (command != nullptr) PrintHelp(console, command->help() + "\n");
  // A log line that ends in a path such as /metrics does not ask for the page of that name.
  const bool is_log_line = query.find(' ') != query.npos && query.find('/') != query.npos;
  if (!is_log_line && PrintPage(console, Join(arguments.topic, "-"))) return kSuccess;
  return command != nullptr ? kSuccess : PrintSearchResults(console, query);
}

}  // namespace

Run DeclareHelp(CLI::App& app) {
  auto arguments = std::make_shared<Arguments>();
  arguments->program = app.get_parent();
  app.add_option("topic", arguments->topic,
                 "Page, alert name, command or search text; default: the table of contents")
      ->type_name("TOPIC");
  app.add_flag("--all", arguments->all, "List all commands");
  app.footer("The manual is built into the binary. Put a pasted log line in single quotes.");
  return [arguments](Console& console) { return Help(console, *arguments); };
}

}  // namespace warden::cli
