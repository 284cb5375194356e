#include "lake/client/whole_flush.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/conflict_history.h"
#include "catalog/duplicate_key.h"
#include "lake/guard/client_commit.h"
#include "lake/guard/violation.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// A new delete file that has taken in the inlined deletes of its data file up to a snapshot.
struct FlushTarget {
  RelationRef inlined;
  int64_t table = 0;
  int64_t data_file = 0;
  SnapshotId up_to = 0;
  bool is_certain = false;  // false: a DELETE of the same transaction has written the file
};

// The tables that lose inlined rows or deletes, or get a data file with rows of older snapshots.
absl::StatusOr<absl::flat_hash_set<int64_t>> FindFlushedTables(const CommitView& commit) {
  absl::flat_hash_set<int64_t> tables;
  for (const auto& [id, changes] : commit.transaction().row_changes().relations()) {
    const std::optional<InlinedName> name = ParseInlinedName(changes.relation->name);
    // An update removes one row and adds one.
    if (name.has_value() && changes.removed.size() > changes.added.size()) {
      tables.insert(name->table_id);
    }
  }
  const SnapshotId base = ClientBase(commit);
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    if (file.is_live() && file.begin() <= base) tables.insert(file.Key(0));
    return absl::OkStatus();
  }));
  return tables;
}

// A DELETE's file has no partial_max, or one after the base. It begins in the past only where it
// replaces another.
absl::StatusOr<std::vector<FlushTarget>> FindFlushTargets(const CommitView& commit) {
  std::vector<FlushTarget> targets;
  if (!commit.adds_snapshot()) return targets;
  VARVE_ASSIGN_OR_RETURN(const auto flushed, FindFlushedTables(commit));
  // It may have lost to a commit without a snapshot, such as an excision of rows that it flushed.
  const bool is_retry =
      IsOvertaken(commit) || commit.transaction().history().checked_since().has_value();
  if (!is_retry && flushed.empty()) return targets;
  const SnapshotId base = ClientBase(commit);
  absl::flat_hash_set<int64_t> replaced;  // their ids are lower, so they are visited first
  const auto note = [&](const VisitedRow& file) {
    const int64_t table = file.Key(0);
    const RelationRef inlined =
        commit.relations(CommitView::Side::kBefore).FindByName(InlinedDeleteName(table));
    if (inlined == nullptr || !inlined->begin_column.has_value()) return;
    const int64_t data_file = file.Int("data_file_id");
    const int64_t partial_max = file.Int("partial_max");
    const SnapshotId newest = partial_max < 0 ? kNoEnd : static_cast<SnapshotId>(partial_max);
    const bool is_flushed = flushed.contains(table);
    const bool is_backdated = file.begin() <= base && !replaced.contains(data_file);
    if (newest <= base ? is_retry || is_flushed : is_retry && (is_flushed || is_backdated)) {
      targets.push_back({.inlined = inlined,
                         .table = table,
                         .data_file = data_file,
                         .up_to = std::min(newest, base),
                         .is_certain = newest <= base});
    }
  };
  VARVE_RETURN_IF_ERROR(
      commit.ForEachChange(kDeleteFile, [&](const VisitedRow* before, const VisitedRow* after) {
        if (before != nullptr) {
          replaced.insert(before->Int("data_file_id"));
        } else {
          note(*after);
        }
        return absl::OkStatus();
      }));
  return targets;
}

absl::Status ForEachLeftover(const CommitView& commit, const FlushTarget& target,
                             CommitView::Visitor visit) {
  return commit.ForEachRow(CommitView::Side::kAfter, target.inlined->id, {target.data_file},
                           VersionSet::kLive, [&](const VisitedRow& row) {
                             return row.begin() <= target.up_to ? visit(row) : absl::OkStatus();
                           });
}

}  // namespace

absl::Status CompleteFlush(RowTransaction* transaction) {
  const CommitView commit(transaction);
  VARVE_ASSIGN_OR_RETURN(const std::vector<FlushTarget> targets, FindFlushTargets(commit));
  for (const FlushTarget& target : targets) {
    if (!target.is_certain) continue;
    VARVE_RETURN_IF_ERROR(ForEachLeftover(commit, target, [&](const VisitedRow& row) {
      return transaction->Delete(target.inlined,
                                 {.handle = row.version().handle, .begin = row.begin()});
    }));
  }
  return absl::OkStatus();
}

absl::Status CheckFlushIsWhole(const CommitView& commit) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<FlushTarget> targets, FindFlushTargets(commit));
  for (const FlushTarget& target : targets) {
    VARVE_RETURN_IF_ERROR(ForEachLeftover(commit, target, [&](const VisitedRow&) {
      return StaleCommit("whole-flush",
                         StrCat("the flush leaves inlined deletes of data file ", target.data_file,
                                " of table ", target.table, " beside its new delete file"));
    }));
  }
  return absl::OkStatus();
}

bool WouldRetryPartOfFlush(ClientKind client, const RowTransaction& transaction) {
  const auto erases_deletes = [](const auto& entry) {
    const RowChanges::OfRelation& changes = entry.second;
    const std::optional<InlinedName> name = ParseInlinedName(changes.relation->name);
    return name.has_value() && name->has_deletes() && !changes.removed.empty();
  };
  return client == ClientKind::kDuckDb15 &&
         transaction.last_snapshot() > transaction.base().last_snapshot() &&
         std::ranges::any_of(transaction.row_changes().relations(), erases_deletes);
}

absl::Status ForbidRetryOfFlush(const absl::Status& failure) {
  assert(!failure.ok());
  const bool has_lost = absl::IsAborted(failure) || DuplicateKeyOf(failure).has_value();
  if (!has_lost || ViolatedRule(failure).has_value()) return failure;
  return RefusalFor(StaleCommit("whole-flush", "another commit has overtaken the flush"));
}

}  // namespace varve
