#include "interchange/export_version.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "lake/codec/inlined_value.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr std::string_view kOlder = "1.0";

absl::Status CannotBe(std::string_view what) {
  return absl::FailedPreconditionError(
      StrCat("DuckLake 1.0 has no ", what, "; without --ducklake-version the export has it"));
}

}  // namespace

absl::StatusOr<ExportVersion> ExportVersion::Choose(std::string_view of_catalog,
                                                    std::string_view wanted) {
  ExportVersion version;
  version.text_ = std::string(of_catalog);
  if (wanted.empty() || wanted == of_catalog) {
    return version;
  }
  VARVE_ASSIGN_OR_RETURN(const DuckLakeVersion own,
                         ParseDuckLakeVersion(of_catalog, "the catalog"));
  if (wanted != kOlder || !own.Has("1.0")) {
    return absl::FailedPreconditionError(
        StrCat("a catalog of DuckLake ", of_catalog, " can be exported as that",
               own.Has("1.0") ? " or as 1.0" : "", ", not as '", wanted,
               "'; 'varve migrate' brings it to a newer version"));
  }
  version.text_ = std::string(kOlder);
  version.is_older_ = true;
  return version;
}

absl::StatusOr<RelationRef> ExportVersion::Describe(const RelationRef& relation) const {
  if (!is_older_) {
    return relation;
  }
  if (!relation->dynamic) {
    VARVE_ASSIGN_OR_RETURN(const DuckLakeVersion version, ParseDuckLakeVersion(text_, ""));
    RelationSchema older = RelationOfVersion(*relation, version);
    older.absent = older.absent || relation->absent;
    return std::make_shared<const RelationSchema>(std::move(older));
  }
  const std::optional<InlinedName> inlined = ParseInlinedName(relation->name);
  if (!inlined.has_value() || !inlined->schema_version.has_value()) {
    return relation;
  }
  RelationSchema older = *relation;
  std::vector<ColumnSchema> columns = relation->columns.columns();
  for (size_t i = 0; i < columns.size(); ++i) {
    if (i < kInlinedColumnNames.size() &&
        EqualsIgnoreCase(columns[i].name, kInlinedColumnNames[i])) {
      columns[i].name = std::string(kInlinedColumnNamesBefore11[i]);
    } else if (i >= kInlinedColumnNames.size() &&
               std::any_of(kInlinedColumnNamesBefore11.begin(), kInlinedColumnNamesBefore11.end(),
                           [&](std::string_view name) {
                             return EqualsIgnoreCase(name, columns[i].name);
                           })) {
      return CannotBe(StrCat("inlined rows with a column ", ShownName(columns[i].name),
                             ", which table ", inlined->table_id, " has"));
    }
  }
  older.columns = Schema(std::move(columns));
  return std::make_shared<const RelationSchema>(std::move(older));
}

absl::Status ExportVersion::Adapt(const RelationSchema& relation, std::span<Datum> row) const {
  if (!is_older_ || relation.dynamic) {
    return absl::OkStatus();
  }
  const auto value = [&](std::string_view column) -> Datum& {
    return row[*relation.columns.Find(column)];
  };
  const auto text = [&](std::string_view column) {
    return value(column).is_null() ? std::string_view() : value(column).bytes();
  };
  switch (relation.id) {
    case kMetadata:
      if (text("key") == "version" && value("scope").is_null()) {
        value("value") = Datum::Bytes(text_);
      }
      return absl::OkStatus();
    case kSchema:
      return value("parent_schema_id").is_null()
                 ? absl::OkStatus()
                 : CannotBe(
                       StrCat("schemas in schemas, as ", ShownName(text("schema_name")), " is"));
    case kColumn: {
      const DuckLakeType* const type = FindDuckLakeType(text("column_type"));
      return type != nullptr && type->since == "1.1"
                 ? CannotBe(StrCat("type ", type->name, ", which column ",
                                   ShownName(text("column_name")), " has"))
                 : absl::OkStatus();
    }
    case kViewColumnTag:
      return value("value").is_null()
                 ? absl::OkStatus()
                 : CannotBe(
                       StrCat("remarks on columns of views, as there is on ",
                              ShownName(text("column_name")), " of view ",
                              value("view_id").is_null() ? 0 : value("view_id").int64_value()));
    case kDeleteFile:
      return text("format") == "puffin" && !value("partial_max").is_null()
                 ? CannotBe(StrCat("deletion vectors of several snapshots, as ",
                                   ShownName(text("path")), " is"))
                 : absl::OkStatus();
    case kPartitionColumn:
      return text("transform").starts_with("epoch_")
                 ? CannotBe(StrCat(
                       "partitioning by ", text("transform"), ", as table ",
                       value("table_id").is_null() ? 0 : value("table_id").int64_value(), " has"))
                 : absl::OkStatus();
    default: return absl::OkStatus();
  }
}

absl::Status ExportVersion::CheckInlinedValues(const RelationSchema& relation,
                                               std::span<const StoredTree> columns,
                                               std::span<const Datum> row) const {
  if (!is_older_) return absl::OkStatus();
  for (const auto& [position, column] : columns) {
    if (row[position].is_null()) continue;
    if (column.Contains("variant")) {
      return absl::FailedPreconditionError(
          StrCat("DuckLake 1.0 has inlined variants only in a DuckDB file, and column ",
                 ShownName(column.name), " of ", relation.name,
                 " has one; run ducklake_flush_inlined_data first"));
    }
    if (column.kind == ColumnTree::Kind::kLeaf) continue;
    VARVE_RETURN_IF_ERROR(CheckReadableByDuckDb1(
        column, TextOfInlined(relation.columns.column(position).type, row[position])));
  }
  return absl::OkStatus();
}

}  // namespace varve
