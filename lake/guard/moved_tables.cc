#include "lake/guard/moved_tables.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/guard/invariant_check.h"
#include "lake/guard/violation.h"

namespace varve {

absl::StatusOr<bool> MovesTableAway(const CommitView& commit, int64_t table) {
  using enum CommitView::Side;
  if (!commit.adds_snapshot() || !commit.Changes(kTable) ||
      commit.transaction().base().state()->ref != nullptr) {
    return false;
  }
  const auto has = [&](CommitView::Side side, RelationId relation, VersionSet versions) {
    return commit.AnyRow(side, relation, {table}, versions, [](const VisitedRow&) { return true; });
  };
  VARVE_ASSIGN_OR_RETURN(const bool was_live, has(kBefore, kTable, VersionSet::kLive));
  VARVE_ASSIGN_OR_RETURN(const bool is_live, has(kAfter, kTable, VersionSet::kLive));
  VARVE_ASSIGN_OR_RETURN(const bool has_ended, has(kAfter, kTable, VersionSet::kEnded));
  if (!was_live || is_live || !has_ended) return false;
  VARVE_ASSIGN_OR_RETURN(const bool keeps_files, has(kAfter, kDataFile, VersionSet::kBoth));
  return !keeps_files;
}

absl::Status CheckMoveKeepsPins(const CommitView& commit, int64_t table) {
  for (const auto& entry : *commit.transaction().base().state()->pins) {
    const Pin& pin = entry.second;
    if (IsExpired(pin, absl::Now())) continue;
    VARVE_ASSIGN_OR_RETURN(const bool shows_file,
                           commit.AnyRow(CommitView::Side::kBefore, kDataFile, {table},
                                         VersionSet::kBoth, [&](const VisitedRow& file) {
                                           // A lease holds the later snapshots too.
                                           return pin.expires.has_value()
                                                      ? file.end() > pin.snapshot
                                                      : IsVisible(file.begin(), file.end(),
                                                                  pin.snapshot);
                                         }));
    if (shows_file) {
      return InvalidCommit(kErasedRowRule,
                           StrCat("table ", table, " is moved away, but the pinned snapshot ",
                                  pin.snapshot, " shows its files"),
                           "the other lake may have them now, so erase their rows there before "
                           "either lake drops the table");
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
