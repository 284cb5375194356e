#include "iceberg/table_schema.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "iceberg/refusal.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

constexpr int kMaxNesting = 100;

struct FieldVersion {
  SnapshotInterval interval;
  Field field;
};

absl::StatusOr<std::vector<FieldVersion>> ReadFieldVersions(const ReadView& view, int64_t table) {
  std::vector<FieldVersion> versions;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kColumn,
                 {"column_id", "parent_column", "column_order", "column_name", "column_type",
                  "initial_default"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                 [&](const RowReader& row) {
                   Field field = {.id = row.Int(0, -1),
                                  .parent = row.Int(1, kNoParent),
                                  .order = row.Int(2),
                                  .name = std::string(row.Text(3)),
                                  .ducklake_type = TypeToStore(row.Text(4)),
                                  .type = ToIcebergType(row.Text(4))};
                   if (!row.IsNull(5)) field.initial_default = row.Text(5);
                   versions.push_back({{row.begin(), row.end()}, std::move(field)});
                 }));
  return versions;
}

void NoteOtherType(const FieldVersion& other, SnapshotId at, Field* field) {
  const std::optional<Type>& type = other.field.type;
  if (type == field->type) return;
  const bool is_promotable = IsPromotable(type, field->type);
  field->has_unpromotable_past |= other.interval.begin <= at && !is_promotable;
  field->has_stable_bounds &= (is_promotable || IsPromotable(field->type, type)) &&
                              type->physical() != PhysicalType::kFloat64;
}

std::optional<std::string> ServedDefaultOf(const Field& field, const HiveValues& in_paths) {
  if (!field.type.has_value() || !in_paths.contains(field.id)) return field.initial_default;
  for (const std::string& text : in_paths.at(field.id)) {
    const std::optional<Constant> value = ParseConstant(*field.type, text);
    if (value.has_value() && value->is_zero()) return text;
  }
  return field.initial_default;
}

class SchemaWriter {
 public:
  explicit SchemaWriter(const TableSchema* schema) : schema_(*schema) {
    for (const auto& [id, field] : schema_.fields) {
      children_[field.parent].emplace(field.order, &field);
    }
  }

  // All are optional: DuckDB's files say so, and Iceberg has no SET NOT NULL.
  absl::StatusOr<Json> FieldsOf(int64_t parent, int depth) {
    Json fields = Json::array();
    for (const auto& [order, field] : children_[parent]) {
      VARVE_ASSIGN_OR_RETURN(const Json type, TypeOf(*field, depth));
      fields.push_back(
          {{"id", field->id}, {"name", field->name}, {"required", false}, {"type", type}});
      if (parent != kNoParent || !field->type.has_value() || !field->served_default.has_value()) {
        continue;
      }
      if (const auto constant = ParseConstant(*field->type, *field->served_default)) {
        fields.back()["initial-default"] = constant->json;
      }
    }
    return fields;
  }

 private:
  absl::StatusOr<Json> TypeOf(const Field& field, int depth) {
    if (field.id < 0 || field.id >= kFirstSpareFieldId || depth > kMaxNesting) {
      return Refusal(StrCat("column ", field.name, " is nested too deeply, or has an invalid id"),
                     "drop it");
    }
    if (field.type.has_value()) return Json(IcebergTypeName(*field.type));
    VARVE_ASSIGN_OR_RETURN(const Json inner, FieldsOf(field.id, depth + 1));
    const std::string& kind = field.ducklake_type;
    if (kind == "struct") return Json{{"type", kind}, {"fields", inner}};
    if (kind == "list" && inner.size() == 1) {
      return Json{{"type", kind},
                  {"element-id", inner[0]["id"]},
                  {"element", inner[0]["type"]},
                  {"element-required", false}};
    }
    if (kind == "map" && inner.size() == 2) {
      return Json{{"type", kind},
                  {"key-id", inner[0]["id"]},
                  {"key", inner[0]["type"]},
                  {"value-id", inner[1]["id"]},
                  {"value", inner[1]["type"]},
                  {"value-required", false}};
    }
    return Refusal(
        StrCat("column ", schema_.PathOf(field), " has the type ", kind, ", which Iceberg lacks"),
        StrCat(kCopyTable, ", casting the column"));
  }

  const TableSchema& schema_;
  std::map<int64_t, std::multimap<int64_t, const Field*>> children_;  // by parent and order
};

}  // namespace

std::string TableSchema::PathOf(const Field& field) const {
  const auto parent = fields.find(field.parent);
  if (parent == fields.end() || field.parent >= field.id) return field.name;
  return StrCat(PathOf(parent->second), ".", field.name);
}

absl::StatusOr<TableSchema> ReadTableSchema(const ReadView& view, int64_t table, SnapshotId at,
                                            const HiveValues& in_paths) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<FieldVersion> versions, ReadFieldVersions(view, table));
  TableSchema schema;
  for (const auto& [interval, field] : versions) {
    if (interval.begin > at) continue;
    schema.since = std::max(schema.since, interval.end <= at ? interval.end : interval.begin);
    schema.last_column_id = std::max(schema.last_column_id, field.id);
    if (IsVisible(interval, at)) schema.fields[field.id] = field;
  }
  for (const FieldVersion& version : versions) {
    const auto field = schema.fields.find(version.field.id);
    if (field != schema.fields.end()) NoteOtherType(version, at, &field->second);
  }
  for (auto& [id, field] : schema.fields) field.served_default = ServedDefaultOf(field, in_paths);
  VARVE_ASSIGN_OR_RETURN(const Json fields, SchemaWriter(&schema).FieldsOf(kNoParent, 0));
  schema.json = {{"type", "struct"}, {"schema-id", schema.since}, {"fields", fields}};
  return schema;
}

}  // namespace varve::iceberg
