#include "lake/nested_spelling.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace varve {
namespace {

class StructRespeller {
 public:
  explicit StructRespeller(std::string_view text, bool is_inserted = false)
      : rest_(text), is_inserted_(is_inserted) {}

  // nullopt: the text is not certain to consist of SQL constants.
  std::optional<std::string> Run() && {
    while (!rest_.empty()) {
      if (!TakeToken()) return std::nullopt;
    }
    return is_sql_ ? std::optional(std::move(text_)) : std::nullopt;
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
      is_sql_ = true;
      if (!TakeSqlString() || !Skip(" AS ")) return false;
      rest_.remove_prefix(std::min(rest_.find(')'), rest_.size()));
      return Skip(")");
    }
    if (rest_.starts_with('\'')) return TakeSqlString();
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
        is_sql_ = true;
        text_.append("\\'");
      } else if (Skip("'")) {
        text_.push_back('\'');
        return rest_.find_first_of(":,} ") == 0;
      } else {
        if (rest_.starts_with('\\')) {
          is_sql_ |= is_inserted_;
          text_.push_back('\\');
        }
        Copy();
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
  const bool is_inserted_;
  std::string text_;
  bool is_sql_ = false;
};

constexpr std::string_view kOpening = "[{(";
constexpr std::string_view kClosing = "]})";
constexpr size_t kMostLevels = 100;  // bounds the work for a text that is no nested value

// The cast finds the end of an inner value by its brackets, also those inside strings. Where it
// believes to be past that end, it removes quotes.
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

std::optional<std::string> RespellStruct(std::string_view text, bool is_inserted) {
  return text.starts_with("{'") ? StructRespeller(text, is_inserted).Run() : std::nullopt;
}

std::string_view WhyCastMisreads(std::string_view text) {
  std::vector<BracketCounter> inner_values;  // that are open
  char quote = 0;
  bool is_escaped = false;
  for (size_t i = 1; i < text.size() && inner_values.size() < kMostLevels; ++i) {
    const char next = text[i];
    if (quote == 0 && text.substr(i).starts_with("CONCAT("))
      return "a string in it has a NUL character";
    if (quote == 0 && (next == '[' || next == '{')) inner_values.emplace_back();
    if (!std::ranges::all_of(inner_values, [&](auto& value) { return value.Take(next); })) {
      return "a string in it has an unmatched closing bracket";
    }
    if (quote != 0) {
      if (!is_escaped && next == quote) quote = 0;
      is_escaped = !is_escaped && next == '\\';
    } else if (next == '\'' || next == '"') {
      quote = next;
    } else if ((next == ']' || next == '}') && !inner_values.empty()) {
      inner_values.pop_back();
    }
  }
  return "";
}

}  // namespace varve
