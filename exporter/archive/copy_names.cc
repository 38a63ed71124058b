#include "exporter/archive/copy_names.h"

#include <algorithm>
#include <random>

#include "exporter/base/text.h"

namespace warden::archive {
namespace {

constexpr std::string_view kCopySuffix = ".seg.zst";
constexpr std::string_view kFinalSuffix = ".final.json";
constexpr std::size_t kTokenDigits = 8;

std::string PadNumber(std::string digits, std::size_t width) {
  return digits.insert(0, width - std::min(width, digits.size()), '0');
}

std::string RandomToken() {
  return PadNumber(FormatId(std::random_device()()), kTokenDigits);
}

}  // namespace

Result<SegmentFile> ParseCopyName(std::string name) {
  if (name.ends_with(kEncryptedSuffix)) name.resize(name.size() - kEncryptedSuffix.size());
  const std::size_t tail = 1 + kTokenDigits + kCopySuffix.size();
  if (name.size() > tail && name[name.size() - tail] == '.')
    name.erase(name.size() - tail, 1 + kTokenDigits);
  return ParseSegmentName(name);
}

std::string UniqueCopyName(const SegmentFile& segment) {
  std::string name = segment.name;
  return name.insert(name.size() - kCopySuffix.size(), "." + RandomToken());
}

std::optional<ChainRecordName> ParseChainRecordName(const std::string& name) {
  const std::string chain = name.substr(0, name.find('.'));
  if (!backup::IsId(chain) || !name.ends_with(".json")) return std::nullopt;
  return ChainRecordName{
      .chain = chain,
      .is_interim = name != backup::ManifestName(chain) && !name.ends_with(kFinalSuffix)};
}

std::string NewChainRecordName(const Chain& chain) {
  const auto time = std::chrono::floor<Milliseconds>(chain.covered.time_since_epoch()).count();
  // A quarantine may change neither the revision nor the time, but its record must sort last.
  const std::string token = (chain.quarantined.empty() ? "0" : "f") + RandomToken().substr(1);
  return chain.id + "." + PadNumber(std::to_string(chain.covered_revision), 20) + "-" +
         PadNumber(std::to_string(time), 14) + "-" + token +
         std::string(chain.is_open() ? ".json" : kFinalSuffix);
}

}  // namespace warden::archive
