#include "lake/guard/commit_guard.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/conflict_history.h"
#include "catalog/relation_edits.h"
#include "lake/access/row_delta.h"
#include "lake/guard/client_commit.h"
#include "lake/guard/conflict_rules.h"
#include "lake/guard/flush_clean_up.h"
#include "lake/guard/invariants.h"
#include "lake/guard/not_null_rules.h"
#include "lake/guard/violation.h"
#include "lake/inspect/violation_counts.h"

namespace varve {
namespace {

absl::StatusOr<bool> IsEncryptedOn(const CommitView& commit, CommitView::Side side) {
  return commit.AnyRow(side, kMetadata, {}, VersionSet::kLive, [](const VisitedRow& setting) {
    return setting.Text("key") == "encrypted" && setting.Text("value") == "true";
  });
}

// DuckDB reads either all files of a lake with their keys, or none.
absl::Status CheckEncryptionStays(const CommitView& commit) {
  if (!commit.Changes(kMetadata)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool before, IsEncryptedOn(commit, CommitView::Side::kBefore));
  VARVE_ASSIGN_OR_RETURN(const bool after, IsEncryptedOn(commit, CommitView::Side::kAfter));
  if (before == after) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool has_other_file,
                         commit.AnyRow(CommitView::Side::kAfter, kDataFile, {}, VersionSet::kBoth,
                                       [&](const VisitedRow& file) {
                                         return file.Text("encryption_key").empty() == after;
                                       }));
  if (!has_other_file) return absl::OkStatus();
  return InvalidCommit("encryption",
                       "the setting encrypted would no longer fit the lake's files, so no client "
                       "could read them",
                       "create a new lake with that setting, and copy the tables into it");
}

absl::Status CheckGuardRules(const CommitView& commit, ReverseIndex* index) {
  VARVE_ASSIGN_OR_RETURN(const bool is_clean_up, IsFlushCleanUp(commit));
  if (is_clean_up) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(CheckConflictsSinceBase(commit));
  VARVE_RETURN_IF_ERROR(CheckNewNotNulls(commit));
  VARVE_RETURN_IF_ERROR(CheckAddedNulls(commit));
  VARVE_RETURN_IF_ERROR(CheckEncryptionStays(commit));
  return CheckInvariants(commit, index);
}

bool NeedsGuard(const RowTransaction& transaction) {
  const RelationEdits& edits = transaction.relation_edits();
  if (edits.gives_up_lake) return false;
  return !edits.empty() ||
         std::ranges::any_of(transaction.row_changes().relations(), [](const auto& entry) {
           return !entry.second.empty() && IsLakeRelation(*entry.second.relation);
         });
}

void RecordViolation(const Catalog& catalog, std::string_view rule, bool is_refused,
                     std::string_view what) {
  catalog.listener<ViolationCounts>().Add(rule, is_refused, what);
  LogWarning(StrCat(catalog.path(), ": guard rule ", rule,
                    is_refused ? " refused" : " would refuse", " a commit: ", what));
}

// RowTransaction::Commit refuses this in every mode; it is asked here to be counted.
absl::Status CheckHistoryRule(const Catalog& catalog, const RowTransaction& transaction) {
  const CatalogState& base = *transaction.base().state();
  if (transaction.last_snapshot() <= base.last_snapshot) return absl::OkStatus();
  absl::Status status = transaction.history().CheckComplete(base);
  if (absl::IsAborted(status)) {
    RecordViolation(catalog, kHistoryRule, /*is_refused=*/true, MessageOf(status));
  }
  return status;
}

absl::Status JudgeCommit(const Catalog& catalog, GuardMode mode, const CommitView& commit,
                         const absl::Status& status) {
  const std::optional<std::string> rule = ViolatedRule(status);
  if (!rule.has_value()) return status;
  RecordViolation(catalog, *rule, mode == GuardMode::kRefuse, MessageOf(status));
  if (mode != GuardMode::kRefuse) return absl::OkStatus();
  // Rows that are invalid now may have been right at the client's base.
  return RefusalFor(IsOvertaken(commit) ? StaleCommit(*rule, MessageOf(status)) : status);
}

}  // namespace

absl::Status GuardCommit(const Catalog& catalog, GuardMode mode, RowTransaction* transaction) {
  if (mode == GuardMode::kOff || !NeedsGuard(*transaction)) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(CheckHistoryRule(catalog, *transaction));
  transaction->AddCommitCheck([&catalog, mode](const CommitView& commit) {
    return JudgeCommit(catalog, mode, commit,
                       CheckGuardRules(commit, &catalog.listener<ReverseIndex>()));
  });
  return absl::OkStatus();
}

absl::Status ReportAtCommit(const Catalog& catalog, GuardMode mode, const absl::Status& found,
                            RowTransaction* transaction) {
  assert(mode != GuardMode::kOff);
  if (!ViolatedRule(found).has_value()) return found;
  transaction->AddCommitCheck([&catalog, mode, found](const CommitView& commit) {
    return JudgeCommit(catalog, mode, commit, found);
  });
  return absl::OkStatus();
}

absl::Status PreviewGuard(GuardMode mode, const RowTransaction& transaction) {
  if (mode != GuardMode::kRefuse || !NeedsGuard(transaction)) return absl::OkStatus();
  ReverseIndex index;  // the catalog's needs the commit lock
  const absl::Status status = CheckGuardRules(CommitView(&transaction), &index);
  return ViolatedRule(status).has_value() ? RefusalFor(status) : status;
}

}  // namespace varve
