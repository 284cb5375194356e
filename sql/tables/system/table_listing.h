// The query with which DuckDB's postgres extension lists columns and keys, answered without a plan.
//
// DuckDB sends it for all tables when it attaches, and for one table whenever it looks for a name
// that it does not know: twice for each table of a flush. It joins nine system relations, which the
// general engine would read whole. It is recognized by a digest of its exact text, apart from its
// conditions. Any other spelling goes to the general engine and gets the same rows.
//
// Thread-safety: free functions. Ownership: the reader shares the context.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "sql/tables/system/system_context.h"
#include "sql/tables/table.h"

namespace varve::sql {

// Views of the query's text. Empty: any.
struct TableListing {
  std::string_view schema;
  std::string_view table;
};

// nullopt: the statement is another one.
std::optional<TableListing> RecognizeTableListing(std::string_view statement);

std::vector<ResultColumn> TableListingColumns();
std::unique_ptr<BatchReader> ReadTableListing(const TableListing& listing,
                                              SystemContextRef context);

}  // namespace varve::sql
