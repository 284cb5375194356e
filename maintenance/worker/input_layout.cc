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

// The fields of a list or a map go by their positions, in Parquet as in DuckDB, whatever they are
// called. A map's key has the lower id.
void ApplyMapping(const google::protobuf::RepeatedPtrField<proto::FoldColumn>& mapping,
                  bool is_collection, std::vector<ParquetField>* fields) {
  std::vector<const proto::FoldColumn*> by_id;
  for (const proto::FoldColumn& mapped : mapping) by_id.push_back(&mapped);
  std::ranges::sort(by_id, {}, &proto::FoldColumn::id);
  for (size_t position = 0; position < fields->size(); ++position) {
    ParquetField& field = (*fields)[position];
    field.id = -1;
    for (size_t i = 0; i < by_id.size(); ++i) {
      const bool is_mapped = is_collection ? i == position && by_id.size() == fields->size()
                                           : EqualsIgnoreCase(by_id[i]->name(), field.name);
      if (!is_mapped) continue;
      field.id = by_id[i]->id();
      ApplyMapping(by_id[i]->fields(), field.is_collection, &field.fields);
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
  if (IsMapped(input)) ApplyMapping(input.mapping(), /*is_collection=*/false, &layout.columns);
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
