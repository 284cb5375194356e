#include "catalog/backup_holds.h"

#include <cassert>
#include <optional>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "catalog/pins.h"
#include "catalog/retention.pb.h"

namespace varve {
namespace {

// Key of the `default` family.
constexpr std::string_view kBackupHoldsKey = "backup_holds";

using BackupHolds = std::map<std::string, FileLease>;

// Commits what `change` makes of the holds, and so drops those that have expired.
absl::Status ChangeBackupHolds(Catalog* main, AuditEntry entry,
                               absl::FunctionRef<void(Csn base, BackupHolds* holds)> change) {
  assert(main->main() == nullptr);
  entry.time = absl::Now();
  entry.actor = ThisActor();
  const auto prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(BackupHolds holds, ReadBackupHolds(commit.base(), entry.time));
    change(commit.base().csn, &holds);
    proto::StoredBackupHolds stored;
    for (const auto& [name, hold] : holds) {
      proto::StoredBackupHolds::Hold& one = *stored.add_holds();
      one.set_name(name);
      one.set_csn(hold.csn);
      one.set_expires(absl::ToUnixMicros(hold.expires));
    }
    commit.PutDefault(std::string(kBackupHoldsKey), stored.SerializeAsString());
    return AppendAudit(&commit, entry);
  };
  return main->Commit({.prepare = prepare, .leads_group = true});
}

}  // namespace

absl::StatusOr<BackupHolds> ReadBackupHolds(const CatalogState& state, absl::Time now) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> value, state.GetDefault(kBackupHoldsKey));
  proto::StoredBackupHolds stored;
  if (!stored.ParseFromString(value.value_or(""))) {
    return absl::DataLossError("the holds of backups are corrupt");
  }
  BackupHolds holds;
  for (const proto::StoredBackupHolds::Hold& hold : stored.holds()) {
    const absl::Time expires = absl::FromUnixMicros(hold.expires());
    if (expires > now) holds[hold.name()] = {.csn = hold.csn(), .expires = expires};
  }
  return holds;
}

absl::StatusOr<FileLease> PlaceBackupHold(Catalog* main, const std::string& name,
                                          absl::Duration period) {
  VARVE_RETURN_IF_ERROR(CheckPinRequest({.name = name, .lease = period}));
  FileLease placed;
  VARVE_RETURN_IF_ERROR(ChangeBackupHolds(
      main,
      {.action = "hold files",
       .object = name,
       .detail = StrCat("for ", absl::FormatDuration(period))},
      [&](Csn base, BackupHolds* holds) {
        FileLease& hold = holds->try_emplace(name, FileLease{.csn = base}).first->second;
        hold.expires = absl::Now() + period;
        placed = hold;
      }));
  return placed;
}

absl::StatusOr<bool> RemoveBackupHold(Catalog* main, const std::string& name) {
  VARVE_ASSIGN_OR_RETURN(const BackupHolds before,
                         ReadBackupHolds(*main->LatestState(), absl::Now()));
  if (!before.contains(name)) return false;
  VARVE_RETURN_IF_ERROR(ChangeBackupHolds(main, {.action = "release files", .object = name},
                                          [&](Csn, BackupHolds* holds) { holds->erase(name); }));
  return true;
}

}  // namespace varve
