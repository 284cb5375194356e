#include "catalog/retraction_notes.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <string_view>
#include <utility>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"

namespace varve {
namespace {

// In the `default` family. Its value has two varints for each: `retracted` and `by`.
std::string KeyOfRetractions(int64_t object) {
  return StrCat("retractions/", object);
}

}  // namespace

absl::Status NoteRetractionOf(int64_t object, SnapshotId retracted, SnapshotId by, Commit* commit) {
  assert(retracted < by);
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> earlier,
                         commit->GetDefault(KeyOfRetractions(object)));
  std::string notes = earlier.value_or("");
  PutVarint64(&notes, retracted);
  PutVarint64(&notes, by);
  commit->PutDefault(KeyOfRetractions(object), std::move(notes));
  return absl::OkStatus();
}

absl::StatusOr<std::optional<SnapshotId>> FirstRetracted(const CatalogState& state, int64_t object,
                                                         SnapshotId since) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                         state.GetDefault(KeyOfRetractions(object)));
  std::optional<SnapshotId> first;
  std::string_view notes = stored.has_value() ? *stored : std::string_view();
  while (!notes.empty()) {
    SnapshotId retracted = 0;
    SnapshotId by = 0;
    if (!GetVarint64(&notes, &retracted) || !GetVarint64(&notes, &by)) {
      return absl::DataLossError("the notes of retractions are corrupt");
    }
    if (by > since) first = std::min(first.value_or(retracted), retracted);
  }
  return first;
}

}  // namespace varve
