#include "maintenance/worker/row_places.h"

#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

// DuckDB's fault `update-of-new-rows` leaves ids from this one on in files.
constexpr int64_t kFirstTemporaryId = 1'000'000'000'000'000'000;

// `in_target` turns a row id of the side into the target's. Of those, `is_shared` tells the ones
// that another branch has brought, and the side's new rows begin at `first_id`. An id for which
// `may_repeat` holds tells nothing of a row that was stored later.
std::string RowIdMacros(const proto::MergeJob& job) {
  std::string cases =
      StrCat("WHEN id < ", job.first_row_id(), " OR id >= ", kFirstTemporaryId, " THEN id");
  std::string is_shared = "false";
  for (const proto::MergeJob::RowIds& ids : job.shared_row_ids()) {
    StrAppend(&cases, " WHEN id >= ", ids.begin(), " AND id < ", ids.end(), " THEN id + ",
              ids.shift());
    StrAppend(&is_shared, " OR (id >= ", ids.begin() + ids.shift(), " AND id < ",
              ids.end() + ids.shift(), ")");
  }
  return StrCat("CREATE MACRO in_target(id) AS CASE ", cases, " ELSE id + ", job.row_id_shift(),
                " END; CREATE MACRO is_shared(id) AS ", is_shared, "; CREATE MACRO first_id() AS ",
                job.first_row_id() + job.row_id_shift(),
                "::BIGINT; CREATE MACRO may_repeat(id) AS ",
                job.has_known_until() ? StrCat("id >= ", kFirstTemporaryId) : "false", "; ");
}

}  // namespace

const ParquetLayout* RowPlaces::LayoutOf(int32_t input) const {
  const auto found = layouts_.find(input);
  return found == layouts_.end() ? nullptr : &found->second;
}

absl::Status RowPlaces::LoadInputs() {
  VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected, LoadDeleteSpans(duckdb_, job_.deletes()));
  if (!rejected.empty()) return absl::FailedPreconditionError(rejected.begin()->second);
  std::map<int32_t, int64_t> ends;
  for (const proto::FoldDeletes& deletes : job_.deletes()) {
    if (deletes.has_end()) ends[deletes.input()] = deletes.end();
  }
  std::vector<std::string> sources;
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    const proto::FoldInput& input = job_.inputs(i).rows();
    sources.push_back(StrCat("(", i, ", ",
                             QuoteSqlString(input.has_path() ? input.path() : input.file()), ", ",
                             ends.contains(i) ? ends.at(i) : kNeverEnds, ", ",
                             job_.inputs(i).was_at(), ", ", job_.inputs(i).stays_at(), ")"));
    if (!input.has_file()) continue;
    VARVE_ASSIGN_OR_RETURN(layouts_[i], ReadInputLayout(duckdb_, input, values_.InexactRowsOf(i)));
  }
  return duckdb_->Execute(StrCat(
      "CREATE TABLE sources (input BIGINT, path VARCHAR, file_end BIGINT, was_at BIGINT, stays_at "
      "BIGINT); "
      "INSERT INTO sources VALUES ",
      StrJoin(sources, ", "), "; CREATE MACRO never() AS ", kNeverEnds, "; CREATE MACRO base() AS ",
      job_.base(), "::BIGINT; ", RowIdMacros(job_),
      "CREATE TABLE places (input BIGINT, pos BIGINT, row_id BIGINT, born BIGINT); "
      "CREATE TABLE moved",
      kPairColumns, "; CREATE TABLE taken_back", kPairColumns, "; CREATE TABLE located",
      kPairColumns));
}

absl::Status RowPlaces::LoadPlaces(int32_t input, const std::string& condition) {
  const proto::FoldInput& given = job_.inputs(input).rows();
  const ParquetLayout* const layout = LayoutOf(input);
  const bool has_ids = layout != nullptr && layout->has_row_ids;
  const bool has_snapshots = layout != nullptr && layout->has_snapshots;
  const std::string source = layout != nullptr
                                 ? ReadParquet({given.file()})
                                 : StrCat("range(", given.rows(), ") AS rows(file_row_number)");
  return duckdb_->Execute(
      StrCat("INSERT INTO places FROM (SELECT ", input, ", file_row_number AS pos, ",
             job_.inputs(input).is_target() ? "" : "in_target", "(coalesce(",
             has_ids ? kRowIdColumn : "NULL", ", ",
             given.has_row_id_start() ? StrCat(given.row_id_start()) : "NULL",
             " + file_row_number)) AS _varve_id, greatest(", given.begin(), ", least(",
             has_snapshots ? kSnapshotColumn : "0", ", ", given.partial_max(),
             ")) AS _varve_born FROM ", source, ") WHERE ", condition));
}

}  // namespace varve
