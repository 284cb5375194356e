// Calls libpg_query, and takes its tree without serializing it.
//
// The library builds the structs that we use, packs them, and frees them. Packing and unpacking
// take several times as long as parsing, since protobuf-c visits each of a node's hundreds of
// possible fields. So this file interposes the two functions by which the shared library packs a
// tree, and copies it there. A library that is linked so as to call its own still works, slower.
//
// Thread-safety: any thread. Ownership: the tree lies in the caller's arena.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/arena.h"

namespace varve::sql {

enum class TreeTransfer : uint8_t { kCopy, kSerialize };

struct ParserOutcome {
  struct Error {
    std::string message;
    int position = 0;  // in characters, from 1; 0: nowhere
  };
  std::optional<Error> error;
  const PgQuery__ParseResult* tree = nullptr;  // null without an error: memory has run out
  TreeTransfer transfer = TreeTransfer::kCopy;
};

ParserOutcome CallParser(const std::string& text, Arena* memory,
                         TreeTransfer preferred = TreeTransfer::kCopy);

}  // namespace varve::sql
