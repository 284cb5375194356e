// The order in which SQL shows the columns of DuckLake's tables.
//
// They are stored in DuckLake's order. Where a client declared another one, it is a row of
// varve_definition (lake_definitions.h), so SELECT *, INSERT and COPY follow it as in PostgreSQL.
//
// Thread-safety: that of the transaction. Ownership: functions borrow it.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

// The places of the columns that are not absent, in the order that clients see.
absl::StatusOr<std::vector<size_t>> VisibleColumns(const RowTransaction& rows,
                                                   const RelationSchema& relation);

// Makes `columns` the order of the relation, leaving out those that it has not got.
absl::Status SetVisibleOrder(const LakeTransactionRef& transaction, const RelationSchema& relation,
                             std::span<const ResultColumn> columns);

// The stored form: quoted names with commas between them; empty: DuckLake's order. It is read
// whatever the user's rights. Defined in lake_definitions.cc.
absl::StatusOr<std::string> ReadColumnOrder(const RowTransaction& rows, std::string_view relation);
absl::Status KeepColumnOrder(const LakeTransactionRef& transaction, std::string_view relation,
                             std::string_view order);

}  // namespace varve::sql
