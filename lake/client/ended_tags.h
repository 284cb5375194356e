// Corrects the ends that DuckDB 1.5.2 gives to comments.
//
// When it replaces a comment, it sets the end of all earlier ones too, so from the third on a
// snapshot would show two. When it drops a view, it leaves the view's comment without an end.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

absl::Status CorrectEndsOfTags(RowTransaction* rows);

}  // namespace varve
