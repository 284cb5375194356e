#include "server/conversation.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/replies.h"
#include "sql/settings/settings.h"

namespace varve {
namespace {

// Output is sent in pieces of about this size.
constexpr size_t kEnoughOutput = size_t{48} << 10;
// What PostgreSQL keeps its clients informed of (manual, "Asynchronous Operations"). Version 18 has
// added search_path, without which a pooler would pass one client's path on to another.
constexpr auto kReported = std::to_array<std::string_view>(
    {"application_name", "client_encoding", "DateStyle", "default_transaction_read_only",
     "in_hot_standby", "integer_datetimes", "IntervalStyle", "is_superuser", "search_path",
     "server_encoding", "server_version", "session_authorization", "standard_conforming_strings",
     "TimeZone"});
// More are dropped, oldest first: a client that never reads must not cost memory.
constexpr size_t kMaxUndelivered = 10'000;

int64_t Milliseconds(const std::optional<std::string>& setting) {
  return absl::ToInt64Milliseconds(sql::DurationOfSetting(setting.value_or("")));
}

// The statement that DEALLOCATE names; empty: the text is something else, or means all of them.
std::string Deallocated(std::string_view text) {
  SqlLexer lexer(text);
  if (!lexer.Next().IsWord("deallocate")) {
    return "";
  }
  SqlToken name = lexer.Next();
  if (name.IsWord("prepare")) {
    name = lexer.Next();
  }
  return name.kind == SqlToken::Kind::kQuotedName ? name.text : AsciiStrToLower(name.text);
}

// ROLLBACK TO has the tag of ROLLBACK.
bool EndsTransaction(std::string_view tag, std::string_view text) {
  if (tag != "ROLLBACK") return tag == "COMMIT";
  SqlLexer lexer(text);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (token.IsWord("to")) return false;
  }
  return true;
}

absl::Status TerminationError() {
  return sql::MakeError(protocol_state::kAdminShutdown, std::string(kTerminationMessage));
}

}  // namespace

sql::SessionEvents SideMessages::Events() {
  return {.notice =
              [this](std::string_view severity, std::string_view state, std::string_view message) {
                if (out != nullptr) {
                  AppendNotice(severity, state, message, out);
                }
              },
          .parameter_changed =
              [this](std::string_view name, std::string_view value) {
                parameters.insert_or_assign(std::string(name), std::string(value));
              }};
}

Conversation::Conversation(std::unique_ptr<sql::Session> session,
                           std::unique_ptr<SideMessages> side, ConversationOptions options,
                           Surroundings* surroundings, Activity* activity)
    : side_(std::move(side)),
      session_(std::move(session)),
      options_(std::move(options)),
      surroundings_(surroundings),
      activity_(activity) {
  session_->SetPortals(&portals_);
}

Conversation::~Conversation() {
  side_->out = nullptr;  // what ends with the session has nobody to tell
}

void Conversation::Greet(std::string* out) {
  for (const std::string_view name : kReported) {
    if (std::optional<std::string> value = session_->Setting(name); value.has_value()) {
      AppendParameterStatus(name, *value, out);
      reported_.emplace(name, *std::move(value));
    }
  }
  side_->parameters.clear();
  MessageWriter(out).Begin('K').Int32(options_.process).Int32(options_.key).End();
  AppendReadyForQuery(session_->transaction_status(), out);
  ReadSettings();
  activity_->Set(Activity::State::kIdle);
}

bool Conversation::is_idle() const {
  return stream_ == nullptr && !in_query_ && !in_extended_ &&
         session_->transaction_status() == sql::TransactionStatus::kIdle;
}

void Conversation::Cancel(CancelReason reason) {
  if (reason == CancelReason::kTerminate) is_terminated_ = true;
  if (activity_->Get().state == Activity::State::kWorking) {
    cancelled_ = reason;
    session_->Cancel();
  }
}

Conversation::Step Conversation::Advance(InputBuffer* in, std::string* out) {
  out_ = out;
  side_->out = out;
  while (true) {
    if (out->size() >= kEnoughOutput) {
      return Step::kHasOutput;
    }
    if (wait_ != nullptr) {
      const absl::StatusOr<bool> is_over = wait_->IsOver();
      if (is_over.ok() && !*is_over) {
        // A wait for a lock has no end of its own, and others wait for this session's locks.
        return waits_for_lock_ && surroundings_->HasClientGone() ? Step::kEnds : Step::kWaits;
      }
      waits_for_lock_ = false;
      wait_.reset();
      activity_->SetWait(nullptr);
      std::exchange(then_, nullptr)(is_over.status());
      continue;
    }
    const bool takes_copy =
        stream_ != nullptr && stream_->running().delivery() == sql::Delivery::kCopyIn;
    if (stream_ != nullptr && !takes_copy) {
      ContinueResult();
    } else if (in_query_ && !takes_copy) {
      StartNextOfQuery();
    } else if (is_terminated_) {
      AppendError("FATAL", sql::SqlErrorOf(TerminationError()), out);
      return Step::kEnds;
    } else if (const std::optional<Step> step = TakeMessage(in); step.has_value()) {
      return *step;
    }
  }
}

// --- Running statements ---

void Conversation::NoteStart(std::string_view text) {
  started_ = absl::Now();
  if (!activity_->transaction_start().has_value()) activity_->SetTransactionStart(started_);
  surroundings_->NoteStart(text, started_);
}

void Conversation::StartNextOfQuery() {
  if (next_of_query_ == query_.size()) {
    in_query_ = false;
    query_.clear();
    EndMessage();
    return;
  }
  const sql::StatementRef statement = std::move(query_[next_of_query_++]);
  portal_ = nullptr;
  const absl::Status status = Start(statement, Row(), next_of_query_ == query_.size());
  if (!status.ok()) {
    Fail(status);
  }
}

std::optional<absl::StatusOr<std::string>> Conversation::StartOutside(std::string_view text) {
  if (session_->transaction_status() == sql::TransactionStatus::kFailed) {
    return std::nullopt;  // the session refuses everything
  }
  // Statements that messages prepared are known here alone.
  if (const std::string name = Deallocated(text);
      !name.empty() && portals_.FindStatement(name).ok()) {
    portals_.CloseStatement(name);
    return "DEALLOCATE";
  }
  return surroundings_->RunStatement(text);
}

absl::StatusOr<std::unique_ptr<sql::RunningStatement>> Conversation::Execute(
    const sql::StatementRef& statement, Row parameters, bool is_last) {
  std::optional<std::vector<std::string>> words = ParseProgramCommand(statement->text());
  if (words.has_value() && session_->transaction_status() != sql::TransactionStatus::kFailed) {
    return surroundings_->StartCommand(
        {.words = *std::move(words),
         .search_path = session_->Setting("search_path").value_or(""),
         .notice = [this](std::string_view line) { AppendNotice("NOTICE", "00000", line, out_); },
         .has_to_end =
             [this] {
               return cancelled_ != CancelReason::kNone || surroundings_->HasClientGone();
             }});
  }
  return session_->Execute(statement, std::move(parameters), is_last);
}

absl::Status Conversation::Start(const sql::StatementRef& statement, Row parameters, bool is_last) {
  NoteStart(statement->text());
  if (is_terminated_) return TerminationError();
  if (std::optional<absl::StatusOr<std::string>> tag = StartOutside(statement->text());
      tag.has_value()) {
    VARVE_RETURN_IF_ERROR(tag->status());
    AppendCommandComplete(**tag, out_);
    if (portal_ != nullptr) {
      portal_->is_done = true;
      portal_ = nullptr;
    }
    return absl::OkStatus();
  }
  statement_ = statement;
  Attempt(std::make_shared<const Row>(std::move(parameters)), is_last);
  return absl::OkStatus();
}

void Conversation::Attempt(const std::shared_ptr<const Row>& parameters, bool is_last) {
  const auto start = [this, parameters, is_last](const absl::Status& outcome) {
    if (!outcome.ok()) {
      Fail(outcome);
    } else if (const absl::Status status = StartNow(*parameters, is_last); !status.ok()) {
      RepeatOrFail(status, [this, parameters, is_last] { Attempt(parameters, is_last); });
    }
  };
  if (std::unique_ptr<sql::Wait> wait = session_->WaitBefore(*statement_)) {
    Await(std::move(wait), start);
  } else {
    start(absl::OkStatus());
  }
}

void Conversation::RepeatOrFail(const absl::Status& error, std::function<void()> again) {
  std::unique_ptr<sql::Wait> wait = session_->WaitForLock();
  if (wait == nullptr) {
    Fail(error);
    return;
  }
  waits_for_lock_ = true;
  Await(std::move(wait), [this, again = std::move(again)](const absl::Status& outcome) {
    if (outcome.ok()) {
      again();
    } else {
      Fail(outcome);
    }
  });
}

void Conversation::Await(std::unique_ptr<sql::Wait> wait, Then then) {
  activity_->SetWait(wait->event());
  wait_ = std::move(wait);
  then_ = std::move(then);
}

absl::Status Conversation::StartNow(Row parameters, bool is_last) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<sql::RunningStatement> running,
                         Execute(statement_, std::move(parameters), is_last));
  const std::span<const sql::WireFormat> formats =
      portal_ == nullptr ? std::span<const sql::WireFormat>() : portal_->formats;
  auto stream = std::make_unique<ResultStream>(std::move(running), formats, format_settings());
  if (portal_ == nullptr) {
    query_stream_ = std::move(stream);
    row_limit_ = ResultStream::kNoLimit;
    BeginResult(query_stream_.get());
  } else {
    portal_->results = std::move(stream);
    BeginResult(portal_->results.get());
  }
  return absl::OkStatus();
}

void Conversation::BeginResult(ResultStream* stream) {
  stream_ = stream;
  rows_left_ = row_limit_;
  const sql::RunningStatement& running = stream->running();
  switch (running.delivery()) {
    case sql::Delivery::kRows:
      if (portal_ == nullptr) {  // else Describe has told, if it was asked
        AppendRowDescription(running.columns(), {}, out_);
      }
      break;
    case sql::Delivery::kCopyOut:
      AppendCopyResponse('H', running.is_binary_copy(), running.columns().size(), out_);
      break;
    case sql::Delivery::kCopyIn:
      AppendCopyResponse('G', running.is_binary_copy(), running.columns().size(), out_);
      break;
    case sql::Delivery::kNothing: break;
  }
}

void Conversation::ContinueResult() {
  const absl::StatusOr<ResultStream::Pause> pause = stream_->Send(kEnoughOutput, &rows_left_, out_);
  if (!pause.ok()) {
    Fail(pause.status());
  } else if (*pause != ResultStream::Pause::kFull) {
    if (stream_->running().delivery() == sql::Delivery::kCopyOut) {
      AppendBare('c', out_);
    }
    FinishStatement(*pause == ResultStream::Pause::kLimit);
  }
}

void Conversation::FinishStatement(bool is_paused) {
  if (is_paused && portal_ != &fetch_) {
    AppendBare(row_limit_ == kLimitOfBind ? '2' : 's', out_);  // BindComplete or PortalSuspended
    portal_->was_paused = true;
    portal_ = nullptr;
    stream_ = nullptr;
    return;
  }
  absl::StatusOr<std::string> tag = stream_->running().Finish();
  if (!tag.ok()) {
    RepeatOrFail(tag.status(), [this] { FinishStatement(/*is_paused=*/false); });
    return;
  }
  std::unique_ptr<sql::Wait> wait = session_->WaitAfter();
  if (wait == nullptr) {
    CompleteStatement(std::move(tag));
    return;
  }
  Await(std::move(wait), [this, tag = *std::move(tag)](const absl::Status& outcome) {
    CompleteStatement(outcome.ok() ? absl::StatusOr<std::string>(tag) : outcome);
  });
}

void Conversation::CompleteStatement(absl::StatusOr<std::string> tag) {
  if (!tag.ok()) {
    Fail(tag.status());
    return;
  }
  if (portal_ != nullptr && portal_->was_paused && tag->starts_with("SELECT ")) {
    tag = StrCat("SELECT ", row_limit_ - rows_left_);  // PostgreSQL counts those of this Execute
  }
  if (portal_ != &fetch_) {
    AppendCommandComplete(*tag, out_);
  } else if (rows_left_ == 0) {
    AppendBare('s', out_);
  } else {
    AppendCommandComplete(StrCat("SELECT ", row_limit_ - rows_left_), out_);
  }
  surroundings_->NoteStatement(statement_->text(), absl::Now() - started_, absl::OkStatus());
  stream_ = nullptr;
  if (portal_ != nullptr) {
    portal_->is_done = true;
    portal_->results.reset();
    portal_ = nullptr;
  }
  query_stream_.reset();
  NoteTag(*tag, statement_->text());
  statement_.reset();
}

void Conversation::ReadSettings() {
  format_settings_.reset();
  statement_timeout_ = Milliseconds(session_->Setting("statement_timeout"));
  idle_timeout_ = Milliseconds(session_->Setting("idle_session_timeout"));
  idle_in_transaction_timeout_ =
      Milliseconds(session_->Setting("idle_in_transaction_session_timeout"));
}

void Conversation::NoteTag(std::string_view tag, std::string_view text) {
  if (tag == "LISTEN") {
    surroundings_->NoteListen();
  }
  if (tag == "LISTEN" || tag == "UNLISTEN" || tag == "NOTIFY") {
    listening_.Note(tag, text, session_->Setting("search_path").value_or(""));
  } else if (tag == "SAVEPOINT" || tag == "RELEASE" || tag == "ROLLBACK" || tag == "COMMIT") {
    listening_.NoteTransactionControl(tag, text);
  }
  if (EndsTransaction(tag, text)) {
    portals_.ClosePortals();
    const bool is_chained = session_->transaction_status() != sql::TransactionStatus::kIdle;
    activity_->SetTransactionStart(is_chained ? std::optional(absl::Now()) : std::nullopt);
  }
  if (!side_->parameters.empty()) {
    ReadSettings();
  }
  if (tag == "DISCARD ALL") {
    listening_.Clear();
  }
  if (tag == "DISCARD ALL" || tag == "DEALLOCATE ALL") {
    portals_.CloseStatements();
  }
}

const sql::FormatSettings& Conversation::format_settings() {
  if (!format_settings_.has_value()) {
    format_settings_.emplace();
    const absl::StatusOr<sql::TimeZone> zone =
        sql::TimeZone::Parse(session_->Setting("TimeZone").value_or("UTC"));
    format_settings_->time_zone = zone.value_or(sql::TimeZone());
    format_settings_->date_order = sql::DateOrderOf(session_->Setting("DateStyle").value_or(""));
    format_settings_->escape_bytea = session_->Setting("bytea_output") == "escape";
    format_settings_->extra_float_digits =
        ParseNumber<int32_t>(session_->Setting("extra_float_digits").value_or("")).value_or(1);
  }
  return *format_settings_;
}

void Conversation::Fail(const absl::Status& status) {
  sql::SqlError error = sql::SqlErrorOf(status);
  const CancelReason reason = cancelled_.exchange(CancelReason::kNone);
  if (error.state == sql::sqlstate::kQueryCanceled && statement_ != nullptr) {
    if (reason == CancelReason::kTimeout) {
      error.message = "canceling statement due to statement timeout";
    } else if (reason == CancelReason::kShutdown) {
      error.message = "canceling statement because the server is shutting down";
    } else if (reason == CancelReason::kTerminate) {
      error = sql::SqlErrorOf(TerminationError());
    }
  }
  if (statement_ != nullptr) {
    surroundings_->NoteStatement(statement_->text(), absl::Now() - started_, status);
  }
  AppendError("ERROR", error, out_);
  outcome_ = status;
  stream_ = nullptr;
  statement_.reset();
  query_stream_.reset();
  if (portal_ != nullptr) {
    portal_->is_done = true;
    portal_->results.reset();
    portal_ = nullptr;
  }
  query_.clear();  // what follows in a simple query is given up
  next_of_query_ = 0;
  skips_to_sync_ = in_extended_;
}

void Conversation::EndMessage() {
  if (session_->transaction_status() != sql::TransactionStatus::kOpen) {
    portals_.ClosePortals();
  }
  const absl::Status ended = session_->EndMessage(outcome_);
  std::unique_ptr<sql::Wait> wait = ended.ok() ? session_->WaitAfter() : nullptr;
  if (wait == nullptr) {
    CompleteMessage(ended);
    return;
  }
  Await(std::move(wait), [this](const absl::Status& outcome) { CompleteMessage(outcome); });
}

void Conversation::CompleteMessage(const absl::Status& ended) {
  const bool failed = !std::exchange(outcome_, absl::OkStatus()).ok();
  if (!failed && !ended.ok()) {
    AppendError("ERROR", sql::SqlErrorOf(ended), out_);
  }
  in_extended_ = false;
  skips_to_sync_ = false;
  portal_ = nullptr;
  cancelled_ = CancelReason::kNone;
  const sql::TransactionStatus status = session_->transaction_status();
  if (status != sql::TransactionStatus::kOpen) {
    portals_.ClosePortals();
  }
  if (status == sql::TransactionStatus::kIdle) {
    activity_->SetTransactionStart(std::nullopt);
    for (Notification& notification : listening_.EndTransaction(!failed && ended.ok())) {
      notification.process = options_.process;
      surroundings_->Tell(notification);
    }
    if (const auto path = listening_.TakeNewSearchPath())
      surroundings_->SubscribeToSnapshots(*path);
    for (; !undelivered_.empty(); undelivered_.pop_front()) {
      const Notification& first = undelivered_.front();
      AppendNotification(first.process, first.channel, first.payload, out_);
    }
  }
  ReportParameters();
  AppendReadyForQuery(status, out_);
  activity_->Set(status == sql::TransactionStatus::kIdle   ? Activity::State::kIdle
                 : status == sql::TransactionStatus::kOpen ? Activity::State::kIdleInTransaction
                                                           : Activity::State::kIdleAfterError);
}

void Conversation::ReportParameters() {
  if (!side_->parameters.empty()) {
    ReadSettings();  // the end of a transaction may have restored some
  }
  for (auto& [name, value] : std::exchange(side_->parameters, {})) {
    const auto known = reported_.find(name);
    if (known != reported_.end() && known->second != value) {  // it may have been taken back
      AppendParameterStatus(name, value, out_);
      known->second = value;
    }
  }
}

void Conversation::Deliver(const Notification& notification, std::string* out) {
  if (!listening_.Wants(notification.channel)) {
    return;
  }
  if (is_idle()) {
    AppendNotification(notification.process, notification.channel, notification.payload, out);
    return;
  }
  undelivered_.push_back(notification);
  if (undelivered_.size() > kMaxUndelivered) {
    undelivered_.pop_front();
  }
}

}  // namespace varve
