#include "sql/general/translation_budget.h"

#include "base/status.h"
#include "sql/limits/cancellation.h"
#include "sql/limits/limits.h"

namespace varve::sql {
namespace {

constexpr size_t kUntrackedVisits = 10'000;  // ordinary statements do not pay for the set
constexpr size_t kVisitsPerNode = 32;
constexpr size_t kVisitsPerPoll = 64;

}  // namespace

absl::Status TranslationBudget::Visit(const void* node) {
  if (++visits_ <= kUntrackedVisits || visited_.insert(node).second) {
    allowed_bytes_ += kBytesPerNode;
  } else if (visits_ > 2 * kUntrackedVisits + kVisitsPerNode * visited_.size()) {
    return TooComplex("nested constructs repeat their parts too often");
  }
  if (visits_ % kVisitsPerPoll == 0) VARVE_RETURN_IF_ERROR(CheckCancellation());
  return CheckStack();
}

absl::Status TranslationBudget::CheckLength(std::string_view sql) const {
  return sql.size() <= allowed_bytes_
             ? absl::OkStatus()
             : TooComplex("nested constructs repeat their operands too often");
}

}  // namespace varve::sql
