#include "sql/joins/join_query.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/joins/join_planner.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/joiner.h"
#include "sql/joins/kept_join.h"
#include "sql/joins/source_loader.h"
#include "sql/limits/cancellation.h"

namespace varve::sql {
namespace {

class JoinQuery : public GeneralQuery {
 public:
  JoinQuery(JoinPlan plan, std::shared_ptr<KeptJoin> kept)
      : plan_(std::move(plan)), kept_(std::move(kept)) {}
  ~JoinQuery() override {
    if (kept_ != nullptr) kept_->Keep(std::move(plan_));
  }

  std::span<const ResultColumn> columns() const override { return plan_.columns; }
  std::span<const Oid> parameters() const override { return plan_.parameters; }

  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const override {
    const CancellationScope scope(std::move(cancelled));
    return Run(parameters, nullptr);
  }

  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    std::vector<std::string> lines = {"Native join of these scans"};
    VARVE_RETURN_IF_ERROR(Run(parameters, &lines).status());
    for (const JoinPlan::Constant& constant : plan_.constants) {
      if (constant.subquery == nullptr) continue;
      VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> inner,
                             constant.subquery->Explain(parameters));
      lines.emplace_back("Subquery:");
      for (const std::string& line : inner) lines.push_back(StrCat("  ", line));
    }
    return lines;
  }

 private:
  absl::StatusOr<std::unique_ptr<BatchReader>> Run(const Row& parameters,
                                                   std::vector<std::string>* explanation) const {
    VARVE_ASSIGN_OR_RETURN(Row constants, EvaluateConstants(plan_, &parameters));
    auto run = std::make_unique<JoinRun>(&plan_, std::move(constants));
    VARVE_ASSIGN_OR_RETURN(LoadedSources loaded, LoadSources(run.get(), parameters, explanation));
    return JoinSources(std::move(run), std::move(loaded));
  }

  JoinPlan plan_;
  std::shared_ptr<KeptJoin> kept_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanJoin(const PgQuery__SelectStmt& select,
                                                       const JoinContext& context,
                                                       std::span<const Oid> parameter_types,
                                                       const std::shared_ptr<KeptJoin>& kept) {
  std::optional<JoinPlan> plan;
  if (kept != nullptr) {
    VARVE_ASSIGN_OR_RETURN(plan, kept->Take(select, context, parameter_types));
  }
  if (!plan.has_value()) {
    VARVE_ASSIGN_OR_RETURN(plan, MakeJoinPlan(select, context, parameter_types));
  }
  if (!plan.has_value()) return nullptr;
  return std::make_unique<JoinQuery>(*std::move(plan), kept);
}

}  // namespace varve::sql
