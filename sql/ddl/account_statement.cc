#include "sql/ddl/account_statement.h"

#include <algorithm>
#include <array>
#include <utility>

#include "admin/user_edits.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "sql/settings/settings.h"
#include "sql/values/sql_error.h"

namespace varve {
namespace {

using AccountAction = AccountStatement::Action;

// Options of PostgreSQL that say what is so anyway.
constexpr auto kMeaningless = std::to_array<std::string_view>(
    {"with", "encrypted", "inherit", "nocreatedb", "nocreaterole", "noreplication", "nobypassrls"});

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
  absl::StatusOr<std::vector<std::string>> TakeNames() {
    std::vector<std::string> names;
    for (;; Advance()) {
      VARVE_ASSIGN_OR_RETURN(names.emplace_back(), TakeName());
      if (!next_.IsSymbol(',')) return names;
    }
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
    return words->next().IsWord("null")
               ? sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                                "PASSWORD NULL is not supported", "Use NOLOGIN.")
               : words->Unexpected();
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

// Built-in roles and groups.
absl::Status TakeRoles(Words* words, AccountStatement* statement) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, words->TakeNames());
  for (const std::string& name : names) {
    if (const std::optional<Role> role = ParseRole(name)) {
      statement->role = statement->names_role ? std::max(statement->role, *role) : *role;
      statement->names_role = true;
    } else {
      statement->groups.push_back(name);
    }
  }
  return absl::OkStatus();
}

absl::Status TakeUserNames(Words* words, AccountStatement* statement) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, words->TakeNames());
  statement->user = names.front();
  statement->further_users.assign(names.begin() + 1, names.end());
  return absl::OkStatus();
}

// What stands behind the name in CREATE USER and ALTER USER.
absl::Status TakeOptions(Words* words, AccountStatement* statement) {
  while (words->next().kind == SqlToken::Kind::kWord) {
    if (words->TakeWord("password")) {
      VARVE_RETURN_IF_ERROR(TakePassword(words, statement));
    } else if (words->TakeWord("superuser")) {
      statement->role = Role::kAdmin;
      statement->names_role = true;
    } else if (words->TakeWord("nosuperuser")) {
      statement->removes_admin = true;
    } else if (words->next().IsWord("login") || words->next().IsWord("nologin")) {
      statement->may_log_in = words->Take().IsWord("login");
    } else if (words->TakeWord("in") && (words->TakeWord("role") || words->TakeWord("group"))) {
      VARVE_RETURN_IF_ERROR(TakeRoles(words, statement));
    } else if (std::any_of(kMeaningless.begin(), kMeaningless.end(),
                           [&](std::string_view word) { return words->next().IsWord(word); })) {
      words->Take();
    } else {
      return sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                            StrCat("users have no option ", words->next().text),
                            "Options are PASSWORD, [NO]LOGIN, [NO]SUPERUSER and IN ROLE.");
    }
  }
  return absl::OkStatus();
}

// What stands behind SET or RESET in ALTER USER.
absl::Status TakeTimeout(Words* words, AccountStatement* statement) {
  const bool is_reset = words->Take().IsWord("reset");
  if (is_reset && words->TakeWord("all")) {
    for (const std::string_view setting : kLimitedTimeouts)
      statement->timeouts[std::string(setting)];
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::string setting, words->TakeName());
  if (std::ranges::count(kLimitedTimeouts, setting) == 0) {
    return sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                          StrCat("setting \"", setting, "\" cannot be stored for a user"),
                          StrCat("Users can have ", StrJoin(kLimitedTimeouts, ", "), "."));
  }
  std::optional<absl::Duration>& limit = statement->timeouts[setting];
  if (is_reset) return absl::OkStatus();
  if (!words->next().IsWord("to") && !words->next().IsSymbol('=')) return words->Unexpected();
  words->Take();
  if (words->TakeWord("default")) return absl::OkStatus();
  const SqlToken::Kind kind = words->next().kind;
  if (kind != SqlToken::Kind::kString && kind != SqlToken::Kind::kNumber)
    return words->Unexpected();
  VARVE_ASSIGN_OR_RETURN(limit, sql::ParseDurationSetting(setting, words->Take().text));
  return absl::OkStatus();
}

absl::Status TakeUser(Words* words, AccountStatement* statement) {
  const bool is_user = words->Take().IsWord("user");
  if (statement->action == AccountAction::kDrop && words->TakeWord("if")) {
    if (!words->TakeWord("exists")) {
      return words->Unexpected();
    }
    statement->if_exists = true;
  }
  VARVE_RETURN_IF_ERROR(TakeUserNames(words, statement));
  if (statement->action == AccountAction::kDrop) {
    return absl::OkStatus();
  }
  if (statement->action == AccountAction::kAlter &&
      (words->next().IsWord("set") || words->next().IsWord("reset"))) {
    return TakeTimeout(words, statement);
  }
  VARVE_RETURN_IF_ERROR(TakeOptions(words, statement));
  if (statement->action == AccountAction::kAlter || statement->verifier.has_value()) {
    return absl::OkStatus();
  }
  if (statement->may_log_in.value_or(is_user)) {
    return sql::MakeError(sql::sqlstate::kFeatureNotSupported, "a user needs a password here",
                          "Write PASSWORD '…' behind the name.");
  }
  if (ParseRole(statement->user).has_value()) {
    return sql::MakeError(sql::sqlstate::kDuplicateObject,
                          StrCat("role \"", statement->user, "\" already exists"),
                          "reader, writer, maintainer and admin are built in.");
  }
  statement->may_log_in = false;
  return absl::OkStatus();
}

absl::Status TakeGrant(Words* words, AccountStatement* statement) {
  if (words->TakeWord("on")) {
    if (!words->TakeWord("database") || !statement->groups.empty()) {
      return sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                            "a built-in role applies to a whole database",
                            "On schemas and tables, grant privileges such as SELECT and INSERT.");
    }
    VARVE_ASSIGN_OR_RETURN(statement->lake, words->TakeName());
  }
  if (!words->TakeWord(statement->action == AccountAction::kGrant ? "to" : "from")) {
    return words->Unexpected();
  }
  VARVE_RETURN_IF_ERROR(TakeUserNames(words, statement));
  if (words->next().IsWord("with") || words->next().IsWord("granted")) {
    return sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                          "ADMIN OPTION and GRANTED BY are not supported",
                          "Only admins grant roles.");
  }
  if (!words->TakeWord("cascade")) words->TakeWord("restrict");  // no grant depends on another
  return absl::OkStatus();
}

void PlanCreation(const AccountStatement& statement, std::optional<Role> default_role,
                  UserPlan* plan) {
  User user = {.name = statement.user,
               .verifier = statement.verifier.value_or(ScramVerifier()),
               .has_password = statement.verifier.has_value(),
               .may_log_in = statement.may_log_in.value_or(true)};
  if (statement.names_role || statement.role != Role::kWriter) {
    user.grants.push_back({.role = statement.role, .lake = statement.lake});
  } else if (user.can_log_in() && statement.groups.empty()) {
    plan->warnings.push_back(GiveDefaultRole(default_role, statement.lake, &user));
  }
  plan->edits.push_back(AddUserEdit(std::move(user)));
}

void PlanAlteration(const AccountStatement& statement, UserPlan* plan) {
  const std::string& name = statement.user;
  if (statement.verifier.has_value()) {
    plan->edits.push_back(PasswordEdit(name, *statement.verifier));
  }
  if (statement.may_log_in.has_value()) {
    plan->edits.push_back(LoginEdit(name, *statement.may_log_in));
  }
  if (statement.names_role) plan->edits.push_back(RoleEdit(name, "", statement.role));
  if (statement.removes_admin) plan->edits.push_back(NoSuperuserEdit(name));
  for (const auto& [setting, limit] : statement.timeouts) {
    plan->edits.push_back(TimeoutEdit(name, setting, limit));
  }
}

UserEdit RevocationOf(const AccountStatement& statement, const std::string& name) {
  UserEdit edit = RoleEdit(name, statement.lake, std::nullopt);
  edit.apply = [name, role = statement.role, lake = statement.lake,
                apply = edit.apply](Users* users) -> absl::Status {
    const auto before = users->find(name);
    const bool had_global_role = before != users->end() && before->second.RoleOn("").has_value();
    VARVE_RETURN_IF_ERROR(apply(users));
    User& user = users->at(name);
    if (lake.empty() && !had_global_role) {  // then it can only mean the grants on single lakes
      std::erase_if(user.grants, [&](const UserGrant& grant) { return grant.role == role; });
    }
    if (user.RoleOn("") >= role) return WiderGrantRemains(user, "a role on all lakes");
    return user.RoleOn(lake) >= role
               ? WiderGrantRemains(user, "a role on the lake or a wider pattern")
               : absl::OkStatus();
  };
  return edit;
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
    VARVE_RETURN_IF_ERROR(TakeRoles(&words, &statement));
    if (!words.next().IsWord("to") && !words.next().IsWord("from") &&
        !(statement.names_role && words.next().IsWord("on"))) {
      return std::nullopt;  // privileges
    }
    VARVE_RETURN_IF_ERROR(TakeGrant(&words, &statement));
  } else if (words.next().IsWord("user") || words.next().IsWord("role")) {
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

UserPlan PlanAccountStatement(const AccountStatement& statement, std::optional<Role> default_role) {
  std::vector<std::string> names = statement.further_users;
  names.insert(names.begin(), statement.user);
  const bool is_revoke = statement.action == AccountAction::kRevoke;
  UserPlan plan;
  for (const std::string& name : names) {
    switch (statement.action) {
      case AccountAction::kCreate: PlanCreation(statement, default_role, &plan); break;
      case AccountAction::kAlter: PlanAlteration(statement, &plan); break;
      case AccountAction::kDrop:
        plan.edits.push_back(DropUserEdit(name, statement.if_exists));
        break;
      case AccountAction::kGrant:
      case AccountAction::kRevoke:
        if (statement.names_role || statement.groups.empty()) {
          plan.edits.push_back(is_revoke ? RevocationOf(statement, name)
                                         : RoleEdit(name, statement.lake, statement.role));
        }
    }
    for (const std::string& group : statement.groups) {
      plan.edits.push_back(MembershipEdit(name, group, !is_revoke));
    }
  }
  return plan;
}

absl::Status WiderGrantRemains(const User& user, std::string_view wider) {
  return sql::MakeError(
      sql::sqlstate::kFeatureNotSupported,
      StrCat("cannot revoke a part of a wider grant: ",
             user.name == kPublicGrantee ? kPublicLabel : StrCat("user \"", user.name, "\""),
             " has ", wider),
      "Revoke the wider grant, then grant what the user should keep.");
}

absl::Status RunAccountStatement(const AccountStatement& statement, const admin::Context& context) {
  const UserPlan plan = PlanAccountStatement(statement, context.default_role);
  VARVE_RETURN_IF_ERROR(admin::Authorize(context.caller, plan.edits));
  const ActorScope actor(context.caller.actor);
  return CommitUserEdits(context.users.get(), plan.edits, context.caller.lockout());
}

absl::Status RunAccountStatement(const AccountStatement& statement, Catalog* catalog) {
  const std::shared_ptr<Catalog> borrowed(catalog, [](Catalog*) {});
  return RunAccountStatement(statement,
                             {.caller = admin::Caller::ThisProcess(), .users = borrowed});
}

}  // namespace varve
