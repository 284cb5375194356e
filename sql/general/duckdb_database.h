// The DuckDB that answers general queries: one for the process, in memory, without tables of its
// own and without a way to files or the network.
//
// Thread-safety: any thread; a connection belongs to one at a time.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_library.h"
#include "sql/general/general_engine.h"
#include "sql/general/run_context.h"
#include "sql/general/task_helpers.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

class DuckDbDatabase {
 public:
  // Opens it the first time. Errors: those of DuckDbLibrary::Get.
  static absl::StatusOr<DuckDbDatabase*> Get();

  const DuckDbLibrary& library() const { return library_; }
  TaskHelpers& helpers() { return *helpers_; }
  absl::StatusOr<duckdb_connection> Connect();

  struct Argument {
    std::string type;                    // as DuckDB names it
    std::optional<std::string> literal;  // quoted, if the argument is a string constant
  };
  // The result type of a function of DuckDB; nullopt: there is no such function, it is not allowed,
  // or the type is unknown.
  std::optional<PgType> TypeOfCall(std::string_view name, std::span<const Argument> arguments);

 private:
  explicit DuckDbDatabase(const DuckDbLibrary& library) : library_(library) {}
  // Of the query's only column; nullopt: DuckDB refuses the query. Requires: `mutex_` is held.
  std::optional<PgType> TypeOfQuery(const std::string& query);
  static absl::StatusOr<DuckDbDatabase*> Open();

  const DuckDbLibrary& library_;
  duckdb_database database_ = nullptr;
  std::unique_ptr<TaskHelpers> helpers_;
  std::mutex mutex_;  // of what follows
  duckdb_connection connection_ = nullptr;
  absl::flat_hash_map<std::string, std::optional<PgType>> types_of_calls_;
};

// While it lives, tables that a text names without Varve's doing are looked for in `names` by this
// thread, and added to the sources of `run`.
class NamesForDuckDb {
 public:
  NamesForDuckDb(const QueryNames* names, RunContext* run);
  ~NamesForDuckDb();
  NamesForDuckDb(const NamesForDuckDb&) = delete;
  NamesForDuckDb& operator=(const NamesForDuckDb&) = delete;
};

}  // namespace varve::sql
