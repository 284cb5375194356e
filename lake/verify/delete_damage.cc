#include "lake/verify/delete_damage.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/numeric/int128.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/commit_history.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct DeleteFileFacts {
  int64_t id = 0;
  Lifetime lifetime;
  int64_t count = 0;
  std::optional<SnapshotId> partial_max;
};

// A data file id, with everything that deletes from it.
struct FileWithDeletes {
  bool exists = false;
  Lifetime lifetime;
  std::optional<int64_t> records;
  bool is_merged = false;
  std::vector<DeleteFileFacts> delete_files;  // that had not ended before the data file
  std::map<SnapshotId, InlinedDeleteRange> inlined;

  absl::int128 deleted_rows() const {
    absl::int128 rows = 0;
    for (const DeleteFileFacts& file : delete_files) rows += file.count;
    for (const auto& [snapshot, deletes] : inlined) rows += deletes.count;
    return rows;
  }

  InlinedDeleteRange InlinedBetween(SnapshotId first, SnapshotId last) const {
    InlinedDeleteRange range;
    for (auto it = inlined.lower_bound(first); it != inlined.end() && it->first <= last; ++it) {
      const int64_t before = range.count;
      if (before == 0) range = it->second;
      range.last = it->first;
      range.count = before + it->second.count;
    }
    return range;
  }
};

class DeleteDamageSearch {
 public:
  DeleteDamageSearch(const CommitHistory* history, const SnapshotAxis* retained,
                     DeleteDamage* damage)
      : history_(*history), retained_(*retained), damage_(*damage) {}

  absl::Status Run(const ReadView& view, bool is_live) {
    VARVE_RETURN_IF_ERROR(ReadFiles(view));
    VARVE_RETURN_IF_ERROR(ReadInlined(view));
    if (is_live) VARVE_RETURN_IF_ERROR(CheckRewrites());
    for (const auto& [id, file] : files_) {
      if (file.inlined.empty()) continue;
      if (!file.exists) {
        VARVE_RETURN_IF_ERROR(CheckMissingFile(file, is_live));
      } else if (IsCurrent(file.lifetime.end)) {
        VARVE_RETURN_IF_ERROR(CheckLiveFile(file));
      } else if (is_live && !stale_sources_.contains(id)) {
        VARVE_RETURN_IF_ERROR(CheckEndedFile(file));
      }
    }
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<ListedOperations> Listed(SnapshotId snapshot) const {
    return history_.Listed(snapshot, damage_.table);
  }

  absl::Status ReadFiles(const ReadView& view) {
    const ScanOptions of_table = {.rows = ScanRows::kAllVersions,
                                  .key_prefix = {Datum::Int64(damage_.table)}};
    VARVE_RETURN_IF_ERROR(
        ForEachRow(view, kDataFile, {"data_file_id", "record_count", "partial_max"}, of_table,
                   [&](const RowReader& row) {
                     files_[row.Int(0, -1)] = {.exists = true,
                                               .lifetime = {row.begin(), row.end()},
                                               .records = row.IntOrNull(1),
                                               .is_merged = !row.IsNull(2)};
                   }));
    return ForEachRow(
        view, kDeleteFile, {"delete_file_id", "data_file_id", "delete_count", "partial_max"},
        of_table, [&](const RowReader& row) {
          const auto file = files_.find(row.Int(1, -1));
          if (file == files_.end() || row.end() < file->second.lifetime.end) return;
          DeleteFileFacts& facts = file->second.delete_files.emplace_back(DeleteFileFacts{
              .id = row.Int(0), .lifetime = {row.begin(), row.end()}, .count = row.Int(2)});
          if (row.Int(3, -1) >= 0) facts.partial_max = static_cast<SnapshotId>(row.Int(3));
        });
  }

  absl::Status ReadInlined(const ReadView& view) {
    if (damage_.inlined == nullptr) return absl::OkStatus();
    std::pair<int64_t, int64_t> previous = {-1, -1};
    return ForEachRow(view, damage_.inlined, {"file_id", "row_id"},
                      {.rows = ScanRows::kAllVersions, .with_handles = true},
                      [&](const RowReader& row) {
                        const std::pair position(row.Int(0, -1), row.Int(1, -1));
                        if (row.IsNull(0) || std::exchange(previous, position) == position) return;
                        InlinedDeleteRange& range = files_[position.first].inlined[row.begin()];
                        if (range.count == 0) {
                          range = {.data_file = position.first,
                                   .first = row.begin(),
                                   .last = row.begin(),
                                   .key = row.Key()};
                        }
                        ++range.count;
                      });
  }

  // The files that end and begin with a rewrite hold the same rows, unless it also inserts. All
  // sources are known only while the snapshot before it is retained.
  absl::Status CheckRewrites() {
    std::map<SnapshotId, StaleRewrite> candidates;
    for (const auto& [id, file] : files_) {
      if (file.exists && !IsCurrent(file.lifetime.end)) {
        candidates[file.lifetime.end].sources.push_back(id);
      }
    }
    for (const auto& [id, file] : files_) {
      const auto candidate = candidates.find(file.lifetime.begin);
      if (file.exists && candidate != candidates.end()) candidate->second.outputs.push_back(id);
    }
    for (auto& [snapshot, rewrite] : candidates) {
      rewrite.snapshot = snapshot;
      rewrite.surplus_rows = SurplusRows(rewrite);
      if (rewrite.surplus_rows <= 0 || !retained_.Contains(snapshot - 1)) continue;
      VARVE_ASSIGN_OR_RETURN(const ListedOperations listed, Listed(snapshot));
      const bool adds_rows = listed.Has(Operation::kInsert) || listed.Has(Operation::kFlushInlined);
      if (!listed.Has(Operation::kRewriteDelete) || adds_rows) continue;
      rewrite.is_reversible = IsReversible(rewrite);
      stale_sources_.insert(rewrite.sources.begin(), rewrite.sources.end());
      damage_.rewrites.push_back(std::move(rewrite));
    }
    return absl::OkStatus();
  }

  // 0 where the counts do not tell: a later merge has added other rows to an output.
  int64_t SurplusRows(const StaleRewrite& rewrite) const {
    absl::int128 written = 0;
    for (const int64_t id : rewrite.outputs) {
      const FileWithDeletes& file = files_.at(id);
      if (file.is_merged) return 0;
      written += file.records.value_or(0);
    }
    absl::int128 left = 0;
    for (const int64_t id : rewrite.sources) {
      const FileWithDeletes& file = files_.at(id);
      if (!file.records.has_value()) return 0;
      left += std::max<absl::int128>(*file.records - file.deleted_rows(), 0);
    }
    return written > left ? static_cast<int64_t>(written - left) : 0;
  }

  // An output that a later merge has taken is not among the outputs any more. The file that has
  // its rows is backdated, and spans the rewrite.
  bool IsReversible(const StaleRewrite& rewrite) const {
    const auto is_untouched = [&](int64_t id) {
      const FileWithDeletes& file = files_.at(id);
      return IsCurrent(file.lifetime.end) && file.deleted_rows() == 0;
    };
    const auto has_one_delete_file = [&](int64_t id) {
      return files_.at(id).delete_files.size() <= 1;
    };
    const auto may_hold_an_output = [&](const auto& entry) {
      return entry.second.is_merged && entry.second.lifetime.begin < rewrite.snapshot &&
             entry.first > rewrite.outputs.front();
    };
    return std::ranges::all_of(rewrite.outputs, is_untouched) &&
           std::ranges::all_of(rewrite.sources, has_one_delete_file) &&
           std::ranges::none_of(files_, may_hold_an_output);
  }

  // Expiry removes a file once no snapshot shows it. A delete's snapshot shows its file, unless
  // the same transaction ended the file: then the snapshot before does.
  absl::Status CheckMissingFile(const FileWithDeletes& file, bool is_live) {
    bool is_stranded = false;
    for (const auto& [snapshot, deletes] : file.inlined) {
      if (!is_live || is_stranded || !retained_.Contains(snapshot)) continue;
      VARVE_ASSIGN_OR_RETURN(const ListedOperations listed, Listed(snapshot));
      is_stranded = retained_.Contains(snapshot - 1) ||
                    !(listed.MayHave(Operation::kDelete) || listed.Has(Operation::kDropTable));
    }
    if (is_stranded) {
      damage_.stranded.push_back({.deletes = file.InlinedBetween(0, kNoEnd)});
    } else {
      damage_.orphans.push_back(file.InlinedBetween(0, kNoEnd));
    }
    return absl::OkStatus();
  }

  // A late delete is harmless if both commits only deleted: the rows are gone either way.
  absl::Status CheckEndedFile(const FileWithDeletes& file) {
    const SnapshotId end = file.lifetime.end;
    const InlinedDeleteRange late = file.InlinedBetween(end + 1, kNoEnd);
    if (late.count == 0) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(bool has_copies, MayWriteRows(end));
    for (auto it = file.inlined.upper_bound(end); it != file.inlined.end() && !has_copies; ++it) {
      VARVE_ASSIGN_OR_RETURN(has_copies, MayWriteRows(it->first));
    }
    if (has_copies) damage_.stranded.push_back({.deletes = late, .file_end = end});
    return absl::OkStatus();
  }

  absl::StatusOr<bool> MayWriteRows(SnapshotId snapshot) const {
    VARVE_ASSIGN_OR_RETURN(const ListedOperations listed, Listed(snapshot));
    return listed.MayHave(Operation::kInsert) || listed.Has(Operation::kInlinedInsert) ||
           listed.Has(Operation::kRewriteDelete) || listed.Has(Operation::kCompactTable);
  }

  absl::Status CheckLiveFile(const FileWithDeletes& file) {
    if (file.delete_files.size() != 1) return absl::OkStatus();  // two are another finding
    const DeleteFileFacts& delete_file = file.delete_files.front();
    const InlinedDeleteRange deletes = file.InlinedBetween(0, delete_file.partial_max.value_or(0));
    if (deletes.count == 0) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const auto evidence, EvidenceOfRepetition(file, delete_file, deletes));
    if (evidence.has_value()) {
      damage_.repeated.push_back(
          {.deletes = deletes, .delete_file = delete_file.id, .evidence = *evidence});
    }
    return absl::OkStatus();
  }

  // A flush's file spans the snapshots of the deletes in it, and only a retried flush leaves them.
  // A DELETE's file never takes them in. It begins with a DELETE, and its partial_max is the
  // snapshot after its base: its own, or after a retry its first rival's.
  absl::StatusOr<std::optional<RepeatedDeletes::Evidence>> EvidenceOfRepetition(
      const FileWithDeletes& file, const DeleteFileFacts& delete_file,
      const InlinedDeleteRange& spanned) const {
    using Evidence = RepeatedDeletes::Evidence;
    const SnapshotId begin = delete_file.lifetime.begin;
    const SnapshotId newest = delete_file.partial_max.value_or(begin);
    const CommitHistory::Writer writer = history_.WriterOf(delete_file.id);
    if (writer.is_known() && writer.latest > newest) {
      VARVE_ASSIGN_OR_RETURN(const ListedOperations by_writer, Listed(writer.latest));
      if (by_writer.Has(Operation::kFlushInlined)) return Evidence::kCertain;
    }
    const bool ends_with_inlined = spanned.last == newest;
    const bool fits_retried_flush = ends_with_inlined && writer.earliest > newest + 1;
    VARVE_ASSIGN_OR_RETURN(const ListedOperations at_begin, Listed(begin));
    if (file.inlined.contains(begin) && !at_begin.MayHave(Operation::kDelete)) {
      return spanned.last == begin || fits_retried_flush ? Evidence::kCertain : Evidence::kLikely;
    }
    if (fits_retried_flush) return Evidence::kLikely;
    if (ends_with_inlined && writer.earliest > newest) return Evidence::kRace;
    return std::nullopt;
  }

  const CommitHistory& history_;
  const SnapshotAxis& retained_;
  DeleteDamage& damage_;
  std::map<int64_t, FileWithDeletes> files_;
  absl::flat_hash_set<int64_t> stale_sources_;
};

RelationRef InlinedDeletesOf(const ReadView& view, int64_t table) {
  RelationRef relation = view.relations().FindByName(InlinedDeleteName(table));
  return relation != nullptr && relation->begin_column.has_value() ? relation : nullptr;
}

std::string RangeText(const InlinedDeleteRange& range) {
  return StrCat(range.count, range.count == 1 ? " inlined delete" : " inlined deletes",
                range.first == range.last ? " of snapshot " : " of snapshots ", range.first,
                range.first == range.last ? "" : StrCat(" to ", range.last));
}

}  // namespace

std::string TextOf(const StrandedDeletes& stranded) {
  return StrCat("data file ", stranded.deletes.data_file,
                IsCurrent(stranded.file_end) ? " was merged away or never existed"
                                             : StrCat(" ended at snapshot ", stranded.file_end),
                ", but has ", RangeText(stranded.deletes));
}

std::string TextOf(const RepeatedDeletes& repeated) {
  const bool is_certain = repeated.evidence == RepeatedDeletes::Evidence::kCertain;
  return StrCat("delete file ", repeated.delete_file, is_certain ? " repeats " : " may repeat ",
                RangeText(repeated.deletes), " from data file ", repeated.deletes.data_file);
}

std::string TextOf(const StaleRewrite& rewrite) {
  return StrCat("the rewrite of snapshot ", rewrite.snapshot, " copied ", rewrite.surplus_rows,
                rewrite.surplus_rows == 1 ? " row" : " rows", " that another commit deleted");
}

absl::Status ForEachDeleteDamage(const ReadView& view, const SnapshotAxis& retained,
                                 absl::FunctionRef<absl::Status(const DeleteDamage&)> visit) {
  const ScanOptions all_versions = {.rows = ScanRows::kAllVersions};
  std::map<int64_t, bool> is_live;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kTable, {"table_id"}, all_versions,
                 [&](const RowReader& row) { is_live[row.Int(0, -1)] |= IsCurrent(row.end()); }));
  absl::flat_hash_set<int64_t> with_delete_files;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDeleteFile, {"table_id"}, all_versions,
                 [&](const RowReader& row) { with_delete_files.insert(row.Int(0, -1)); }));
  VARVE_ASSIGN_OR_RETURN(const CommitHistory history, CommitHistory::Read(view));
  for (const auto& [table, live] : is_live) {
    DeleteDamage damage = {.table = table, .inlined = InlinedDeletesOf(view, table)};
    if (damage.inlined == nullptr && !with_delete_files.contains(table)) continue;
    VARVE_RETURN_IF_ERROR(DeleteDamageSearch(&history, &retained, &damage).Run(view, live));
    VARVE_RETURN_IF_ERROR(visit(damage));
  }
  return absl::OkStatus();
}

}  // namespace varve
