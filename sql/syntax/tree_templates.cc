#include "sql/syntax/tree_templates.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/strings.h"
#include "sql/syntax/message_walk.h"

namespace varve::sql {
namespace {

constexpr size_t kDigitsOfAnyInteger = 9;  // ten may be too many for an Integer node
constexpr size_t kDigitsOfNoInteger = 11;
constexpr size_t kLongestWholeName = 62;  // the parser may have cut a longer one

bool IsDigitChar(char c) {
  return c >= '0' && c <= '9';
}

// Whether it stands for itself in a string constant.
bool IsPlainChar(char c) {
  return c >= ' ' && c <= '~' && c != '\'' && c != '\\';
}

// The text without what usually varies. It only selects a template, which then checks the text.
std::string OutlineOf(std::string_view text) {
  std::string outline(text);
  bool is_in_string = false;
  for (char& c : outline) {
    if (c == '\'') {
      is_in_string = !is_in_string;
    } else if (is_in_string || IsDigitChar(c)) {
      c = '0';
    }
  }
  return outline;
}

// Other statements turn constants and names into more than one node.
bool IsAboutRows(const PgQuery__RawStmt* statement) {
  switch (statement->stmt->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
    case PG_QUERY__NODE__NODE_INSERT_STMT:
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
    case PG_QUERY__NODE__NODE_DELETE_STMT:
    case PG_QUERY__NODE__NODE_COPY_STMT:
    case PG_QUERY__NODE__NODE_TRANSACTION_STMT: return true;
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT: {  // DuckDB starts a commit with one
      const PgQuery__VariableSetStmt& set = *statement->stmt->variable_set_stmt;
      return set.kind == PG_QUERY__VARIABLE_SET_KIND__VAR_SET_VALUE && set.n_args == 1 &&
             set.args[0]->node_case == PG_QUERY__NODE__NODE_A_CONST;
    }
    default: return false;
  }
}

template <typename T>
T LoadAt(const void* base, size_t offset) {
  T value;
  std::memcpy(static_cast<void*>(&value), static_cast<const char*>(base) + offset, sizeof(T));
  return value;
}

template <typename T>
void StoreAt(char* base, size_t offset, T value) {
  std::memcpy(base + offset, &value, sizeof(T));
}

}  // namespace

class TreeTemplates::Template {
 public:
  Template(std::string_view text, const PgQuery__ParseResult& tree)
      : text_(text), freedom_(text.size(), Freedom::kNone) {
    AddMessage(tree.base);
    image_.shrink_to_fit();
  }

  size_t bytes() const {
    return image_.size() + 2 * text_.size() + pointers_.size() * sizeof(size_t) +
           slots_.size() * sizeof(Slot);
  }

  // Requires: the text has the template's length.
  bool Matches(std::string_view text) const {
    for (size_t i = 0; i < text.size(); ++i) {
      if (text[i] != text_[i] && !(freedom_[i] == Freedom::kDigit && IsDigitChar(text[i])) &&
          !(freedom_[i] == Freedom::kPlain && IsPlainChar(text[i]))) {
        return false;
      }
    }
    return true;
  }

  PgQuery__ParseResult* Instantiate(std::string_view text, std::vector<char>* memory) const {
    *memory = image_;
    char* const base = memory->data();
    for (const size_t pointer : pointers_) {
      StoreAt(base, pointer, base + LoadAt<size_t>(base, pointer));
    }
    for (const Slot& slot : slots_) {
      const std::string_view value = text.substr(slot.begin, slot.size);
      if (slot.is_integer) {
        StoreAt(base, slot.target, ParseNumber<int32_t>(value).value_or(0));
      } else {
        std::ranges::copy(value, base + slot.target);
      }
    }
    return reinterpret_cast<PgQuery__ParseResult*>(base);
  }

 private:
  // What may stand in the place of a byte of the text.
  enum class Freedom : uint8_t { kNone, kDigit, kPlain };
  // A part of the text, and where the image has its value.
  struct Slot {
    size_t begin = 0;
    size_t size = 0;
    size_t target = 0;
    bool is_integer = false;
  };

  // --- Copying. Each function returns the offset of the copy in the image. ---

  size_t AddBytes(const void* bytes, size_t size) {
    const size_t offset = (image_.size() + alignof(void*) - 1) / alignof(void*) * alignof(void*);
    image_.resize(offset + size);
    std::memcpy(image_.data() + offset, bytes, size);
    return offset;
  }

  size_t AddMessage(const ProtobufCMessage& message) {
    const ProtobufCMessageDescriptor& type = *message.descriptor;
    const size_t offset = AddBytes(&message, type.sizeof_message);
    ForEachField(message,
                 [&](const ProtobufCFieldDescriptor& field) { AddField(message, field, offset); });
    if (&type == &pg_query__a__const__descriptor) {
      NoteConstant(reinterpret_cast<const PgQuery__AConst&>(message), offset);
    } else if (&type == &pg_query__range_var__descriptor) {
      NoteTable(reinterpret_cast<const PgQuery__RangeVar&>(message), offset);
    }
    return offset;
  }

  size_t AddMessages(std::span<const ProtobufCMessage* const> messages) {
    const size_t offset =
        AddBytes(static_cast<const void*>(messages.data()), messages.size_bytes());
    for (size_t i = 0; i < messages.size(); ++i) {
      Link(offset + i * sizeof(void*), AddMessage(*messages[i]));
    }
    return offset;
  }

  // Copies what the field points to. `copy`: the offset of the message.
  void AddField(const ProtobufCMessage& message, const ProtobufCFieldDescriptor& field,
                size_t copy) {
    const size_t pointer = copy + field.offset;
    if (field.label == PROTOBUF_C_LABEL_REPEATED) {
      const auto count = LoadAt<size_t>(&message, field.quantifier_offset);
      if (count == 0) return;
      assert(field.type == PROTOBUF_C_TYPE_MESSAGE);  // other lists are the analyzer's
      Link(pointer,
           AddMessages({LoadAt<const ProtobufCMessage* const*>(&message, field.offset), count}));
    } else if (field.type == PROTOBUF_C_TYPE_MESSAGE) {
      const auto* const child =
          static_cast<const ProtobufCMessage*>(LoadAt<const void*>(&message, field.offset));
      if (child != nullptr) Link(pointer, AddMessage(*child));
    } else if (field.type == PROTOBUF_C_TYPE_STRING) {
      const auto* const text = LoadAt<const char*>(&message, field.offset);
      if (text != field.default_value) Link(pointer, AddBytes(text, std::strlen(text) + 1));
    }
  }

  void Link(size_t pointer, size_t target) {
    StoreAt(image_.data(), pointer, target);
    pointers_.push_back(pointer);
  }
  size_t Follow(size_t pointer) const { return LoadAt<size_t>(image_.data(), pointer); }

  // --- Slots. A value gets one only if the text spells exactly it at the node's location. ---

  bool HasAt(size_t place, std::string_view part) const {
    return place <= text_.size() && std::string_view(text_).substr(place).starts_with(part);
  }

  // The digits of the slot may change, except for those among its first `fixed` bytes.
  void AddDigits(const Slot& slot, size_t fixed = 0) {
    for (size_t i = slot.begin + fixed; i < slot.begin + slot.size; ++i) {
      if (IsDigitChar(text_[i])) freedom_[i] = Freedom::kDigit;
    }
    slots_.push_back(slot);
  }

  void NoteConstant(const PgQuery__AConst& constant, size_t copy) {
    if (constant.location < 0 || constant.val_case == PG_QUERY__A__CONST__VAL__NOT_SET) return;
    const auto begin = static_cast<size_t>(constant.location);
    const size_t value = Follow(copy + offsetof(PgQuery__AConst, ival));  // of a union
    if (constant.val_case == PG_QUERY__A__CONST__VAL_IVAL) {
      NoteInteger(StrCat(constant.ival->ival), begin, value);
    } else if (constant.val_case == PG_QUERY__A__CONST__VAL_FVAL) {
      NoteFloat(constant.fval->fval, begin, value);
    } else if (constant.val_case == PG_QUERY__A__CONST__VAL_SVAL) {
      NoteString(constant.sval->sval, begin, value);
    }
  }

  void NoteInteger(std::string_view number, size_t begin, size_t copy) {
    const size_t digits = number.size() - (number.starts_with('-') ? 1 : 0);
    if (digits > kDigitsOfAnyInteger || !HasAt(begin, number) ||
        IsDigitChar(text_[begin + number.size()])) {
      return;
    }
    AddDigits({.begin = begin,
               .size = number.size(),
               .target = copy + offsetof(PgQuery__Integer, ival),
               .is_integer = true});
  }

  void NoteFloat(std::string_view number, size_t begin, size_t copy) {
    if (number.empty() || !HasAt(begin, number)) return;
    // Without a point it is a Float only by its size, which its first digit preserves.
    size_t fixed = 0;
    if (number.find('.') == std::string_view::npos) {
      const size_t first = number.find_first_not_of("-0");
      if (first == std::string_view::npos || number.size() - first < kDigitsOfNoInteger) return;
      fixed = first + 1;
    }
    AddDigits({.begin = begin,
               .size = number.size(),
               .target = Follow(copy + offsetof(PgQuery__Float, fval))},
              fixed);
  }

  void NoteString(std::string_view value, size_t quote, size_t copy) {
    if (value.empty() || !std::ranges::all_of(value, IsPlainChar) ||
        !HasAt(quote, StrCat("'", value, "'"))) {
      return;
    }
    std::ranges::fill(std::span(freedom_).subspan(quote + 1, value.size()), Freedom::kPlain);
    slots_.push_back({.begin = quote + 1,
                      .size = value.size(),
                      .target = Follow(copy + offsetof(PgQuery__String, sval))});
  }

  // No keyword has a digit, so other digits leave a name a name.
  void NoteTable(const PgQuery__RangeVar& table, size_t copy) {
    const std::string_view schema = table.schemaname;
    const std::string_view name = table.relname;
    if (table.location < 0 || *table.catalogname != '\0' || name.size() > kLongestWholeName ||
        !std::ranges::any_of(name, IsDigitChar)) {
      return;
    }
    auto begin = static_cast<size_t>(table.location);
    if (!schema.empty()) {
      const std::string qualifier =
          HasAt(begin, "\"") ? StrCat("\"", schema, "\".") : StrCat(schema, ".");
      if (!HasAt(begin, qualifier)) return;
      begin += qualifier.size();
    }
    if (HasAt(begin, "\"")) ++begin;
    const auto is_of_word = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
    if (!std::ranges::all_of(name, is_of_word) || !HasAt(begin, name)) return;
    AddDigits({.begin = begin,
               .size = name.size(),
               .target = Follow(copy + offsetof(PgQuery__RangeVar, relname))});
  }

  std::string text_;
  std::vector<Freedom> freedom_;  // for each byte of the text
  std::vector<char> image_;       // the root first; its pointers are offsets
  std::vector<size_t> pointers_;  // where the image has them
  std::vector<Slot> slots_;
};

PgQuery__ParseResult* TreeTemplates::Instantiate(std::string_view text,
                                                 std::vector<char>* memory) const {
  if (text.size() > kLongestText) return nullptr;
  const std::string outline = OutlineOf(text);
  std::shared_ptr<const Template> kept;
  {
    const std::lock_guard lock(mutex_);
    const auto found = by_outline_.find(outline);
    if (found == by_outline_.end()) return nullptr;
    kept = found->second;
  }
  return kept->Matches(text) ? kept->Instantiate(text, memory) : nullptr;
}

void TreeTemplates::Keep(std::string_view text, const PgQuery__ParseResult& tree) {
  if (text.size() > kLongestText ||
      !std::ranges::all_of(std::span(tree.stmts, tree.n_stmts), IsAboutRows)) {
    return;
  }
  auto made = std::make_shared<const Template>(text, tree);
  std::string outline = OutlineOf(text);
  const std::lock_guard lock(mutex_);
  if (bytes_ + made->bytes() + outline.size() > kMostBytes) {
    by_outline_.clear();
    bytes_ = 0;
  }
  std::shared_ptr<const Template>& kept = by_outline_[std::move(outline)];
  if (kept != nullptr) bytes_ -= kept->bytes() + text.size();
  bytes_ += made->bytes() + text.size();
  kept = std::move(made);
}

}  // namespace varve::sql
