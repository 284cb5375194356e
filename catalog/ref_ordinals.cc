#include "catalog/ref_ordinals.h"

#include <algorithm>
#include <cassert>

namespace varve {

uint64_t OrdinalOf(const Ref& ref, SnapshotId snapshot) {
  assert(snapshot >= ref.start);
  return ref.ancestry.skipped + (snapshot - ref.start);
}

std::vector<RefAncestry::Run> RunsOf(const Ref& ref) {
  std::vector<RefAncestry::Run> runs = ref.ancestry.inherited;
  runs.push_back({.line = ref.ancestry.line, .until = UINT64_MAX});
  return runs;
}

std::optional<uint64_t> CountCommonSnapshots(const Ref& one, const Ref& other) {
  const std::vector<RefAncestry::Run> a = RunsOf(one);
  const std::vector<RefAncestry::Run> b = RunsOf(other);
  std::optional<uint64_t> common;
  for (size_t i = 0; i < std::min(a.size(), b.size()) && a[i].line == b[i].line; ++i) {
    common = std::min(a[i].until, b[i].until);
    if (a[i].until != b[i].until) break;
  }
  return common;
}

}  // namespace varve
