// Recognizes the bytes in which DuckLake 1.1 inlines a variant. They are the metadata and the value
// of Parquet's variant encoding, one after the other. The integer 42 is:
//
//   01 00 00         the metadata: version 1, a dictionary of no names, and its one offset
//   14 2A 00 00 00   the value: the type INT32, and its four bytes
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text.h"

namespace varve {

// Returns whether the bytes are well-formed metadata with a value behind it. The value itself is
// not examined. No text passes, because the first offset of the metadata consists of NUL bytes.
bool IsEncodedVariant(std::string_view bytes);

// Returns the bytes that the text of a blob stands for, or nullopt if it is malformed.
std::optional<std::string> BytesOfBlobText(std::string_view text, BlobText form);

// Returns a text that DuckDB casts to a blob of these bytes. Every byte is written as \xNN.
std::string EscapedBlobText(std::string_view bytes);

}  // namespace varve
