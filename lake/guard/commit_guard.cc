#include "lake/guard/commit_guard.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/relation_edits.h"
#include "lake/access/row_delta.h"
#include "lake/guard/violation.h"
#include "lake/guard/violation_counts.h"

namespace varve {
namespace {

absl::Status CheckGuardRules(const Catalog& /*catalog*/, const CommitView& /*commit*/) {
  return absl::OkStatus();
}

bool NeedsGuard(const RowTransaction& transaction) {
  const RelationEdits& edits = transaction.relation_edits();
  if (edits.gives_up_lake) return false;
  return !edits.empty() ||
         std::ranges::any_of(transaction.row_changes().relations(), [](const auto& entry) {
           return !entry.second.empty() && IsLakeRelation(*entry.second.relation);
         });
}

absl::Status JudgeCommit(const Catalog& catalog, GuardMode mode, const CommitView& commit) {
  absl::Status status = CheckGuardRules(catalog, commit);
  const std::optional<std::string> rule = ViolatedRule(status);
  if (!rule.has_value()) return status;
  const bool refuses = mode == GuardMode::kRefuse;
  catalog.listener<ViolationCounts>().Add(*rule, mode, MessageOf(status));
  LogWarning(StrCat(catalog.path(), ": guard rule ", *rule, refuses ? " refused" : " would refuse",
                    " a commit after snapshot ", commit.before()->last_snapshot, ": ",
                    MessageOf(status)));
  return refuses ? RefusalFor(status) : absl::OkStatus();
}

}  // namespace

absl::Status GuardCommit(const Catalog& catalog, GuardMode mode, RowTransaction* transaction) {
  if (mode == GuardMode::kOff || !NeedsGuard(*transaction)) return absl::OkStatus();
  transaction->AddCommitCheck(
      [&catalog, mode](const CommitView& commit) { return JudgeCommit(catalog, mode, commit); });
  return absl::OkStatus();
}

}  // namespace varve
