#include "sql/syntax/message_walk.h"

#include <cstddef>

namespace varve::sql {

void WalkMessages(const ProtobufCMessage& message,
                  absl::FunctionRef<bool(const ProtobufCMessage&)> visit) {
  if (!visit(message)) return;
  ForEachField(message, [&](const ProtobufCFieldDescriptor& field) {
    if (field.type != PROTOBUF_C_TYPE_MESSAGE) return;
    if (field.label == PROTOBUF_C_LABEL_REPEATED) {
      const auto count = FieldAt<size_t>(message, field.quantifier_offset);
      const auto* const items = FieldAt<const ProtobufCMessage* const*>(message, field.offset);
      for (size_t i = 0; i < count; ++i) WalkMessages(*items[i], visit);
    } else if (const auto* const item = FieldAt<const ProtobufCMessage*>(message, field.offset)) {
      WalkMessages(*item, visit);
    }
  });
}

}  // namespace varve::sql
