// Long IN lists, whose nodes are made without the parser.
//
// DuckDB names the rows of a bulk change in lists of ids or ctids. To spare the parser these
// constants, all but the first two are blanked before parsing, which keeps every location, and
// added to the tree afterwards. The result is the tree of the whole text.
//
// Thread-safety: free functions. Ownership: a LongList borrows the text.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

struct LongList {
  int32_t location = 0;                   // of its first constant
  std::vector<std::string_view> blanked;  // small integers, and plain texts with their quotes
};

// Sets `blanked` to the text without such constants, unless the result is empty.
std::vector<LongList> BlankLongLists(std::string_view text, std::string* blanked);

// Completes the tree of the blanked text. false: one of the lists is no operand of IN, and the tree
// is of no use.
bool RestoreLongLists(std::string_view text, std::span<const LongList> lists,
                      PgQuery__ParseResult* tree, NodeArena* arena);

}  // namespace varve::sql
