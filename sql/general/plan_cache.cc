#include "sql/general/plan_cache.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/allowed_queries.h"
#include "sql/general/duckdb_error.h"
#include "sql/general/expression.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"
#include "sql/limits/statement_shape.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// A plan takes some 50 KB with its connection.
constexpr size_t kMostPlans = 200;

// DuckDB's optimizer takes cubic time in the depth of an expression and exponential time in that of
// subqueries. Scans get their conditions without it (condition_placement.cc).
bool IsTooDeepToOptimize(const StatementShape& shape) {
  return shape.nesting > 300 || shape.subqueries > 16;
}

}  // namespace

absl::Status Plan::Guarded(Stage stage, absl::FunctionRef<absl::Status()> work) {
  const CancellationScope cancellation(run_.cancelled);
  const QueryGuard::Options options{.interrupt = [this] { library().interrupt(connection_); },
                                    .planned_bytes = stage == Stage::kPlanning ? sql_bytes_ : 0};
  return QueryGuard::Run(options, [&] {
    absl::Status status = work();
    size_t& held = stage == Stage::kPlanning ? planning_bytes_ : execution_bytes_;
    held = std::max(held, QueryGuard::current()->used_bytes());
    return status;
  });
}

absl::Status Plan::Prepare(const std::string& sql, bool is_own_text) {
  VARVE_ASSIGN_OR_RETURN(const StatementShape shape, MeasureStatement(sql));
  VARVE_ASSIGN_OR_RETURN(connection_, database_->Connect());
  sql_bytes_ = sql.size();
  if (is_own_text) {
    VARVE_RETURN_IF_ERROR(
        Guarded(Stage::kPlanning, [&] { return CheckDuckDbQuery(connection_, sql); }));
  }
  const auto prepare = [&] {
    if (library().prepare(connection_, sql.c_str(), &statement_) == DuckDBSuccess) {
      return absl::OkStatus();
    }
    const char* error = library().prepare_error(statement_);
    return ErrorOfDuckDb(error == nullptr ? "" : error, &run_, is_own_text);
  };
  if (!IsTooDeepToOptimize(shape)) {
    absl::Status status = Guarded(Stage::kPlanning, prepare);
    if (status.ok() || SqlErrorOf(status).state != sqlstate::kStatementTooComplex) {
      return status;
    }
    library().destroy_prepare(&statement_);
  }
  if (library().query(connection_, "PRAGMA disable_optimizer", nullptr) == DuckDBError) {
    return TooComplex("it cannot be optimized");
  }
  return Guarded(Stage::kPlanning, prepare);
}

absl::StatusOr<std::unique_ptr<Plan>> Plan::Make(DuckDbDatabase* database, std::string_view sql,
                                                 std::vector<ScanSource> sources) {
  std::unique_ptr<Plan> plan(new Plan(database));
  plan->run_.sources = std::move(sources);
  const std::string number = StrCat(plan->run_.id());
  std::string text;
  text.reserve(sql.size() + 256);
  for (size_t at = 0; at < sql.size();) {
    const size_t mark = std::min(sql.find(kRunMark, at), sql.size());
    text += sql.substr(at, mark - at);
    text += mark < sql.size() ? number : "";
    at = mark + 1;
  }
  VARVE_RETURN_IF_ERROR(plan->Prepare(text, false));
  return plan;
}

absl::StatusOr<std::unique_ptr<Plan>> Plan::MakeOfText(DuckDbDatabase* database,
                                                       const std::string& text,
                                                       const QueryNames& names) {
  std::unique_ptr<Plan> plan(new Plan(database));
  const NamesForDuckDb in_use(&names, &plan->run_);
  VARVE_RETURN_IF_ERROR(plan->Prepare(text, true));
  return plan;
}

Plan::~Plan() {
  library().destroy_prepare(&statement_);
  if (connection_ != nullptr) {
    library().disconnect(&connection_);
  }
}

std::unique_ptr<Plan> PlanCache::Take(const std::string& key) {
  const std::lock_guard lock(mutex_);
  const auto found =
      std::find_if(plans_.begin(), plans_.end(), [&](const Kept& kept) { return kept.key == key; });
  if (found == plans_.end()) {
    return nullptr;
  }
  std::unique_ptr<Plan> plan = std::move(found->plan);
  held_bytes_ -= plan->held_bytes();
  plans_.erase(found);
  return plan;
}

void PlanCache::Keep(const std::string& key, std::unique_ptr<Plan> plan) {
  const size_t max_bytes = QueryMemoryLimit() / 4;
  if (plan->held_bytes() > max_bytes) {
    return;
  }
  // What a run looked at is not kept with it.
  for (ScanSource& source : plan->run().sources) {
    source = {};
  }
  plan->run().system.reset();
  plan->run().cancelled = nullptr;
  std::list<Kept> dropped;  // beyond the lock
  const std::lock_guard lock(mutex_);
  held_bytes_ += plan->held_bytes();
  plans_.push_front({key, std::move(plan)});
  while (plans_.size() > kMostPlans || held_bytes_ > max_bytes) {
    held_bytes_ -= plans_.back().plan->held_bytes();
    dropped.splice(dropped.begin(), plans_, std::prev(plans_.end()));
  }
}

}  // namespace varve::sql
