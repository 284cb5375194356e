#include "lake/client/row_edits.h"

#include <cassert>
#include <cstdint>

#include "base/status.h"

namespace varve {

void RowEdits::Add(const VisitedRow& row, std::optional<Row> values) {
  edits_.push_back({.relation = row.relation().id,
                    .handle = std::string(row.version().handle),
                    .begin = row.begin(),
                    .values = std::move(values)});
}

void RowEdits::Update(const VisitedRow& row, std::initializer_list<NamedValue> values) {
  Row updated(row.values());
  for (const NamedValue& value : values) SetColumn(row.relation(), value, &updated);
  Replace(row, std::move(updated));
}

void RowEdits::SetEnd(const VisitedRow& row, SnapshotId end) {
  assert(row.begin() <= end && end != kNoEnd);
  Update(row, {{"end_snapshot", Datum::Int64(static_cast<int64_t>(end))}});
}

absl::Status RowEdits::ApplyTo(RowTransaction* rows) const {
  for (const Edit& edit : edits_) {
    const RelationRef relation = rows->directory()->FindById(edit.relation);
    assert(relation != nullptr);
    const RowVersion version = {.handle = edit.handle, .begin = edit.begin};
    VARVE_RETURN_IF_ERROR(edit.values.has_value()
                              ? rows->Update(relation, version, edit.values->values())
                              : rows->Delete(relation, version));
  }
  return absl::OkStatus();
}

}  // namespace varve
