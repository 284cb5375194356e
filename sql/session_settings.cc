// SET, SHOW, RESET and DISCARD.
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/session_state.h"
#include "sql/syntax/nodes.h"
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

}  // namespace

absl::StatusOr<std::string> SessionState::RunSet(const PgQuery__VariableSetStmt& set) {
  const std::string_view name = TextOf(set.name);
  switch (set.kind) {
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL:
      settings.ResetAll();
      return std::string("RESET");
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET:
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_DEFAULT:
      VARVE_RETURN_IF_ERROR(settings.Reset(name));
      return std::string(set.kind == PG_QUERY__VARIABLE_SET_KIND__VAR_RESET ? "RESET" : "SET");
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_MULTI: {
      const std::span<PgQuery__Node* const> nodes = ListOf(set.n_args, set.args);
      if (name == "SESSION CHARACTERISTICS") {
        for (const PgQuery__Node* node : nodes) {
          const std::string_view option = TextOf(node->def_elem->defname);
          PgQuery__Node* value[] = {node->def_elem->arg};
          VARVE_ASSIGN_OR_RETURN(const std::string text, ValueOf(value));
          VARVE_RETURN_IF_ERROR(settings.Set(StrCat("default_", option), text, /*local=*/false));
        }
        return std::string("SET");
      }
      VARVE_RETURN_IF_ERROR(SetTransaction(nodes));
      return std::string("SET");
    }
    default: break;
  }
  VARVE_ASSIGN_OR_RETURN(std::string value, ValueOf(ListOf(set.n_args, set.args)));
  if (EqualsIgnoreCase(name, "timezone")) {
    VARVE_ASSIGN_OR_RETURN(const TimeZone zone, TimeZone::Parse(value));
    value = zone.name();
  } else if (EqualsIgnoreCase(name, "varve.snapshot") && !value.empty() &&
             !ParseNumber<uint64_t>(value).has_value()) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("invalid value for parameter \"varve.snapshot\": \"", value, "\""),
                     "It is the number of a snapshot, or empty for the latest.");
  }
  const bool sets_mode = EqualsIgnoreCase(name, "transaction_read_only");
  VARVE_RETURN_IF_ERROR(settings.Set(name, std::move(value), set.is_local != 0 || sets_mode));
  if (sets_mode) {
    SessionTransaction::Options how = transaction->options();
    how.read_only = settings.Get(name) == "on";
    VARVE_RETURN_IF_ERROR(SetTransactionOptions(how));
  }
  return std::string("SET");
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
  } else if (name == "transaction_isolation") {
    rows.push_back({transaction->options().isolation == Isolation::kReadCommitted
                        ? "read committed"
                        : "repeatable read"});
  } else if (name == "transaction_read_only") {
    rows.push_back({transaction->options().read_only ? "on" : "off"});
  } else if (name == "varve.csn") {
    const PgQuery__RangeVar anywhere = PG_QUERY__RANGE_VAR__INIT;
    VARVE_ASSIGN_OR_RETURN(
        const LakeTransactionRef lake,
        SessionNames(&names, transaction.get(), SyntaxTree::Empty().get()).FindLake(anywhere));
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
