// A client's conversation with the catalog in SQL: statements, transactions, settings.
//
// A Session knows nothing of where statements come from and where rows go: the server and the
// command line both stand on it. A message of a client, one or several statements, goes like this:
//
//   Parse ─► for each statement: Execute ─► RunningStatement: Next … or Write … ─► Finish
//         ─► EndMessage, which commits what no BEGIN has opened a transaction for
//
// After an error inside of a transaction block the session refuses everything but its end (25P02),
// as PostgreSQL does.
//
// Thread-safety: one thread at a time, Cancel excepted. Ownership: a session shares the Database;
// statements and what runs may not outlive the session.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "admin/timeout_limits.h"
#include "base/column_batch.h"
#include "base/row.h"
#include "lake/guard/guard_mode.h"
#include "sql/query/statement.h"
#include "sql/tables/pruning_obstacle.h"
#include "sql/tables/table.h"
#include "sql/values/pg_type.h"

namespace varve::admin {
struct Context;
}  // namespace varve::admin

namespace varve::sql {

class Authority;
class CommitFollowUps;
class Database;

// The named portals of a client's Bind messages. They share their names with the cursors of
// DECLARE, and FETCH, MOVE and CLOSE find them. Thread-safety: that of the session.
class BoundPortals {
 public:
  struct Entry {
    std::string_view name;
    StatementRef statement;
    const Row* parameters = nullptr;  // null: it has been started
    absl::Time created;
  };
  // What a portal has not sent yet: `batch` from `next_row` on, then the rows of `running`.
  struct Rest {
    std::unique_ptr<RunningStatement> running;  // null: it is at its end, or was never started
    ColumnBatch batch;
    size_t next_row = 0;
  };

  virtual ~BoundPortals() = default;
  // Valid until a portal comes or goes. Without those that were handed over.
  virtual std::vector<Entry> List() const = 0;
  // From now on it is a cursor of the session. Requires: it is listed.
  virtual Rest HandOver(std::string_view name) = 0;
  // Closes it, unless it is the one that runs `closing`.
  virtual void Close(std::string_view name, const Statement& closing) = 0;
};

// As pg_stat_activity names it.
struct WaitEvent {
  std::string_view type;
  std::string_view name;
};

// Others that have to be waited for, without a thread that does. Thread-safety: that of the
// session.
class Wait {
 public:
  virtual ~Wait() = default;
  // Whether it is over. An error: what was waited for will never be.
  virtual absl::StatusOr<bool> IsOver() = 0;
  // A constant; null: not known.
  virtual const WaitEvent* event() const { return nullptr; }
};

enum class TransactionStatus : char { kIdle = 'I', kOpen = 'T', kFailed = 'E' };

// What a session tells its client beside results.
struct SessionEvents {
  std::function<void(std::string_view severity, std::string_view state, std::string_view message)>
      notice;
  std::function<void(std::string_view name, std::string_view value)> parameter_changed;
  // Given: the session leaves it to its caller to wait for others (WaitBefore, WaitForLock,
  // WaitAfter), and calls this, from any thread, when that may be over. It should only pass it on.
  std::function<void()> wake = nullptr;
  // Given: is told of transactions and commits. Outlives the session.
  CommitFollowUps* follow_ups = nullptr;
  // Given: is told, once for a statement, that it reads a large list of files without pruning it.
  std::function<void(PruningObstacle)> unpruned = nullptr;
};

struct SessionOptions {
  std::string user = "varve";
  std::string database = "lake";
  std::string application_name;
  bool read_only = false;
  int32_t backend_pid = 0;  // what the server knows the client by
  std::string client;       // the same for all its connections; empty: not known
  SessionEvents events;
  // Replaces the context of each administrative operation; null: this process is the caller.
  std::function<absl::Status(admin::Context* context)> admin_context = nullptr;
  // Decides on the rights, and on `read_only`; null: the session may do everything.
  std::shared_ptr<Authority> authority = nullptr;
  GuardMode guard = GuardMode::kOff;
  TimeoutLimits timeout_limits = {};
  // The path of varve. If it is empty, the lake is catalog-only (lake/files/storage_access.h).
  std::string worker_program;
  bool writes_delete_files = true;  // a commit may replace a client's delete file
  bool is_remote = false;           // the client is on another machine
};

class Session {
 public:
  static absl::StatusOr<std::unique_ptr<Session>> Open(std::shared_ptr<Database> database,
                                                       SessionOptions options);
  virtual ~Session() = default;

  // All statements of a text. Errors: 42601.
  virtual absl::StatusOr<std::vector<StatementRef>> Parse(std::string_view text) = 0;
  // One statement, with the types of its parameters as far as the client gives them (0: find out).
  // Errors: also those of names and types.
  virtual absl::StatusOr<StatementRef> Prepare(std::string_view text,
                                               std::span<const Oid> parameter_types) = 0;
  // The same, with the name that the protocol's Parse message gives it.
  virtual absl::StatusOr<StatementRef> PrepareAs(std::string_view /*name*/, std::string_view text,
                                                 std::span<const Oid> parameter_types) {
    return Prepare(text, parameter_types);
  }

  // Begins to run a statement. `parameters` have the physical types of statement->parameters().
  // `is_last`: no statement follows in this message.
  virtual absl::StatusOr<std::unique_ptr<RunningStatement>> Execute(StatementRef statement,
                                                                    Row parameters,
                                                                    bool is_last) = 0;
  // What has to be waited for before Execute, though it may find more; null: nothing.
  virtual std::unique_ptr<Wait> WaitBefore(const Statement& /*statement*/) { return nullptr; }
  // After an error of Execute, or of Write or Finish of a COPY FROM. Not null: the call has only
  // met a lock, and is to be made again when the wait is over, Write without bytes. Where the wait
  // ends with an error, the statement has failed.
  virtual std::unique_ptr<Wait> WaitForLock() { return nullptr; }
  // What the commit made by Finish or EndMessage has to wait for before anybody hears of it; null:
  // nothing. Where the wait ends with an error, the commit has failed.
  virtual std::unique_ptr<Wait> WaitAfter() { return nullptr; }

  // Ends a message: commits, or after an error gives up, what stands outside of a transaction
  // block. Every message ends so, also one that failed while it was parsed.
  virtual absl::Status EndMessage(const absl::Status& outcome) = 0;

  // `portals` must be there whenever a statement is prepared or run.
  virtual void SetPortals(BoundPortals* /*portals*/) {}
  // The cursors of DECLARE, and the portals that were handed over.
  virtual bool HasCursor(std::string_view /*name*/) const { return false; }
  // No error if there is none.
  virtual void CloseCursor(std::string_view /*name*/) {}

  // The client has said that it closes the connection, so it has read every answer.
  virtual void NoteTerminate() {}

  virtual TransactionStatus transaction_status() const = 0;
  // The value of a setting as SHOW gives it; nullopt: no such setting.
  virtual std::optional<std::string> Setting(std::string_view name) const = 0;
  // The settings made so far become the defaults that RESET and DISCARD ALL return to.
  virtual void EndLogin() {}
  // Stops the statement that runs (57014). From any thread.
  virtual void Cancel() = 0;
};

}  // namespace varve::sql
