// CREATE DATABASE and DROP DATABASE. The session checks the statement; its server does the work.

#include <algorithm>
#include <iterator>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "sql/session_state.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// An option is accepted with the values that describe what every database is like.
struct DatabaseOption {
  std::string_view name;
  std::string_view values;  // in lower case, each between blanks
  std::string_view hint;
};

constexpr std::string_view kByteOrderLocales = " c posix c.utf8 c.utf-8 ";
constexpr std::string_view kByteOrderHint = "Text is ordered by its bytes, as in the locale C.";
constexpr DatabaseOption kDatabaseOptions[] = {
    {"template", " template0 template1 ", "A new database is empty; 'varve clone' copies a lake."},
    {"encoding", " utf8 utf-8 unicode 6 ", "Every database is in UTF8."},
    {"locale", kByteOrderLocales, kByteOrderHint},
    {"lc_collate", kByteOrderLocales, kByteOrderHint},
    {"lc_ctype", kByteOrderLocales, kByteOrderHint},
    {"locale_provider", " libc ", kByteOrderHint},
    {"connection_limit", " -1 ", "--max-connections limits the server as a whole."},
    {"allow_connections", " true on 1 ", "Use REVOKE to keep users out."},
    {"is_template", " false off 0 ", "There are no templates."},
};

absl::Status CheckDatabaseOption(const PgQuery__DefElem& option, std::string_view user) {
  const std::string_view name = TextOf(option.defname);
  if (name == "tablespace") return CheckMayIgnore("TABLESPACE");
  const auto* const known = std::ranges::find(kDatabaseOptions, name, &DatabaseOption::name);
  if (known == std::end(kDatabaseOptions) && name != "owner") {
    return RefuseFeature(StrCat("CREATE DATABASE with the option ", name), "Leave it out.");
  }
  if (option.arg == nullptr) return absl::OkStatus();  // DEFAULT
  const std::string value = option.arg->node_case == PG_QUERY__NODE__NODE_INTEGER
                                ? StrCat(option.arg->integer->ival)
                                : std::string(StringOf(option.arg));
  const std::string feature = StrCat("CREATE DATABASE with ", name, " ", value);
  if (name == "owner") {  // pg_database shows the session's user as the owner
    return value == user ? absl::OkStatus()
                         : RefuseFeature(feature, "Databases have no owners; use GRANT.");
  }
  const bool is_listed =
      value.find(' ') == std::string::npos &&
      known->values.find(StrCat(" ", AsciiStrToLower(value), " ")) != std::string_view::npos;
  return is_listed ? absl::OkStatus() : RefuseFeature(feature, known->hint);
}

absl::Status RunCreateDatabase(const PgQuery__CreatedbStmt& create, const SessionOptions& session) {
  for (const PgQuery__Node* option : ListOf(create.n_options, create.options)) {
    VARVE_RETURN_IF_ERROR(CheckDatabaseOption(*option->def_elem, session.user));
  }
  return session.authority->CreateDatabase(create.dbname);
}

absl::Status RunDropDatabase(const PgQuery__DropdbStmt& drop, const SessionOptions& session) {
  // FORCE is the only option that the grammar has.
  absl::Status status = session.authority->DropDatabase(drop.dbname, drop.n_options > 0);
  if (status.ok() || drop.missing_ok == 0 || SqlErrorOf(status).state != "3D000") return status;
  if (session.events.notice) {
    session.events.notice("NOTICE", "00000", StrCat(MessageOf(status), ", skipping"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> SessionState::RunDatabaseStatement(const PgQuery__Node& statement,
                                                               bool is_alone) const {
  const bool creates = statement.node_case == PG_QUERY__NODE__NODE_CREATEDB_STMT;
  std::string tag = creates ? "CREATE DATABASE" : "DROP DATABASE";
  if (options.authority == nullptr) {
    return RefuseFeature(StrCat(tag, " without a server"), "Connect to 'varve serve --lakes'.");
  }
  if (is_block || !is_alone || (transaction != nullptr && transaction->has_changes())) {
    return MakeError(sqlstate::kActiveSqlTransaction,
                     StrCat(tag, " cannot run inside a transaction block"));
  }
  // Not options.read_only: the role that counts is the one on the other database.
  if (names.database->is_standby() || settings.Get("default_transaction_read_only") == "on") {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     StrCat("cannot execute ", tag, " in a read-only transaction"));
  }
  VARVE_RETURN_IF_ERROR(creates ? RunCreateDatabase(*statement.createdb_stmt, options)
                                : RunDropDatabase(*statement.dropdb_stmt, options));
  return tag;
}

}  // namespace varve::sql
