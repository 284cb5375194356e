#include "maintenance/worker/target_rows.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"

namespace varve {

// `revived` has the rows that the side brings back from before the base.
absl::Status TargetRows::Locate() {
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
    VARVE_RETURN_IF_ERROR(places_.LoadPlaces(
        i, sought == proto::MergeInput::ENDED     ? "_varve_id IN (SELECT row_id FROM ended)"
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
  VARVE_RETURN_IF_ERROR(places_.values().AddEqualPairs(
      StrCat("SELECT row_id, a.input AS a_input, a.pos AS a_pos, z.input, z.pos "
             "FROM ended a JOIN live z USING (row_id) WHERE NOT may_repeat(row_id) OR z.born <= ",
             job_.known_until(), " OR ", kIsSamePlace),
      job_.target_columns(), "located"));
  return needs_all ? LocateByValues() : absl::OkStatus();
}

// Equal rows are interchangeable. `new_ids` gets the target's id for each row that is found so.
absl::Status TargetRows::LocateByValues() {
  VARVE_RETURN_IF_ERROR(
      duckdb_->Execute("CREATE TABLE strays AS FROM ended ANTI JOIN located USING (row_id) "
                       "ANTI JOIN taken_back USING (row_id); "
                       "CREATE TABLE unclaimed AS FROM live ANTI JOIN located USING (input, pos) "
                       "WHERE EXISTS (FROM strays)"));
  VARVE_RETURN_IF_ERROR(places_.values().Digest(
      "SELECT input, pos FROM strays UNION ALL SELECT input, pos FROM unclaimed",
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
absl::StatusOr<bool> TargetRows::MayConfuseRows() {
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
  VARVE_RETURN_IF_ERROR(places_.values().AddEqualPairs(
      "SELECT row_id, gone.input AS a_input, gone.pos AS a_pos, live.input, live.pos "
      "FROM gone JOIN live USING (row_id)",
      job_.target_columns(), "rewritten"));
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "DELETE FROM gone USING rewritten r WHERE gone.input = r.a_input AND gone.pos = r.a_pos"));
  VARVE_RETURN_IF_ERROR(places_.values().Digest(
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

// Both sides may have restored a row under two ids. An update or a compaction replaces a temporary
// id, and a sorted compaction exchanges an id with a new row's, of which a squash keeps no record.
absl::StatusOr<bool> TargetRows::MayRepeatRevivedRows() {
  VARVE_ASSIGN_OR_RETURN(
      const std::string doubtful,
      QueryText(
          duckdb_,
          StrCat("SELECT 1 FROM revived WHERE may_repeat(row_id) OR EXISTS (FROM places WHERE ",
                 job_.matches_by_values() ? StrCat("row_id >= ", job_.first_row_id()) : "false",
                 " OR (may_repeat(row_id) AND born > ", job_.known_until(), ")) LIMIT 1")));
  return !doubtful.empty();
}

// The target has deleted the row too, or has the very version that the side gives it.
// Temporary ids do not tell an update from a delete and an insert, so with them nothing is agreed.
absl::Status TargetRows::RemoveAgreedChanges() {
  VARVE_ASSIGN_OR_RETURN(
      const std::string temporary,
      QueryText(duckdb_, "SELECT 1 FROM versions WHERE may_repeat(row_id) LIMIT 1"));
  if (!temporary.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      StrCat("CREATE TABLE present", kPairColumns, "; CREATE TABLE alike", kPairColumns)));
  const std::string pairs =
      "SELECT row_id, v.input AS a_input, v.pos AS a_pos, live.input, live.pos "
      "FROM (FROM versions WHERE e = never()) v JOIN live USING (row_id) ";
  // The target's columns may not show the change, so that its row equals both versions in them.
  // It stays if it also has the values of the columns that were dropped since.
  const FoldColumns& changed = job_.epochs().rbegin()->columns();
  if (!std::ranges::equal(changed, job_.target_columns(), [](const auto& one, const auto& other) {
        return one.SerializeAsString() == other.SerializeAsString();
      })) {
    VARVE_RETURN_IF_ERROR(places_.values().AddEqualPairs(pairs + "SEMI JOIN located USING (row_id)",
                                                         job_.goal_columns(), "alike"));
  }
  VARVE_RETURN_IF_ERROR(places_.values().AddEqualPairs(
      pairs + "ANTI JOIN located USING (row_id) UNION ALL FROM alike", job_.target_columns(),
      "present"));
  return duckdb_->Execute(
      "CREATE TABLE agreed AS SELECT row_id FROM present UNION SELECT row_id FROM ended "
      "ANTI JOIN located USING (row_id) ANTI JOIN live USING (row_id) "
      "ANTI JOIN (FROM versions WHERE e = never()) USING (row_id); "
      "DELETE FROM versions WHERE row_id IN (FROM agreed); "
      "DELETE FROM ended WHERE row_id IN (FROM agreed); "
      "DELETE FROM revived WHERE row_id IN (FROM agreed)");
}

absl::StatusOr<bool> TargetRows::IsAmbiguous() {
  VARVE_ASSIGN_OR_RETURN(const bool may_confuse, MayConfuseRows());
  if (may_confuse || !job_.have_both_restored()) return may_confuse;
  return MayRepeatRevivedRows();
}

}  // namespace varve
