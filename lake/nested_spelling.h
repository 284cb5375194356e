// What DuckDB's cast from text makes of the text in which it inlines a list, struct or map.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace varve {

// DuckDB writes the fields of a struct as SQL constants, but its cast knows neither CAST nor
// doubled quotes, and drops a backslash:
//
//   sent     {'day': CAST('2020-01-01' AS VARCHAR), 'name': 'O''Neil'}
//   result   {'day': '2020-01-01', 'name': 'O\'Neil'}
//
// `is_inserted`: the text is no copy of a stored value, so a backslash stands for itself.
// nullopt: the text has none of these forms, and could be right as it is.
std::optional<std::string> RespellStruct(std::string_view text, bool is_inserted);

// Why the cast changes or fails on a string inside, however it is escaped. Empty: it does not.
std::string_view WhyCastMisreads(std::string_view text);

}  // namespace varve
