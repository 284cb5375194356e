// A fold changes no row, so it is retracted along with a commit whose files it has replaced.
//
// Thread-safety: free functions. Private to lake/retract/.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "lake/retract/row_edit.h"

namespace varve {

// The edits of files and inlined rows, without the deletion queue, which the commit pipeline keeps
// right. nullopt: the commit is no fold, or has replaced files that must not return (IsClientFile).
absl::StatusOr<std::optional<std::vector<RowEdit>>> ReadFold(const ReadView& view, Csn csn);

// Makes `edits` the net effect of themselves and the later ones.
void ComposeEdits(const std::vector<RowEdit>& later, std::vector<RowEdit>* edits);

}  // namespace varve
