#include "sql/values/record_text.h"

#include <string_view>

namespace varve::sql {

std::string RecordText(std::span<const Datum> fields) {
  std::string text = "(";
  for (const Datum& field : fields) {
    if (&field != fields.data()) text.push_back(',');
    if (field.is_null()) continue;
    const std::string_view value = field.bytes();
    const bool is_quoted =
        value.empty() || value.find_first_of("\"\\(), \t\n\r\v\f") != std::string_view::npos;
    if (is_quoted) text.push_back('"');
    for (const char c : value) text.append(c == '"' || c == '\\' ? 2 : 1, c);
    if (is_quoted) text.push_back('"');
  }
  return text + ")";
}

}  // namespace varve::sql
