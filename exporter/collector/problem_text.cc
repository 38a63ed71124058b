#include "exporter/collector/problem_text.h"

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"

namespace warden::collector {
namespace {

constexpr Seconds kTextAgeMin{20};
constexpr Seconds kTextAgeMax{600};
// Longer than any usable scrape interval.
constexpr Seconds kTextUnusedMax{300};

// The largest length up to `limit` that does not split a UTF-8 sequence.
std::size_t FitCharacters(std::string_view text, std::size_t limit) {
  if (text.size() <= limit) return text.size();
  while (limit > 0 && (static_cast<unsigned char>(text[limit]) & 0xc0U) == 0x80U) --limit;
  return limit;
}

std::string DropLastClauses(std::string_view text, std::size_t limit) {
  constexpr std::string_view kEllipsis = " ...";
  if (text.size() <= limit) return std::string(text);
  std::string_view kept = text.substr(0, FitCharacters(text, limit - kEllipsis.size()));
  // Only search the second half, because an earlier cut would drop most of a long error message.
  for (std::size_t end = kept.size(); end > limit / 2; --end) {
    const std::string_view mark = kept.substr(end - 2, 2);
    const bool is_in_command = std::ranges::count(kept.substr(0, end), '`') % 2 == 1;
    if ((mark == ". " || mark == "; ") && !is_in_command)
      return std::string(kept.substr(0, end - 2)) + ".";
  }
  if (std::ranges::count(kept, '`') % 2 == 1) kept = kept.substr(0, kept.rfind('`'));
  return std::string(Trim(kept)).append(kEllipsis);
}

}  // namespace

LabelPair SplitIntoLabels(std::string_view text) {
  // The first label can end this much early, in order not to split a word.
  constexpr std::size_t kWordBytesMax = 20;
  const std::string line =
      DropLastClauses(ToSingleLine(text, text.size()), 2 * kLabelBytesMax - kWordBytesMax);
  std::size_t length = FitCharacters(line, kLabelBytesMax);
  if (length < line.size()) {
    const std::size_t space = line.rfind(' ', length);
    if (space != std::string::npos && space >= kLabelBytesMax - kWordBytesMax) length = space;
  }
  return {line.substr(0, length), line.substr(length)};
}

std::string JoinIntoLabel(const std::vector<std::string>& facts) {
  std::string label;
  for (const std::string& fact : facts) {
    const std::string next = (label.empty() ? "" : "; ") + ToSingleLine(fact, fact.size());
    if (label.size() + next.size() <= kLabelBytesMax) label += next;
  }
  return label;
}

ProblemText ProblemTextCache::Get(const std::string& problem, ProblemText current, WallTime now) {
  const MutexLock lock(mutex_);
  std::erase_if(entries_, [&](const auto& each) {
    return std::chrono::abs(now - each.second.used) > kTextUnusedMax;
  });
  const auto [found, is_new] = entries_.try_emplace(problem, Entry{.text = {}, .began = now});
  Entry& entry = found->second;
  const auto age_max = std::clamp<Nanoseconds>((now - entry.began) / 3, kTextAgeMin, kTextAgeMax);
  if (is_new || std::chrono::abs(now - entry.renewed) >= age_max) {
    entry.text = std::move(current);
    entry.renewed = now;
  }
  entry.used = now;
  return entry.text;
}

}  // namespace warden::collector
