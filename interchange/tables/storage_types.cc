#include "interchange/tables/storage_types.h"

#include <utility>

#include "base/strings.h"
#include "lake/codec/inlined_value.h"

namespace varve {

StorageType SqliteStorage(const TargetColumn& column) {
  switch (column.type.kind()) {
    case TypeKind::kBoolean:
    case TypeKind::kInt8:
    case TypeKind::kInt16:
    case TypeKind::kInt32:
    case TypeKind::kInt64:
    case TypeKind::kUInt8:
    case TypeKind::kUInt16:
    case TypeKind::kUInt32: return {"BIGINT", StorageForm::kInteger};
    case TypeKind::kBlob:
      return column.holds_text() ? StorageType{"VARCHAR", StorageForm::kText}
                                 : StorageType{"BLOB", StorageForm::kBytes};
    default: return {"VARCHAR", StorageForm::kText};
  }
}

StorageType PostgresStorage(const TargetColumn& column, bool plain_inlined_types) {
  std::string type =
      column.is_inlined && !plain_inlined_types
          ? PostgresTypeOfInlined(column.type, column.declared_type, column.holds_text())
          : PostgresTypeOf(column.type, column.declared_type);
  const StorageForm form = type == "bytea" ? StorageForm::kBytes : StorageForm::kText;
  return {std::move(type), form};
}

bool MustRememberType(const TargetColumn& column, std::string_view sql_type) {
  if (column.is_builtin) {
    return false;
  }
  // A declared type is kept as it is spelled, a plain one is not.
  return column.declared_type.empty() ? !EqualsIgnoreCase(TypeName(column.type), sql_type)
                                      : column.declared_type != sql_type;
}

}  // namespace varve
