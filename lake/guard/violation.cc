#include "lake/guard/violation.h"

#include "absl/strings/cord.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/guard/row_laws.h"

namespace varve {
namespace {

constexpr char kRulePayload[] = "varve/guard-rule";

absl::Status MakeViolation(absl::StatusCode code, std::string_view rule, std::string_view what) {
  absl::Status status(code, std::string(what));
  status.SetPayload(kRulePayload, absl::Cord(ToAbsl(rule)));
  return status;
}

std::string_view AdviceFor(const absl::Status& violation, std::string_view rule) {
  if (absl::IsAborted(violation)) return "run the transaction again";
  return rule == kRowCountRule ? "run each compaction or flush in a transaction of its own"
                               : "correct the rows and commit them together";
}

}  // namespace

absl::Status StaleCommit(std::string_view rule, std::string_view what) {
  return MakeViolation(absl::StatusCode::kAborted, rule, what);
}

absl::Status InvalidCommit(std::string_view rule, std::string_view what) {
  return MakeViolation(absl::StatusCode::kFailedPrecondition, rule, what);
}

std::optional<std::string> ViolatedRule(const absl::Status& status) {
  const auto rule = status.GetPayload(kRulePayload);
  return rule.has_value() ? std::optional(std::string(*rule)) : std::nullopt;
}

absl::Status RefusalFor(const absl::Status& violation) {
  const std::string rule = ViolatedRule(violation).value_or("");
  return MakeViolation(violation.code(), rule,
                       StrCat("nothing was committed: ", MessageOf(violation), " (guard rule ",
                              rule, "); ", AdviceFor(violation, rule)));
}

}  // namespace varve
