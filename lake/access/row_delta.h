// The net effect of a transaction on the rows of a lake, whatever statements led to it.
//
// Thread-safety: values and free functions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"

namespace varve {

struct RowDelta {
  // Any update but ending a live row is an erased row and an added one.
  enum class Kind : uint8_t { kAdded, kEnded, kErased };

  Kind kind = Kind::kAdded;
  RelationRef relation;
  Row row;

  // Require: the relation has the column. NULL is -1, or empty.
  int64_t Int(size_t column) const {
    return row[column].is_null() ? -1 : row[column].int64_value();
  }
  int64_t Int(std::string_view column) const { return Int(*relation->columns.Find(column)); }
  std::string_view Text(std::string_view column) const;
  int64_t begin() const { return Int(*relation->begin_column); }
  int64_t end() const { return Int(*relation->end_column); }
};

// Of the relations that remain and are `wanted`. Rows that were truncated are not listed, nor
// are bounds that only follow their column from FLOAT to DOUBLE (float_widening.h).
// Errors: Aborted (another transaction has removed a changed row).
absl::StatusOr<std::vector<RowDelta>> RowDeltasOf(
    const RowTransaction& rows, const std::function<bool(const RelationSchema&)>& wanted);

// One of DuckLake's relations, or one of inlined rows or deletes.
bool IsLakeRelation(const RelationSchema& relation);
// Files, their statistics and inlined rows, as opposed to definitions.
bool HoldsTableContents(const RelationSchema& relation);
// What altering a table or view changes: columns, tags, partitionings and sort orders.
bool IsPartOfDefinition(const RelationSchema& relation);

}  // namespace varve
