#include "sql/transaction/ctid_filter.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "sql/transaction/ctid.h"

namespace varve::sql {
namespace {

class CtidFilter : public BatchReader {
 public:
  CtidFilter(std::unique_ptr<BatchReader> rows, std::vector<Term> tests,
             std::optional<uint64_t> limit)
      : rows_(std::move(rows)), tests_(std::move(tests)), left_(limit.value_or(~uint64_t{0})) {}

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    std::vector<uint32_t> selection;
    while (left_ > 0) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(batch));
      if (!has_rows) break;
      selection.clear();
      const size_t last = batch->num_columns() - 1;
      for (uint32_t row = 0; row < batch->num_rows() && selection.size() < left_; ++row) {
        const Datum ctid = batch->column(last).at(row);
        if (std::all_of(tests_.begin(), tests_.end(),
                        [&](const Term& test) { return Predicate::TermMatches(test, ctid); })) {
          selection.push_back(row);
        }
      }
      if (selection.empty()) continue;
      batch->Select(selection);
      batch->DropColumnsFrom(last);
      left_ -= selection.size();
      return true;
    }
    batch->Clear();
    return false;
  }

 private:
  std::unique_ptr<BatchReader> rows_;
  std::vector<Term> tests_;
  uint64_t left_;
};

}  // namespace

std::vector<int64_t> CtidsNamedBy(const Term& names) {
  std::vector<int64_t> ctids;
  for (const Datum& name : names.constants.values()) {
    if (!name.is_null()) ctids.push_back(name.int64_value());
  }
  std::ranges::sort(ctids);
  ctids.erase(std::unique(ctids.begin(), ctids.end()), ctids.end());
  return ctids;
}

std::unique_ptr<BatchReader> FilterByCtid(std::unique_ptr<BatchReader> rows,
                                          std::vector<Term> tests, std::optional<uint64_t> limit) {
  return std::make_unique<CtidFilter>(std::move(rows), std::move(tests), limit);
}

}  // namespace varve::sql
