#include "lake/row_merger.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_turn.h"

namespace varve {
namespace {

constexpr absl::Duration kLongestTurnForRows = absl::Minutes(5);
// If the same rows keep changing, the files are read while others wait.
constexpr int kShortTurns = 3;
constexpr absl::Duration kBackoffStep = absl::Milliseconds(2);

}  // namespace

absl::Status CommitInShortTurn(const Catalog& catalog, RowMerger* merger,
                               absl::FunctionRef<absl::Status(bool commits)> attempt) {
  absl::Status status;
  for (int number = 0; number < kMergeAttempts; ++number) {
    if (!status.ok()) absl::SleepFor(number * kBackoffStep);  // as for a client's clean-up
    CommitTurn::Token turn =
        catalog.listener<CommitTurn>().Take(kLongestTurnForRows, [] { return false; });
    const bool is_short = merger != nullptr && number < kShortTurns;
    if (is_short) merger->AllowReading(false);
    status = attempt(/*commits=*/true);
    if (absl::IsAborted(status) && is_short) {
      turn = nullptr;
      merger->AllowReading(true);
      status = attempt(/*commits=*/false);
      if (status.ok()) continue;
    }
    if (!absl::IsAborted(status) || !catalog.takes_commits()) return status;
  }
  return absl::AbortedError(StrCat("the lake changed during ", kMergeAttempts, " attempts (",
                                   MessageOf(status), "); run the command again"));
}

}  // namespace varve
