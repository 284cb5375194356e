// SET, SHOW, RESET and DISCARD.
#include <utility>

#include "base/interval.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/session_state.h"
#include "sql/settings/no_effect.h"
#include "sql/settings/setting_rules.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/values/sql_error.h"
#include "sql/values/time_zone.h"

namespace varve::sql {

namespace {

// Values as the statement has them, joined as a list of names is kept.
absl::StatusOr<std::string> ValueOf(std::span<PgQuery__Node* const> arguments) {
  std::string value;
  for (const PgQuery__Node* node : arguments) {
    if (node->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) node = node->type_cast->arg;
    if (node->node_case != PG_QUERY__NODE__NODE_A_CONST) {
      return MakeError(sqlstate::kInvalidParameterValue, "SET takes constants only");
    }
    if (!value.empty()) value += ", ";
    switch (node->a_const->val_case) {
      case PG_QUERY__A__CONST__VAL_IVAL: StrAppend(&value, node->a_const->ival->ival); break;
      case PG_QUERY__A__CONST__VAL_FVAL: value += TextOf(node->a_const->fval->fval); break;
      case PG_QUERY__A__CONST__VAL_BOOLVAL:
        value += node->a_const->boolval->boolval ? "on" : "off";
        break;
      case PG_QUERY__A__CONST__VAL_SVAL: value += TextOf(node->a_const->sval->sval); break;
      default: break;
    }
  }
  return value;
}

// One string may hold a whole list, unless it is the name of a schema. Requires: ValueOf takes
// them.
std::string SearchPathOf(std::span<PgQuery__Node* const> arguments, const Database& database) {
  std::vector<std::string> names;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string name = *ValueOf(arguments.subspan(i, 1));
    const bool needs_quotes = NamesOnSearchPath(name).front() == name
                                  ? AsciiStrToLower(name) != name
                                  : database.FindLake(name) != nullptr;
    names.push_back(needs_quotes ? QuoteSqlName(name) : name);
  }
  return StrJoin(names, ", ");
}

// SET TIME ZONE INTERVAL '+02:00' counts east, while the same text without INTERVAL counts west.
absl::StatusOr<std::string> ZoneOfInterval(std::string_view text) {
  if (ParseNumber<int>(text).has_value()) return std::string(text);  // INTERVAL '2' HOUR
  std::string scratch;
  Datum value;
  VARVE_RETURN_IF_ERROR(ParseValueText({kIntervalOid}, text, FormatSettings(), &scratch, &value));
  const Interval interval = UnpackInterval(value.int128_value());
  const absl::Duration offset = absl::Microseconds(interval.micros);
  if (interval.months != 0 || interval.days != 0 || absl::AbsDuration(offset) >= absl::Hours(24)) {
    return MakeError(sqlstate::kInvalidParameterValue, "a time zone interval must be under a day");
  }
  return TimeZone::Fixed(static_cast<int32_t>(absl::ToInt64Seconds(offset))).name();
}

// SET SESSION CHARACTERISTICS AS TRANSACTION.
absl::Status SetDefaultModes(std::span<PgQuery__Node* const> nodes, bool local,
                             Settings* settings) {
  for (const PgQuery__Node* node : nodes) {
    VARVE_ASSIGN_OR_RETURN(const std::string value, ValueOf(ListOf(1, &node->def_elem->arg)));
    VARVE_RETURN_IF_ERROR(
        settings->Set(StrCat("default_", TextOf(node->def_elem->defname)), value, local));
  }
  return absl::OkStatus();
}

}  // namespace

SessionState::SessionState(SessionOptions with)
    : options(std::move(with)), settings(options.events.parameter_changed) {
  if (!options.events.notice) return;
  options.events.notice = [this, send = options.events.notice](std::string_view severity,
                                                               std::string_view state,
                                                               std::string_view message) {
    if (IsNoticeWanted(severity, settings.Get("client_min_messages").value_or(""))) {
      send(severity, state, message);
    }
  };
}

absl::Status SessionState::ChangeSetting(std::string_view name,
                                         const std::optional<std::string>& value, bool local) {
  if (value.has_value() &&
      (EqualsIgnoreCase(name, "role") || EqualsIgnoreCase(name, "session_authorization"))) {
    return CheckKeepsUser(name, *value);
  }
  if (!EqualsIgnoreCase(name, "transaction_isolation") &&
      !EqualsIgnoreCase(name, "transaction_read_only")) {
    return value.has_value() ? settings.Set(name, *value, local) : settings.Reset(name, local);
  }
  VARVE_RETURN_IF_ERROR(
      settings.Set(name, value.value_or(*settings.Get(StrCat("default_", name))), /*local=*/true));
  SessionTransaction::Options how = transaction->options();
  how.isolation = IsolationNamed(*settings.Get("transaction_isolation"));
  how.read_only = settings.Get("transaction_read_only") == "on";
  return SetTransactionOptions(how);
}

absl::StatusOr<std::string> SessionState::RunSet(const PgQuery__VariableSetStmt& set,
                                                 bool is_last) {
  const std::string_view name = TextOf(set.name);
  const std::span<PgQuery__Node* const> nodes = ListOf(set.n_args, set.args);
  const bool local = set.is_local != 0;
  if ((local || name == "TRANSACTION") && !is_block && is_last && options.events.notice) {
    options.events.notice(
        "WARNING", sqlstate::kNoActiveSqlTransaction,
        StrCat("SET ", local ? "LOCAL" : "TRANSACTION", " can only be used in transaction blocks"));
  }
  std::optional<std::string> value;
  switch (set.kind) {
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL:
      settings.ResetAll();
      return std::string("RESET");
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_MULTI:
      if (name == "TRANSACTION SNAPSHOT") {
        VARVE_ASSIGN_OR_RETURN(const std::string id, ValueOf(nodes));
        VARVE_RETURN_IF_ERROR(transaction->ImportSnapshot(id));
        return std::string("SET");
      }
      VARVE_RETURN_IF_ERROR(name == "TRANSACTION" ? SetTransaction(nodes)
                                                  : SetDefaultModes(nodes, local, &settings));
      return std::string("SET");
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_CURRENT: value = settings.Get(name); break;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_VALUE: {
      VARVE_ASSIGN_OR_RETURN(value, ValueOf(nodes));
      if (name == "search_path") value = SearchPathOf(nodes, *names.database);
      if (name == "timezone" && nodes[0]->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
        VARVE_ASSIGN_OR_RETURN(value, ZoneOfInterval(*value));
      }
      break;
    }
    default: break;  // RESET, TO DEFAULT
  }
  VARVE_RETURN_IF_ERROR(ChangeSetting(name, value, local));
  return std::string(set.kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET ? "RESET" : "SET");
}

std::vector<ResultColumn> SessionState::DescribeShow(const PgQuery__VariableShowStmt& show) const {
  const std::string_view name = TextOf(show.name);
  if (name == "all") {
    return {{.name = "name", .type = {kTextOid}},
            {.name = "setting", .type = {kTextOid}},
            {.name = "description", .type = {kTextOid}}};
  }
  // PostgreSQL shows the setting's own spelling.
  for (const SettingInfo& info : settings.All()) {
    if (EqualsIgnoreCase(info.name, name)) return {{.name = info.name, .type = {kTextOid}}};
  }
  return {{.name = std::string(name), .type = {kTextOid}}};
}

absl::StatusOr<std::unique_ptr<RunningStatement>> SessionState::RunShow(
    const PgQuery__VariableShowStmt& show, StatementEnd end) {
  const std::string_view name = TextOf(show.name);
  std::vector<std::vector<std::string>> rows;
  if (name == "all") {
    for (const SettingInfo& info : settings.All()) {
      rows.push_back({info.name, info.value, info.description});
    }
  } else if (name == "varve.csn") {
    std::string current(kCurrentSchema);
    PgQuery__RangeVar chosen = PG_QUERY__RANGE_VAR__INIT;
    chosen.schemaname = current.data();
    VARVE_ASSIGN_OR_RETURN(
        const LakeTransactionRef lake,
        SessionNames(&names, transaction.get(), SyntaxTree::Empty().get()).FindLake(chosen));
    rows.push_back({StrCat(lake->rows.base().csn())});
  } else {
    const std::optional<std::string> value = settings.Get(name);
    if (!value.has_value()) {
      return MakeError(sqlstate::kUndefinedObject,
                       StrCat("unrecognized configuration parameter \"", name, "\""));
    }
    rows.push_back({*value});
  }
  std::vector<ResultColumn> columns = DescribeShow(show);
  std::unique_ptr<BatchReader> reader = TextRows(rows, columns.size());
  return RunStoredRows(std::move(columns), std::move(reader), "SHOW", std::move(end));
}

std::string SessionState::Discard(const PgQuery__DiscardStmt& discard) {
  switch (discard.target) {
    case PG_QUERY__DISCARD_MODE__DISCARD_ALL:
      settings.ResetAll();
      temporary.clear();
      prepared.clear();
      cursors.clear();
      locks->ReleaseAllAdvisory();
      sequences = {};
      return "DISCARD ALL";
    case PG_QUERY__DISCARD_MODE__DISCARD_PLANS: return "DISCARD PLANS";
    case PG_QUERY__DISCARD_MODE__DISCARD_SEQUENCES: sequences = {}; return "DISCARD SEQUENCES";
    default: temporary.clear(); return "DISCARD TEMP";
  }
}

absl::Status SessionState::CheckCancelled() const {
  if (cancelled.load(std::memory_order_relaxed)) {
    return MakeError(sqlstate::kQueryCanceled, "canceling statement due to user request");
  }
  if (deadline != absl::InfiniteFuture() && absl::Now() > deadline) {
    return MakeError(sqlstate::kQueryCanceled, "canceling statement due to statement timeout");
  }
  return absl::OkStatus();
}

absl::Status SessionState::WithReason(const absl::Status& error) const {
  const absl::Status reason = CheckCancelled();
  return !reason.ok() && SqlErrorOf(error).state == sqlstate::kQueryCanceled ? reason : error;
}

}  // namespace varve::sql
