#include "catalog/parent_visibility.h"

#include <algorithm>
#include <cstring>

#include "base/status.h"

namespace varve {
namespace {

// Each table's scan would copy and sort a longer list, which costs more than it saves.
constexpr size_t kLongestListOfParents = 1'000;

// Appends terms on `column` that every value satisfies which satisfies `term`.
void AppendImpliedTerms(const Term& term, size_t column, std::vector<Term>* terms) {
  const std::span<const Datum> values = term.constants.values();
  if (term.op != Comparison::kIn || values.size() <= kLongestListOfParents) {
    terms->push_back({.column = column, .op = term.op, .constants = term.constants});
    return;
  }
  terms->push_back(
      {.column = column, .op = Comparison::kGreaterOrEqual, .constants = Row(values.first(1))});
  terms->push_back(
      {.column = column, .op = Comparison::kLessOrEqual, .constants = Row(values.last(1))});
}

bool HasNullId(const ColumnVector& ids) {
  return ids.size() > 0 && std::memchr(ids.nulls().data(), 1, ids.size()) != nullptr;
}

}  // namespace

ParentVisibility::ParentVisibility(ReadView view, const ScanRequest& children)
    : view_(std::move(view)),
      parent_(view_.relations().FindById(children.relation->parent)),
      rows_(children.options.rows),
      with_intervals_(rows_ != ScanRows::kVisible &&
                      (children.all_versions() || children.options.with_intervals)),
      retained_(children.retained) {
  const std::vector<size_t>& handle = children.relation->handle;
  for (const size_t column : children.relation->parent_handle) {
    const auto at = std::find(handle.begin(), handle.end(), column);
    key_positions_.push_back(static_cast<size_t>(at - handle.begin()));
  }
  load_columns_ = {parent_->handle.back()};
  group_.resize(key_positions_.size() - 1);
  std::vector<Term> terms;
  for (const Term& term : children.options.predicate.terms()) {
    if (term.column == children.relation->parent_handle.back()) {
      AppendImpliedTerms(term, load_columns_[0], &terms);
    }
  }
  wanted_ids_ = Predicate(std::move(terms));
}

absl::Status ParentVisibility::LoadGroup() {
  if (loaded_ && group_ == loaded_group_) {
    return absl::OkStatus();
  }
  loaded_ = false;
  VARVE_RETURN_IF_ERROR(ReadGroup());
  loaded_group_ = group_;
  loaded_ = true;
  return absl::OkStatus();
}

absl::Status ParentVisibility::ReadGroup() {
  visible_ids_ = IdSet();
  ids_.clear();
  intervals_.clear();
  hint_ = 0;
  ScanOptions options;
  options.columns = load_columns_;
  options.key_prefix = group_;
  options.predicate = wanted_ids_;
  options.rows = rows_;
  options.with_intervals = with_intervals_;
  options.order = with_intervals_ ? ScanOrder::kKey : ScanOrder::kAny;
  VARVE_ASSIGN_OR_RETURN(ScanRequest request,
                         ResolveScan(parent_, std::move(options), view_.snapshot()));
  request.retained = retained_;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan, view_.Scan(std::move(request)));
  ScanBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool more, scan->Next(&batch));
    if (!more) {
      break;
    }
    if (with_intervals_) {
      AddIntervals(batch);
    } else {
      AddIds(batch.columns.column(0));
    }
  }
  return absl::OkStatus();
}

void ParentVisibility::AddIds(const ColumnVector& ids) {
  if (!HasNullId(ids)) return visible_ids_.Add(ids.int64s());
  for (size_t row = 0; row < ids.size(); ++row) {
    if (!ids.is_null(row)) visible_ids_.Add(ids.int64s().subspan(row, 1));
  }
}

void ParentVisibility::AddIntervals(const ScanBatch& batch) {
  const ColumnVector& ids = batch.columns.column(0);
  for (size_t row = 0; row < ids.size(); ++row) {
    if (ids.is_null(row)) {
      continue;
    }
    const int64_t id = ids.int64s()[row];
    if (ids_.empty() || ids_.back() != id) {
      ids_.push_back(id);
      intervals_.push_back({.begin = batch.begins[row], .end = batch.ends[row]});
    } else {
      intervals_.back().begin = std::min(intervals_.back().begin, batch.begins[row]);
      intervals_.back().end = std::max(intervals_.back().end, batch.ends[row]);
    }
  }
}

bool ParentVisibility::MoveTo(int64_t id) {
  if (!with_intervals_) return visible_ids_.Contains(id);
  // Mostly the same parent or the next one; else a binary search over the group.
  if (hint_ + 1 < ids_.size() && ids_[hint_ + 1] == id) {
    ++hint_;
    return true;
  }
  if (hint_ < ids_.size() && ids_[hint_] == id) {
    return true;
  }
  hint_ = static_cast<size_t>(std::lower_bound(ids_.begin(), ids_.end(), id) - ids_.begin());
  return hint_ < ids_.size() && ids_[hint_] == id;
}

absl::StatusOr<SnapshotInterval> ParentVisibility::Find(const DecodedHandle& child_handle) {
  for (size_t i = 0; i + 1 < key_positions_.size(); ++i) {
    group_[i] = child_handle.key[key_positions_[i]];
  }
  VARVE_RETURN_IF_ERROR(LoadGroup());
  const Datum& last = child_handle.key[key_positions_.back()];
  if (last.is_null() || !MoveTo(last.int64_value())) {
    return kNowhere;
  }
  return with_intervals_ ? intervals_[hint_] : SnapshotInterval{};
}

absl::Status ParentVisibility::FindVisible(std::span<const ColumnVector* const> key,
                                           std::span<const uint32_t> rows,
                                           std::vector<uint32_t>* visible,
                                           std::vector<SnapshotInterval>* intervals) {
  visible->clear();
  const std::span<const ColumnVector* const> group = key.first(key.size() - 1);
  const ColumnVector& ids = *key.back();
  const auto same_group = [&](uint32_t a, uint32_t b) {
    return std::ranges::all_of(group, [&](const ColumnVector* column) {
      return column->int64s()[a] == column->int64s()[b] && column->is_null(a) == column->is_null(b);
    });
  };
  const bool is_group_leading = group.size() == 1 && key_positions_.front() == 0;
  for (size_t i = 0; i < rows.size();) {
    const uint32_t first = rows[i];
    for (size_t column = 0; column < group.size(); ++column) {
      group_[column] = group[column]->at(first);
    }
    VARVE_RETURN_IF_ERROR(LoadGroup());
    // The rows are in key order, so those between two of a group are in it too.
    if (i == 0 && intervals == nullptr && !with_intervals_ && is_group_leading &&
        same_group(first, rows.back()) && !HasNullId(ids)) {
      visible->assign(rows.begin(), rows.end());
      visible->resize(visible_ids_.Filter(ids.int64s(), *visible));
      break;
    }
    for (; i < rows.size() && same_group(first, rows[i]); ++i) {
      if (!ids.is_null(rows[i]) && MoveTo(ids.int64s()[rows[i]])) {
        visible->push_back(rows[i]);
        if (intervals != nullptr) {
          (*intervals)[rows[i]] = with_intervals_ ? intervals_[hint_] : SnapshotInterval{};
        }
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
