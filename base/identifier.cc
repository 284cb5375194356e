#include "base/identifier.h"

#include <cassert>

#include "base/strings.h"
#include "base/utf8.h"

namespace varve {

std::string_view TruncateIdentifier(std::string_view name, size_t max_bytes) {
  if (name.size() <= max_bytes) return name;
  while (max_bytes > 0 && IsUtf8Continuation(name[max_bytes])) --max_bytes;
  return name.substr(0, max_bytes);
}

std::string DerivedIdentifier(std::string_view table, std::string_view columns,
                              std::string_view label) {
  const std::string_view separator = columns.empty() ? "" : "_";
  const size_t fixed_bytes = separator.size() + 1 + label.size();
  assert(fixed_bytes < kMaxIdentifierBytes);
  size_t table_bytes = table.size();
  size_t column_bytes = columns.size();
  while (table_bytes + column_bytes + fixed_bytes > kMaxIdentifierBytes)
    --(table_bytes > column_bytes ? table_bytes : column_bytes);
  return StrCat(TruncateIdentifier(table, table_bytes), separator,
                TruncateIdentifier(columns, column_bytes), "_", label);
}

}  // namespace varve
