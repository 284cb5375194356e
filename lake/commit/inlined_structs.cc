#include "lake/commit/inlined_structs.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/misread_values.h"

namespace varve {
namespace {

absl::Status RespellRows(const CommitView& commit, const RelationRef& relation,
                         RowTransaction* rows) {
  struct Respelled {
    std::string name;
    SnapshotId begin = 0;
    Row row;
  };
  std::vector<Respelled> respelled;
  MisreadValueFinder finder(&commit);
  VARVE_RETURN_IF_ERROR(
      commit.ForEachWritten(relation->id, [&](const VisitedRow& row) -> absl::Status {
        if (row.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const std::vector<MisreadValue> values,
                               finder.In(row, /*is_inserted=*/commit.adds_one_snapshot()));
        std::optional<Row> changed;
        for (const MisreadValue& value : values) {
          const std::optional<Datum> correction = value.correction();
          if (!correction.has_value()) continue;
          if (!changed.has_value()) changed.emplace(row.values());
          changed->Set(value.position, *correction);
        }
        if (changed.has_value()) {
          respelled.push_back(
              {std::string(row.version().handle), row.begin(), *std::move(changed)});
        }
        return absl::OkStatus();
      }));
  for (const auto& [name, begin, row] : respelled) {
    VARVE_RETURN_IF_ERROR(rows->Update(relation, {.handle = name, .begin = begin}, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RespellInlinedStructs(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_snapshot()) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (relation->dynamic && IsInlinedRowsRelation(*relation)) {
      VARVE_RETURN_IF_ERROR(RespellRows(commit, relation, rows));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
