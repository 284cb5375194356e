#include "sql/joins/merge_input.h"

#include <algorithm>
#include <cassert>
#include <functional>
#include <utility>
#include <vector>

#include "base/status.h"

namespace varve::sql {
namespace {

// The client reads the first rows while the others are joined.
constexpr ptrdiff_t kPartnersAtOnce = 500;

}  // namespace

bool MergeInput::Suits(const JoinPlan& plan) {
  if (plan.sources.size() != 2 || !plan.MayStream() ||
      std::ranges::any_of(plan.conditions, &JoinExpression::MayRaise)) {
    return false;
  }
  const JoinSource& second = plan.sources.back();
  const RelationRef& relation = second.table.relation;
  // Rows with a lifetime or an id are read oldest first, which clients rely on.
  if (relation == nullptr || relation->dynamic || relation->begin_column.has_value() ||
      relation->unique_column.has_value() || second.role == JoinSource::Role::kMember ||
      second.keys.size() != 1 || !second.on.empty() || !second.aggregates.empty() ||
      !second.preference.empty()) {
    return false;
  }
  const JoinKey& key = second.keys.front();
  const auto is_by_key = [&](const JoinOrder& by) {
    return by.expression.kind == JoinExpression::Kind::kColumn &&
           by.expression.column == key.outer && !by.descending;
  };
  return plan.ColumnAt({1, key.column}).name ==
             relation->columns.column(relation->handle.front()).name &&
         plan.order.size() <= 1 && std::ranges::all_of(plan.order, is_by_key);
}

bool MergeInput::HasOrderedKeys(std::span<const ColumnVector* const> parts) {
  ColumnVector keys(PhysicalType::kInt64);
  for (const ColumnVector* part : parts) keys.AppendRange(*part, 0, part->size());
  const std::span<const int64_t> values = keys.int64s();
  return !keys.HasNull() &&
         std::ranges::adjacent_find(values, std::greater_equal()) == values.end();
}

MergeInput::MergeInput(const JoinPlan& plan, SourceRows first, std::unique_ptr<FilteredScan> second)
    : keys_(plan.sources.back().keys), first_(std::move(first)), second_(std::move(second)) {
  assert(Suits(plan) && second_ != nullptr);
}

absl::Status MergeInput::ReadSecond(std::span<const int64_t> keys, SourceRows* second) {
  assert(next_ == end_ && second_ != nullptr);
  VARVE_ASSIGN_OR_RETURN(const bool has_rows, second_->Next());
  if (!has_rows) {
    second_.reset();
    second->index = KeyIndex();
    end_ = keys.size();
    return absl::OkStatus();
  }
  second->batch = second_->current().batch;
  second->BuildIndex(keys_);
  const std::span<const int64_t> partners = second->index.hashes();
  if (partners.empty()) return absl::OkStatus();
  assert(next_ == 0 || keys[next_ - 1] <= partners.front());
  if (next_ > 0 && keys[next_ - 1] == partners.front()) --next_;
  end_ = std::ranges::upper_bound(keys, partners.back()) - keys.begin();
  return absl::OkStatus();
}

absl::StatusOr<bool> MergeInput::Next(ColumnBatch* first, SourceRows* second) {
  const std::span<const int64_t> keys = first_.column(keys_.front().outer.column).int64s();
  while (next_ == end_) {
    if (second_ == nullptr) return false;
    VARVE_RETURN_IF_ERROR(ReadSecond(keys, second));
  }
  const size_t begin = std::exchange(next_, end_);
  const std::span<const int64_t> partners = second->index.hashes();
  const auto from = std::ranges::lower_bound(partners, keys[begin]);
  if (partners.end() - from > kPartnersAtOnce)
    next_ = std::ranges::upper_bound(keys, from[kPartnersAtOnce]) - keys.begin();
  std::vector<PhysicalType> types(first_.batch.num_columns());
  for (size_t i = 0; i < types.size(); ++i) types[i] = first_.batch.column(i).type();
  first->Reset(types);
  for (size_t i = 0; i < types.size(); ++i)
    first->mutable_column(i).AppendRange(first_.batch.column(i), begin, next_ - begin);
  first->SetNumRows(next_ - begin);
  return true;
}

}  // namespace varve::sql
