#include "lake/verify/table_statistics.h"

#include <set>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/verify/checks.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

absl::StatusOr<std::set<int64_t>> ListReadableTables(const VerifyRun& run) {
  std::set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), kTable, {"table_id"},
                                   {.rows = ScanRows::kAllVersions},
                                   [&](const RowReader& row) { tables.insert(row.Int(0, -1)); }));
  for (const RelationRef& relation : run.view().relations().relations()) {
    const auto inlined = ParseInlinedName(relation->name);
    if (inlined.has_value() && run.IsDamaged(relation->id)) tables.erase(inlined->table_id);
  }
  return tables;
}

// The checks of files and inlined rows report these, with the row that shows them.
bool IsReportedElsewhere(Rule rule, RelationId corrected) {
  if (rule == Rule::kBoundNotOfType || rule == Rule::kBoundsReversed) {
    return corrected == kFileColumnStats;
  }
  return rule == Rule::kRowIdBeyondNext || rule == Rule::kTableStatsMissing ||
         rule == Rule::kNegativeCount;
}

}  // namespace

Rule RuleOf(const StatisticsFault& fault) {
  using Kind = StatisticsFault::Kind;
  switch (fault.kind) {
    case Kind::kLiveRowsOutside: return Rule::kTableBoundsTooNarrow;
    case Kind::kPastRowsOutside: return Rule::kPastOutsideBounds;
    case Kind::kUnstatedRowsOutside: return Rule::kBoundsNotOfAllFiles;
    case Kind::kBoundNotOfType: return Rule::kBoundNotOfType;
    case Kind::kBoundsReversed: return Rule::kBoundsReversed;
    case Kind::kFormerType: return Rule::kBoundsOfFormerType;
    case Kind::kMisread: return Rule::kBoundMisread;
    case Kind::kRecordCount: return Rule::kRecordCountTooLow;
    case Kind::kNegativeCount: return Rule::kNegativeCount;
    case Kind::kNextRowId: return Rule::kRowIdBeyondNext;
    case Kind::kMissing: break;
  }
  return Rule::kTableStatsMissing;
}

absl::Status CheckTableStatistics(VerifyRun* run) {
  const CommitView lake(run->view().state());
  const IsShownFunction is_shown = [&](SnapshotInterval interval) {
    return run->axis().FirstIn({.begin = interval.begin, .end = interval.end}).has_value();
  };
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> tables, ListReadableTables(*run));
  VARVE_ASSIGN_OR_RETURN(const StatisticsScope scope, ReadStatisticsScope(lake, is_shown));
  for (const int64_t table : tables) {
    VARVE_ASSIGN_OR_RETURN(const auto corrections, AssessStatistics(lake, scope, table));
    for (const StatisticsCorrection& correction : corrections) {
      for (const StatisticsFault& fault : correction.faults) {
        if (IsReportedElsewhere(RuleOf(fault), correction.relation)) continue;
        run->ReportAs(fault.misleads_readers ? Severity::kError : Severity::kNote, RuleOf(fault),
                      fault.relation, fault.key, fault.message);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
