// Reports lost and repeated deletes (delete_damage.h).
#include <algorithm>

#include "base/strings.h"
#include "lake/verify/checks.h"
#include "lake/verify/delete_damage.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

void ReportStaleRewrite(VerifyRun* run, int64_t table, const StaleRewrite& rewrite) {
  run->Report(Rule::kRewriteMissedDeletes, BuiltinRelationById(kDataFile)->name,
              StrCat("table_id=", table, " data_file_id=", rewrite.outputs.front()),
              TextOf(rewrite));
}

void ReportRepeated(VerifyRun* run, const RelationSchema& inlined,
                    const RepeatedDeletes& repeated) {
  const bool is_note = repeated.evidence == RepeatedDeletes::Evidence::kRace;
  run->ReportAs(is_note ? Severity::kNote : Severity::kError, Rule::kInlinedDeleteRepeated,
                inlined.name, repeated.deletes.key,
                StrCat(TextOf(repeated),
                       "; DuckDB ignores the deletes after a repeated position until "
                       "ducklake_flush_inlined_data is called"));
}

}  // namespace

absl::Status CheckDeletes(VerifyRun* run) {
  const auto is_unreadable = [&](const RelationRef& relation) {
    return relation->dynamic && run->IsDamaged(relation->id) &&
           ParseInlinedName(relation->name).value_or(InlinedName{0, 0}).has_deletes();
  };
  if (std::ranges::any_of(run->view().relations().relations(), is_unreadable)) {
    return absl::OkStatus();
  }
  return ForEachDeleteDamage(run->view(), run->axis(), [&](const DeleteDamage& damage) {
    for (const StaleRewrite& rewrite : damage.rewrites) {
      ReportStaleRewrite(run, damage.table, rewrite);
    }
    for (const StrandedDeletes& stranded : damage.stranded) {
      run->Report(Rule::kInlinedDeleteWithoutFile, damage.inlined->name, stranded.deletes.key,
                  StrCat(TextOf(stranded), "; copies of the deleted rows are still read"));
    }
    for (const RepeatedDeletes& repeated : damage.repeated) {
      ReportRepeated(run, *damage.inlined, repeated);
    }
    for (const InlinedDeleteRange& orphans : damage.orphans) {
      run->Report(Rule::kOrphan, damage.inlined->name, orphans.key,
                  StrCat("data file ", orphans.data_file, " does not exist"));
    }
    return absl::OkStatus();
  });
}

}  // namespace varve
