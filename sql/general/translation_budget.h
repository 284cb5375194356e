// Keeps the time of a translation and the length of its result proportional to the statement.
//
// A few constructs translate a node twice or write an operand twice. Nested in themselves, they
// would double the work at each level.
//
// Thread-safety: none; a budget serves one statement.
#pragma once

#include <cstddef>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"

namespace varve::sql {

class TranslationBudget {
 public:
  // Call before translating a node of the syntax tree. Errors: 54001, 57014.
  absl::Status Visit(const void* node);
  // Allows for input that is larger than a node.
  void AddLiteral(size_t bytes) { allowed_bytes_ += kBytesPerLiteralByte * bytes; }
  void AddColumns(size_t count) { allowed_bytes_ += kBytesPerNode * count; }
  // 54001 if `sql` is out of proportion to the input so far.
  absl::Status CheckLength(std::string_view sql) const;

 private:
  static constexpr size_t kBytesPerNode = 256;
  static constexpr size_t kBytesPerLiteralByte = 16;

  size_t visits_ = 0;
  size_t allowed_bytes_ = size_t{256} << 10;
  absl::flat_hash_set<const void*> visited_;
};

}  // namespace varve::sql
