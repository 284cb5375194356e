// Parse trees that are kept for texts which differ only in their constants.
//
// A client sends the same few statements with ever new ids, and a copy takes far less time than
// parsing. A template is a tree in one block of memory, with the places in its text that may
// change: numbers, plain strings, and digits in the names of tables.
// Only texts of the same length match, so that every location in the tree stays right. The copy
// equals the tree that the parser would make.
//
// Thread-safety: any thread. Memory: at most kMostBytes; all templates go when it is full.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace varve::sql {

class TreeTemplates {
 public:
  static constexpr size_t kMostBytes = size_t{8} << 20;
  static constexpr size_t kLongestText = 16'384;

  // The tree of the text, which lies in `memory`; nullptr: no template matches.
  PgQuery__ParseResult* Instantiate(std::string_view text, std::vector<char>* memory) const;
  // Makes a template of the text's tree if it has only queries, changes of rows and plain SETs.
  void Keep(std::string_view text, const PgQuery__ParseResult& tree);

 private:
  class Template;

  mutable std::mutex mutex_;  // of what follows
  absl::flat_hash_map<std::string, std::shared_ptr<const Template>> by_outline_;
  size_t bytes_ = 0;
};

}  // namespace varve::sql
