#include "maintenance/worker/input_layout.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/reserved_names.h"
#include "maintenance/worker/inlined_staging.h"
#include "maintenance/worker/parquet_cipher.h"

namespace varve {
namespace {

bool HasFieldIds(const std::vector<ParquetField>& fields) {
  return std::ranges::all_of(
      fields, [](const ParquetField& field) { return field.id >= 0 && HasFieldIds(field.fields); });
}

bool IsMapped(const proto::FoldInput& input) {
  return !input.mapping().empty() || !input.path_columns().empty();
}

// Writers give the element of a list various names.
void ApplyMapping(const google::protobuf::RepeatedPtrField<proto::FoldColumn>& mapping,
                  bool is_nested, std::vector<ParquetField>* fields) {
  for (ParquetField& field : *fields) {
    field.id = -1;
    for (const proto::FoldColumn& mapped : mapping) {
      const bool is_element = is_nested && mapping.size() == 1 && fields->size() == 1;
      if (!is_element && !EqualsIgnoreCase(mapped.name(), field.name)) continue;
      field.id = mapped.id();
      ApplyMapping(mapped.fields(), /*is_nested=*/true, &field.fields);
    }
  }
}

// A struct that has no other field keeps them, and is refused.
void RemoveUnmapped(std::vector<ParquetField>* fields) {
  std::erase_if(*fields, [](const ParquetField& field) { return field.id < 0; });
  for (ParquetField& field : *fields) {
    if (std::ranges::any_of(field.fields, [](const auto& inner) { return inner.id >= 0; })) {
      RemoveUnmapped(&field.fields);
    }
  }
}

}  // namespace

absl::StatusOr<ParquetLayout> ReadMappedLayout(DuckDbConnection* duckdb,
                                               const proto::FoldInput& input) {
  VARVE_RETURN_IF_ERROR(DecryptParquet(input.file(), input.encryption_key()));
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadParquetLayout(duckdb, input.file()));
  if (IsMapped(input)) ApplyMapping(input.mapping(), /*is_nested=*/false, &layout.columns);
  return layout;
}

absl::StatusOr<ParquetLayout> ReadInputLayout(DuckDbConnection* duckdb,
                                              const proto::FoldInput& input,
                                              std::set<int64_t>* inexact) {
  if (!input.columns().empty()) VARVE_RETURN_IF_ERROR(StageInlinedRows(duckdb, input, inexact));
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadMappedLayout(duckdb, input));
  const auto reserved =
      std::ranges::find_if(layout.columns, IsReservedInFolds, &ParquetField::name);
  if (reserved != layout.columns.end()) {
    return absl::FailedPreconditionError(
        StrCat("the column name ", reserved->name, " is reserved"));
  }
  if (IsMapped(input)) RemoveUnmapped(&layout.columns);
  const std::string fault =
      layout.columns.empty() || !HasFieldIds(layout.columns) ? "its columns have no field ids"
      : !layout.has_row_ids && !input.has_row_id_start()     ? "its rows have no ids"
      : !layout.has_snapshots && input.partial_max() > input.begin()
          ? "it has a partial_max, but its rows have no snapshots"
          : "";
  if (!fault.empty()) return absl::FailedPreconditionError(fault);
  return layout;
}

}  // namespace varve
