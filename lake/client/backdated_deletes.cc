#include "lake/client/backdated_deletes.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/definitions.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct FoundVersion {
  std::string handle;
  SnapshotId begin = 0;
  SnapshotId end = 0;
  Row values;

  RowVersion version() const { return {.handle = handle, .begin = begin}; }
};

template <typename View>
absl::StatusOr<std::vector<FoundVersion>> VersionsWithPrefix(const View& view,
                                                             const RelationRef& relation,
                                                             std::vector<Datum> prefix) {
  std::vector<FoundVersion> found;
  if (relation == nullptr || relation->absent) return found;
  ScanOptions options = {
      .rows = ScanRows::kAllVersions, .key_prefix = std::move(prefix), .with_handles = true};
  VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(view, relation, std::move(options)));
  while (rows.valid()) {
    found.push_back({rows.handle(), rows.begin(), rows.end(), rows.Copy()});
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return found;
}

// Puts back the inlined deletes of a data file that the transaction has flushed. False: it has not.
absl::StatusOr<bool> UnflushDeletes(RowTransaction* rows, int64_t table_id, const Datum& file_id) {
  const RelationRef inlined = rows->FindRelation(InlinedDeleteName(table_id));
  if (inlined == nullptr) return false;
  const RelationRef stored = rows->base().relations().FindById(inlined->id);
  VARVE_ASSIGN_OR_RETURN(const auto before, VersionsWithPrefix(rows->base(), stored, {file_id}));
  VARVE_ASSIGN_OR_RETURN(const auto left, VersionsWithPrefix(*rows, inlined, {file_id}));
  if (before.empty() || !left.empty()) return false;
  for (const FoundVersion& row : before) {
    VARVE_RETURN_IF_ERROR(rows->Insert(inlined, row.values.values()));
  }
  return true;
}

absl::Status CorrectDeleteFile(RowTransaction* rows, int64_t table_id, const FoundVersion& added) {
  const RelationRef deletes = rows->directory()->FindById(kDeleteFile);
  const auto update = [&](const FoundVersion& row, const NamedValue& value) {
    Row values = row.values;
    SetColumn(*deletes, value, &values);
    return rows->Update(deletes, row.version(), values.values());
  };
  const Datum table = Datum::Int64(table_id);
  const Datum& file_id = ColumnOf(*deletes, added.values, "data_file_id");
  VARVE_ASSIGN_OR_RETURN(
      const auto files,
      VersionsWithPrefix(*rows, rows->directory()->FindById(kDataFile), {table, file_id}));
  if (files.empty()) return absl::OkStatus();
  const FoundVersion& file = files.front();

  if (!IsCurrent(file.end)) {
    VARVE_ASSIGN_OR_RETURN(const auto others, VersionsWithPrefix(*rows, deletes, {table}));
    const auto overlooked = std::find_if(others.begin(), others.end(), [&](const auto& other) {
      return ColumnOf(*deletes, other.values, "data_file_id") == file_id && other.end >= file.end &&
             !IsCurrent(other.end);
    });
    if (overlooked != others.end()) {
      VARVE_ASSIGN_OR_RETURN(const bool was_flushed, UnflushDeletes(rows, table_id, file_id));
      if (was_flushed) {
        VARVE_RETURN_IF_ERROR(rows->Delete(deletes, added.version()));
        return update(*overlooked, {"end_snapshot", Datum()});
      }
    }
  }
  if (added.begin >= file.begin) return absl::OkStatus();
  return update(added, {"begin_snapshot", Datum::Int64(static_cast<int64_t>(file.begin))});
}

}  // namespace

absl::Status CorrectBackdatedDeletes(RowTransaction* rows) {
  std::vector<std::pair<int64_t, FoundVersion>> added;  // with their tables
  VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachWritten(kDeleteFile, [&](const VisitedRow& file) {
    if (file.is_live() && file.Key(0) >= 0 && file.Int("partial_max") >= 0 &&
        file.Int("data_file_id") >= 0) {
      added.emplace_back(file.Key(0), FoundVersion{.handle = std::string(file.version().handle),
                                                   .begin = file.begin(),
                                                   .end = file.end(),
                                                   .values = Row(file.values())});
    }
    return absl::OkStatus();
  }));
  for (const auto& [table, file] : added)
    VARVE_RETURN_IF_ERROR(CorrectDeleteFile(rows, table, file));
  return absl::OkStatus();
}

}  // namespace varve
