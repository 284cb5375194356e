#include "iceberg/table_schema.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "iceberg/derived_folder.h"
#include "iceberg/refusal.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

constexpr int kMaxNesting = 100;
constexpr int64_t kFirstReservedFieldId = 2'147'483'447;

// Types with the same result are hashed alike. Empty: DuckLake and Iceberg differ.
std::string_view HashFamilyOf(std::string_view type) {
  if (type == "int8" || type == "int16" || type == "int32" || type == "int64") return "integer";
  return type == "varchar" || type == "date" || type == "timestamp" || type == "timestamptz" ? type
                                                                                             : "";
}

void NoteOtherVersion(const Field& other, bool is_earlier, Field* field) {
  const std::string_view family = HashFamilyOf(field->ducklake_type);
  field->has_iceberg_buckets &= !family.empty() && family == HashFamilyOf(other.ducklake_type);
  field->was_retyped |= is_earlier && other.ducklake_type != field->ducklake_type;
  // Files have huge integers as doubles.
  field->has_stable_bounds &= !other.ducklake_type.ends_with("int128");
  if (other.type == field->type) return;
  field->has_stable_bounds &=
      (IsPromotable(other.type, field->type) || IsPromotable(field->type, other.type)) &&
      other.type->physical() != PhysicalType::kFloat64;
}

class SchemaWriter {
 public:
  explicit SchemaWriter(const TableSchema* schema) : schema_(*schema) {
    for (const auto& [id, field] : schema_.fields) {
      children_[field.parent].emplace(field.order, &field);
    }
  }

  // All are optional: DuckDB's files say so, and Iceberg has no SET NOT NULL.
  absl::StatusOr<Json> FieldsOf(int64_t parent, int depth, ColumnTree* columns) {
    Json fields = Json::array();
    for (const auto& [order, field] : children_[parent]) {
      if (!paths_.insert(schema_.PathOf(*field)).second) {
        return Refusal(StrCat("Iceberg would call two columns ", schema_.PathOf(*field)),
                       "rename one");
      }
      proto::FoldColumn& column = *columns->Add();
      column.set_id(field->id);
      column.set_name(field->name);
      column.set_type(field->ducklake_type);
      if (field->initial_default.has_value()) column.set_initial_default(*field->initial_default);
      if (field->type.has_value()) column.set_served_type(AsciiStrToLower(TypeName(*field->type)));
      VARVE_ASSIGN_OR_RETURN(const Json type, TypeOf(*field, depth, column.mutable_fields()));
      fields.push_back(
          {{"id", field->id}, {"name", field->name}, {"required", false}, {"type", type}});
    }
    return fields;
  }

 private:
  absl::StatusOr<Json> TypeOf(const Field& field, int depth, ColumnTree* parts) {
    if (field.id < 0 || field.id >= kFirstReservedFieldId || depth > kMaxNesting) {
      return Refusal(StrCat("column ", field.name, " is nested too deeply, or has an invalid id"),
                     "drop it");
    }
    if (field.type.has_value()) return Json(IcebergTypeName(*field.type));
    VARVE_ASSIGN_OR_RETURN(const Json inner, FieldsOf(field.id, depth + 1, parts));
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
  std::set<std::string> paths_;
};

}  // namespace

std::string TableSchema::PathOf(const Field& field) const {
  const auto parent = fields.find(field.parent);
  if (parent == fields.end() || field.parent >= field.id) return field.name;
  return StrCat(PathOf(parent->second), ".", field.name);
}

absl::StatusOr<TableSchemas> TableSchemas::Read(const ReadView& view, int64_t table) {
  TableSchemas schemas;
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
                   schemas.versions_.push_back({{row.begin(), row.end()}, std::move(field)});
                 }));
  std::ranges::sort(schemas.versions_, {}, [](const Version& version) {
    return std::tuple(version.field.id, version.interval.begin);
  });
  return schemas;
}

std::set<SnapshotId> TableSchemas::changes() const {
  std::set<SnapshotId> changes;
  for (const auto& [interval, field] : versions_) changes.insert({interval.begin, interval.end});
  changes.erase(kNoEnd);
  return changes;
}

absl::StatusOr<TableSchema> TableSchemas::At(SnapshotId at) const {
  TableSchema schema;
  std::map<int64_t, SnapshotId> revived;  // copies from the time between lack these columns
  const Version* last = nullptr;
  for (const Version& version : versions_) {
    const auto& [interval, field] = version;
    if (interval.begin > at) continue;
    schema.since = std::max(schema.since, interval.end <= at ? interval.end : interval.begin);
    if (IsVisible(interval, at)) schema.fields[field.id] = field;
    if (last != nullptr && last->field.id == field.id && last->interval.end < interval.begin) {
      revived[field.id] = interval.begin;
    }
    last = &version;
  }
  if (schema.fields.empty()) return Refusal("it has no columns", "run 'varve verify'");
  for (const auto& [interval, other] : versions_) {
    const auto field = schema.fields.find(other.id);
    if (field != schema.fields.end()) NoteOtherVersion(other, interval.begin <= at, &field->second);
  }
  std::multimap<std::pair<int64_t, std::string_view>, int64_t> ids_by_name;  // with the parent
  for (const auto& [interval, other] : versions_) {
    if (interval.begin <= at) ids_by_name.insert({{other.parent, other.name}, other.id});
  }
  FileKey form("");
  for (const auto& [id, field] : schema.fields) {
    schema.has_converted_type |=
        field.type.has_value() && !IsStoredAsServed(TypeOfColumn(field.ducklake_type));
    schema.was_retyped |= field.was_retyped;
    const auto [first, end] = ids_by_name.equal_range({field.parent, field.name});
    if (std::any_of(first, end, [&, own = id](const auto& named) { return named.second != own; })) {
      schema.has_reused_name = true;
      form.Add(id).Add(field.name);
    }
    if (field.initial_default.has_value()) schema.with_default.push_back(id);
    if (field.initial_default.has_value() || field.was_retyped || revived.contains(id)) {
      form.Add(id)
          .Add(field.ducklake_type)
          .Add(field.initial_default.value_or(""))
          .Add(revived[id]);
    }
  }
  schema.form = form.Number();
  VARVE_ASSIGN_OR_RETURN(schema.json,
                         SchemaWriter(&schema).FieldsOf(kNoParent, 0, &schema.columns));
  return schema;
}

}  // namespace varve::iceberg
