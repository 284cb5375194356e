#include "maintenance/worker/row_merge.h"

#include <cassert>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/file_paths.h"
#include "maintenance/worker/file_fold.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_comparison.h"

namespace varve {
namespace {

class RowMerge {
 public:
  RowMerge(DuckDbConnection* duckdb, const proto::MergeJob* job)
      : duckdb_(duckdb), job_(*job), comparison_(duckdb, job) {}

  absl::StatusOr<proto::MergeResult> Run() && {
    VARVE_ASSIGN_OR_RETURN(const bool has_changes, comparison_.Run(&result_));
    if (!has_changes) return std::move(result_);
    VARVE_ASSIGN_OR_RETURN(
        const std::vector<int64_t> inputs,
        QueryNumbers(duckdb_, "SELECT input FROM own UNION SELECT input FROM cuts ORDER BY 1"));
    for (const int64_t input : inputs) {
      proto::MergedInput& merged = *result_.add_inputs();
      merged.set_input(static_cast<int32_t>(input));
      VARVE_RETURN_IF_ERROR(job_.inputs(merged.input()).is_target() ? EndRowsOfTarget(&merged)
                                                                    : KeepIfPossible(&merged));
    }
    // Last, because a fold replaces the table of spans.
    for (proto::MergedInput& merged : *result_.mutable_inputs()) {
      VARVE_RETURN_IF_ERROR(NoteNewRowIds(merged));
      if (!merged.is_kept()) VARVE_RETURN_IF_ERROR(Rewrite(&merged));
      for (proto::FoldOutput& output : *merged.mutable_outputs()) {
        if (job_.encrypts()) VARVE_RETURN_IF_ERROR(EncryptOutput(duckdb_, &output));
      }
    }
    return std::move(result_);
  }

 private:
  using Numbers = google::protobuf::RepeatedField<int64_t>;

  absl::Status Collect(const std::string& query, Numbers* numbers) const {
    VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> found, QueryNumbers(duckdb_, query));
    numbers->Add(found.begin(), found.end());
    return absl::OkStatus();
  }

  bool IsInlined(const proto::MergedInput& merged) const {
    return !job_.inputs(merged.input()).rows().columns().empty();
  }

  absl::Status NoteNewRowIds(const proto::MergedInput& merged) {
    const ParquetLayout* const layout = comparison_.LayoutOf(merged.input());
    if (merged.is_kept() && (IsInlined(merged) || layout == nullptr || !layout->has_row_ids)) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const std::string found,
                           QueryText(duckdb_, StrCat("SELECT 1 FROM own WHERE input = ",
                                                     merged.input(), " AND row_id >= first_id()")));
    if (!found.empty()) result_.set_has_new_row_ids(true);
    return absl::OkStatus();
  }

  absl::Status ListEnds(const std::string& ends, proto::MergedInput* merged) const {
    VARVE_RETURN_IF_ERROR(
        Collect(StrCat("SELECT pos FROM ", ends, " ORDER BY pos"), merged->mutable_positions()));
    return Collect(StrCat("SELECT snapshot FROM ", ends, " ORDER BY pos"), merged->mutable_ends());
  }

  // `ends` has (pos, snapshot), and `earlier` the spans of the file's deletes that stay.
  absl::Status EndRowsOfFile(std::string ends, const std::string& earlier,
                             proto::MergedInput* merged) {
    const proto::FoldInput& input = job_.inputs(merged->input()).rows();
    VARVE_ASSIGN_OR_RETURN(
        const std::vector<int64_t> facts,
        QueryNumbers(duckdb_,
                     StrCat("SELECT count(*), coalesce(min(snapshot), 0), "
                            "coalesce(max(snapshot), 0), (SELECT count(DISTINCT pos) FROM ",
                            earlier, "), (SELECT count(*) FROM ", earlier,
                            " WHERE is_inlined) FROM ", ends)));
    const int64_t count = facts[0];
    if (count == 0) return absl::OkStatus();
    const bool ends_at_once = facts[1] == facts[2];
    // DuckDB's table_changes repeats the inlined deletes of a file that ends.
    if (count + facts[3] == input.rows() && (facts[4] == 0 || job_.replaces_files()) &&
        (ends_at_once || job_.may_write())) {
      merged->set_end(facts[2]);
      if (ends_at_once) return absl::OkStatus();
      ends = StrCat("(FROM ", ends, " WHERE snapshot < ", merged->end(), ")");
    } else if (count <= job_.most_inlined_deletes()) {
      return ListEnds(ends, merged);
    }
    result_.set_needs_files(true);
    if (!job_.may_write()) return absl::OkStatus();
    proto::FoldOutput& output = *merged->add_outputs();
    output.set_delete_name(NewFileName("-delete"));
    if (merged->has_end()) output.set_end(merged->end());
    // table_changes dates the rows of a plain delete file right only if the data file is plain too.
    const ParquetLayout* const layout = comparison_.LayoutOf(merged->input());
    const bool is_plain =
        ends_at_once && facts[3] == 0 && (layout == nullptr || !layout->has_snapshots);
    return WriteDeleteFile(duckdb_,
                           StrCat("FROM ", ends, " UNION ALL SELECT pos, min(since) FROM ", earlier,
                                  " WHERE NOT is_inlined GROUP BY pos"),
                           input.path(), &output, is_plain ? std::optional(facts[1]) : std::nullopt,
                           /*may_be_redated=*/true);
  }

  absl::Status EndRowsOfTarget(proto::MergedInput* merged) {
    merged->set_is_kept(true);
    const std::string of_input = StrCat(" WHERE input = ", merged->input(), ")");
    const std::string ends = "(SELECT pos, snapshot FROM cuts" + of_input;
    VARVE_RETURN_IF_ERROR(
        Collect("SELECT DISTINCT snapshot FROM " + ends, merged->mutable_delete_snapshots()));
    return IsInlined(*merged) ? ListEnds(ends, merged)
                              : EndRowsOfFile(ends, "(FROM spans" + of_input, merged);
  }

  // A file stays if all its rows are new at one snapshot, and no number inside would be wrong.
  absl::StatusOr<bool> MayKeepFile(int32_t input, const std::string& own) const {
    const ParquetLayout* const layout = comparison_.LayoutOf(input);
    if (layout != nullptr && layout->has_snapshots) return false;
    const proto::FoldInput& file = job_.inputs(input).rows();
    const int64_t begin = (job_.is_net() ? job_.step() : file.begin()) + job_.snapshot_shift();
    // A net change drops the step that tells the file of an UPDATE from that of an INSERT.
    const bool may_misnumber = job_.row_id_shift() != 0 || (job_.is_net() && job_.may_write());
    const bool has_fixed_ids = layout != nullptr && layout->has_row_ids && may_misnumber;
    VARVE_ASSIGN_OR_RETURN(
        const std::vector<int64_t> counts,
        QueryNumbers(duckdb_,
                     StrCat("SELECT count(*), count(*) FILTER (since = ", begin,
                            has_fixed_ids ? " AND row_id < first_id()" : "", ") FROM ", own)));
    return counts[0] == file.rows() && counts[1] == file.rows();
  }

  absl::Status KeepIfPossible(proto::MergedInput* merged) {
    const std::string own = StrCat("(FROM own WHERE input = ", merged->input(), ")");
    const std::string ends =
        StrCat("(SELECT pos, until AS snapshot FROM ", own, " WHERE until IS NOT NULL)");
    VARVE_RETURN_IF_ERROR(
        Collect("SELECT DISTINCT since FROM " + own, merged->mutable_insert_snapshots()));
    VARVE_RETURN_IF_ERROR(
        Collect("SELECT DISTINCT snapshot FROM " + ends, merged->mutable_delete_snapshots()));
    VARVE_ASSIGN_OR_RETURN(const std::string renumbered,
                           QueryText(duckdb_, StrCat("SELECT 1 FROM ", own, " WHERE has_new_id")));
    if (!job_.inputs(merged->input()).may_keep() || !renumbered.empty()) return absl::OkStatus();
    if (IsInlined(*merged)) {
      merged->set_is_kept(true);
      return ListEnds(StrCat("(SELECT pos, coalesce(until, 0) AS snapshot FROM ", own, ")"),
                      merged);
    }
    VARVE_ASSIGN_OR_RETURN(const bool may_keep, MayKeepFile(merged->input(), own));
    merged->set_is_kept(may_keep);
    return may_keep ? EndRowsOfFile(ends, "(FROM spans WHERE false)", merged) : absl::OkStatus();
  }

  absl::Status Rewrite(proto::MergedInput* merged) {
    result_.set_needs_files(true);
    if (!job_.may_write()) return absl::OkStatus();
    proto::FoldJob fold;
    *fold.mutable_copy_options() = job_.copy_options();
    *fold.mutable_only_columns() = job_.only_columns();
    *fold.mutable_unbounded_columns() = job_.unbounded_columns();
    const proto::FoldInput& input = *fold.add_inputs() = job_.inputs(merged->input()).rows();
    if (!input.has_file()) {
      return absl::FailedPreconditionError(
          StrCat("the added file ", input.path(),
                 " cannot be copied: its path gives no certain value of a column, or the setting ",
                 kReadablePathsSetting, " does not list its folder"));
    }
    // DuckDB compacts a partition only if all its files are in one folder.
    const std::string directory = input.path().starts_with(job_.directory())
                                      ? input.path().substr(0, input.path().rfind('/') + 1)
                                      : job_.directory();
    fold.set_directory(directory);
    const std::string versions = StrCat(
        "(SELECT pos AS _varve_pos, row_id AS ", kRowIdColumn, ", since AS ", kSnapshotColumn,
        ", until AS _varve_end FROM own WHERE input = ", merged->input(), ")");
    VARVE_ASSIGN_OR_RETURN(proto::FoldResult folded,
                           FileFold(duckdb_, std::move(fold), versions).Run());
    if (!folded.rejected().empty()) {
      return absl::FailedPreconditionError(folded.rejected().begin()->second);
    }
    merged->mutable_outputs()->Swap(folded.mutable_outputs());
    for (proto::FoldOutput& output : *merged->mutable_outputs()) {
      output.set_folder(directory.substr(job_.directory().size()));
    }
    return absl::OkStatus();
  }

  DuckDbConnection* const duckdb_;
  const proto::MergeJob& job_;
  RowComparison comparison_;
  proto::MergeResult result_;
};

}  // namespace

absl::StatusOr<proto::MergeResult> MergeRows(DuckDbConnection* duckdb, const proto::MergeJob& job) {
  assert(!job.inputs().empty());
  return RowMerge(duckdb, &job).Run();
}

}  // namespace varve
