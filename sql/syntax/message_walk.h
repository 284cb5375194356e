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

// Whether `test` holds for some message of the type in `message`, or for that itself.
template <typename Message, typename Test>
bool AnyMessage(const ProtobufCMessage& message, const ProtobufCMessageDescriptor& type,
                const Test& test) {
  bool is_found = false;
  WalkMessages(message, [&](const ProtobufCMessage& part) {
    is_found =
        is_found || (part.descriptor == &type && test(reinterpret_cast<const Message&>(part)));
    return !is_found;
  });
  return is_found;
}

}  // namespace varve::sql
