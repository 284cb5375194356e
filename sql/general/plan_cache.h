// Queries that DuckDB has parsed and planned, kept for the next statement that comes to the same
// text.
//
// A plan knows the types of the columns it scans, not the tables, snapshots or sessions, which its
// RunContext says for each run (run_context.h). So the same question at the next snapshot finds its
// plan ready.
//
// Thread-safety: the cache may be used by any thread; a plan belongs to whoever took it.
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "sql/general/duckdb_database.h"
#include "sql/general/run_context.h"

namespace varve::sql {

class Plan {
 public:
  // `sql` with kRunMark in it. `sources`: for the types of their columns. Errors: DuckDB's, in
  // PostgreSQL's words.
  static absl::StatusOr<std::unique_ptr<Plan>> Make(DuckDbDatabase* database, std::string_view sql,
                                                    std::vector<ScanSource> sources);
  // A text of a person's own, whose tables are found in `names`.
  static absl::StatusOr<std::unique_ptr<Plan>> MakeOfText(DuckDbDatabase* database,
                                                          const std::string& text,
                                                          const QueryNames& names);
  ~Plan();
  Plan(const Plan&) = delete;
  Plan& operator=(const Plan&) = delete;

  const DuckDbLibrary& library() const { return database_->library(); }
  duckdb_connection connection() const { return connection_; }
  duckdb_prepared_statement statement() const { return statement_; }
  RunContext& run() { return run_; }
  // An estimate. DuckDB keeps the hash tables of the last run with a plan.
  size_t held_bytes() const { return sql_bytes_ + planning_bytes_ + execution_bytes_; }

  // Runs calls into DuckDB under the statement's limits (query_guard.h).
  enum class Stage : uint8_t { kPlanning, kExecution };
  absl::Status Guarded(Stage stage, absl::FunctionRef<absl::Status()> work);

 private:
  explicit Plan(DuckDbDatabase* database) : database_(database) {}
  absl::Status Prepare(const std::string& sql, bool is_own_text);

  DuckDbDatabase* database_;
  duckdb_connection connection_ = nullptr;
  duckdb_prepared_statement statement_ = nullptr;
  RunContext run_;
  size_t sql_bytes_ = 0;
  size_t planning_bytes_ = 0;
  size_t execution_bytes_ = 0;
};

class PlanCache {
 public:
  // nullptr: none is kept under this key.
  std::unique_ptr<Plan> Take(const std::string& key);
  // Drops the oldest where there are too many, or they hold too much memory.
  void Keep(const std::string& key, std::unique_ptr<Plan> plan);

 private:
  struct Kept {
    std::string key;
    std::unique_ptr<Plan> plan;
  };
  std::mutex mutex_;       // of what follows
  std::list<Kept> plans_;  // the last used first
  size_t held_bytes_ = 0;
};

}  // namespace varve::sql
