#include "catalog/ref_ordinals.h"

#include <algorithm>
#include <array>
#include <cassert>

namespace varve {
namespace {

// The last run of each ref that is of a branch which both descend from. Null: its own.
using LastRuns = std::array<const RefAncestry::Run*, 2>;

std::optional<LastRuns> FindLastCommonRuns(const RefAncestry& one, const RefAncestry& other) {
  std::optional<LastRuns> last;
  for (size_t i = 0;; ++i) {
    const RefAncestry::Run* const a = i < one.inherited.size() ? &one.inherited[i] : nullptr;
    const RefAncestry::Run* const b = i < other.inherited.size() ? &other.inherited[i] : nullptr;
    if ((a != nullptr ? a->line : one.line) != (b != nullptr ? b->line : other.line)) return last;
    last = {a, b};
    if (a == nullptr || b == nullptr || a->until != b->until) return last;
  }
}

}  // namespace

uint64_t OrdinalOf(const Ref& ref, SnapshotId snapshot) {
  assert(snapshot >= ref.start);
  return ref.ancestry.skipped + (snapshot - ref.start);
}

std::optional<uint64_t> CountCommonSnapshots(const Ref& one, const Ref& other) {
  const std::optional<LastRuns> runs = FindLastCommonRuns(one.ancestry, other.ancestry);
  if (!runs.has_value()) return std::nullopt;
  uint64_t common = UINT64_MAX;
  for (const RefAncestry::Run* const run : *runs) {
    if (run != nullptr) common = std::min(common, run->until);
  }
  return common;
}

int64_t CountCommonRows(const Ref& one, const Ref& other, const std::string& table) {
  const std::optional<LastRuns> runs = FindLastCommonRuns(one.ancestry, other.ancestry);
  if (!runs.has_value()) return 0;
  int64_t common = INT64_MAX;
  for (const RefAncestry::Run* const run : *runs) {
    if (run != nullptr) common = std::min(common, CountOf(run->rows, table));
  }
  return common;
}

int64_t CountOf(const std::map<std::string, int64_t>& counts, const std::string& object) {
  const auto found = counts.find(object);
  return found == counts.end() ? 0 : found->second;
}

}  // namespace varve
