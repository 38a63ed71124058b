// The part of RemoteArchive that finds the record of each chain among its versions.
#include <algorithm>
#include <tuple>
#include <utility>

#include "exporter/archive/remote.h"
#include "exporter/base/record_store.h"
#include "exporter/offsite/description.h"

namespace warden::archive {
namespace {

using backup::ManifestProof;

bool IsTrusted(ManifestProof signature) {
  return signature == ManifestProof::kProven || signature == ManifestProof::kNoKey;
}

}  // namespace

std::string FormatChainCopy(const Chain& chain, const DigestKeys& keys) {
  return offsite::FormatSignedRecord("chain " + chain.id, WriteRecord(chain), keys);
}

void RemoteArchive::AddRecord(const offsite::RemoteFile& file, const std::string& folder) {
  const std::optional<ChainRecordName> name = ParseChainRecordName(file.name);
  if (!name || file.is_directory) return;
  stored_[file.name] = {.name = folder.empty() ? file.name : folder + "/" + file.name,
                        .size_bytes = file.size_bytes};
  RecordVersions& versions = records_[name->chain];
  (name->is_interim ? versions.interim : versions.permanent).insert(file.name);
}

std::vector<std::string> RemoteArchive::ListRecords(const std::string& chain) const {
  const auto found = records_.find(chain);
  if (found == records_.end()) return {};
  std::vector<std::string> names(found->second.interim.rbegin(), found->second.interim.rend());
  std::ranges::copy(found->second.permanent, std::back_inserter(names));
  return names;
}

Status RemoteArchive::ReadVersions(std::size_t interim_max) {
  std::vector<std::string> names;
  for (const auto& [id, versions] : records_) {
    std::ranges::copy(versions.permanent, std::back_inserter(names));
    std::size_t count = 0;
    for (auto name = versions.interim.rbegin();
         name != versions.interim.rend() && count++ < interim_max; ++name) {
      if (versions.trusted.contains(*name)) break;
      names.push_back(*name);
    }
  }
  std::erase_if(names, [&](const std::string& name) { return !read_.insert(name).second; });
  if (Status fetched = Prefetch(names); !fetched.ok()) {
    // If one record is in cold storage, rclone still downloads the others.
    const Code code = fetched.code();
    if (directory_ == nullptr || offsite::IsAboutDestination(code) ||
        code == Code::kResourceExhausted)
      return fetched;
    unread_records_ = fetched;
  }
  for (const std::string& name : names) {
    const std::string id = name.substr(0, name.find('.'));
    const auto record = LoadRecord(files_, directory_->path() / stored_.at(name).name);
    Result<Chain> chain = record.ok() ? ReadChain(id, *record) : record.error();
    if (!chain.ok()) continue;
    const ManifestProof signature =
        offsite::VerifySignedRecord("chain " + id, *record, options_.keys);
    if (IsTrusted(signature)) records_[id].trusted.insert(name);
    records_[id].read.push_back({*std::move(chain), signature});
  }
  return {};
}

// Merges the records of each chain. A host that was rolled back may end a chain at revision 100
// after having uploaded it up to 150. So the record that reaches furthest wins, but an end or a
// quarantine is taken from any equally trusted record.
Status RemoteArchive::ReadChains() {
  WARDEN_RETURN_IF_ERROR(ReadVersions(1));
  WARDEN_RETURN_IF_ERROR(ReadVersions(kRecordsKept));
  listing_.chains.clear();
  for (const auto& [id, versions] : records_) {
    if (versions.read.empty()) continue;
    const auto& best = *std::ranges::max_element(versions.read, {}, [](const ReadVersion& each) {
      const Chain& chain = each.chain;
      return std::tuple(IsTrusted(each.signature), each.signature != ManifestProof::kForged,
                        chain.covered_revision, chain.covered, !chain.is_open(), chain.proven);
    });
    Chain chain = best.chain;
    for (const ReadVersion& other : versions.read) {
      if (other.signature != best.signature) continue;
      if (chain.is_open()) chain.ended = other.chain.ended;
      if (other.chain.quarantined.empty() || !chain.quarantined.empty()) continue;
      chain.quarantined = other.chain.quarantined;
      chain.proven = other.chain.proven;
    }
    chain.fetched_from = destination().name;
    chain_signatures_[id] = best.signature;
    listing_.chains.push_back(std::move(chain));
  }
  return {};
}

}  // namespace warden::archive
