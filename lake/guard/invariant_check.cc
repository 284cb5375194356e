#include "lake/guard/invariant_check.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/relation_edits.h"
#include "lake/guard/moved_tables.h"
#include "lake/guard/violation.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// The tables from which the commit takes data files or inlined rows, each with the highest first
// row id of the files that it ends, or -1.
absl::flat_hash_map<int64_t, int64_t> TablesThatLoseRows(const CommitView& commit,
                                                         LakeSide* after) {
  absl::flat_hash_map<int64_t, int64_t> tables;
  for (const auto& [id, changes] : commit.transaction().row_changes().relations()) {
    if (changes.removed.empty() && changes.emptied == RowChanges::kNever) continue;
    const std::optional<InlinedName> name = ParseInlinedName(changes.relation->name);
    if (name.has_value() && !name->has_deletes()) tables.emplace(name->table_id, -1);
  }
  after->ForEachRemovedKey(kDataFile,
                           [&](const VisitedRow& file) { tables.emplace(file.Key(0), -1); });
  if (tables.empty()) return tables;
  after->ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    const auto table = tables.find(file.Key(0));
    if (!file.is_live() && table != tables.end()) {
      table->second = std::max(table->second, file.Int("row_id_start"));
    }
  });
  return tables;
}

}  // namespace

std::vector<Breach> InvariantCheck::Evaluate(LakeSide* lake, const VisitedRow& row,
                                             RowInvariant invariant) {
  invariant(lake, row);
  std::vector<Breach> found = lake->TakeBreaches();
  for (Breach& breach : found) breach.is_past = !row.is_live();
  return found;
}

void InvariantCheck::Require(Invariant invariant) {
  if (is_done()) return;
  invariant(&after_);
  std::vector<Breach> found = after_.TakeBreaches();
  if (found.empty()) return;
  invariant(&before_);
  RefuseNew(std::move(found), before_.TakeBreaches());
}

void InvariantCheck::Require(const VisitedRow& row, RowInvariant invariant) {
  if (is_done()) return;
  std::vector<Breach> found = Evaluate(&after_, row, invariant);
  if (found.empty()) return;
  std::vector<Breach> known;
  before_.ForEachWithKeyOf(row, [&](const VisitedRow& old) {
    for (Breach& breach : Evaluate(&before_, old, invariant)) known.push_back(std::move(breach));
  });
  RefuseNew(std::move(found), known);
}

void InvariantCheck::RefuseNew(std::vector<Breach> found, const std::vector<Breach>& known) {
  for (Breach& breach : found) {
    const bool is_known = std::ranges::any_of(known, [&](const Breach& old) {
      return old.rule == breach.rule && old.what == breach.what && (breach.is_past || !old.is_past);
    });
    if (!is_known) Refuse(std::move(breach));
  }
}

void InvariantCheck::RefuseErasure(const VisitedRow& erased, RowInvariant invariant) {
  if (is_done() || !Evaluate(&before_, erased, invariant).empty()) return;
  Refuse({.rule = kErasedRowRule,
          .what = StrCat(RowLabel(erased), " is erased, but a retained snapshot still needs it")});
}

void InvariantCheck::Refuse(Breach breach) {
  if (is_done()) return;
  if (IsBeingLoaded()) {
    is_exempt_ = true;
    return;
  }
  const bool is_yet_to_be_loaded =
      breach.missing != 0 && OnlyInserts() && !after_.Has(breach.missing);
  if (!is_yet_to_be_loaded) violation_ = std::move(breach);
}

bool InvariantCheck::OnlyInserts() const {
  const RowTransaction& transaction = commit_.transaction();
  return !commit_.adds_snapshot() && transaction.relation_edits().dropped.empty() &&
         std::ranges::all_of(transaction.row_changes().relations(), [](const auto& entry) {
           return entry.second.removed.empty() && entry.second.emptied == RowChanges::kNever;
         });
}

// A dump is restored one relation or row at a time, in any order, and with whatever damage it has.
// It shows in relations that are empty though no lake can do without them.
bool InvariantCheck::IsBeingLoaded() {
  const auto is_empty = [&](RelationId relation) {
    return !before_.relations().FindById(relation)->absent && !before_.Has(relation);
  };
  if (is_empty(kSnapshot) || is_empty(kMetadata) || is_empty(kSchema)) return true;
  if (!OnlyInserts()) return false;
  return is_empty(kSnapshotChanges) || is_empty(kTable) || is_empty(kColumn) ||
         is_empty(kSchemaVersions) || (is_empty(kTableStats) && !is_empty(kDataFile));
}

absl::Status InvariantCheck::Outcome() const {
  VARVE_RETURN_IF_ERROR(before_.status());
  VARVE_RETURN_IF_ERROR(after_.status());
  if (!violation_.has_value()) return absl::OkStatus();
  return violation_->rule == kLiveFileRule ? StaleCommit(violation_->rule, violation_->what)
                                           : InvalidCommit(violation_->rule, violation_->what);
}

void InvariantCheck::FindNewFiles() {
  if (with_new_files_.has_value()) return;
  with_new_files_.emplace();
  const absl::flat_hash_map<int64_t, int64_t> losing = TablesThatLoseRows(commit_, &after_);
  const bool has_several_snapshots = after_.last_snapshot() > before_.last_snapshot() + 1;
  after_.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    const int64_t table = file.Key(0);
    // The server may have moved the counter past an id that nobody has used.
    const bool is_new = file.Key(1) >= before_.counters().next_file_id ||
                        (file.is_live() && !before_.Has(kDataFile, {table, file.Key(1)}));
    if (!is_new) return;
    with_new_files_->insert(table);
    // A branch may have flushed or compacted rows of its own, which main has never had.
    if (has_several_snapshots && !file.Value("partial_max").is_null()) moved_.insert(table);
    const auto lost = losing.find(table);
    if (lost == losing.end() || !commit_.adds_snapshot()) return;
    // A flushed or merged file begins with its oldest row. A rewritten one keeps its row ids.
    const int64_t first_row = file.Int("row_id_start");
    if (!after_.IsNew(file.begin()) || first_row <= lost->second ||
        first_row < before_.NextRowId(table).value_or(0)) {
      moved_.insert(table);
    }
  });
}

bool InvariantCheck::MovesRowsOf(int64_t table) {
  FindNewFiles();
  return moved_.contains(table);
}

bool InvariantCheck::MovesAway(int64_t table) {
  const auto [known, is_new] = moves_away_.try_emplace(table);
  if (is_new) known->second = MovesTableAway(commit(), table).value_or(false);
  return known->second;
}

bool InvariantCheck::AddsFilesTo(int64_t table) {
  FindNewFiles();
  return with_new_files_->contains(table);
}

bool InvariantCheck::ChangesColumnsOf(int64_t table) {
  if (!with_changed_columns_.has_value()) {
    with_changed_columns_.emplace();
    after_.ForEachWritten(
        kColumn, [&](const VisitedRow& row) { with_changed_columns_->insert(row.Key(0)); });
  }
  return with_changed_columns_->contains(table);
}

}  // namespace varve
