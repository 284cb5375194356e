#include "maintenance/worker/row_comparison.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

constexpr std::string_view kPairColumns =
    " (row_id BIGINT, a_input BIGINT, a_pos BIGINT, input BIGINT, pos BIGINT)";

// DuckDB's fault `update-of-new-rows` leaves ids from this one on in files.
constexpr int64_t kFirstTemporaryId = 1'000'000'000'000'000'000;

// Of the places `a` and `z`.
constexpr std::string_view kIsSamePlace =
    "(a.pos = z.pos AND (SELECT path FROM sources s WHERE s.input = a.input) = "
    "(SELECT path FROM sources s WHERE s.input = z.input))";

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

const ParquetLayout* RowComparison::LayoutOf(int32_t input) const {
  const auto found = layouts_.find(input);
  return found == layouts_.end() ? nullptr : &found->second;
}

absl::Status RowComparison::LoadInputs() {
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

absl::Status RowComparison::LoadPlaces(int32_t input, const std::string& condition) {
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

// Of a file that both states have, only the rows that one of them may not show.
absl::Status RowComparison::LoadTwins() {
  std::vector<int32_t> twins;
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    const proto::MergeInput& input = job_.inputs(i);
    if (!input.has_twin()) continue;
    twins.push_back(i);
    VARVE_RETURN_IF_ERROR(
        LoadPlaces(i, StrCat("_varve_born > ", std::max(input.was_at(), input.stays_at()))));
  }
  if (twins.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE TABLE doubtful AS SELECT DISTINCT path, pos FROM (SELECT input, pos FROM places "
      "UNION ALL SELECT input, pos FROM spans) JOIN sources USING (input); DELETE FROM places"));
  for (const int32_t i : twins) {
    VARVE_RETURN_IF_ERROR(LoadPlaces(
        i, StrCat("pos IN (SELECT pos FROM doubtful JOIN sources USING (path) WHERE input = ", i,
                  ")")));
  }
  return absl::OkStatus();
}

// A restore can bring a deleted row back, so one place may hold several versions.
absl::Status RowComparison::FindStoredVersions() {
  VARVE_RETURN_IF_ERROR(LoadTwins());
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    const proto::MergeInput& input = job_.inputs(i);
    if (input.is_target() || input.has_twin()) continue;
    const int64_t first = job_.is_net() ? std::min(input.was_at(), input.stays_at()) : job_.base();
    VARVE_RETURN_IF_ERROR(LoadPlaces(
        i, StrCat("_varve_born > ", first, " OR (SELECT file_end FROM sources WHERE input = ", i,
                  ") < never() OR pos IN (SELECT pos FROM spans WHERE input = ", i, ")")));
  }
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE VIEW spanned AS FROM places LEFT JOIN (SELECT input, pos, min(since) AS first_since, "
      "min(until) < never() AS may_return FROM spans GROUP BY ALL) USING (input, pos); "
      "CREATE VIEW returning_places AS FROM places SEMI JOIN (FROM spans WHERE until < never()) "
      "USING (input, pos)"));
  const std::string stored =
      "(SELECT input, pos, row_id, born AS b, least(file_end, first_since) AS e FROM spanned "
      "JOIN sources USING (input) WHERE first_since IS NULL OR (first_since > born AND NOT "
      "may_return) "
      "UNION ALL SELECT input, pos, row_id, born, "
      "least(any_value(file_end), min(since) FILTER (since > born)) "
      "FROM (FROM returning_places UNION ALL SELECT DISTINCT input, pos, row_id, until "
      "FROM returning_places JOIN spans USING (input, pos) WHERE until > born AND until < never()) "
      "JOIN sources USING (input) JOIN spans USING (input, pos) GROUP BY input, pos, row_id, born "
      "HAVING NOT bool_or(since <= born AND born < until))";
  if (job_.is_net()) {
    return duckdb_->Execute(StrCat(
        "CREATE TABLE steps AS SELECT input, pos, row_id, if(was, base(), ", job_.step(),
        ") AS b, if(was, ", job_.step(),
        ", never()) AS e FROM (SELECT input, pos, row_id, b <= was_at AND was_at < e AS was, "
        "b <= stays_at AND stays_at < e AS stays FROM ",
        stored, " JOIN sources USING (input)) WHERE was <> stays"));
  }
  const int64_t last = job_.has_until() ? job_.until() : kNeverEnds;
  return duckdb_->Execute(
      StrCat("CREATE TABLE steps AS FROM (SELECT input, pos, row_id, greatest(s.b, base()) AS b, "
             "if(s.e < ",
             last, ", s.e, never()) AS e FROM ", stored, " s WHERE s.b < least(s.e, ", last,
             ") AND s.e > base()) WHERE b > base() OR e < never()"));
}

// DuckDB's sorted merge of adjacent files numbers their rows by position, so the side's new rows
// get ids of old ones. If a file has just as many of them as it has new ids, `new_ids` gives them
// those.
absl::Status RowComparison::RenumberShuffledRows() {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute("CREATE TABLE new_ids (row_id BIGINT, id BIGINT)"));
  for (const auto& [i, layout] : layouts_) {
    const proto::MergeInput& input = job_.inputs(i);
    const int64_t start = input.rows().row_id_start();
    const int64_t own_ids = start + input.rows().rows() - job_.first_row_id();
    if (!job_.matches_by_values() || input.is_target() || layout.has_row_ids ||
        !input.rows().has_row_id_start() || start >= job_.first_row_id() || own_ids <= 0) {
      continue;
    }
    VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat(
        "INSERT INTO new_ids SELECT row_id, first_id() - 1 + row_number() OVER (ORDER BY pos) "
        "FROM places WHERE input = ",
        i, " AND born > ", job_.is_net() ? input.was_at() : job_.base(),
        " QUALIFY count(*) OVER () = ", own_ids)));
  }
  return absl::OkStatus();
}

// The rows of a file that is not read equal no others.
absl::Status RowComparison::CountByValues(proto::MergeResult* result) {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE TABLE unmatched AS SELECT input, pos, if(b = base(), -1, 1) AS sign FROM steps "
      "JOIN sources USING (input) QUALIFY sum(sign) OVER (PARTITION BY path, pos) <> 0"));
  VARVE_RETURN_IF_ERROR(
      values_.Digest("SELECT input, pos FROM unmatched", job_.epochs(0).columns()));
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<int64_t> counts,
      QueryNumbers(
          duckdb_,
          "SELECT coalesce(sum(greatest(n, 0)), 0)::BIGINT, coalesce(sum(greatest(-n, 0)), "
          "0)::BIGINT "
          "FROM (SELECT sum(sign) AS n FROM unmatched LEFT JOIN digests USING (input, pos) "
          "GROUP BY digest, if(digest IS NULL, sign, 0))"));
  result->set_rows_added(counts[0]);
  result->set_rows_deleted(counts[1]);
  return absl::OkStatus();
}

// Into `moved`: the steps that follow one with the same values.
absl::Status RowComparison::FindMoves() {
  assert(!job_.epochs().empty());
  VARVE_ASSIGN_OR_RETURN(
      const std::string ambiguous,
      QueryText(duckdb_,
                "SELECT 1 FROM steps WINDOW w AS (ORDER BY row_id, b) QUALIFY row_id IS NULL "
                "OR (lag(row_id) OVER w = row_id AND lag(e) OVER w > b)"));
  if (!ambiguous.empty()) return absl::FailedPreconditionError("its rows have no unique ids");
  const std::string may_have_moved =
      StrCat(" AND (", job_.replaces_files() ? "false" : "NOT may_repeat(row_id)", " OR ",
             kIsSamePlace, ")");
  for (int i = 0; i < job_.epochs_size(); ++i) {
    const int64_t next = i + 1 < job_.epochs_size() ? job_.epochs(i + 1).begin() : kNeverEnds;
    VARVE_RETURN_IF_ERROR(values_.AddEqualPairs(
        StrCat("SELECT row_id, a.input AS a_input, a.pos AS a_pos, z.input, z.pos FROM steps a "
               "JOIN steps z USING (row_id) WHERE a.e = z.b AND z.b > base() AND z.b >= ",
               job_.epochs(i).begin(), " AND z.b < ", next, may_have_moved),
        job_.epochs(i).columns(), "moved"));
  }
  return absl::OkStatus();
}

// Makes `versions`, in which each keeps the place where it began, and `ended`, those of the base.
absl::Status RowComparison::JoinEqualVersions() {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE TABLE chain AS SELECT *, lag(input) OVER w AS a_input, lag(pos) OVER w AS a_pos, "
      "lag(e) OVER w AS a_e FROM steps SEMI JOIN moved USING (row_id) "
      "WINDOW w AS (PARTITION BY row_id ORDER BY b); "
      "ALTER TABLE steps RENAME TO versions; "
      "DELETE FROM versions WHERE row_id IN (SELECT row_id FROM moved); "
      "INSERT INTO versions BY NAME FROM (SELECT row_id, min(c.b) AS b, max(c.e) AS e, "
      "arg_min(c.input, c.b) AS input, arg_min(c.pos, c.b) AS pos FROM (SELECT chain.*, "
      "sum((is_move IS NULL OR a_e < b)::INT) OVER (PARTITION BY row_id ORDER BY b) AS life "
      "FROM chain LEFT JOIN (SELECT DISTINCT *, true AS is_move FROM moved) "
      "USING (row_id, a_input, a_pos, input, pos)) c GROUP BY row_id, life) "
      "WHERE b > base() OR e < never(); DROP TABLE chain; "
      "CREATE TABLE ended AS FROM versions WHERE b = base()"));
  if (job_.is_net()) return absl::OkStatus();
  // FindMoves has compared a version with its successor, if neither has moved.
  return values_.AddEqualPairs(
      StrCat("SELECT row_id, a.input AS a_input, a.pos AS a_pos, z.input, z.pos "
             "FROM ended a JOIN versions z USING (row_id) WHERE z.e = never() AND (a.e < z.b OR "
             "z.b < ",
             job_.epochs().rbegin()->begin(),
             " OR row_id IN (SELECT row_id FROM moved)) AND (NOT may_repeat(row_id) OR ",
             kIsSamePlace, ")"),
      job_.epochs().rbegin()->columns(), "taken_back");
}

// `revived` has the rows that the side brings back from before the base.
absl::Status RowComparison::LocateInTarget() {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat(
      "CREATE TABLE revived AS SELECT DISTINCT row_id FROM versions ANTI JOIN ended USING (row_id) "
      "ANTI JOIN new_ids USING (row_id) WHERE b > base() AND if(may_repeat(row_id), ",
      job_.have_both_restored() ? "true" : "false",
      ", row_id < first_id()); "
      "CREATE VIEW sought AS SELECT row_id FROM ended UNION ALL FROM revived; "
      "CREATE TABLE found (row_id BIGINT, a_input BIGINT, a_pos BIGINT, input BIGINT, pos BIGINT, "
      "id BIGINT)")));
  const std::string is_sought =
      StrCat("_varve_id IN (FROM sought) OR (may_repeat(_varve_id) AND _varve_born > ",
             job_.known_until(), ")");
  const bool needs_all = job_.matches_by_values() && job_.has_whole_target();
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    if (!job_.inputs(i).is_target()) continue;
    const proto::MergeInput::Sought sought = job_.inputs(i).sought();
    VARVE_RETURN_IF_ERROR(
        LoadPlaces(i, sought == proto::MergeInput::ENDED ? "_varve_id IN (SELECT row_id FROM ended)"
                      : sought == proto::MergeInput::REVIVED ? "_varve_id IN (FROM revived)"
                      : needs_all                            ? "true"
                                                             : is_sought));
  }
  VARVE_RETURN_IF_ERROR(
      duckdb_->Execute("CREATE TABLE live AS FROM places ANTI JOIN (FROM spans WHERE input IN "
                       "(SELECT input FROM places)) USING (input, pos) "
                       "WHERE input IN (SELECT input FROM sources WHERE file_end = never())"));
  // A row that the side has brought back and ended again leaves the target's alone, unless it may
  // live on under another id.
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      StrCat("CREATE TABLE forgotten AS FROM revived SEMI JOIN live USING (row_id) "
             "ANTI JOIN (FROM versions WHERE e = never()) USING (row_id) WHERE ",
             job_.may_exchange_ids() ? "false" : "NOT may_repeat(row_id)",
             "; DELETE FROM revived WHERE row_id IN (FROM forgotten)")));
  VARVE_RETURN_IF_ERROR(values_.AddEqualPairs(
      StrCat("SELECT row_id, a.input AS a_input, a.pos AS a_pos, z.input, z.pos "
             "FROM ended a JOIN live z USING (row_id) WHERE NOT may_repeat(row_id) OR z.born <= ",
             job_.known_until(), " OR ", kIsSamePlace),
      job_.target_columns(), "located"));
  return needs_all ? LocateByValues() : absl::OkStatus();
}

// Equal rows are interchangeable. `new_ids` gets the target's id for each row that is found so.
absl::Status RowComparison::LocateByValues() {
  VARVE_RETURN_IF_ERROR(
      duckdb_->Execute("CREATE TABLE strays AS FROM ended ANTI JOIN located USING (row_id) "
                       "ANTI JOIN taken_back USING (row_id); "
                       "CREATE TABLE unclaimed AS FROM live ANTI JOIN located USING (input, pos) "
                       "WHERE EXISTS (FROM strays)"));
  VARVE_RETURN_IF_ERROR(
      values_.Digest("SELECT input, pos FROM strays UNION ALL SELECT input, pos FROM unclaimed",
                     job_.target_columns()));
  const auto numbered = [](std::string_view rows) {
    return StrCat("(SELECT *, row_number() OVER (PARTITION BY digest ORDER BY row_id) AS n FROM ",
                  rows, " JOIN digests USING (input, pos))");
  };
  return duckdb_->Execute(StrCat(
      "INSERT INTO found SELECT a.row_id, a.input AS a_input, a.pos AS a_pos, z.input, z.pos, "
      "z.row_id AS id FROM ",
      numbered("strays"), " a JOIN ", numbered("unclaimed"),
      " z USING (digest, n); INSERT INTO located SELECT * EXCLUDE (id) FROM found; "
      "INSERT INTO new_ids SELECT row_id, id FROM found"));
}

// A row that was found by its values may be another one, if the target has deleted an equal row. A
// revived one may be there under another id, if the target has deleted a row with its own.
absl::StatusOr<bool> RowComparison::MayConfuseRows() {
  if (!job_.may_exchange_ids() || !job_.has_whole_target() || !job_.has_deletes_after())
    return false;
  VARVE_ASSIGN_OR_RETURN(const std::string doubtful,
                         QueryText(duckdb_, "SELECT 1 FROM found UNION SELECT 1 FROM revived"));
  if (doubtful.empty() || job_.has_expired_deletes()) return !doubtful.empty();
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat(
      "CREATE TABLE gone AS SELECT input, pos, row_id FROM places JOIN sources USING (input) "
      "LEFT JOIN spans USING (input, pos) GROUP BY input, pos, row_id, file_end "
      "HAVING least(file_end, min(since)) BETWEEN ",
      job_.deletes_after() + 1, " AND never() - 1; CREATE TABLE rewritten", kPairColumns)));
  VARVE_RETURN_IF_ERROR(values_.AddEqualPairs(
      "SELECT row_id, gone.input AS a_input, gone.pos AS a_pos, live.input, live.pos "
      "FROM gone JOIN live USING (row_id)",
      job_.target_columns(), "rewritten"));
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "DELETE FROM gone USING rewritten r WHERE gone.input = r.a_input AND gone.pos = r.a_pos"));
  VARVE_RETURN_IF_ERROR(values_.Digest(
      "SELECT input, pos FROM gone UNION ALL SELECT input, pos FROM ended", job_.target_columns()));
  VARVE_ASSIGN_OR_RETURN(
      const std::string equal,
      QueryText(duckdb_,
                "SELECT 1 FROM gone SEMI JOIN revived USING (row_id) UNION ALL "
                "SELECT 1 FROM found WHERE EXISTS ("
                "SELECT 1 FROM gone ANTI JOIN digests USING (input, pos) UNION ALL "
                "SELECT 1 FROM (SELECT digest FROM gone JOIN digests USING (input, pos) "
                "INTERSECT SELECT digest FROM ended JOIN digests USING (input, pos))) LIMIT 1"));
  return !equal.empty();
}

// An update or a compaction replaces a temporary id, so both sides may have restored a row under
// two.
absl::StatusOr<bool> RowComparison::MayRepeatRevivedRows() {
  VARVE_ASSIGN_OR_RETURN(
      const std::string doubtful,
      QueryText(
          duckdb_,
          StrCat("SELECT 1 FROM revived WHERE may_repeat(row_id) OR EXISTS (FROM places WHERE "
                 "may_repeat(row_id) AND born > ",
                 job_.known_until(), ") LIMIT 1")));
  return !doubtful.empty();
}

// The target has deleted the row too, or has the very version that the side gives it.
// Temporary ids do not tell an update from a delete and an insert, so with them nothing is agreed.
absl::Status RowComparison::RemoveAgreedChanges() {
  VARVE_ASSIGN_OR_RETURN(
      const std::string temporary,
      QueryText(duckdb_, "SELECT 1 FROM versions WHERE may_repeat(row_id) LIMIT 1"));
  if (!temporary.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat("CREATE TABLE present", kPairColumns)));
  VARVE_RETURN_IF_ERROR(values_.AddEqualPairs(
      "SELECT row_id, v.input AS a_input, v.pos AS a_pos, live.input, live.pos "
      "FROM versions v JOIN live USING (row_id) ANTI JOIN located USING (row_id) WHERE v.e = "
      "never()",
      job_.target_columns(), "present"));
  return duckdb_->Execute(
      "CREATE TABLE agreed AS SELECT row_id FROM present UNION SELECT row_id FROM ended "
      "ANTI JOIN located USING (row_id) ANTI JOIN live USING (row_id) "
      "ANTI JOIN (FROM versions WHERE e = never()) USING (row_id); "
      "DELETE FROM versions WHERE row_id IN (FROM agreed); "
      "DELETE FROM ended WHERE row_id IN (FROM agreed); "
      "DELETE FROM revived WHERE row_id IN (FROM agreed)");
}

// A change that was taken back keeps its history only if the target has the row, which is copied.
absl::Status RowComparison::Renumber() {
  const std::string by = StrCat(" + ", job_.snapshot_shift());
  return duckdb_->Execute(StrCat(
      "INSERT INTO forgotten SELECT row_id FROM taken_back",
      job_.may_write() ? " ANTI JOIN located USING (row_id)" : "",
      "; CREATE TABLE own AS SELECT input, pos, id IS NOT NULL OR is_shared(v.row_id) AS "
      "has_new_id, "
      "coalesce(id, v.row_id) AS row_id, b",
      by, " AS since, nullif(e, never())", by,
      " AS until FROM versions v LEFT JOIN new_ids USING (row_id) "
      "ANTI JOIN forgotten USING (row_id) WHERE b > base(); "
      "CREATE TABLE cuts AS SELECT DISTINCT ON (row_id) located.input, located.pos, e",
      by,
      " AS snapshot FROM located JOIN ended USING (row_id) ANTI JOIN forgotten USING (row_id)"));
}

absl::Status RowComparison::Count(proto::MergeResult* result) {
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<int64_t> counts,
      QueryNumbers(duckdb_,
                   "SELECT count(*) FILTER (e = never()), count(*) FILTER (b = base()) "
                   "FROM versions ANTI JOIN taken_back USING (row_id)"));
  result->set_rows_added(counts[0]);
  result->set_rows_deleted(counts[1]);
  return absl::OkStatus();
}

absl::StatusOr<bool> RowComparison::Run(proto::MergeResult* result) {
  VARVE_RETURN_IF_ERROR(LoadInputs());
  VARVE_RETURN_IF_ERROR(FindStoredVersions());
  VARVE_RETURN_IF_ERROR(RenumberShuffledRows());
  VARVE_RETURN_IF_ERROR(duckdb_->Execute("CREATE OR REPLACE TABLE places AS FROM places LIMIT 0"));
  if (job_.counts_by_values()) {
    VARVE_RETURN_IF_ERROR(CountByValues(result));
    return false;
  }
  VARVE_RETURN_IF_ERROR(FindMoves());
  VARVE_RETURN_IF_ERROR(JoinEqualVersions());
  VARVE_RETURN_IF_ERROR(Count(result));
  const bool is_unchanged = result->rows_added() == 0 && result->rows_deleted() == 0;
  if (job_.only_counts() || (is_unchanged && job_.skips_if_unchanged())) return false;

  VARVE_RETURN_IF_ERROR(LocateInTarget());
  if (!job_.has_whole_target()) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> unlocated,
                           QueryNumbers(duckdb_, "FROM sought ANTI JOIN located USING (row_id)"));
    result->mutable_unlocated()->Add(unlocated.begin(), unlocated.end());
    VARVE_ASSIGN_OR_RETURN(const std::string revived,
                           QueryText(duckdb_, "SELECT 1 FROM revived LIMIT 1"));
    result->set_revives_rows(!revived.empty());
    if (!unlocated.empty()) return false;
  }
  if (job_.accepts_agreement()) {
    VARVE_RETURN_IF_ERROR(RemoveAgreedChanges());
    VARVE_RETURN_IF_ERROR(Count(result));
  }
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<int64_t> conflicts,
      QueryNumbers(duckdb_,
                   "SELECT count(*), coalesce(min(row_id), 0) FROM (SELECT row_id FROM ended "
                   "ANTI JOIN located USING (row_id) ANTI JOIN taken_back USING (row_id) "
                   "UNION ALL FROM revived SEMI JOIN live USING (row_id))"));
  result->set_conflicts(conflicts[0]);
  result->set_conflicting_row_id(conflicts[1]);
  if (result->conflicts() > 0) return false;
  VARVE_ASSIGN_OR_RETURN(bool is_ambiguous, MayConfuseRows());
  if (!is_ambiguous && job_.have_both_restored()) {
    VARVE_ASSIGN_OR_RETURN(is_ambiguous, MayRepeatRevivedRows());
  }
  result->set_is_ambiguous(is_ambiguous);
  if (is_ambiguous) return false;
  VARVE_RETURN_IF_ERROR(Renumber());
  VARVE_ASSIGN_OR_RETURN(const std::string forgotten,
                         QueryText(duckdb_, "SELECT 1 FROM forgotten LIMIT 1"));
  result->set_has_lost_steps(!forgotten.empty());
  return true;
}

}  // namespace varve
