// What a client and its session say to each other: the messages of the PostgreSQL protocol from the
// login on, without sockets.
//
// Bytes of the client come in through an InputBuffer, answers are appended to a string. Advance
// does as much as it can and says what it waits for; between two calls nothing happens, so a client
// that sends or reads slowly costs its buffers and no thread.
//
//   Query ─► each statement: its rows or COPY data ─► ReadyForQuery
//   Parse, Bind, Describe, Execute, Close … ─► Sync ─► ReadyForQuery
//
// What is answered to which message, and what state errors leave behind, is as PostgreSQL 15 does
// it (manual, "Message Flow"; checked against a server by tests/server/).
//
// Thread-safety: one thread at a time, Cancel excepted. Ownership: owns the session and all that
// runs on it; surroundings and activity outlive it.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/activity.h"
#include "server/input_buffer.h"
#include "server/memory_budget.h"
#include "server/notifications.h"
#include "server/portals.h"
#include "server/program_command.h"
#include "server/result_stream.h"
#include "sql/session.h"

namespace varve {

// What a session tells its client besides results; see SessionEvents.
struct SideMessages {
  std::string* out = nullptr;  // where the client's next answers go
  // Settings that changed since the client was last told.
  std::map<std::string, std::string> parameters;

  sql::SessionEvents Events();
};

// The server around a conversation. Thread-safety: any thread.
class Surroundings {
 public:
  virtual ~Surroundings() = default;
  // A statement is being prepared or run from now on.
  virtual void NoteStart(std::string_view /*text*/, absl::Time /*now*/) {}
  // A statement ended, or failed, after this long.
  virtual void NoteStatement(std::string_view text, absl::Duration took,
                             const absl::Status& outcome) = 0;
  virtual void Tell(const Notification& notification) = 0;
  // The client has run LISTEN, which takes effect when it is committed.
  virtual void NoteListen() {}
  // A LISTEN on kSnapshotChannel, which ran with this search path, has been committed.
  virtual void SubscribeToSnapshots(const std::string& /*search_path*/) {}
  // Runs a statement that is not the session's business, and returns its tag; nullopt: it is.
  virtual std::optional<absl::StatusOr<std::string>> RunStatement(std::string_view /*text*/) {
    return std::nullopt;
  }
  // Starts a command of the program, on the lake that the client is connected to.
  virtual absl::StatusOr<std::unique_ptr<sql::RunningStatement>> StartCommand(
      ProgramCommand /*command*/) {
    return absl::UnimplementedError("this server runs no commands");
  }
  // Whether nobody is there any more to take an answer.
  virtual bool HasClientGone() { return false; }
};

struct ConversationOptions {
  int32_t process = 0;  // what the client knows the session by, to cancel its statements
  int32_t key = 0;
  size_t max_message = size_t{256} << 20;  // bytes; COPY data have no limit
  std::shared_ptr<MemoryBudget> memory;    // for messages above a megabyte
};

class Conversation {
 public:
  enum class Step : uint8_t {
    kNeedsInput,
    kHasOutput,  // enough to be sent first; call again afterwards
    kWaits,      // for other sessions; call again when the session's `wake` says so, and sometimes
    kEnds,
  };

  // `side` is what the session's events go to.
  Conversation(std::unique_ptr<sql::Session> session, std::unique_ptr<SideMessages> side,
               ConversationOptions options, Surroundings* surroundings, Activity* activity);
  ~Conversation();
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  // What follows the login: settings, the key to cancel with, ReadyForQuery.
  void Greet(std::string* out);
  Step Advance(InputBuffer* in, std::string* out);

  bool ListensTo(std::string_view channel) const { return listening_.Wants(channel); }
  // Tells the client what it listens for: at once when it is idle, else as soon as it will be.
  void Deliver(const Notification& notification, std::string* out);

  // After kTerminate no statement starts, also none that the client has sent ahead.
  enum class CancelReason : uint8_t { kNone, kUser, kTimeout, kShutdown, kTerminate };
  // Stops what runs. From any thread.
  void Cancel(CancelReason reason);

  // Whether it waits for the client to begin something new, in no transaction.
  bool is_idle() const;
  // What the client set with SET, zero for none: statement_timeout,
  // idle_in_transaction_session_timeout, idle_session_timeout. From any thread.
  absl::Duration statement_timeout() const { return absl::Milliseconds(statement_timeout_.load()); }
  absl::Duration idle_in_transaction_timeout() const {
    return absl::Milliseconds(idle_in_transaction_timeout_.load());
  }
  absl::Duration idle_timeout() const { return absl::Milliseconds(idle_timeout_.load()); }

 private:
  // --- Taking messages (incoming_messages.cc) ---
  // nullopt: it goes on.
  std::optional<Step> TakeMessage(InputBuffer* in);
  std::optional<Step> TakeCopyData(InputBuffer* in);
  std::optional<Step> SkipRest(InputBuffer* in);
  Step LoseSynchronization(std::string message);
  // Whether a message of this size may be read; else it is skipped, and the client told.
  bool Admit(char type, size_t size);
  std::optional<Step> Handle(char type, std::string_view body);
  void HandleQuery(std::string_view body);
  void HandleInCopy(char type, std::string_view body);

  // --- The extended protocol (extended_query.cc) ---
  void HandleExtended(char type, std::string_view body);
  absl::Status HandleParse(std::string_view body);
  absl::Status HandleBind(std::string_view body);
  absl::Status HandleDescribe(std::string_view body);
  absl::Status HandleExecute(std::string_view body);
  absl::Status HandleClose(std::string_view body);
  // A cursor of the session is read through a portal for one FETCH of `rows` rows, which replaces
  // the last one. Errors: 34000 if the name is neither a portal's nor a cursor's.
  absl::StatusOr<Portal*> FindPortalOrCursor(std::string_view name, uint64_t rows);

  // --- Running statements ---
  void NoteStart(std::string_view text);
  void StartNextOfQuery();
  absl::Status Start(const sql::StatementRef& statement, Row parameters, bool is_last);
  // Waits for what the session asks, and starts `statement_`; again after each lock that it meets.
  void Attempt(const std::shared_ptr<const Row>& parameters, bool is_last);
  absl::Status StartNow(Row parameters, bool is_last);
  // After an error of the session: calls `again` once the lock that it has met is free, or fails.
  void RepeatOrFail(const absl::Status& error, std::function<void()> again);
  void WriteCopyData(std::string_view bytes);
  // What is to be done when the wait is over; until then nothing else happens.
  using Then = std::function<void(const absl::Status& outcome)>;
  void Await(std::unique_ptr<sql::Wait> wait, Then then);
  // Runs it without the session, if it concerns the connection or the server; returns its tag.
  std::optional<absl::StatusOr<std::string>> StartOutside(std::string_view text);
  void BeginResult(ResultStream* stream);
  void ContinueResult();
  void FinishStatement(bool is_paused);
  void CompleteStatement(absl::StatusOr<std::string> tag);
  // Begins a statement of the session, or a command of the program.
  absl::StatusOr<std::unique_ptr<sql::RunningStatement>> Execute(const sql::StatementRef& statement,
                                                                 Row parameters, bool is_last);
  // What a finished statement means to the connection: LISTEN, SET, DEALLOCATE …
  void NoteTag(std::string_view tag, std::string_view text);
  void Fail(const absl::Status& status);
  void EndMessage();
  void CompleteMessage(const absl::Status& ended);
  void ReportParameters();
  const sql::FormatSettings& format_settings();
  void ReadSettings();

  const std::unique_ptr<SideMessages> side_;
  const std::unique_ptr<sql::Session> session_;  // goes after everything that runs on it
  const ConversationOptions options_;
  Surroundings* const surroundings_;
  Activity* const activity_;
  std::string* out_ = nullptr;

  std::unique_ptr<sql::Wait> wait_;  // null: it waits for nobody
  Then then_;
  bool waits_for_lock_ = false;

  // Of the message that is being read.
  size_t copy_left_ = 0;  // bytes of CopyData that have not come yet
  size_t skip_left_ = 0;  // bytes of a message that is not read
  MemoryBudget::Share memory_;

  // Of the message that is being answered.
  absl::Status outcome_;
  bool in_extended_ = false;
  bool skips_to_sync_ = false;
  std::vector<sql::StatementRef> query_;  // of a simple query
  size_t next_of_query_ = 0;
  bool in_query_ = false;

  // The statement at work.
  sql::StatementRef statement_;
  std::unique_ptr<ResultStream> query_stream_;
  Portal* portal_ = nullptr;  // null: of a simple query
  ResultStream* stream_ = nullptr;
  static constexpr uint64_t kLimitOfBind = 0;  // no Execute has it
  uint64_t row_limit_ = 0;
  uint64_t rows_left_ = 0;
  absl::Time started_;

  Portals portals_;
  Portal fetch_;  // see FindPortalOrCursor
  Listening listening_;
  std::deque<Notification> undelivered_;
  std::map<std::string, std::string> reported_;  // settings as the client knows them
  std::optional<sql::FormatSettings> format_settings_;
  std::atomic<CancelReason> cancelled_ = CancelReason::kNone;
  std::atomic<bool> is_terminated_ = false;
  std::atomic<int64_t> statement_timeout_ = 0;
  std::atomic<int64_t> idle_in_transaction_timeout_ = 0;
  std::atomic<int64_t> idle_timeout_ = 0;
};

}  // namespace varve
