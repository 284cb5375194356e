// Values of text types: their encoding, and the length that a column allows.
//
// Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// text, varchar, character, name, "char", unknown and cstring.
bool IsCharacterType(Oid type);

// Errors: 22021, where a text is no UTF-8 or has a zero byte.
absl::Status CheckEncoding(std::string_view text);

void AppendUtf8(uint32_t character, std::string* out);

enum class TooLong : uint8_t { kError, kCut };

// Makes a text one of the type: character(n) is filled up with blanks, a name has 63 bytes at most.
// Of varchar(n) and character(n) blanks beyond n are dropped; anything else there is an error
// (22001) or cut. `text` points to what it did or into `scratch`.
absl::Status FitCharacters(const PgType& type, TooLong too_long, std::string* scratch,
                           std::string_view* text);

}  // namespace varve::sql
