// Collects changes to the rows that a correction visits, and makes them afterwards, because a
// transaction must not change while a CommitView walks over it.
//
// Thread-safety: none. Ownership: copies the rows.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "lake/definitions.h"

namespace varve {

class RowEdits {
 public:
  // These require that the row exists after the commit, and that it has no edit yet.
  void Replace(const VisitedRow& row, Row values) { Add(row, std::move(values)); }
  void Update(const VisitedRow& row, std::initializer_list<NamedValue> values);
  void SetEnd(const VisitedRow& row, SnapshotId end);
  void Erase(const VisitedRow& row) { Add(row, std::nullopt); }

  absl::Status ApplyTo(RowTransaction* rows) const;

 private:
  struct Edit {
    RelationId relation = 0;
    std::string handle;
    SnapshotId begin = 0;
    std::optional<Row> values;  // nullopt erases the row
  };
  void Add(const VisitedRow& row, std::optional<Row> values);

  std::vector<Edit> edits_;
};

}  // namespace varve
