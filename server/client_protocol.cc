#include "server/client_protocol.h"

#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/replies.h"
#include "sql/settings/no_effect.h"
#include "sql/settings/setting_rules.h"

namespace varve {
namespace {

// For a setting that came with the login. SET would take a list of schemas for one name.
std::string SetStatement(std::string_view name, std::string_view value) {
  if (EqualsIgnoreCase(name, "search_path"))
    return StrCat("SELECT pg_catalog.set_config('search_path', ", QuoteSqlString(value),
                  ", false)");
  std::vector<std::string> parts;
  for (const std::string& part : SplitSqlNames(name, '.').names) {
    parts.push_back(QuoteSqlName(part));
  }
  return StrCat("SET ", StrJoin(parts, "."), " TO ", QuoteSqlString(value));
}

absl::Status RunStatement(std::string_view text, sql::Session* session) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<sql::StatementRef> statements, session->Parse(text));
  for (const sql::StatementRef& statement : statements) {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<sql::RunningStatement> running,
                           session->Execute(statement, Row(), /*is_last=*/true));
    VARVE_RETURN_IF_ERROR(running->Finish().status());
  }
  return absl::OkStatus();
}

}  // namespace

ClientProtocol::ClientProtocol(Reception* reception, ConversationOptions options,
                               Activity* activity)
    : reception_(reception), options_(std::move(options)), activity_(activity), login_(reception) {}

void ClientProtocol::SayGoodbye(std::string_view state, std::string_view message,
                                std::string* out) {
  AppendError("FATAL", {.state = std::string(state), .message = std::string(message)}, out);
}

ClientProtocol::Step ClientProtocol::Advance(InputBuffer* in, std::string* out) {
  if (conversation_ == nullptr) {
    switch (login_.Advance(in, out)) {
      case Login::Step::kNeedsInput: return Step::kNeedsInput;
      case Login::Step::kNeedsTls:
        if (!in->bytes().empty()) {  // someone on the way may have put it there (CVE-2021-23214)
          SayGoodbye(protocol_state::kProtocolViolation,
                     "received unencrypted data after SSL request", out);
          return Step::kEnds;
        }
        return Step::kNeedsTls;
      case Login::Step::kEnds: return Step::kEnds;
      case Login::Step::kLetIn: break;
    }
    const size_t login_end = out->size();
    if (const absl::Status status = Begin(out); !status.ok()) {
      const sql::SqlError error = sql::SqlErrorOf(status);
      reception_->NoteRefusal(login_.request(), error.message);
      // libpq tries its next host on this error, but only if it comes instead of AuthenticationOk.
      constexpr size_t kAuthenticationOkSize = 9;
      if (error.state == protocol_state::kCannotConnectNow) {
        out->resize(login_end - kAuthenticationOkSize);
      }
      AppendError("FATAL", error, out);
      return Step::kEnds;
    }
  }
  switch (conversation_->Advance(in, out)) {
    case Conversation::Step::kNeedsInput: return Step::kNeedsInput;
    case Conversation::Step::kHasOutput: return Step::kHasOutput;
    case Conversation::Step::kWaits: return Step::kWaits;
    case Conversation::Step::kEnds: return Step::kEnds;
  }
  return Step::kEnds;
}

absl::Status ClientProtocol::Begin(std::string* out) {
  auto side = std::make_unique<SideMessages>();
  side->out = out;
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<sql::Session> session,
                         reception_->OpenSession(login_.request(), side->Events()));
  for (const auto& [name, value] : login_.request().settings) {
    if (StartsWithIgnoreCase(name, "transaction_")) {
      return sql::RefuseFeature(StrCat("setting ", name, " at login"),
                                StrCat("Use default_", name, "."));
    }
    // Clients take this from their locale, and adopt the encoding that the server then reports.
    if (EqualsIgnoreCase(name, "client_encoding") &&
        !sql::ApplySettingRule("client_encoding", value, "UTF8").ok()) {
      AppendNotice("WARNING", "01000",
                   StrCat("client_encoding \"", value, "\" is not supported; using UTF8"), out);
      continue;
    }
    const absl::Status status = RunStatement(SetStatement(name, value), session.get());
    VARVE_RETURN_IF_ERROR(status);
    VARVE_RETURN_IF_ERROR(session->EndMessage(absl::OkStatus()));
  }
  session->EndLogin();
  conversation_ = std::make_unique<Conversation>(std::move(session), std::move(side), options_,
                                                 reception_, activity_);
  conversation_->Greet(out);
  return absl::OkStatus();
}

}  // namespace varve
