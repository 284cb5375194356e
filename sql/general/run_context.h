// What a query that DuckDB runs finds of the world around it: the tables it scans and what
// functions ask of the session.
//
// Plans are kept and used again for other statements, snapshots and sessions, so their text names
// what they read by numbers, and each use of a plan says anew what stands behind them.
//
// Thread-safety: a RunContext is written before its query runs, and read by DuckDB's threads while
// it does, who may write errors and explanations.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sql/general/sequence_calls.h"
#include "sql/tables/system/system_context.h"
#include "sql/tables/table.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// One relation of a query.
struct ScanSource {
  TableRef table;
  // Columns are DuckDB's to choose.
  std::vector<Term> terms;
  std::optional<SnapshotId> visible_at;
  // Whether conditions ask nothing else of begin and end.
  bool is_lifetime_settled = false;
  // No row can match.
  bool is_empty = false;
};

class RunContext {
 public:
  RunContext();
  ~RunContext();
  RunContext(const RunContext&) = delete;
  RunContext& operator=(const RunContext&) = delete;

  // The number under which DuckDB's callbacks find it.
  int64_t id() const { return id_; }
  // nullptr: there is none of this number.
  static RunContext* Find(int64_t id);

  std::vector<ScanSource> sources;
  SystemContextRef system;
  FormatSettings format;
  std::function<bool()> cancelled;
  SequenceCalls sequence_calls;  // under session_mutex()

  bool is_cancelled() const { return cancelled != nullptr && cancelled(); }

  // Others take part in the query until EndHelp. Again and again: once.
  void BeginHelp(const std::function<std::shared_ptr<void>()>& begin);
  void EndHelp();

  // While nobody waits for rows, the session may change what its tables read: helpers stay outside.
  // Every callback of DuckDB is a Visit, which may have to wait; Close waits for those under way.
  class Visit {
   public:
    explicit Visit(RunContext* run) : run_(*run) { run_.Enter(); }
    ~Visit() { run_.Leave(); }
    Visit(const Visit&) = delete;
    Visit& operator=(const Visit&) = delete;

   private:
    RunContext& run_;
  };
  void Close();
  void Open();

  // Held where the session's own state is used: to open a table, to call a function.
  std::mutex& session_mutex() { return session_mutex_; }

  // For EXPLAIN: what each scan of a source did, a line each.
  bool is_explained = false;
  void AddExplanation(size_t source, std::vector<std::string> lines);
  // Empty: the query had no need of the source.
  std::vector<std::string> ExplanationOf(size_t source);

  // DuckDB hands errors on as texts. The first one is kept here with all it says.
  void SetError(const absl::Status& error);
  // OK: there was none. Forgets it.
  absl::Status TakeError();

 private:
  void Enter();
  void Leave();

  int64_t id_;
  std::mutex session_mutex_;
  std::condition_variable changed_;  // who is inside
  std::mutex mutex_;                 // of what follows
  size_t visits_ = 0;
  bool is_closed_ = false;
  absl::Status error_;
  std::map<size_t, std::vector<std::string>> explanations_;  // by source
  std::shared_ptr<void> help_;                               // null: it has none
};

}  // namespace varve::sql
