// The ways in which the text of an inlined list, struct or map can differ from what DuckDB's cast
// reads back, and how such a text is put right.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace varve {

// DuckDB 1.5 writes the fields of a struct as SQL constants. But its cast from text knows neither
// casts nor doubled quotes, and it drops a backslash. This returns the text that the cast needs:
//
//   sent by 1.5.5   {'day': CAST('2020-01-01' AS VARCHAR), 'name': 'O''Neil'}
//   sent by 1.5.2   {'day': '2020-01-01'::VARCHAR, 'name': 'O''Neil'}
//   result          {'day': '2020-01-01', 'name': 'O\'Neil'}
//
// A doubled backslash proves nothing: 'a\\b' has two of them if 1.5 wrote it, and one if 2.0 did.
// `is_from_duckdb_1` says that 1.5 has just sent the text. Without it, a text is respelled only if
// the cast cannot have printed it. The result is nullopt if the text is to stay as it is.
std::optional<std::string> RespellStruct(std::string_view text, bool is_from_duckdb_1);

// Varve 0.5 took every struct for one of DuckDB 1.5, and so doubled the backslashes that DuckDB 2.0
// had escaped already. This returns the text before that, or nullopt if no doubling leads to
// `text`. A right text can look the same, so the caller must know that this one is wrong.
std::optional<std::string> UndoDoubledBackslashes(std::string_view text);

// Returns whether DuckDB 1.5 has written a string with a NUL character as a call of CONCAT.
bool HasConcatenatedString(std::string_view text);

// Returns whether the cast of DuckDB 1.5 would misread the text, because a string at least two
// levels deep has an unmatched closing bracket. No other spelling helps. DuckDB 2.0 reads it right.
bool HasBracketThatDuckDb1Misreads(std::string_view text);

}  // namespace varve
