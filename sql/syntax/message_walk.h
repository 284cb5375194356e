// Goes over a syntax tree by what protobuf-c says of its types.
//
// Thread-safety: free functions.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <cstdint>
#include <span>

#include "absl/functional/function_ref.h"

namespace varve::sql {

template <typename T>
const T& FieldAt(const ProtobufCMessage& message, unsigned offset) {
  return *reinterpret_cast<const T*>(reinterpret_cast<const char*>(&message) + offset);
}

// Visits the descriptors of the message's fields; of a union only the one that it holds.
template <typename Visit>
void ForEachField(const ProtobufCMessage& message, const Visit& visit) {
  const ProtobufCMessageDescriptor& type = *message.descriptor;
  if (&type == &pg_query__node__descriptor) {
    // Its hundreds of fields are one union of pointers, so the first stands for all.
    if (FieldAt<const void*>(message, type.fields->offset) != nullptr) visit(*type.fields);
    return;
  }
  for (const ProtobufCFieldDescriptor& field : std::span(type.fields, type.n_fields)) {
    if ((field.flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
        FieldAt<uint32_t>(message, field.quantifier_offset) == field.id) {
      visit(field);
    }
  }
}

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
