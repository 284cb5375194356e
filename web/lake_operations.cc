// The administrative operations (admin/operation.h) as POST /api/LAKE/NAME.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "sql/lake_function.h"
#include "web/lake_api.h"

namespace varve {
namespace {

absl::StatusOr<Json> ParseBody(const std::string& text) {
  constexpr int kDeepest = 2;  // the elements of a member's array
  std::set<std::string> names;
  absl::Status fault;
  const auto check = [&](int depth, Json::parse_event_t event, const Json& value) {
    if (depth > kDeepest) {
      fault = absl::InvalidArgumentError("the body is nested too deeply");
    } else if (depth == 1 && event == Json::parse_event_t::key &&
               !names.insert(value.get<std::string>()).second) {
      fault = absl::InvalidArgumentError(StrCat("the member ", value.dump(), " is repeated"));
    }
    return depth <= kDeepest;
  };
  Json body = Json::parse(text, check, /*allow_exceptions=*/false);
  VARVE_RETURN_IF_ERROR(fault);
  if (!body.is_object()) {
    return absl::InvalidArgumentError("the body must be a JSON object");
  }
  return body;
}

absl::StatusOr<std::string> MemberText(std::string_view name, const admin::ValueType& type,
                                       const Json& value) {
  using Kind = admin::ValueType::Json;
  std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  const bool fits =
      type.json == Kind::kBoolean
          ? text == "true" || text == "false"
          : value.is_string() || (type.json == Kind::kInteger && value.is_number_integer());
  if (!fits) {
    return absl::InvalidArgumentError(
        StrCat(name, " is ", value.dump(), ": expected ", type.expected));
  }
  return text;
}

absl::StatusOr<admin::Call> BindBody(const admin::Operation& operation, const Json& body) {
  std::vector<admin::Argument> arguments;
  for (const auto& [name, member] : body.items()) {
    if (name.empty()) {
      return absl::InvalidArgumentError("a member of the body has no name");
    }
    const admin::Parameter* parameter = operation.FindParameter(name);
    parameter = parameter != nullptr ? parameter : operation.FindFlag(name);
    if (parameter == nullptr) {
      arguments.push_back({.name = name});  // Bind refuses it, and suggests the nearest name
    } else if (!member.is_null()) {
      const Json values = parameter->is_list && member.is_array() ? member : Json::array({member});
      for (const Json& value : values) {
        VARVE_ASSIGN_OR_RETURN(std::string text, MemberText(name, *parameter->type, value));
        arguments.push_back({std::string(parameter->name), std::move(text)});
      }
    }
  }
  return admin::Call::Bind(operation, std::move(arguments), admin::Notation::kJson);
}

Json CellJson(const admin::Column& column, const std::string& cell) {
  const Datum value = column.ValueOf(cell);
  if (value.is_null()) {
    return nullptr;
  }
  switch (column.type) {
    case TypeKind::kInt64: return value.int64_value();
    case TypeKind::kTimestampTz: return JsonTime(absl::FromUnixMicros(value.int64_value()));
    default: return cell;
  }
}

Json ReportJson(const admin::Operation& operation, const admin::Report& report) {
  std::vector<std::string> lines = report.warnings;
  lines.insert(lines.end(), report.preface.begin(), report.preface.end());
  lines.insert(lines.end(), report.conclusion.begin(), report.conclusion.end());
  Json rows = Json::array();
  for (const std::vector<std::string>& cells : report.rows) {
    Json& row = rows.emplace_back(Json::object());
    for (size_t i = 0; i < cells.size(); ++i) {
      row[std::string(operation.columns[i].name)] = CellJson(operation.columns[i], cells[i]);
    }
  }
  return {{"message", report.http_message.empty() ? StrJoin(lines, "\n") : report.http_message},
          {"rows", std::move(rows)}};
}

}  // namespace

absl::StatusOr<Json> ChangeLake(const LakeVisit& visit, std::string_view action,
                                const HttpRequest& request) {
  const admin::Operation* const operation = admin::FindOperation(action);
  if (operation == nullptr) {
    std::vector<std::string_view> names;
    for (const admin::Operation& known : admin::Operations()) {
      names.push_back(known.name);
    }
    return absl::NotFoundError(
        StrCat("'", action, "' is not among the operations: ", StrJoin(names, ", ")));
  }
  VARVE_RETURN_IF_ERROR(CheckQueryParameters(request, {}));
  VARVE_ASSIGN_OR_RETURN(const Json body, ParseBody(request.body));
  VARVE_ASSIGN_OR_RETURN(const admin::Call call, BindBody(*operation, body));
  VARVE_ASSIGN_OR_RETURN(admin::Context context, visit.service->ContextOf(visit.login));
  context.is_cancelled = request.is_cancelled;
  sql::LakeRef lake = visit.lake;  // null unless the URL names it
  if (lake == nullptr) {
    VARVE_ASSIGN_OR_RETURN(lake, sql::LakeOfCall(call, *visit.admission.database, {}));
  }
  if (operation->target == admin::Target::kLake && !call.Has(admin::kMetadataSchema.name)) {
    context.write_refusal = CheckHasLake(*lake->catalog->LatestState());
  }
  VARVE_ASSIGN_OR_RETURN(
      const admin::Report report,
      sql::RunOperation(call, std::move(context), *visit.admission.database, lake));
  return ReportJson(*operation, report);
}

}  // namespace varve
