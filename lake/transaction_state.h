// What the operations of a transaction work on. Private to lake/.
//
// Thread-safety: one thread at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "catalog/audit.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/footprint.h"
#include "catalog/name_index.h"
#include "lake/table_statistics.h"
#include "lake/transaction.h"
#include "lake/transaction_rows.h"
#include "lake/undoable.h"

namespace varve {

// In a column other than a row's begin and end: the snapshot that the commit makes.
inline constexpr int64_t kProvisionalSnapshot = kFirstProvisionalRowId + (int64_t{1} << 60);

class LakeCache;

// What a transaction knows of a relation of inlined rows that it writes to.
struct InlinedRelation {
  int64_t table_id = 0;  // possibly provisional
  // The transaction made it. It is called ducklake_inlined_data_<table>_<schema version> when the
  // commit knows the two, and a row of ducklake_inlined_data_tables says so.
  bool is_new = false;
  std::optional<int64_t> schema_version;  // is_new: nullopt is the one that the commit makes
  std::vector<int64_t> columns;           // is_new: ids of the columns behind row_id, begin and end
};

// A file that the transaction registered.
struct RegisteredFile {
  int64_t id = 0;
  bool is_delete_file = false;
};
using RegisteredPaths = absl::flat_hash_map<std::string, RegisteredFile>;  // by PathKey

// The footprint of an open transaction: an operation's actions count when it has succeeded.
class OpenFootprint {
 public:
  void Add(Action action) { of_operation_.push_back(std::move(action)); }
  void RelyOnNoInsert(Action action) { without_inserts_.push_back(std::move(action)); }
  // Without those of the operation at work.
  const Footprint& get() const { return footprint_; }

  void Mark() { Rollback(); }
  void Rollback() {
    of_operation_.clear();
    without_inserts_.clear();
  }
  void Keep() {
    for (Action& action : of_operation_) {
      footprint_.Add(std::move(action));
    }
    for (Action& action : without_inserts_) {
      footprint_.RelyOnNoInsert(std::move(action));
    }
    Rollback();
  }

 private:
  Footprint footprint_;
  std::vector<Action> of_operation_;
  std::vector<Action> without_inserts_;  // likewise
};

struct Transaction::State {
  Catalog* const catalog;
  LakeCache& cache;
  TransactionOptions options;
  // Keeps commits since the base in memory for the conflict check.
  std::shared_ptr<const void> registration;
  TransactionRows rows;
  bool open = true;

  OpenFootprint footprint;
  // What the transaction adds to the statistics of tables, by (possibly provisional) table id.
  UndoableMap<int64_t, TableStatisticsDelta> statistics;
  // Tables whose columns, name or place changed: each gets a row of ducklake_schema_versions.
  UndoableSet<int64_t> altered_tables;
  // Tables dropped: what hangs on them at the commit ends with them, whoever added it.
  UndoableSet<int64_t> dropped_tables;
  UndoableSet<int64_t> dropped_views;  // so do its tags and those of its columns
  // Relations of inlined rows that the transaction writes to (inlined_relations.h).
  UndoableMap<RelationId, InlinedRelation> inlined_relations;
  // Paths it registered, by table. Only operations that succeed add to it.
  std::map<int64_t, RegisteredPaths> paths;
  // Views of snapshots it restores from: what they show stays until it ends.
  std::vector<ReadView> restored_from;
  std::shared_ptr<const void> found_files;  // a FileGate::Scope, once it restores
  // What it restored, for the audit log: written with its snapshot.
  std::vector<AuditEntry> audit;
  std::vector<std::shared_ptr<const RowMergeResult>> merged_rows;  // that it has applied
  std::vector<std::string> inexact_restores;
  bool needs_restore_marker = false;  // restore_marker.h
  int64_t new_catalog_ids = 0;
  int64_t new_file_ids = 0;
  // A file that it registered names the snapshot it makes, as rows.pending_snapshot().
  bool names_snapshot = false;
  int64_t catalog_ids_at_mark = 0;
  int64_t file_ids_at_mark = 0;
  bool names_snapshot_at_mark = false;

  // Everything done after Mark is taken back by Rollback, or stays by Keep.
  void Mark();
  void Rollback();
  void Keep();

  State(Catalog* owner, ReadView base);

  bool restores() const { return !restored_from.empty() || options.check != nullptr; }
  int64_t NewCatalogId() { return kFirstProvisionalCatalogId + new_catalog_ids++; }
  int64_t NewFileId() { return kFirstProvisionalFileId + new_file_ids++; }
  // Row ids of a table: the first of `count` new ones (counted in `statistics`).
  int64_t NewRowIds(int64_t table_id, int64_t count);

  const RelationRef& relation(RelationId id) const;  // built-in, never null
};

// Puts the commit of a transaction together (transaction_commit.cc): checks conflicts, gives ids,
// and adds the transaction's rows, statistics and snapshot to `commit`. The transaction's changes
// are used up.
absl::StatusOr<CommitResult> PrepareTransaction(Transaction::State* state,
                                                const CommitMessage& message, Commit* commit);

// Runs one operation: checks that the transaction is open, and takes everything back when `work`
// fails. So an operation may write while it still finds errors.
absl::Status RunOperation(Transaction::State* state, const std::function<absl::Status()>& work);

}  // namespace varve
