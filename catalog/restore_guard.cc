#include "catalog/restore_guard.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// Keys of the family `default`; each value is a csn.
constexpr std::string_view kLastRestoreKey = "last_restore";
constexpr std::string_view kLastExpiryKey = "last_client_expiry";

absl::StatusOr<bool> HasCommittedSince(const Commit& commit, std::string_view key, Csn base) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> last, commit.GetDefault(key));
  return last.has_value() && ParseNumber<Csn>(*last).value_or(0) > base;
}

}  // namespace

absl::Status GuardRestore(Csn base, Commit* commit) {
  VARVE_ASSIGN_OR_RETURN(const bool is_late, HasCommittedSince(*commit, kLastExpiryKey, base));
  if (is_late) {
    return absl::AbortedError(
        "transaction conflict: a client expired snapshots during the restore; run it again");
  }
  commit->PutDefault(std::string(kLastRestoreKey), StrCat(commit->csn()));
  return absl::OkStatus();
}

absl::StatusOr<bool> HasRestoredSince(const StoreSnapshot& rows, const StoreSnapshot& earlier) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> last, rows.GetDefault(kLastRestoreKey));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> known,
                         earlier.GetDefault(kLastRestoreKey));
  return last != known;
}

absl::StatusOr<bool> HasRestored(const StoreSnapshot& rows) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> last, rows.GetDefault(kLastRestoreKey));
  return last.has_value();
}

absl::StatusOr<bool> HasRestoredSince(const Commit& commit, Csn base) {
  return HasCommittedSince(commit, kLastRestoreKey, base);
}

absl::Status GuardExpiry(const RowChanges& rows, Commit* commit) {
  const RowChanges::OfRelation* const snapshots = rows.Find(kSnapshot);
  if (snapshots == nullptr) return absl::OkStatus();
  std::optional<Csn> base;
  for (const auto& [key, version] : snapshots->removed) {
    const bool is_update = snapshots->HasRow(HandleOfVersionKey(key));
    if (!is_update) base = std::min(base.value_or(version.seen), version.seen);
  }
  if (!base.has_value()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool is_late, HasRestoredSince(*commit, *base));
  if (is_late) {
    return absl::AbortedError(
        "no snapshot was expired: a restore or retraction has committed meanwhile; expire again");
  }
  commit->PutDefault(std::string(kLastExpiryKey), StrCat(commit->csn()));
  return absl::OkStatus();
}

}  // namespace varve
