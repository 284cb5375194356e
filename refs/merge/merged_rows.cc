#include "refs/merge/merged_rows.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/definitions.h"
#include "lake/table_statistics.h"
#include "refs/merge/branch_changes.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

struct StagedVersion {
  std::string handle;
  SnapshotId begin = 0;
  Row row;
};

StagedVersion StagedVersionOf(const VisitedRow& row) {
  return {std::string(row.version().handle), row.begin(), Row(row.values())};
}

class MergedRowStaging {
 public:
  MergedRowStaging(int64_t table, int64_t* next_file_id, RowTransaction* target)
      : table_(table), next_file_id_(*next_file_id), target_(*target) {}

  absl::Status Run(const RowMergeResult& merged, const Shifts& shifts) {
    VARVE_RETURN_IF_ERROR(EndRowsLeftByDrop(merged));
    if (!merged.target_files.empty()) VARVE_RETURN_IF_ERROR(ReadDeleteFiles());
    for (const auto& [id, ends] : merged.target_files) VARVE_RETURN_IF_ERROR(EndRows(id, ends));
    for (const auto& [id, ends] : merged.kept_files) {
      VARVE_RETURN_IF_ERROR(EndRows(shifts.Of(Counter::kFileId)(id), ends));
    }
    for (const RowMergeResult::NewFile& file : merged.new_files) {
      const int64_t id = next_file_id_++;
      WrittenFile data = file.data;
      if (data.partition.id.has_value()) data.partition.id = shifts.IdOf(*data.partition.id);
      if (!data.partition.id.has_value()) data.partition = {};
      VARVE_RETURN_IF_ERROR(InsertDataFile(table_, id, data, &target_));
      if (!file.deletes.has_value()) continue;
      VARVE_RETURN_IF_ERROR(InsertDeleteFile(table_, next_file_id_++, id, *file.deletes, &target_));
    }
    for (const RowMergeResult::InlinedEnd& row : merged.target_rows) {
      const RelationRef relation = target_.FindRelation(row.relation);
      VARVE_ASSIGN_OR_RETURN(auto stored, target_.Read(relation, {row.handle, row.begin}));
      if (!stored.has_value()) return absl::InternalError("a located row is not there");
      VARVE_RETURN_IF_ERROR(End(relation, {row.handle, row.begin, *std::move(stored)}, row.end));
    }
    return CountRows(merged);
  }

 private:
  RelationRef Relation(RelationId id) const { return target_.directory()->FindById(id); }

  absl::StatusOr<std::optional<StagedVersion>> FindLive(CommitView::Side side, RelationId relation,
                                                        CommitView::KeyPrefix key) const {
    std::optional<StagedVersion> found;
    VARVE_RETURN_IF_ERROR(CommitView(&target_).ForEachRow(side, relation, key, VersionSet::kLive,
                                                          [&](const VisitedRow& row) {
                                                            found = StagedVersionOf(row);
                                                            return absl::OkStatus();
                                                          }));
    return found;
  }

  absl::Status ReadDeleteFiles() {
    VARVE_ASSIGN_OR_RETURN(directories_, TableDirectories::Load(target_.base().state()));
    return CommitView(target_.base().state())
        .ForEachRow(CommitView::Side::kBefore, kDeleteFile, {table_}, VersionSet::kLive,
                    [&](const VisitedRow& row) {
                      delete_files_[row.Int("data_file_id")] = StagedVersionOf(row);
                      return absl::OkStatus();
                    });
  }

  absl::Status End(const RelationRef& relation, StagedVersion version, std::optional<int64_t> end) {
    if (!end.has_value()) return absl::OkStatus();
    version.row.Set(*relation->end_column, Datum::Int64(*end));
    return target_.Update(relation, {version.handle, version.begin}, version.row.values());
  }

  // A drop leaves inlined rows without an end. They get the one that the side's undrop has given
  // them, whose changes to stored rows are left out.
  absl::Status EndRowsLeftByDrop(const RowMergeResult& merged) {
    VARVE_ASSIGN_OR_RETURN(const auto dropped, LastVersion(target_.base(), kTable, table_));
    if (!dropped.has_value() || IsCurrent(dropped->end)) return absl::OkStatus();
    SnapshotId back = kNoEnd;
    VARVE_RETURN_IF_ERROR(
        CommitView(&target_).ForEachRow(CommitView::Side::kAfter, kTable, {table_},
                                        VersionSet::kBoth, [&](const VisitedRow& version) {
                                          if (version.begin() > dropped->end)
                                            back = std::min(back, version.begin());
                                          return absl::OkStatus();
                                        }));
    if (back == kNoEnd) return absl::OkStatus();
    std::set<std::pair<std::string_view, std::string_view>> located;  // they get their end later
    for (const auto& row : merged.target_rows) located.emplace(row.relation, row.handle);
    for (const RelationRef& relation : target_.base().relations().relations()) {
      const std::optional<InlinedName> name = ParseInlinedName(relation->name);
      if (!name.has_value() || name->table_id != table_ || name->has_deletes()) continue;
      const auto end_row = [&](const VisitedRow& row) {
        if (located.contains({relation->name, row.version().handle})) return absl::OkStatus();
        const SnapshotId end = row.begin() < dropped->end ? dropped->end : back;
        return End(relation, StagedVersionOf(row), static_cast<int64_t>(end));
      };
      VARVE_RETURN_IF_ERROR(
          CommitView(target_.base().state())
              .ForEachRow(CommitView::Side::kBefore, relation->id, {}, VersionSet::kLive, end_row));
    }
    return absl::OkStatus();
  }

  absl::Status EraseAndSchedule(const StagedVersion& file) {
    const RelationRef files = Relation(kDeleteFile);
    VARVE_RETURN_IF_ERROR(target_.Delete(files, {file.handle, file.begin}));
    const std::optional<std::string> whole = directories_.Resolve(
        table_, TextOf(*files, file.row, "path"), IsRelative(*files, file.row));
    const ScheduledPath path = directories_.ToScheduled(whole.value_or(""));
    const RelationRef queue = Relation(kFilesScheduledForDeletion);
    const int64_t id = IdOf(*files, file.row, "delete_file_id").value_or(0);
    return target_.Insert(queue, ScheduledRow(*queue, id, path).values());
  }

  absl::Status InlineDeletes(int64_t file, const RowMergeResult::FileEnds& ends) {
    if (ends.inlined.empty()) return absl::OkStatus();
    const std::string name = InlinedDeleteName(table_);
    RelationRef relation = target_.FindRelation(name);
    if (relation == nullptr) {
      VARVE_ASSIGN_OR_RETURN(relation, target_.CreateRelation(name, InlinedDeleteColumns(), {}));
    }
    for (const auto& [position, snapshot] : ends.inlined) {
      const Row row = RowWith(*relation, {{"file_id", Datum::Int64(file)},
                                          {"row_id", Datum::Int64(position)},
                                          {"begin_snapshot", Datum::Int64(snapshot)}});
      VARVE_RETURN_IF_ERROR(target_.Insert(relation, row.values()));
    }
    return absl::OkStatus();
  }

  absl::Status EndRows(int64_t file, const RowMergeResult::FileEnds& ends) {
    VARVE_RETURN_IF_ERROR(InlineDeletes(file, ends));
    const auto earlier = delete_files_.find(file);
    if (earlier != delete_files_.end()) {
      VARVE_RETURN_IF_ERROR(ends.deletes.has_value()
                                ? EraseAndSchedule(earlier->second)
                                : End(Relation(kDeleteFile), earlier->second, ends.end));
    }
    if (ends.deletes.has_value()) {
      VARVE_RETURN_IF_ERROR(
          InsertDeleteFile(table_, next_file_id_++, file, *ends.deletes, &target_));
    }
    if (!ends.end.has_value()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(auto data,
                           FindLive(CommitView::Side::kAfter, kDataFile, {table_, file}));
    if (!data.has_value()) return absl::InternalError(StrCat("data file ", file, " is not live"));
    return End(Relation(kDataFile), *std::move(data), ends.end);
  }

  // What the side's maintenance has subtracted from its counts is still there on the target.
  absl::Status CountRows(const RowMergeResult& merged) {
    VARVE_ASSIGN_OR_RETURN(const auto before,
                           FindLive(CommitView::Side::kBefore, kTableStats, {table_}));
    VARVE_ASSIGN_OR_RETURN(auto after, FindLive(CommitView::Side::kAfter, kTableStats, {table_}));
    if (!after.has_value()) return absl::OkStatus();
    const RelationRef stats = Relation(kTableStats);
    const auto add = [&](std::string_view column, int64_t added) {
      const int64_t had = before.has_value() ? IdOf(*stats, before->row, column).value_or(0) : 0;
      SetColumn(*stats, {column, Datum::Int64(SaturatingSum(had, added))}, &after->row);
    };
    add("record_count", merged.stored_rows);
    add("file_size_bytes", merged.stored_bytes);
    return target_.Update(stats, {.handle = after->handle}, after->row.values());
  }

  const int64_t table_;
  int64_t& next_file_id_;
  RowTransaction& target_;
  TableDirectories directories_;
  std::map<int64_t, StagedVersion> delete_files_;  // the target's live ones, by data file
};

}  // namespace

absl::Status StageMergedRows(int64_t table, const RowMergeResult& merged, const Shifts& shifts,
                             int64_t* next_file_id, RowTransaction* target) {
  return MergedRowStaging(shifts.IdOf(table).value_or(-1), next_file_id, target)
      .Run(merged, shifts);
}

}  // namespace varve
