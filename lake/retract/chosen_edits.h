// Which edits of a commit a retraction inverts.
//
// Thread-safety: free functions. Private to lake/retract/.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "lake/retract/row_edit.h"

namespace varve {

// Those that the edits create, alter or drop.
std::set<int64_t> ObjectsDefinedBy(std::span<const RowEdit> edits);

// All, but for what others may have gone on with: statistics, inlined relations of tables whose
// definitions stay, and name mappings, which clients remember, of tables that stay.
std::vector<RowEdit> EditsOfWhole(std::span<const RowEdit> commit);

// Those of the content of one table, or of all that the commit did not drop.
std::vector<RowEdit> EditsOfRows(std::span<const RowEdit> commit, std::optional<int64_t> table_id);

}  // namespace varve
