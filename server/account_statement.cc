#include "server/account_statement.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/lake_function.h"
#include "sql/values/sql_error.h"

namespace varve {
namespace {

using AccountAction = AccountStatement::Action;

// Options of PostgreSQL that say what is so anyway.
constexpr auto kMeaningless =
    std::to_array<std::string_view>({"with", "login", "encrypted", "inherit", "nosuperuser",
                                     "nocreatedb", "nocreaterole", "noreplication", "nobypassrls"});

struct Verb {
  std::string_view word;
  AccountAction action;
};
constexpr auto kVerbs = std::to_array<Verb>({{"create", AccountAction::kCreate},
                                             {"alter", AccountAction::kAlter},
                                             {"drop", AccountAction::kDrop},
                                             {"grant", AccountAction::kGrant},
                                             {"revoke", AccountAction::kRevoke}});

// Tokens without comments.
class Words {
 public:
  explicit Words(std::string_view text) : lexer_(text) { Advance(); }
  const SqlToken& next() const { return next_; }
  SqlToken Take() { return std::exchange(next_, Lex()); }
  bool TakeWord(std::string_view word) {
    if (!next_.IsWord(word)) {
      return false;
    }
    Advance();
    return true;
  }
  // A name: unquoted ones in lower case, as PostgreSQL has it.
  absl::StatusOr<std::string> TakeName() {
    if (!next_.IsName()) {
      return Unexpected();
    }
    const SqlToken name = Take();
    return name.kind == SqlToken::Kind::kQuotedName ? name.text : AsciiStrToLower(name.text);
  }
  absl::Status Unexpected() const {
    return sql::MakeErrorAt(static_cast<int32_t>(next_.begin) + 1, sql::sqlstate::kSyntaxError,
                            next_.kind == SqlToken::Kind::kEnd
                                ? "syntax error at end of input"
                                : StrCat("syntax error at or near \"", next_.text, "\""));
  }

 private:
  SqlToken Lex() {
    SqlToken token = lexer_.Next();
    while (token.kind == SqlToken::Kind::kComment) {
      token = lexer_.Next();
    }
    return token;
  }
  void Advance() { next_ = Lex(); }

  SqlLexer lexer_;
  SqlToken next_;
};

absl::Status TakePassword(Words* words, AccountStatement* statement) {
  if (words->next().kind != SqlToken::Kind::kString) {
    return words->Unexpected();
  }
  const std::string password = words->Take().text;
  absl::StatusOr<ScramVerifier> verifier = ToScramVerifier(password);
  if (!verifier.ok()) {
    return sql::MakeError(sql::sqlstate::kInvalidParameterValue,
                          std::string(MessageOf(verifier.status())));
  }
  statement->verifier = *std::move(verifier);
  return absl::OkStatus();
}

// What stands behind the name in CREATE USER and ALTER USER.
absl::Status TakeOptions(Words* words, AccountStatement* statement) {
  while (words->next().kind == SqlToken::Kind::kWord) {
    if (words->TakeWord("password")) {
      VARVE_RETURN_IF_ERROR(TakePassword(words, statement));
    } else if (words->TakeWord("superuser")) {
      statement->role = Role::kAdmin;
    } else if (words->TakeWord("in") && (words->TakeWord("role") || words->TakeWord("group"))) {
      VARVE_ASSIGN_OR_RETURN(const std::string name, words->TakeName());
      const std::optional<Role> role = ParseRole(name);
      if (!role.has_value()) {
        return sql::MakeError(sql::sqlstate::kUndefinedObject,
                              StrCat("role \"", name, "\" does not exist"),
                              "Roles are reader, writer, maintainer and admin.");
      }
      statement->role = *role;
    } else if (std::any_of(kMeaningless.begin(), kMeaningless.end(),
                           [&](std::string_view word) { return words->next().IsWord(word); })) {
      words->Take();
    } else {
      return sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                            StrCat("users have no option ", words->next().text));
    }
  }
  return absl::OkStatus();
}

absl::Status TakeUser(Words* words, AccountStatement* statement) {
  if (statement->action == AccountAction::kDrop && words->TakeWord("if")) {
    if (!words->TakeWord("exists")) {
      return words->Unexpected();
    }
    statement->if_exists = true;
  }
  VARVE_ASSIGN_OR_RETURN(statement->user, words->TakeName());
  if (statement->action == AccountAction::kDrop) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(TakeOptions(words, statement));
  if (!statement->verifier.has_value()) {
    return sql::MakeError(sql::sqlstate::kFeatureNotSupported, "a user needs a password here",
                          "Write PASSWORD '…' behind the name.");
  }
  return absl::OkStatus();
}

absl::Status TakeGrant(Words* words, AccountStatement* statement) {
  if (words->TakeWord("on")) {
    if (!words->TakeWord("database")) {
      return words->Unexpected();
    }
    VARVE_ASSIGN_OR_RETURN(statement->lake, words->TakeName());
  }
  if (!words->TakeWord(statement->action == AccountAction::kGrant ? "to" : "from")) {
    return words->Unexpected();
  }
  VARVE_ASSIGN_OR_RETURN(statement->user, words->TakeName());
  return absl::OkStatus();
}

absl::StatusOr<admin::Call> CallOf(const AccountStatement& statement) {
  const auto bind = [&](std::string_view operation, std::vector<admin::Argument> arguments) {
    arguments.push_back({"name", statement.user});
    return admin::Call::Bind(*admin::FindOperation(operation), std::move(arguments),
                             admin::Notation::kSql);
  };
  const admin::Argument role = {"role",
                                std::string(kRoleNames[static_cast<size_t>(statement.role)])};
  const admin::Argument lake = {"lake", statement.lake};
  switch (statement.action) {
    case AccountAction::kCreate:
      return bind("user_add", {{"password", statement.verifier->ToText()}, role, lake});
    case AccountAction::kAlter:
      return bind("user_passwd", {{"password", statement.verifier->ToText()}});
    case AccountAction::kGrant: return bind("user_grant", {role, lake});
    case AccountAction::kRevoke: return bind("user_grant", {{"role", "none"}, lake});
    case AccountAction::kDrop: break;
  }
  return bind("user_drop", {});
}

}  // namespace

std::string_view AccountStatement::tag() const {
  switch (action) {
    case AccountAction::kCreate: return "CREATE ROLE";
    case AccountAction::kAlter: return "ALTER ROLE";
    case AccountAction::kDrop: return "DROP ROLE";
    case AccountAction::kGrant: return "GRANT ROLE";
    case AccountAction::kRevoke: return "REVOKE ROLE";
  }
  return "";
}

absl::StatusOr<std::optional<AccountStatement>> ParseAccountStatement(std::string_view text) {
  Words words(text);
  const auto* const verb = std::find_if(kVerbs.begin(), kVerbs.end(), [&](const Verb& known) {
    return words.next().IsWord(known.word);
  });
  if (verb == kVerbs.end()) {
    return std::nullopt;
  }
  words.Take();
  AccountStatement statement{.action = verb->action};
  if (verb->action == AccountAction::kGrant || verb->action == AccountAction::kRevoke) {
    const std::optional<Role> role = ParseRole(AsciiStrToLower(words.next().text));
    if (!role.has_value()) {
      return std::nullopt;
    }
    words.Take();
    statement.role = *role;
    VARVE_RETURN_IF_ERROR(TakeGrant(&words, &statement));
  } else if (words.TakeWord("user") || words.TakeWord("role")) {
    VARVE_RETURN_IF_ERROR(TakeUser(&words, &statement));
  } else {
    return std::nullopt;
  }
  if (words.next().IsSymbol(';')) {
    words.Take();
  }
  if (words.next().kind != SqlToken::Kind::kEnd) {
    return words.Unexpected();
  }
  return statement;
}

absl::Status RunAccountStatement(const AccountStatement& statement, const admin::Context& context) {
  VARVE_ASSIGN_OR_RETURN(const admin::Call call, CallOf(statement));
  const absl::Status status = admin::Run(call, context).status();
  return statement.if_exists && absl::IsNotFound(status) ? absl::OkStatus()
                                                         : sql::OperationError(status);
}

absl::Status RunAccountStatement(const AccountStatement& statement, Catalog* catalog) {
  const std::shared_ptr<Catalog> borrowed(catalog, [](Catalog*) {});
  return RunAccountStatement(statement,
                             {.caller = admin::Caller::ThisProcess(), .users = borrowed});
}

}  // namespace varve
