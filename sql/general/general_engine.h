// Queries that are not planned natively: DuckDB runs them over tables that scan Varve.
//
// A SELECT comes as PostgreSQL's tree, means what PostgreSQL means by it, and is rewritten where
// DuckDB means something else. DuckDB is loaded when it is first needed, through its C API
// (duckdb.h) alone; without its library everything planned natively still works.
//
// Thread-safety: any thread; a BatchReader belongs to one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/system/system_context.h"
#include "sql/tables/table.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// What a query's names mean where it runs.
class QueryNames {
 public:
  virtual ~QueryNames() = default;
  // The table of a name in FROM, at the snapshot that its AT clause or the session says. Errors:
  // 42P01 with the nearest name.
  virtual absl::StatusOr<TableRef> FindTable(const PgQuery__RangeVar& name) const = 0;
  // The schema in which FindTable finds the name; empty if there is none.
  virtual std::string SchemaOf(const PgQuery__RangeVar& name) const { return name.schemaname; }
  // For a name that means something without snapshots, such as a query of WITH. Errors: 42809.
  virtual absl::Status CheckHasNoAt(const PgQuery__RangeVar& /*name*/) const {
    return absl::OkStatus();
  }
  // A table function: varve.changes(3, 7). Arguments are constants. Errors: 42883.
  virtual absl::StatusOr<TableRef> FindTableFunction(
      std::string_view schema, std::string_view name,
      std::span<const std::string> arguments) const = 0;
  // What functions like current_schema(), current_user or current_setting('…') give in this
  // session, as text with its type; nullopt: no such function.
  struct Value {
    std::string text;
    PgType type;
    bool is_null = false;
  };
  virtual std::optional<Value> SessionFunction(std::string_view name,
                                               std::span<const std::string> arguments) const = 0;
  // The time of the transaction, in microseconds since 1970: now().
  virtual int64_t TransactionTime() const = 0;
  // What functions of pg_catalog answer from; asked only where a query calls one. nullptr: an empty
  // database.
  virtual SystemContextRef System() const { return nullptr; }
  // How values look as texts, and the time zone: what `a::text` depends on.
  virtual FormatSettings Format() const { return {}; }
  // Turns a location of the statement into a position for errors.
  virtual int32_t PositionOf(int32_t location) const = 0;
};

// The query of a view, and what the names in it mean. Its result has every column of the view, by
// name.
struct ViewQuery {
  const PgQuery__SelectStmt* select = nullptr;
  const QueryNames* names = nullptr;
};

class GeneralQuery {
 public:
  virtual ~GeneralQuery() = default;
  virtual std::span<const ResultColumn> columns() const = 0;
  virtual std::span<const Oid> parameters() const = 0;
  // `cancelled` is asked now and then while it runs.
  virtual absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const = 0;
  // How it is answered, a line each, for EXPLAIN. May run it.
  virtual absl::StatusOr<std::vector<std::string>> Explain(const Row& /*parameters*/) const {
    return std::vector<std::string>{"DuckDB runs the query over scans of its tables"};
  }
};

class GeneralEngine {
 public:
  // The engine of this process. FailedPrecondition: there is no library; says what to install.
  static absl::StatusOr<GeneralEngine*> Get();
  // The memory of all its queries together, in bytes; a query that finds none left fails alone
  // (53200). Counts from the first Get on. Without it a quarter of the machine's.
  static void LimitMemory(uint64_t bytes);
  virtual ~GeneralEngine() = default;

  // Plans a SELECT (SelectStmt, with or without WITH, VALUES, set operations) without running it.
  // `parameter_types`: what is known of $1, $2, …; 0: to be found out.
  virtual absl::StatusOr<std::unique_ptr<GeneralQuery>> Prepare(
      const PgQuery__SelectStmt& select, const QueryNames& names,
      std::span<const Oid> parameter_types) = 0;
  // What PostgreSQL's grammar does not take, as DuckDB reads it: FROM t, SUMMARIZE. Read-only.
  virtual absl::StatusOr<std::unique_ptr<GeneralQuery>> PrepareText(std::string_view text,
                                                                    const QueryNames& names) = 0;
};

}  // namespace varve::sql
