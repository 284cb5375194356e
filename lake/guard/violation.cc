#include "lake/guard/violation.h"

#include "absl/strings/cord.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr char kRulePayload[] = "varve/guard-rule";
constexpr char kAdvicePayload[] = "varve/guard-advice";

absl::Status MakeViolation(absl::StatusCode code, std::string_view rule, std::string_view what) {
  absl::Status status(code, std::string(what));
  status.SetPayload(kRulePayload, absl::Cord(ToAbsl(rule)));
  return status;
}

std::string AdviceFor(const absl::Status& violation) {
  if (absl::IsAborted(violation)) return "run the transaction again";
  const auto advice = violation.GetPayload(kAdvicePayload);
  return advice.has_value() ? std::string(*advice) : "correct the rows and commit them together";
}

}  // namespace

absl::Status StaleCommit(std::string_view rule, std::string_view what) {
  return MakeViolation(absl::StatusCode::kAborted, rule, what);
}

absl::Status InvalidCommit(std::string_view rule, std::string_view what, std::string_view advice) {
  absl::Status status = MakeViolation(absl::StatusCode::kFailedPrecondition, rule, what);
  if (!advice.empty()) status.SetPayload(kAdvicePayload, absl::Cord(ToAbsl(advice)));
  return status;
}

std::optional<std::string> ViolatedRule(const absl::Status& status) {
  const auto rule = status.GetPayload(kRulePayload);
  return rule.has_value() ? std::optional(std::string(*rule)) : std::nullopt;
}

absl::Status RefusalFor(const absl::Status& violation) {
  const std::string rule = ViolatedRule(violation).value_or("");
  return MakeViolation(violation.code(), rule,
                       StrCat("nothing was committed: ", MessageOf(violation), " (guard rule ",
                              rule, "); ", AdviceFor(violation)));
}

}  // namespace varve
