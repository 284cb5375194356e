// SQL text as the tree that PostgreSQL's own grammar makes of it.
//
// The tree consists of libpg_query's structs (pg_query.pb-c.h), whose names and fields are those of
// PostgreSQL's parse nodes. Only sources of this room include them.
//
// Time travel is no PostgreSQL grammar: `FROM name AT (VERSION => 12)` and `AT (TIMESTAMP => …)`
// are cut out before parsing and found again by the place of the name.
//
// Thread-safety: a SyntaxTree is immutable. Ownership: it owns its nodes; rewritten trees live in a
// NodeArena and may point into it.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/arena.h"
#include "sql/syntax/long_values.h"

namespace varve::sql {

// What stands behind a table's name: AT (VERSION => …) or AT (TIMESTAMP => …).
struct AtClause {
  bool is_version = true;
  std::string value;  // the digits, or the text of the time
  // What is added to the time: "1 week", or taken away.
  struct Shift {
    bool is_back = false;
    std::string interval;
  };
  std::vector<Shift> shifts;
};

class SyntaxTree {
 public:
  // Errors: 42601 with the position and the word it stands at.
  static absl::StatusOr<std::shared_ptr<const SyntaxTree>> Parse(std::string_view text);
  // Of no text.
  static const std::shared_ptr<const SyntaxTree>& Empty();
  ~SyntaxTree();
  SyntaxTree(const SyntaxTree&) = delete;
  SyntaxTree& operator=(const SyntaxTree&) = delete;

  std::span<PgQuery__RawStmt* const> statements() const;
  // The text of one statement, as it was written but for rows that were cut out.
  std::string_view TextOf(const PgQuery__RawStmt& statement) const;
  // nullptr: none behind this name.
  const AtClause* AtOf(const PgQuery__RangeVar& table) const;
  // 42601: one belongs to no table. Parse accepts that, since a stored view may have it.
  absl::Status CheckAtClauses() const;
  // Rows of an INSERT that follow those of its VALUES list (long_values.h); empty: none.
  std::string_view CutRowsOf(const PgQuery__InsertStmt& insert) const;
  // A location of a node as clients count it: in characters, from 1.
  int32_t PositionOf(int32_t location) const;

 private:
  SyntaxTree() = default;
  std::string text_;
  std::string shortened_;  // text_ without what was cut; empty: nothing was
  std::vector<CutValues> cuts_;
  absl::flat_hash_map<int32_t, AtClause> at_;  // by the location of the name
  int32_t stray_at_ = -1;
  PgQuery__ParseResult* root_ = nullptr;
};

// Memory for nodes that are made or changed, and texts in them; they go with the arena.
class NodeArena {
 public:
  // A node as its init function leaves it: Make(pg_query__select_stmt__init).
  template <typename Message>
  Message* Make(void (*init)(Message*)) {
    auto* message = new (Allocate(sizeof(Message))) Message;
    init(message);
    return message;
  }
  // A copy of one node alone, which points to the same children.
  template <typename Message>
  Message* Copy(const Message& message) {
    return new (Allocate(sizeof(Message))) Message(message);
  }
  // The same for a message of any type.
  ProtobufCMessage* CopyMessage(const ProtobufCMessage& message);
  char* Text(std::string_view text);
  PgQuery__Node** List(std::span<PgQuery__Node* const> nodes);

 private:
  void* Allocate(size_t size);

  std::optional<Arena> arena_;  // made on first use: most statements change no node
};

// Every table name in a node, those of its subqueries and of WITH among them.
std::vector<const PgQuery__RangeVar*> TableNamesIn(const PgQuery__Node& node);

// For unpacking a tree that lives as long as `memory`.
ProtobufCAllocator AllocatorOf(Arena* memory);

// The expression of a column, parsed.
struct DefaultExpression {
  std::shared_ptr<const SyntaxTree> tree;  // of SELECT expression; null: there is none
  PgQuery__Node* node = nullptr;           // in the tree
  static absl::StatusOr<DefaultExpression> Parse(std::string_view text);
};

}  // namespace varve::sql
