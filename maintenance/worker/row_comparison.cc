#include "maintenance/worker/row_comparison.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/row_ends.h"

namespace varve {

// Of a file that both states have, only the rows that one of them may not show.
absl::Status RowComparison::LoadTwins() {
  std::vector<int32_t> twins;
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    const proto::MergeInput& input = job_.inputs(i);
    if (!input.has_twin()) continue;
    twins.push_back(i);
    VARVE_RETURN_IF_ERROR(places_.LoadPlaces(
        i, StrCat("_varve_born > ", std::max(input.was_at(), input.stays_at()))));
  }
  if (twins.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE TABLE doubtful AS SELECT DISTINCT path, pos FROM (SELECT input, pos FROM places "
      "UNION ALL SELECT input, pos FROM spans) JOIN sources USING (input); DELETE FROM places"));
  for (const int32_t i : twins) {
    VARVE_RETURN_IF_ERROR(places_.LoadPlaces(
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
    VARVE_RETURN_IF_ERROR(places_.LoadPlaces(
        i, StrCat("_varve_born > ", first, " OR (SELECT file_end FROM sources WHERE input = ", i,
                  ") < never() OR pos IN (SELECT pos FROM spans WHERE input = ", i, ")")));
  }
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE VIEW spanned AS FROM places LEFT JOIN (SELECT input, pos, min(since) AS first_since, "
      "min(until) < never() AS may_return FROM spans GROUP BY ALL) USING (input, pos); "
      "CREATE VIEW returning_places AS FROM places SEMI JOIN (FROM spans WHERE until < never()) "
      "USING (input, pos)"));
  std::string stored =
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
  if (job_.has_net_from()) {
    const auto delayed = [&](std::string_view column) {
      return StrCat("if(", column, " BETWEEN ", job_.net_from(), " AND ", job_.step(), ", ",
                    job_.step(), ", ", column, ") AS ", column);
    };
    stored =
        StrCat("(SELECT * REPLACE (", delayed("b"), ", ", delayed("e"), ") FROM ", stored, ")");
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
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    const ParquetLayout* const layout = LayoutOf(i);
    const proto::MergeInput& input = job_.inputs(i);
    const int64_t start = input.rows().row_id_start();
    const int64_t own_ids = start + input.rows().rows() - job_.first_row_id();
    if (!job_.matches_by_values() || input.is_target() || layout == nullptr ||
        layout->has_row_ids || !input.rows().has_row_id_start() || start >= job_.first_row_id() ||
        own_ids <= 0) {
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
      places_.values().Digest("SELECT input, pos FROM unmatched", job_.epochs(0).columns()));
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
  std::string ending = "-1";
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    if (job_.inputs(i).must_end()) StrAppend(&ending, ", ", i);
  }
  const std::string may_have_moved =
      StrCat(" AND (", job_.replaces_files() ? "false" : "NOT may_repeat(row_id)", " OR ",
             kIsSamePlace, ") AND a.input NOT IN (", ending, ")");
  for (int i = 0; i < job_.epochs_size(); ++i) {
    const int64_t next = i + 1 < job_.epochs_size() ? job_.epochs(i + 1).begin() : kNeverEnds;
    VARVE_RETURN_IF_ERROR(places_.values().AddEqualPairs(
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
  return places_.values().AddEqualPairs(
      StrCat("SELECT row_id, a.input AS a_input, a.pos AS a_pos, z.input, z.pos "
             "FROM ended a JOIN versions z USING (row_id) WHERE z.e = never() AND (a.e < z.b OR "
             "z.b < ",
             job_.epochs().rbegin()->begin(),
             " OR row_id IN (SELECT row_id FROM moved)) AND (NOT may_repeat(row_id) OR ",
             kIsSamePlace, ")"),
      job_.epochs().rbegin()->columns(), "taken_back");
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
  VARVE_RETURN_IF_ERROR(places_.LoadInputs());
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

  VARVE_RETURN_IF_ERROR(target_.Locate());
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
    VARVE_RETURN_IF_ERROR(target_.RemoveAgreedChanges());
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
  VARVE_ASSIGN_OR_RETURN(const bool is_ambiguous, target_.IsAmbiguous());
  result->set_is_ambiguous(is_ambiguous);
  if (is_ambiguous || job_.only_conflicts()) return false;
  VARVE_RETURN_IF_ERROR(Renumber());
  VARVE_ASSIGN_OR_RETURN(const std::string forgotten,
                         QueryText(duckdb_, "SELECT 1 FROM forgotten LIMIT 1"));
  result->set_has_lost_steps(!forgotten.empty());
  return true;
}

}  // namespace varve
