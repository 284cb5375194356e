#include "iceberg/file_columns.h"

#include "base/strings.h"
#include "iceberg/refusal.h"

namespace varve::iceberg {

absl::StatusOr<Constants> FindConstants(const TableSchema& schema, const FileColumns& columns,
                                        std::string_view file) {
  Constants constants;
  for (const auto& [id, field] : schema.fields) {
    if (const auto stored = columns.stored.find(id); stored != columns.stored.end()) {
      if (!field.type.has_value() || IsPromotable(stored->second, field.type)) continue;
      return Refusal(StrCat("column ", schema.PathOf(field), " has a type in ", file,
                            " that Iceberg cannot promote to ", IcebergTypeName(*field.type)),
                     kCopyTable);
    }
    const bool is_nested = field.parent != kNoParent;
    if (is_nested && !columns.stored.contains(field.parent)) continue;
    const auto in_path = columns.in_path.find(id);
    const auto& text = in_path == columns.in_path.end() ? field.initial_default : in_path->second;
    if (!text.has_value() && !field.served_default.has_value()) continue;
    std::optional<Constant> constant;
    if (text.has_value() && field.type.has_value() && !is_nested) {
      constant = ParseConstant(*field.type, *text);
    }
    if (!constant.has_value()) {
      return Refusal(StrCat("column ", schema.PathOf(field), " is not in ", file,
                            ", and Iceberg cannot give its default or partition value"),
                     kCopyTable);
    }
    constants[id] = constant->avro;
  }
  return constants;
}

absl::Status CheckInRange(const TableSchema& schema, const Field& field, std::string_view text,
                          std::string_view file) {
  if (!field.type.has_value() || !IsOutOfRange(*field.type, text)) return absl::OkStatus();
  return Refusal(StrCat("column ", schema.PathOf(field), " has a value in ", file,
                        " that is out of Iceberg's range"),
                 StrCat(kCopyTable, ", replacing infinities and the time 24:00"));
}

}  // namespace varve::iceberg
