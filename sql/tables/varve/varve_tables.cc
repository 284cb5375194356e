#include "sql/tables/varve/varve_tables.h"

#include <algorithm>
#include <array>
#include <memory>

#include "base/status.h"
#include "base/strings.h"
#include "lake/inspect/violation_counts.h"
#include "refs/open_refs.h"
#include "sql/tables/system/rows_table.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/varve/varve_rows.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

absl::Status SettingRows(const VarveContext& context, RowWriter* rows) {
  if (context.system->settings != nullptr) {
    for (const SystemSetting& setting : context.system->settings()) {
      rows->Begin();
      rows->Set("name", setting.name);
      rows->Set("value", setting.value);
      rows->Set("description", setting.description);
    }
  }
  return absl::OkStatus();
}

absl::Status SessionRows(const VarveContext& context, RowWriter* rows) {
  if (context.system->sessions != nullptr) {
    for (const SystemSession& session : context.system->sessions()) {
      rows->Begin();
      rows->Set("pid", session.pid);
      rows->Set("user_name", session.user);
      rows->Set("database", session.database);
      rows->Set("application_name", session.application_name);
      rows->Set("client_address", session.client_address);
      rows->Set("state", session.state);
      rows->Set("query", session.query);
      rows->Set("connected", session.started);
      rows->Set("transaction_began", session.transaction_started);
      rows->Set("statement_began", session.query_started);
    }
  }
  return absl::OkStatus();
}

constexpr auto kSessionRows = std::to_array<VarveRows>(
    {{"settings", "text: name value description", SettingRows},
     {"sessions",
      "int8: pid; text: user_name database application_name client_address state query; "
      "timestamptz: connected transaction_began statement_began",
      SessionRows}});

absl::Status GuardRows(const VarveContext& context, RowWriter* rows) {
  for (const auto& [rule, counts] : context.catalog->listener<ViolationCounts>().ByRule()) {
    rows->Begin();
    rows->Set("rule", rule);
    rows->Set("refused", counts.refused);
    rows->Set("allowed", counts.allowed);
    rows->Set("last_time", counts.last_time);
    rows->Set("last_message", counts.last_message);
  }
  return absl::OkStatus();
}

constexpr VarveRows kGuardRows = {
    "guard", "text: rule; int8: refused allowed; timestamptz: last_time; text: last_message",
    GuardRows};

absl::Status HealthRows(const VarveContext& context, RowWriter* rows) {
  if (context.server_findings == nullptr) return absl::OkStatus();
  for (const HealthCheck& check : context.server_findings()) {
    rows->Begin();
    rows->Set("about", check.about);
    rows->Set("health", kHealthNames[static_cast<size_t>(check.health)]);
    rows->Set("found", check.found);
    rows->Set("advice", check.advice);
  }
  return absl::OkStatus();
}

constexpr VarveRows kHealthRows = {"health", "text: about health found advice", HealthRows};

constexpr std::string_view kChanges = "changes";

struct AllTables {
  AllTables() {
    for (const std::span<const VarveRows> rows :
         {HistoryRows(), StorageRows(), std::span<const VarveRows>(kSessionRows)}) {
      tables.insert(tables.end(), rows.begin(), rows.end());
    }
    tables.push_back(kGuardRows);
    tables.push_back(kHealthRows);
    std::ranges::copy(MaintenanceRows(), std::back_inserter(tables));
    std::vector<SystemRelation> relations;
    for (const VarveRows& table : tables) {
      relations.push_back(
          {.oid = OidOfRelation(kVarveLakeNumber, static_cast<RelationId>(relations.size() + 1)),
           .name = std::string(table.table),
           .kind = SystemRelationKind::kView,
           .columns = ParseSystemColumns(table.columns, true)});
    }
    schema = std::make_shared<SystemSchema>(OidOfRelation(kVarveLakeNumber, 0),
                                            std::string(kVarveSchema), std::move(relations));
  }

  std::vector<VarveRows> tables;
  SystemSchemaRef schema;
  SystemRelation changes = {.name = std::string(kChanges),
                            .columns = ParseSystemColumns(kChangeColumns, true)};
};

const AllTables& All() {
  static const AllTables& all = *new AllTables;
  return all;
}

absl::StatusOr<SnapshotId> ParseSnapshot(std::string_view text) {
  const std::optional<SnapshotId> snapshot = ParseNumber<SnapshotId>(text);
  if (!snapshot.has_value()) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("varve.changes takes two snapshots, not '", text, "'"));
  }
  return *snapshot;
}

}  // namespace

bool IsAboutSessions(std::string_view table) {
  return std::ranges::count(kSessionRows, table, &VarveRows::table) > 0;
}

bool FiltersByRights(std::string_view table) {
  return table == "snapshots" || table == "files";
}

TableRef FindVarveTable(std::string_view name, const VarveContext& context) {
  const std::vector<VarveRows>& tables = All().tables;
  const auto table = std::find_if(tables.begin(), tables.end(),
                                  [&](const VarveRows& rows) { return rows.table == name; });
  if (table == tables.end()) {
    return nullptr;
  }
  return std::make_shared<RowsTable>(
      *All().schema->Find(name),
      [make = table->make, context](RowWriter* rows) { return make(context, rows); });
}

absl::StatusOr<TableRef> FindVarveTableFunction(std::string_view name,
                                                std::span<const std::string> arguments,
                                                const VarveContext& context) {
  if (name != kChanges || arguments.size() != 2) {
    return MakeError(
        sqlstate::kUndefinedFunction,
        StrCat("function varve.", name, " with ", arguments.size(), " arguments does not exist"),
        "There is varve.changes(from_snapshot, to_snapshot).");
  }
  VARVE_ASSIGN_OR_RETURN(const SnapshotId from, ParseSnapshot(arguments[0]));
  VARVE_ASSIGN_OR_RETURN(const SnapshotId to, ParseSnapshot(arguments[1]));
  return std::make_shared<RowsTable>(All().changes, [from, to, context](RowWriter* rows) {
    return MakeChangeRows(context, from, to, rows);
  });
}

const SystemSchemaRef& VarveSchema() {
  return All().schema;
}

}  // namespace varve::sql
