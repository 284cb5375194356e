#include "sql/syntax/parser_call.h"

#include <pg_query.h>

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <exception>
#include <span>

#include "absl/cleanup/cleanup.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {
namespace {

// Makes the tree that packing and unpacking would.
class TreeCopier {
 public:
  explicit TreeCopier(Arena* memory) : memory_(*memory) {}

  // Null before Take, and if that has failed.
  const PgQuery__ParseResult* tree() const { return tree_; }

  // It is called from C.
  void Take(const PgQuery__ParseResult& original) noexcept {
    try {
      const ProtobufCMessage* const copy = CopyOf(original.base);
      if (is_complete_) tree_ = reinterpret_cast<const PgQuery__ParseResult*>(copy);
    } catch (const std::exception&) {
      is_complete_ = false;
    }
  }

 private:
  template <typename T>
  T* Duplicate(const T* original, size_t bytes) {
    return static_cast<T*>(
        std::memcpy(memory_.Allocate(bytes), static_cast<const void*>(original), bytes));
  }

  ProtobufCMessage* CopyOf(const ProtobufCMessage& original) {
    ProtobufCMessage* const copy = Duplicate(&original, original.descriptor->sizeof_message);
    ForEachField(original, [&](const ProtobufCFieldDescriptor& field) { Detach(field, copy); });
    return copy;
  }

  // Replaces what the field points to by a copy.
  void Detach(const ProtobufCFieldDescriptor& field, ProtobufCMessage* message) {
    void* const place = reinterpret_cast<char*>(message) + field.offset;
    if (field.label == PROTOBUF_C_LABEL_REPEATED) {
      const auto count = FieldAt<size_t>(*message, field.quantifier_offset);
      if (count > 0 && field.type != PROTOBUF_C_TYPE_MESSAGE) {
        is_complete_ = false;
        return;
      }
      auto& items = *static_cast<ProtobufCMessage***>(place);
      items = count == 0 ? nullptr : Duplicate(items, count * sizeof(void*));
      for (ProtobufCMessage*& item : std::span(items, count)) item = CopyOf(*item);
    } else if (field.type == PROTOBUF_C_TYPE_MESSAGE) {
      auto& child = *static_cast<ProtobufCMessage**>(place);
      if (child != nullptr) child = CopyOf(*child);
    } else if (field.type == PROTOBUF_C_TYPE_STRING) {
      auto& text = *static_cast<const char**>(place);
      text = text == nullptr || *text == '\0' ? static_cast<const char*>(field.default_value)
                                              : Duplicate(text, std::strlen(text) + 1);
    } else if (field.type == PROTOBUF_C_TYPE_BYTES) {
      is_complete_ = false;
    }
  }

  Arena& memory_;
  const PgQuery__ParseResult* tree_ = nullptr;
  bool is_complete_ = true;
};

// Set while CallParser is in the library.
thread_local TreeCopier* active_copier = nullptr;

bool HasCopiedTree() {
  return active_copier != nullptr && active_copier->tree() != nullptr;
}

}  // namespace

ParserOutcome CallParser(const std::string& text, Arena* memory, TreeTransfer preferred) {
  assert(memory != nullptr && active_copier == nullptr);
  TreeCopier copier(memory);
  if (preferred == TreeTransfer::kCopy) active_copier = &copier;
  const PgQueryProtobufParseResult result = pg_query_parse_protobuf(text.c_str());
  active_copier = nullptr;
  const absl::Cleanup free_result = [&] { pg_query_free_protobuf_parse_result(result); };
  if (result.error != nullptr) {
    return {.error = {{.message = result.error->message, .position = result.error->cursorpos}}};
  }
  if (copier.tree() != nullptr) return {.tree = copier.tree()};
  ProtobufCAllocator allocator = AllocatorOf(memory);
  const auto* const bytes = reinterpret_cast<const uint8_t*>(result.parse_tree.data);
  return {.tree = pg_query__parse_result__unpack(&allocator, result.parse_tree.len, bytes),
          .transfer = TreeTransfer::kSerialize};
}

}  // namespace varve::sql

// Weak, so that a static libpg_query keeps its own. Outside CallParser they do as those do.

[[gnu::weak]] size_t pg_query__parse_result__get_packed_size(const PgQuery__ParseResult* message) {
  if (varve::sql::active_copier != nullptr) varve::sql::active_copier->Take(*message);
  return varve::sql::HasCopiedTree() ? 0 : protobuf_c_message_get_packed_size(&message->base);
}

[[gnu::weak]] size_t pg_query__parse_result__pack(const PgQuery__ParseResult* message,
                                                  uint8_t* out) {
  return varve::sql::HasCopiedTree() ? 0 : protobuf_c_message_pack(&message->base, out);
}
