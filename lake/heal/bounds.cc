// Bounds of files that are none are forgotten. The owner of statistics corrects the rest.
#include <optional>
#include <vector>

#include "base/status.h"
#include "lake/heal/healing.h"
#include "lake/statistics/statistics_owner.h"
#include "lake/verify/table_statistics.h"

namespace varve {
namespace {

// Why the bounds in a row are none, if they are not.
std::optional<Rule> WhyNoBounds(const Faults& faults, const RelationRef& relation,
                                const RowReader& row) {
  for (const Rule rule : {Rule::kBoundNotOfType, Rule::kBoundsReversed}) {
    if (faults.Has(rule, *relation, row.handle())) {
      return rule;
    }
  }
  return std::nullopt;
}

absl::Status ForgetBounds(Healing* healing, Rule rule, const RelationRef& relation,
                          const RowReader& row) {
  return healing->Change(rule, FaultyRow::Of(relation, row),
                         {{"min_value", Datum()},
                          {"max_value", Datum()},
                          {"min_is_exact", Datum()},
                          {"max_is_exact", Datum()}},
                         "the bounds are invalid; unknown bounds are not used for pruning");
}

absl::Status ForgetBoundsOfFiles(Healing* healing) {
  const RelationRef relation = healing->Find(kFileColumnStats);
  const Faults& faults = healing->faults();
  if (!faults.Has(Rule::kBoundNotOfType, *relation) &&
      !faults.Has(Rule::kBoundsReversed, *relation)) {
    return absl::OkStatus();
  }
  return healing->ForEach(relation, {}, [&](const RowReader& row) {
    const std::optional<Rule> rule = WhyNoBounds(faults, relation, row);
    return rule.has_value() ? ForgetBounds(healing, *rule, relation, row) : absl::OkStatus();
  });
}

absl::Status ForgetExactness(Healing* healing, const RelationRef& relation) {
  const Faults& faults = healing->faults();
  if (!faults.Has(Rule::kExactnessWithoutBound, *relation)) {
    return absl::OkStatus();
  }
  return healing->ForEach(
      relation, {"min_value", "max_value"}, [&](const RowReader& row) -> absl::Status {
        if (!faults.Has(Rule::kExactnessWithoutBound, *relation, row.handle())) {
          return absl::OkStatus();
        }
        std::vector<NewValue> values;
        if (row.IsNull(0)) {
          values.push_back({"min_is_exact", Datum()});
        }
        if (row.IsNull(1)) {
          values.push_back({"max_is_exact", Datum()});
        }
        return healing->Change(Rule::kExactnessWithoutBound, FaultyRow::Of(relation, row), values,
                               "the bound that it describes is NULL");
      });
}

absl::Status RecordNans(Healing* healing) {
  const RelationRef relation = healing->Find(kFileColumnStats);
  for (const auto& [table, column, file] : healing->options().unstated_nans) {
    VARVE_RETURN_IF_ERROR(healing->ForEachOf(
        relation, {Datum::Int64(table), Datum::Int64(column), Datum::Int64(file)}, {},
        [&](const RowReader& row) {
          return healing->Change(Rule::kFileOutsideStatistics, FaultyRow::Of(relation, row),
                                 {{"contains_nan", Datum::Bool(true)}}, "the file has NaNs");
        }));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ForgetWrongBounds(Healing* healing) {
  VARVE_RETURN_IF_ERROR(RecordNans(healing));
  VARVE_RETURN_IF_ERROR(ForgetBoundsOfFiles(healing));
  VARVE_RETURN_IF_ERROR(ForgetExactness(healing, healing->Find(kFileColumnStats)));
  return ForgetExactness(healing, healing->Find(kTableColumnStats));
}

absl::Status RepairStatistics(const RowTransaction& rows, const StatisticsCorrection& correction,
                              Healing* healing) {
  const RelationRef relation = healing->Find(correction.relation);
  const StatisticsFault& fault = correction.faults.front();
  if (!correction.before.has_value()) {
    return healing->Add(RuleOf(fault), relation, {}, fault.message, &*correction.after);
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> name, FindCorrectedRow(rows, correction));
  const FaultyRow row = {.relation = relation, .handle = name.value()};
  if (!correction.after.has_value()) return healing->Remove(RuleOf(fault), row, fault.message);
  std::vector<NewValue> values;
  for (const size_t column : correction.ChangedColumns()) {
    values.push_back({relation->columns.column(column).name, (*correction.after)[column]});
  }
  return healing->Change(RuleOf(fault), row, values, fault.message);
}

}  // namespace varve
