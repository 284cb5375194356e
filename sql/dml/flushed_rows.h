// Runs the statement with which DuckLake erases many flushed rows as one change:
//
//   DELETE FROM ducklake_inlined_data_3_1 WHERE begin_snapshot <= 8
//
// DuckDB 2.0 adds `AND (end_snapshot IS NULL OR end_snapshot <= 8)`, which means the same unless a
// later commit has deleted one of the rows. In that case the statement runs row by row.
//
// It follows the insert of the new snapshot in the same message, so other writers wait for it.
// Its rows are therefore read ahead, before that insert. In its first try DuckDB has already
// deleted them by ctid; then only the commit needs them.
//
// Thread-safety: as the session.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/prepared_erasure.h"
#include "sql/names/session_names.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

class FlushedRows {
 public:
  // For each such statement of the message.
  absl::Status ReadAhead(const SyntaxTree& message, const SessionNames& names);
  // Returns the number of rows. nullopt: nothing was done, and the statement must run row by row.
  absl::StatusOr<std::optional<uint64_t>> Erase(const PgQuery__DeleteStmt& deletion,
                                                const WritableTable& table);
  // Call it when no retry is expected.
  void Clear() { by_table_.clear(); }

 private:
  // What is known for the transaction's base, else null.
  absl::StatusOr<PreparedErasure*> Find(const LakeTable& table, SnapshotId up_to);
  // The same, but reads them if `count` rows are worth it.
  absl::StatusOr<PreparedErasure*> Prepare(const LakeTable& table, SnapshotId up_to,
                                           uint64_t count);

  std::map<std::string, PreparedErasure> by_table_;
};

}  // namespace varve::sql
