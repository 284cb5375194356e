// Heal rewrites the inlined values that DuckDB cannot read, where it is certain what they mean.
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/heal/healing.h"
#include "lake/statistics/misread_values.h"

namespace varve {

absl::Status RespellStructs(Healing* healing) {
  const CommitView lake(healing->base().state());
  for (const RelationRef& relation : healing->base().relations().relations()) {
    const Rule rule = healing->faults().Has(Rule::kNestedValueUnreadable, *relation)
                          ? Rule::kNestedValueUnreadable
                          : Rule::kInlinedValueUnreadable;
    if (!healing->faults().Has(rule, *relation) || healing->Find(relation->id) == nullptr) continue;
    MisreadValueFinder finder(&lake);
    const auto respell = [&](const VisitedRow& row) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const std::vector<MisreadValue> misread, finder.In(row));
      std::vector<NewValue> values;
      std::string_view cause;
      for (const MisreadValue& value : misread) {
        if (const std::optional<Datum> correction = value.correction()) {
          values.push_back({relation->columns.column(value.position).name, *correction});
          cause = value.cause;
        }
      }
      if (values.empty()) return absl::OkStatus();
      const FaultyRow faulty{
          .relation = relation, .handle = std::string(row.version().handle), .begin = row.begin()};
      return healing->Change(rule, faulty, values,
                             StrCat("DuckDB misreads a value, because ", cause));
    };
    VARVE_RETURN_IF_ERROR(
        lake.ForEachRow(CommitView::Side::kAfter, relation->id, {}, VersionSet::kBoth, respell));
  }
  return absl::OkStatus();
}

}  // namespace varve
