#include "server/replication_statement.h"

#include <utility>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve {
namespace {

// `token`: its first one. false: there is no such argument.
bool TakeAwaited(SqlToken token, SqlLexer* lexer, ReplicationStatement* statement) {
  std::string name = "snapshot";
  if (token.IsName()) {
    name = AsciiStrToLower(token.text);
    if (!lexer->Next().IsSymbol('=') || !lexer->Next().IsSymbol('>')) {
      return false;
    }
    token = lexer->Next();
  }
  if (name == "schema" && token.kind == SqlToken::Kind::kString) {
    statement->schema = std::move(token.text);
    return true;
  }
  const std::optional<uint64_t> number = ParseNumber<uint64_t>(token.text);
  if (!number.has_value() || (name != "snapshot" && name != "csn")) {
    return false;
  }
  (name == "csn" ? statement->awaited.csn : statement->awaited.snapshot) = *number;
  return true;
}

}  // namespace

absl::StatusOr<std::optional<ReplicationStatement>> ParseReplicationStatement(
    std::string_view text) {
  SqlLexer lexer(text);
  if (!lexer.Next().IsWord("call") || !lexer.Next().IsWord("varve") ||
      !lexer.Next().IsSymbol('.')) {
    return std::nullopt;
  }
  const SqlToken procedure = lexer.Next();
  const bool waits = procedure.IsWord("wait_for");
  if ((!waits && !procedure.IsWord("promote")) || !lexer.Next().IsSymbol('(')) {
    return std::nullopt;
  }
  using Action = ReplicationStatement::Action;
  ReplicationStatement statement{.action = waits ? Action::kWaitFor : Action::kPromote};
  for (SqlToken token = lexer.Next(); !token.IsSymbol(')'); token = lexer.Next()) {
    if (!waits || (!token.IsSymbol(',') && !TakeAwaited(token, &lexer, &statement))) {
      return sql::MakeError(
          sql::sqlstate::kInvalidParameterValue,
          waits ? "varve.wait_for takes constants: snapshot => N, csn => N, schema => 'NAME'"
                : "varve.promote takes no arguments");
    }
  }
  return statement;
}

}  // namespace varve
