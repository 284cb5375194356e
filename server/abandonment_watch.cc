#include "server/abandonment_watch.h"

#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/inspect/abandoned_count.h"
#include "lake/retract/abandonment_report.h"
#include "lake/retract/retraction.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenWatches = absl::Milliseconds(200);

void RecordDoubts(const Catalog& catalog) {
  const std::optional<DoubtRecord> record = catalog.listener<CommitsInDoubt>().Record(catalog);
  if (!record.has_value()) return;
  if (const absl::Status written = WriteDoubtRecord(catalog.path(), *record); !written.ok()) {
    LogWarning(StrCat("recording the commits in doubt: ", MessageOf(written)));
  }
}

// Returns the abandonment if it remains.
std::optional<Abandonment> RetractAbandoned(Catalog* catalog, Abandonment abandonment) {
  const absl::StatusOr<RetractionReport> report = Retract(catalog, abandonment.snapshot);
  if (!report.ok()) {
    abandonment.obstacle = MessageOf(report.status());
    return abandonment;
  }
  LogWarning(StrCat(catalog->path(), ": ", HealthOf(abandonment, catalog->path()).found,
                    ": retracted, as snapshot ", *report->snapshot));
  return std::nullopt;
}

}  // namespace

AbandonmentWatch::AbandonmentWatch(Options options) : options_(std::move(options)) {
  task_.Start("looking for abandoned commits", kBetweenWatches, [this] { return Run(); });
}

AbandonmentWatch::~AbandonmentWatch() {
  is_stopped_ = true;
  task_.Stop();
  for (const std::shared_ptr<Catalog>& catalog : options_.catalogs()) RecordDoubts(*catalog);
}

absl::Status AbandonmentWatch::Run() {
  absl::Status status;
  for (const std::shared_ptr<Catalog>& catalog : options_.catalogs()) {
    auto& doubts = catalog->listener<CommitsInDoubt>();
    if (options_.retracts) doubts.DistrustRecord();
    for (const CommitsInDoubt::Check& check : doubts.DueChecks()) {
      if (is_stopped_) return absl::OkStatus();
      // It is checked once it is durable.
      if (check.snapshot > catalog->LatestState()->last_snapshot) continue;
      status.Update(Check(catalog.get(), check));
    }
    catalog->listener<AbandonedCount>().commits = doubts.Abandoned().size();
  }
  return is_stopped_ ? absl::OkStatus() : status;
}

absl::Status AbandonmentWatch::Check(Catalog* catalog, const CommitsInDoubt::Check& check) {
  auto& doubts = catalog->listener<CommitsInDoubt>();
  const absl::StatusOr<std::optional<Abandonment>> checked =
      CheckAbandonment(catalog, check.snapshot, [this](const std::string& path) {
        return is_stopped_ ? absl::CancelledError("the server ends") : files_.Exists(path);
      });
  if (!checked.ok()) {
    doubts.NoteCheckFailed(check);
    return checked.status();
  }
  std::optional<Abandonment> found = *checked;
  if (options_.retracts && found.has_value() && found->obstacle.empty()) {
    found = RetractAbandoned(catalog, *std::move(found));
  }
  if (doubts.NoteChecked(*catalog, check, found) && found.has_value()) {
    RecordDoubts(*catalog);
    const HealthCheck health = HealthOf(*found, catalog->path());
    LogWarning(StrCat(catalog->path(), ": ", health.found, ": ", health.advice));
  }
  return absl::OkStatus();
}

}  // namespace varve
