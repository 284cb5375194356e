#include "lake/row_merger.h"

#include "base/strings.h"
#include "catalog/commit_turn.h"

namespace varve {
namespace {

constexpr absl::Duration kLongestTurnForRows = absl::Minutes(5);
// If the same rows keep changing, the files are read while others wait.
constexpr int kShortTurns = 3;

}  // namespace

absl::Status CommitInShortTurn(const Catalog& catalog, RowMerger* merger,
                               absl::FunctionRef<absl::Status(bool commits)> attempt) {
  CommitTurn::Token turn;
  for (int number = 0; number < kMergeAttempts; ++number) {
    if (turn == nullptr) {
      turn = catalog.listener<CommitTurn>().Take(kLongestTurnForRows, [] { return false; });
    }
    const bool is_short = merger != nullptr && number < kShortTurns;
    if (is_short) merger->AllowReading(false);
    absl::Status status = attempt(/*commits=*/true);
    if (absl::IsAborted(status) && is_short) {
      turn = nullptr;
      merger->AllowReading(true);
      status = attempt(/*commits=*/false);
      if (status.ok()) continue;
    }
    if (!absl::IsAborted(status)) return status;
  }
  return absl::AbortedError(
      StrCat("the lake changed during ", kMergeAttempts, " attempts; run the command again"));
}

}  // namespace varve
