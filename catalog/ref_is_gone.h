// The error for whoever goes on using a ref that has been merged or dropped.
//
// Thread-safety: a pure function.
#pragma once

#include "absl/status/status.h"
#include "base/strings.h"
#include "catalog/ref_set.h"

namespace varve {

// DuckDB must not retry after this, so it has none of the words that make it.
inline absl::Status RefIsGone(const Ref& ref) {
  return absl::FailedPreconditionError(StrCat(
      "the ", ref.kind(), " of this connection was replaced, merged or dropped; attach again"));
}

}  // namespace varve
