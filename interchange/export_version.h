// The version of DuckLake an export is written in: the catalog's own, or 1.0 for clients that open
// nothing newer (DuckDB before 2.0).
//
// What 1.1 brought is left out where nothing depends on it: row group counts, and whether bounds
// are exact. What a client of 1.0 would miss or misread is refused, named: a schema in a schema, a
// remark on a column of a view, a partitioning by whole epochs, a deletion vector of several
// snapshots, a column called as 1.0 calls its own in tables of inlined rows, a column of a type
// that 1.1 brought, and an inlined value that DuckDB 1.5 would misread.
//
// Thread-safety: immutable once made.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "lake/statistics/inlined_values.h"
#include "relations/ducklake_version.h"
#include "relations/relation.h"

namespace varve {

class ExportVersion {
 public:
  // `of_catalog`: what the catalog says; `wanted`: empty for the same. FailedPrecondition:
  // it cannot be written in that one.
  static absl::StatusOr<ExportVersion> Choose(std::string_view of_catalog, std::string_view wanted);

  const std::string& text() const { return text_; }
  // Returns whether this is version 1.0 for a catalog of 1.1.
  bool is_older() const { return is_older_; }
  // The relation as the export has it, with its columns in the same places; absent: it has not got
  // it. FailedPrecondition: it cannot be written so.
  absl::StatusOr<RelationRef> Describe(const RelationRef& relation) const;
  // Makes a row of the relation what it is in the export. FailedPrecondition: it cannot be.
  absl::Status Adapt(const RelationSchema& relation, std::span<Datum> row) const;
  // Fails with FailedPrecondition if a client of that version would misread a value of the inlined
  // row. It applies to the targets that do not keep values in their own types.
  absl::Status CheckInlinedValues(const RelationSchema& relation,
                                  std::span<const StoredTree> columns,
                                  std::span<const Datum> row) const;

 private:
  std::string text_;
  bool is_older_ = false;  // 1.0, of a catalog of 1.1
};

}  // namespace varve
