#include "interchange/export_table_options.h"

#include <vector>

#include "base/status.h"
#include "lake/option_values.h"

namespace varve {
namespace {

constexpr std::string_view kTableScope = "table";

}  // namespace

void ExportTableOptions::SuspendCompaction(int64_t table, std::string reason) {
  Set(table, kAutoCompactOption, "false");
  suspensions_.emplace(table, std::move(reason));
}

bool ExportTableOptions::KeepsRow(const RelationSchema& relation,
                                  std::span<const Datum> row) const {
  if (relation.id != kMetadata || values_.empty()) return true;
  const auto cell = [&](std::string_view name) { return row[*relation.columns.Find(name)]; };
  return cell("scope") != Datum::Bytes(kTableScope) || cell("scope_id").is_null() ||
         cell("key").is_null() ||
         !values_.contains({cell("scope_id").int64_value(), cell("key").bytes()});
}

absl::Status ExportTableOptions::ForEachAddedRow(
    const RelationSchema& relation,
    absl::FunctionRef<absl::Status(std::span<const Datum>)> visit) const {
  if (relation.id != kMetadata) return absl::OkStatus();
  std::vector<Datum> row(relation.columns.num_columns());
  const auto cell = [&](std::string_view name) -> Datum& {
    return row[*relation.columns.Find(name)];
  };
  for (const auto& [table_and_key, value] : values_) {
    cell("key") = Datum::Bytes(table_and_key.second);
    cell("value") = Datum::Bytes(value);
    cell("scope") = Datum::Bytes(kTableScope);
    cell("scope_id") = Datum::Int64(table_and_key.first);
    VARVE_RETURN_IF_ERROR(visit(row));
  }
  return absl::OkStatus();
}

}  // namespace varve
