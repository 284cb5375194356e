// What the readers of SQL declarations share.
//
// Thread-safety: none. Ownership: a cursor borrows its tokens.
#pragma once

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/sql_lexer.h"

namespace varve {

// The words that end a column's type.
inline constexpr std::array<std::string_view, 11> kConstraintWords = {
    "not",   "null",       "default", "primary",   "unique", "references",
    "check", "constraint", "collate", "generated", "as"};

// The words that begin a table constraint where a column could stand.
inline constexpr std::array<std::string_view, 6> kTableConstraintWords = {
    "constraint", "primary", "unique", "check", "foreign", "exclude"};

template <size_t N>
bool IsAnyOf(const SqlToken& token, const std::array<std::string_view, N>& words) {
  return std::any_of(words.begin(), words.end(),
                     [&](std::string_view word) { return token.IsWord(word); });
}

// A walk over the tokens of one statement.
class SqlCursor {
 public:
  explicit SqlCursor(std::span<const SqlToken> tokens) : tokens_(tokens) {}

  bool done() const { return next_ >= tokens_.size(); }
  const SqlToken* Peek() const { return done() ? nullptr : &tokens_[next_]; }
  std::span<const SqlToken> rest() const { return tokens_.subspan(next_); }
  const SqlToken& Take() { return tokens_[next_++]; }

  bool TakeWord(std::string_view word) {
    if (done() || !tokens_[next_].IsWord(word)) {
      return false;
    }
    ++next_;
    return true;
  }
  bool TakeSymbol(char symbol) {
    if (done() || !tokens_[next_].IsSymbol(symbol)) {
      return false;
    }
    ++next_;
    return true;
  }
  // name or schema.name (or database.schema.name): the last part. Empty when no name stands here.
  std::string TakeQualifiedName() {
    std::string name;
    while (!done() && tokens_[next_].IsName()) {
      name = Take().text;
      if (!TakeSymbol('.')) {
        break;
      }
    }
    return name;
  }
  // ( name, name, … ) after PRIMARY KEY.
  std::vector<std::string> TakeNameList() {
    std::vector<std::string> names;
    if (!TakeSymbol('(')) {
      return names;
    }
    while (!done() && !TakeSymbol(')')) {
      const SqlToken& token = Take();
      if (token.IsName() && !token.IsWord("asc") && !token.IsWord("desc")) {
        names.push_back(token.text);
      }
    }
    return names;
  }
  // The tokens up to the comma or the closing parenthesis of this nesting, which stay.
  std::span<const SqlToken> TakeElement() {
    const size_t begin = next_;
    for (int depth = 0; !done(); ++next_) {
      const SqlToken& token = tokens_[next_];
      if (depth == 0 && (token.IsSymbol(',') || token.IsSymbol(')'))) {
        break;
      }
      depth += token.IsSymbol('(') ? 1 : token.IsSymbol(')') ? -1 : 0;
    }
    return tokens_.subspan(begin, next_ - begin);
  }

 private:
  std::span<const SqlToken> tokens_;
  size_t next_ = 0;
};

}  // namespace varve
