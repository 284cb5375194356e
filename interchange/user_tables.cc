#include "interchange/user_tables.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "interchange/table_rows.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

absl::Status CheckColumnNamesDiffer(const SourceTable& table) {
  std::set<std::string> names;
  for (const SourceColumn& column : table.columns) {
    if (!names.insert(AsciiStrToLower(column.name)).second) {
      return absl::InvalidArgumentError(
          StrCat("column ", column.name, " differs from another only in letter case"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckRowsCanBeLoaded(CatalogSource& source, const TablePlan& plan) {
  std::vector<size_t> key_hashes;
  EncodedRow encoded;
  VARVE_RETURN_IF_ERROR(
      ReadPlannedRows(source, plan, [&](std::span<const Datum> values, uint64_t line) {
        if (const absl::Status status = EncodeRow(plan.relation, values, &encoded); !status.ok()) {
          return absl::InvalidArgumentError(StrCat(plan.table->origin, " ", source.line_noun(), " ",
                                                   line, ": ", MessageOf(status)));
        }
        if (plan.relation.declared_key) {
          key_hashes.push_back(std::hash<std::string>()(encoded.handle));
        }
        return absl::OkStatus();
      }));
  std::ranges::sort(key_hashes);
  return std::ranges::adjacent_find(key_hashes) == key_hashes.end()
             ? absl::OkStatus()
             : absl::InvalidArgumentError("two of its rows have the same primary key");
}

absl::StatusOr<TablePlan> PlanUserTable(CatalogSource& source, const SourceTable& table,
                                        const std::vector<TablePlan>& planned) {
  for (const TablePlan& other : planned) {
    if (EqualsIgnoreCase(other.table->name, table.name)) {
      return absl::InvalidArgumentError(
          StrCat("its name differs from ", other.table->name, " only in letter case"));
    }
  }
  VARVE_RETURN_IF_ERROR(CheckColumnNamesDiffer(table));
  VARVE_ASSIGN_OR_RETURN(TablePlan plan, PlanDynamic(table));
  VARVE_RETURN_IF_ERROR(CheckRowsCanBeLoaded(source, plan));
  return plan;
}

}  // namespace

std::vector<TablePlan> PlanUserTables(SourceDatabase& source,
                                      std::vector<SourceObject>* left_behind) {
  std::vector<TablePlan> plans;
  for (const SourceTable& table : source.user_tables()) {
    absl::StatusOr<TablePlan> plan = PlanUserTable(source, table, plans);
    if (plan.ok()) {
      plans.push_back(*std::move(plan));
    } else {
      left_behind->push_back({.name = StrCat("table ", QuotedIfNeeded(table.name)),
                              .reason = std::string(MessageOf(plan.status()))});
    }
  }
  return plans;
}

}  // namespace varve
