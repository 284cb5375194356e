// Goes over a syntax tree by what protobuf-c says of its types.
//
// Thread-safety: free functions.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include "absl/functional/function_ref.h"

namespace varve::sql {

// Visits `message` and, where `visit` returns true, the messages in it.
void WalkMessages(const ProtobufCMessage& message,
                  absl::FunctionRef<bool(const ProtobufCMessage&)> visit);

}  // namespace varve::sql
