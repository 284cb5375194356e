#include "lake/codec/nested_spelling.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace varve {
namespace {

class StructRespeller {
 public:
  // What becomes of a backslash in a string that is directly in a struct.
  enum class Backslashes : uint8_t { kDouble, kHalve };

  explicit StructRespeller(std::string_view text, Backslashes backslashes = Backslashes::kDouble)
      : rest_(text), backslashes_(backslashes) {}

  // Returns nullopt if the text does not consist of SQL constants.
  std::optional<std::string> Run() && {
    while (!rest_.empty()) {
      if (!TakeToken()) return std::nullopt;
    }
    return std::move(text_);
  }

 private:
  bool Skip(std::string_view token) {
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  void Copy() {
    text_.push_back(rest_.front());
    rest_.remove_prefix(1);
  }

  bool TakeToken() {
    if (Skip("CAST(")) {
      if (!TakeSqlString() || !Skip(" AS ")) return false;
      rest_.remove_prefix(std::min(rest_.find(')'), rest_.size()));
      return Skip(")");
    }
    if (rest_.starts_with('\'')) {
      if (!TakeSqlString()) return false;
      if (Skip("::")) rest_.remove_prefix(std::min(rest_.find_first_of(",}"), rest_.size()));
      return true;
    }
    if (rest_.starts_with('[') || (rest_.starts_with('{') && !StartsStruct())) {
      return CopyListOrMap();
    }
    Copy();
    return true;
  }

  // A struct has ": " after its first name, and a map "=" after its first key.
  bool StartsStruct() const {
    StructRespeller ahead(rest_.substr(1));
    return ahead.TakeSqlString() && ahead.Skip(": ");
  }

  bool TakeSqlString() {
    if (!Skip("'")) return false;
    text_.push_back('\'');
    while (!rest_.empty()) {
      if (Skip("''")) {
        text_.append("\\'");
      } else if (Skip("'")) {
        text_.push_back('\'');
        return rest_.find_first_of(":,} ") == 0;
      } else if (!Skip("\\")) {
        Copy();
      } else if (backslashes_ == Backslashes::kDouble) {
        text_.append("\\\\");
      } else {
        text_.push_back('\\');
        if (!Skip("\\")) return false;
      }
    }
    return false;
  }

  // These are written as the cast reads them, with all that they hold.
  bool CopyListOrMap() {
    int depth = 0;
    bool is_quoted = false;
    while (!rest_.empty()) {
      const char next = rest_.front();
      Copy();
      if (is_quoted && next == '\\' && !rest_.empty()) Copy();
      if (next == '\'') is_quoted = !is_quoted;
      if (is_quoted) continue;
      if (next == '[' || next == '{') ++depth;
      if ((next == ']' || next == '}') && --depth == 0) return true;
    }
    return false;
  }

  std::string_view rest_;
  const Backslashes backslashes_;
  std::string text_;
};

// Follows the quotes of a text as the cast does, one character at a time.
class QuoteTracker {
 public:
  bool is_quoted() const { return quote_ != 0; }
  // Whether the next character follows a backslash between single quotes.
  bool escapes_next() const { return is_escaped_ && quote_ == '\''; }

  void Take(char next) {
    if (is_quoted()) {
      if (!is_escaped_ && next == quote_) quote_ = 0;
      is_escaped_ = !is_escaped_ && next == '\\';
    } else if (next == '\'' || next == '"') {
      quote_ = next;
    }
  }

 private:
  char quote_ = 0;
  bool is_escaped_ = false;
};

// The cast closes each string before a separator or a bracket, and quotes every parenthesis. SQL
// constants break that: '' opens a string after another, and CAST( or :: stands outside of one. It
// also puts a backslash only before a quote or another backslash, unlike the constant 'C:\new'.
bool CanBePrintedByCast(std::string_view text) {
  QuoteTracker quotes;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool was_quoted = quotes.is_quoted();
    if (quotes.escapes_next() && text[i] != '\\' && text[i] != '\'' && text[i] != '"') return false;
    quotes.Take(text[i]);
    if (quotes.is_quoted()) continue;
    const std::string_view after = text.substr(i + 1);
    if (was_quoted ? after.find_first_of(":,=]} \t\r\n") != 0 || after.starts_with("::")
                   : text[i] == '(') {
      return false;
    }
  }
  return !quotes.is_quoted();
}

constexpr std::string_view kOpening = "[{(";
constexpr std::string_view kClosing = "]})";
constexpr size_t kMostLevels = 100;  // bounds the work for a text that is no nested value

// The cast of DuckDB 1.5 finds the end of an inner value by its brackets, also those inside
// strings. Where it believes to be past that end, it removes quotes.
class BracketCounter {
 public:
  // false: the character would be removed.
  bool Take(char next) {
    if (!awaited_.empty() && next == awaited_.back()) {
      awaited_.pop_back();
    } else if (const size_t kind = kOpening.find(next); kind != std::string_view::npos) {
      awaited_.push_back(kClosing[kind]);
    }
    return !awaited_.empty() || (next != '\'' && next != '"');
  }

 private:
  std::string awaited_;
};

}  // namespace

std::optional<std::string> RespellStruct(std::string_view text, bool is_from_duckdb_1) {
  if (!text.starts_with("{'") || (!is_from_duckdb_1 && CanBePrintedByCast(text))) {
    return std::nullopt;
  }
  std::optional<std::string> respelled = StructRespeller(text).Run();
  return respelled == text ? std::nullopt : std::move(respelled);
}

std::optional<std::string> UndoDoubledBackslashes(std::string_view text) {
  if (!text.starts_with("{'")) return std::nullopt;
  std::optional<std::string> original =
      StructRespeller(text, StructRespeller::Backslashes::kHalve).Run();
  const bool leads_to_text = original.has_value() && CanBePrintedByCast(*original) &&
                             RespellStruct(*original, /*is_from_duckdb_1=*/true) == text;
  return leads_to_text ? std::move(original) : std::nullopt;
}

bool HasConcatenatedString(std::string_view text) {
  QuoteTracker quotes;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!quotes.is_quoted() && text.substr(i).starts_with("CONCAT(")) return true;
    quotes.Take(text[i]);
  }
  return false;
}

bool HasBracketThatDuckDb1Misreads(std::string_view text) {
  std::vector<BracketCounter> open_values;
  QuoteTracker quotes;
  for (size_t i = 1; i < text.size() && open_values.size() < kMostLevels; ++i) {
    const char next = text[i];
    quotes.Take(next);
    if (!quotes.is_quoted() && (next == '[' || next == '{')) open_values.emplace_back();
    if (!std::ranges::all_of(open_values, [&](auto& value) { return value.Take(next); })) {
      return true;
    }
    if (!quotes.is_quoted() && (next == ']' || next == '}') && !open_values.empty()) {
      open_values.pop_back();
    }
  }
  return false;
}

}  // namespace varve
