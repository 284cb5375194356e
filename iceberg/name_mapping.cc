#include "iceberg/name_mapping.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "base/ducklake_type.h"
#include "base/percent_encoding.h"
#include "base/status.h"
#include "base/strings.h"
#include "iceberg/refusal.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

// nullopt: NULL.
absl::StatusOr<std::optional<std::string>> HiveValueOf(std::string_view path, std::string_view key,
                                                       bool is_text) {
  const std::string start = StrCat("/", key, "=");
  const size_t found = path.find(start);
  if (found == std::string_view::npos || path.rfind(start) != found) {
    return Refusal(StrCat("the path ", path, " does not name the partition ", key, " once"),
                   kCopyTable);
  }
  std::string_view value = path.substr(found + start.size());
  value = value.substr(0, value.find('/'));
  if (value == "__HIVE_DEFAULT_PARTITION__") return std::nullopt;
  if (!EqualsIgnoreCase(value, "NULL")) return PercentDecode(value);
  if (!is_text) return std::nullopt;
  return Refusal(
      StrCat("the partition ", key, " of ", path, " is NULL in DuckDB 1.5, and a text in 2.0"),
      kCopyTable);
}

}  // namespace

absl::StatusOr<const std::vector<NameMapping::Source>*> NameMapping::SourcesOf(int64_t mapping) {
  std::vector<Source>& sources = mappings_[mapping];
  if (!sources.empty()) return &sources;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view_, kNameMapping,
                 {"column_id", "parent_column", "source_name", "target_field_id", "is_partition"},
                 {.key_prefix = {Datum::Int64(mapping)}}, [&](const RowReader& row) {
                   sources.push_back({row.Int(0), row.Int(1, kNoParent), std::string(row.Text(2)),
                                      row.Int(3), row.Bool(4)});
                 }));
  return &sources;
}

absl::Status NameMapping::AddFields(const ParquetColumns& columns, std::string_view parent_type,
                                    const Source& parent, Walk* walk) {
  for (int i = 0; i < columns.size(); ++i) {
    const proto::FoldColumn& column = columns[i];
    // Writers name the parts of lists and maps as they like.
    const std::string name = IsStruct(parent_type) ? column.name() : FieldName(parent_type, i);
    const auto source = std::ranges::find_if(walk->sources, [&](const Source& candidate) {
      return candidate.parent == parent.id && !candidate.is_partition &&
             candidate.target > parent.target &&
             (parent_type == "list" || EqualsIgnoreCase(candidate.name, name));
    });
    const bool is_read = source != walk->sources.end();
    int64_t id = column.id();
    if (id < 0) {
      const auto [known, is_new] =
          ids_[parent.target].emplace(name, is_read ? source->target : next_spare_id_);
      if (is_new && !is_read) ++next_spare_id_;
      id = known->second;
    }
    const bool is_needed = is_read && walk->schema.fields.contains(source->target);
    if (is_needed ? id != source->target : walk->schema.fields.contains(id)) {
      return Refusal(StrCat("column ", name, " of the added file ", walk->path,
                            column.id() < 0 ? " has the name of another column in other files"
                                            : " has a field id that is not the table's"),
                     kCopyTable);
    }
    walk->found.stored[id] = ToIcebergType(TypeFromDeclaration(column.type()));
    const Source self = {.id = is_read ? source->id : kFirstSpareFieldId, .target = id};
    VARVE_RETURN_IF_ERROR(AddFields(column.fields(), column.type(), self, walk));
  }
  return absl::OkStatus();
}

absl::StatusOr<FileColumns> NameMapping::Add(const TableFile& file, const ParquetColumns& columns,
                                             const TableSchema& schema) {
  assert(file.mapping.has_value());
  VARVE_ASSIGN_OR_RETURN(const std::vector<Source>* const sources, SourcesOf(*file.mapping));
  Walk walk = {.sources = *sources, .schema = schema, .path = file.data.path};
  VARVE_RETURN_IF_ERROR(
      AddFields(columns, "struct", {.id = kNoParent, .target = kNoParent}, &walk));
  // Engines use the mapping only for a file without any id.
  const auto has_id = [](const proto::FoldColumn& column) { return column.id() >= 0; };
  if (std::ranges::any_of(columns, has_id) && !std::ranges::all_of(columns, has_id)) {
    return Refusal(StrCat("only some columns of the added file ", walk.path, " have a field id"),
                   kCopyTable);
  }
  for (const Source& source : *sources) {
    if (!source.is_partition || !schema.fields.contains(source.target)) continue;
    const bool is_text = schema.fields.at(source.target).type == Type(TypeKind::kVarchar);
    VARVE_ASSIGN_OR_RETURN(walk.found.in_path[source.target],
                           HiveValueOf(walk.path, source.name, is_text));
  }
  return std::move(walk.found);
}

absl::Status NameMapping::AddHiveValues(const TableFile& file, HiveValues* values) {
  assert(file.mapping.has_value());
  VARVE_ASSIGN_OR_RETURN(const std::vector<Source>* const sources, SourcesOf(*file.mapping));
  for (const Source& source : *sources) {
    if (!source.is_partition) continue;
    // Add refuses a path without one.
    const auto value =
        HiveValueOf(file.data.path, source.name, /*is_text=*/false).value_or(std::nullopt);
    if (value.has_value()) (*values)[source.target].insert(*value);
  }
  return absl::OkStatus();
}

Json NameMapping::ToJson(int64_t parent) const {
  std::map<int64_t, std::vector<std::string>> names;
  for (const auto& [name, id] : ids_.at(parent)) names[id].push_back(name);
  Json fields = Json::array();
  for (const auto& [id, of_id] : names) {
    fields.push_back({{"field-id", id}, {"names", of_id}});
    if (ids_.contains(id)) fields.back()["fields"] = ToJson(id);
  }
  return fields;
}

}  // namespace varve::iceberg
