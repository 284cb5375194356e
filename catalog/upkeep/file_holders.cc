#include "catalog/upkeep/file_holders.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/backup_holds.h"
#include "catalog/commit.h"
#include "catalog/file_leases.h"
#include "catalog/upkeep/recovery_period.h"

namespace varve {
namespace {

// Key of the `default` family: the commit and its time in microseconds, with a space between them.
constexpr std::string_view kForgottenFilesKey = "forgotten_files";

std::string EndsAt(absl::Time time) {
  return StrCat("ends at ", ToText(TypeKind::kTimestampTz, Datum::Int64(absl::ToUnixMicros(time))));
}

// What cannot be read may hold anything.
FileHolder UnreadableHolder(const absl::Status& error) {
  return {.description = std::string(MessageOf(error)), .release = "varve verify"};
}

}  // namespace

FileHolder HolderOfPin(const std::string& name, const Pin& pin) {
  FileHolder holder{.csn = pin.csn,
                    .description = StrCat(pin.expires.has_value() ? "lease '" : "pin '", name,
                                          "' on snapshot ", pin.snapshot),
                    .release = pin.expires.has_value() ? EndsAt(*pin.expires) : "varve unpin"};
  if (pin.files == nullptr) return holder;
  holder.needs = [files = pin.files](const FileInQueue& file) {
    if (!file.id.has_value()) return true;
    const auto range = std::ranges::lower_bound(*files, *file.id, {}, &FileIdRange::last);
    return range != files->end() && range->first <= *file.id;
  };
  return holder;
}

std::vector<FileHolder> FindHolders(const CatalogState& state, const ViewRegistry& views,
                                    absl::Time now) {
  std::vector<FileHolder> holders;
  for (const auto& [name, pin] : *state.pins) {
    if (!IsExpired(pin, now) && pin.csn < state.csn) holders.push_back(HolderOfPin(name, pin));
  }
  if (const auto backups = ReadBackupHolds(state, now); backups.ok()) {
    for (const auto& [name, hold] : *backups) {
      holders.push_back({.csn = hold.csn,
                         .description = StrCat("the hold '", name, "' of a backup"),
                         .release = StrCat(EndsAt(hold.expires), ", or varve unpin")});
    }
  } else {
    holders.push_back(UnreadableHolder(backups.status()));
  }
  if (const auto leases = ReadFileLeases(state, now); !leases.ok()) {
    holders.push_back(UnreadableHolder(leases.status()));
  } else if (!leases->empty()) {
    holders.push_back({.csn = leases->front().csn,
                       .description = "a lease of the Iceberg catalog",
                       .release = "ends after --iceberg-lease"});
  }
  if (const Csn reader = views.OldestCsn().value_or(state.csn); reader < state.csn) {
    holders.push_back({.csn = reader,
                       .description = "a reader of this process",
                       .release = "ends with its transaction"});
  }
  return holders;
}

std::vector<FileHolder> FindHolders(const Catalog& catalog, const CatalogState& state,
                                    absl::Time now) {
  std::vector<FileHolder> holders = FindHolders(state, catalog.views(), now);
  const absl::Duration period = RecoveryPeriodOf(catalog, state);
  if (period > absl::ZeroDuration()) {
    holders.push_back({.description = "point-in-time recovery",
                       .release = StrCat("ends after ", absl::FormatDuration(period),
                                         "; shorten it with --keep-log"),
                       .needs = [since = now - period](const FileInQueue& file) {
                         return file.scheduled.value_or(absl::InfiniteFuture()) > since;
                       }});
  }
  return holders;
}

void NoteForgottenFiles(Commit* commit) {
  commit->PutDefault(std::string(kForgottenFilesKey),
                     StrCat(commit->csn(), " ", absl::ToUnixMicros(absl::Now())));
}

absl::StatusOr<const FileHolder*> HolderOfForgottenFiles(const CatalogState& state,
                                                         std::span<const FileHolder> holders) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> note,
                         state.GetDefault(kForgottenFilesKey));
  if (!note.has_value()) return nullptr;
  const std::string_view text = *note;
  const std::optional<Csn> csn = ParseNumber<Csn>(text.substr(0, text.find(' ')));
  const std::optional<int64_t> time = ParseNumber<int64_t>(text.substr(text.find(' ') + 1));
  if (!csn.has_value() || !time.has_value()) {
    return absl::DataLossError("the record of forgotten files is corrupt");
  }
  const FileInQueue any{.scheduled = absl::FromUnixMicros(*time), .csn = *csn};
  const auto found =
      std::ranges::find_if(holders, [&](const FileHolder& one) { return one.Holds(any); });
  return found == holders.end() ? nullptr : &*found;
}

}  // namespace varve
