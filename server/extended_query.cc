// The extended query protocol: Parse, Bind, Describe, Execute, Close, Flush, Sync.
//
// After an error everything up to the next Sync is skipped, which also ends the transaction if no
// BEGIN has opened it (PostgreSQL 15 manual, "Extended Query").

#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/conversation.h"
#include "server/message_reader.h"
#include "server/replies.h"
#include "sql/opens_at_bind.h"

namespace varve {
namespace {

// Whether nothing is in the text but blanks, comments and semicolons.
bool IsEmptyStatement(std::string_view text) {
  SqlLexer lexer(text);
  while (true) {
    const SqlToken token = lexer.Next();
    if (token.kind == SqlToken::Kind::kEnd) {
      return true;
    }
    if (token.kind != SqlToken::Kind::kComment && !token.IsSymbol(';')) {
      return false;
    }
  }
}

}  // namespace

void Conversation::HandleExtended(char type, std::string_view body) {
  if (type == 'S') {
    EndMessage();
    return;
  }
  in_extended_ = true;
  absl::Status status;
  switch (type) {
    case 'P': status = HandleParse(body); break;
    case 'B': status = HandleBind(body); break;
    case 'D': status = HandleDescribe(body); break;
    case 'E': status = HandleExecute(body); break;
    case 'C': status = HandleClose(body); break;
    default: break;  // Flush: output is sent whenever the client is waited for
  }
  if (!status.ok()) {
    Fail(status);
  }
}

absl::Status Conversation::HandleParse(std::string_view body) {
  MessageReader reader(body);
  const std::string_view name = reader.Text();
  const std::string_view text = reader.Text();
  std::vector<sql::Oid> types(static_cast<uint16_t>(reader.Int16()));
  for (sql::Oid& type : types) {
    type = static_cast<sql::Oid>(reader.Int32());
  }
  if (!reader.AtEnd()) {
    return InvalidMessage(reader);
  }
  VARVE_RETURN_IF_ERROR(CheckEncoding(text));
  NoteStart(text);
  PreparedStatement prepared;
  if (ParseProgramCommand(text).has_value()) {  // there is nothing to plan
    VARVE_ASSIGN_OR_RETURN(const std::vector<sql::StatementRef> statements, session_->Parse(text));
    prepared.statement = statements.front();
  } else if (!IsEmptyStatement(text)) {
    VARVE_ASSIGN_OR_RETURN(prepared.statement, session_->PrepareAs(name, text, types));
  }
  VARVE_RETURN_IF_ERROR(portals_.AddStatement(name, std::move(prepared)));
  AppendBare('1', out_);
  return absl::OkStatus();
}

absl::Status Conversation::HandleBind(std::string_view body) {
  MessageReader reader(body);
  const std::string_view portal_name = reader.Text();
  const std::string_view statement_name = reader.Text();
  if (!reader.ok()) {
    return InvalidMessage(reader);
  }
  VARVE_ASSIGN_OR_RETURN(const PreparedStatement* const prepared,
                         portals_.FindStatement(statement_name));
  VARVE_ASSIGN_OR_RETURN(Portal portal, Portals::Bind(*prepared, portal_name, statement_name,
                                                      format_settings(), &reader));
  if (session_->HasCursor(portal_name)) {
    return sql::MakeError(protocol_state::kDuplicateCursor,
                          StrCat("cursor \"", portal_name, "\" already exists"));
  }
  VARVE_RETURN_IF_ERROR(portals_.AddPortal(portal_name, std::move(portal)));
  // An unnamed portal does not outlast the next statement.
  if (!portal_name.empty() && prepared->statement != nullptr &&
      sql::OpensAtBind(*prepared->statement)) {
    VARVE_ASSIGN_OR_RETURN(portal_, portals_.FindPortal(portal_name));
    row_limit_ = kLimitOfBind;  // FinishStatement answers
    return Start(portal_->statement, std::move(portal_->parameters), /*is_last=*/false);
  }
  AppendBare('2', out_);
  return absl::OkStatus();
}

absl::StatusOr<Portal*> Conversation::FindPortalOrCursor(std::string_view name, uint64_t rows) {
  if (!session_->HasCursor(name)) {
    VARVE_ASSIGN_OR_RETURN(Portal* const portal, portals_.FindPortal(name));
    if (!portal->is_cursor) return portal;
    portals_.ClosePortal(name);  // the session has closed its cursor
    return portals_.FindPortal(name);
  }
  const std::string count = rows == ResultStream::kNoLimit ? "ALL" : StrCat(rows);
  VARVE_ASSIGN_OR_RETURN(
      sql::StatementRef fetch,
      session_->Prepare(StrCat("FETCH ", count, " FROM ", QuoteSqlName(name)), {}));
  fetch_ = Portal{.statement = std::move(fetch)};
  if (const absl::StatusOr<Portal*> bound = portals_.FindPortal(name); bound.ok()) {
    fetch_.formats = (*bound)->formats;
  }
  return &fetch_;
}

absl::Status Conversation::HandleDescribe(std::string_view body) {
  MessageReader reader(body);
  const char kind = reader.Byte();
  const std::string_view name = reader.Text();
  if (!reader.AtEnd()) {
    return InvalidMessage(reader);
  }
  sql::StatementRef statement;
  std::span<const sql::WireFormat> formats;
  if (kind == 'S') {
    VARVE_ASSIGN_OR_RETURN(const PreparedStatement* const prepared, portals_.FindStatement(name));
    statement = prepared->statement;
    AppendParameterDescription(
        statement == nullptr ? std::span<const sql::Oid>() : statement->parameters(), out_);
  } else if (kind == 'P') {
    VARVE_ASSIGN_OR_RETURN(const Portal* const portal, FindPortalOrCursor(name, 0));
    statement = portal->statement;
    formats = portal->formats;
  } else {
    return sql::MakeError(
        protocol_state::kProtocolViolation,
        StrCat("invalid DESCRIBE message subtype ", static_cast<int>(static_cast<uint8_t>(kind))));
  }
  if (statement == nullptr || !statement->returns_rows()) {
    AppendBare('n', out_);
  } else {
    AppendRowDescription(statement->columns(), formats, out_);
  }
  return absl::OkStatus();
}

absl::Status Conversation::HandleExecute(std::string_view body) {
  MessageReader reader(body);
  const std::string_view name = reader.Text();
  const int32_t most_rows = reader.Int32();
  if (!reader.AtEnd()) {
    return InvalidMessage(reader);
  }
  row_limit_ = most_rows <= 0 ? ResultStream::kNoLimit : static_cast<uint64_t>(most_rows);
  VARVE_ASSIGN_OR_RETURN(Portal* const portal, FindPortalOrCursor(name, row_limit_));
  if (portal->statement == nullptr) {
    AppendBare('I', out_);
    return absl::OkStatus();
  }
  if (portal->is_done) {
    if (!portal->statement->returns_rows()) {
      return sql::MakeError(sql::sqlstate::kObjectNotInPrerequisiteState,
                            StrCat("portal \"", name, "\" cannot be run"));
    }
    AppendCommandComplete("SELECT 0", out_);
    return absl::OkStatus();
  }
  portal_ = portal;
  if (portal->results == nullptr) {
    return Start(portal->statement, std::move(portal->parameters), /*is_last=*/false);
  }
  statement_ = portal->statement;
  NoteStart(statement_->text());
  BeginResult(portal->results.get());
  return absl::OkStatus();
}

absl::Status Conversation::HandleClose(std::string_view body) {
  MessageReader reader(body);
  const char kind = reader.Byte();
  const std::string_view name = reader.Text();
  if (!reader.AtEnd()) {
    return InvalidMessage(reader);
  }
  if (kind == 'S') {
    portals_.CloseStatement(name);
  } else if (kind == 'P') {
    portals_.ClosePortal(name);
    session_->CloseCursor(name);
  } else {
    return sql::MakeError(
        protocol_state::kProtocolViolation,
        StrCat("invalid CLOSE message subtype ", static_cast<int>(static_cast<uint8_t>(kind))));
  }
  AppendBare('3', out_);
  return absl::OkStatus();
}

}  // namespace varve
