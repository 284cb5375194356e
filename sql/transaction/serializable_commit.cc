#include "sql/transaction/serializable_commit.h"

#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"

namespace varve::sql {
namespace {

absl::Status CheckReadsNow(const LakeTransaction& lake) {
  return lake.reads->CheckUnchanged(lake.rows.base().csn(), lake.lake->catalog->Written().state());
}

}  // namespace

absl::StatusOr<std::unique_lock<std::mutex>> ValidateReads(
    const std::map<std::string, LakeTransactionRef, std::less<>>& lakes) {
  std::vector<const LakeTransaction*> used;
  for (const auto& entry : lakes) {
    LakeTransaction* const lake = entry.second.get();
    if (lake->reads == nullptr || (lake->reads->empty() && !lake->rows.has_changes())) continue;
    used.push_back(lake);
    lake->rows.AddCommitCheck([lake](const CommitView& commit) {
      return lake->reads->CheckUnchanged(lake->rows.base().csn(), commit.before());
    });
  }
  if (used.size() < 2) return std::unique_lock<std::mutex>();
  static std::mutex& across_lakes = *new std::mutex;
  std::unique_lock lock(across_lakes);
  for (const LakeTransaction* lake : used) {
    VARVE_RETURN_IF_ERROR(WithSqlWords(CheckReadsNow(*lake), *lake->lake));
  }
  return lock;
}

absl::Status PreferSerializationFailure(const absl::Status& refusal, const LakeTransaction& lake) {
  if (lake.reads == nullptr || !absl::IsAlreadyExists(refusal)) return refusal;
  const absl::Status reads = CheckReadsNow(lake);
  return absl::IsAborted(reads) ? reads : refusal;
}

}  // namespace varve::sql
