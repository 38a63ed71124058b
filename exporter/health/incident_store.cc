#include "exporter/health/incident_store.h"

#include <utility>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/base/record_store.h"

namespace warden::health {
namespace {

struct StoredIncidents {
  std::vector<diagnosis::Incident> incidents;

  void ListFields(RecordFields& fields) { fields("incidents", incidents); }
};

}  // namespace

Result<std::vector<diagnosis::Incident>> LoadIncidents(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(StoredIncidents stored,
                          LoadRecord<StoredIncidents>(files, directory / backup::kIncidentsName));
  return std::move(stored.incidents);
}

IncidentStore::IncidentStore(std::shared_ptr<collector::Monitor> monitor,
                             const Files::Path& directory, Files& files, Logger& log)
    : monitor_(std::move(monitor)),
      file_(directory / backup::kIncidentsName),
      files_(files),
      log_(log) {}

void IncidentStore::Start(const std::stop_token& stop) {
  auto stored = LoadIncidents(files_, file_.parent_path());
  if (stored.ok()) {
    monitor_->RestoreIncidents(*std::move(stored));
  } else if (stored.error().code() != Code::kNotFound) {
    log_.Log(LogLevel::kWarn, "cannot read the earlier incidents", {{"error", stored.error()}});
  }
  writer_.Start(stop, {.round = [this](const std::stop_token&) { return Save(); },
                       .finish = [this] { Save(); }});
}

void IncidentStore::Update() {
  if (monitor_->CountIncidentChanges() != saved_) writer_.Wake();
}

Nanoseconds IncidentStore::Save() {
  const std::uint64_t changes = monitor_->CountIncidentChanges();
  if (saved_.exchange(changes) == changes) return kUntilWoken;
  const Status saved = SaveRecord(files_, file_, StoredIncidents{monitor_->incidents()});
  if (!saved.ok()) log_.Log(LogLevel::kWarn, "cannot store the incidents", {{"error", saved}});
  return kUntilWoken;
}

}  // namespace warden::health
