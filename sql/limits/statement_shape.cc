#include "sql/limits/statement_shape.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/limits/limits.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr uint64_t kTreeBytesPerToken = 256;
// A small limit on query memory must not make large commits fail.
constexpr uint64_t kLeastTreeMemory = uint64_t{1} << 30;
constexpr size_t kMaxQueries = 4 * kMaxSetOperations;
// Serializing the tree moves each byte once for every level above it.
constexpr uint64_t kMaxBytesTimesDepth = 10'000'000'000;
// At each /*, PostgreSQL's scanner reads all the operator characters that follow, and backs up.
constexpr size_t kMaxRescannedBytes = 10'000'000;

enum class Token : uint8_t {
  kOperand,
  kOperator,
  kBetween,
  kAnd,
  kSeparator,
  kComma,
  kDot,
  kJoin,
  kSetOperation,
  kQuery,
  kCase,
  kEndCase,
  kOpen,
  kSubscript,
  kClose,
  kSemicolon,
  kEndOfText,
};

// Packs a word of up to nine letters into a number, ignoring case.
constexpr uint64_t WordCode(std::string_view word) {
  uint64_t code = 0;
  for (const char c : word) {
    if ((c & 0x80) != 0) return 0;
    code = code << 7 | static_cast<uint64_t>(c | 0x20);
  }
  return code;
}

Token TokenOfWord(std::string_view word) {
  switch (word.size() <= 9 ? WordCode(word) : 0) {
    case WordCode("at"):
    case WordCode("collate"):
    case WordCode("ilike"):
    case WordCode("in"):
    case WordCode("is"):
    case WordCode("isnull"):
    case WordCode("like"):
    case WordCode("not"):
    case WordCode("notnull"):
    case WordCode("operator"):
    case WordCode("similar"): return Token::kOperator;
    case WordCode("between"): return Token::kBetween;
    case WordCode("and"): return Token::kAnd;
    case WordCode("or"):
    case WordCode("when"): return Token::kSeparator;
    case WordCode("join"):
    case WordCode("pivot"):
    case WordCode("unpivot"): return Token::kJoin;
    case WordCode("except"):
    case WordCode("intersect"):
    case WordCode("union"): return Token::kSetOperation;
    case WordCode("select"):
    case WordCode("table"):
    case WordCode("values"): return Token::kQuery;
    case WordCode("case"): return Token::kCase;
    case WordCode("end"): return Token::kEndCase;
    default: return Token::kOperand;
  }
}

// Must agree with PostgreSQL's scanner on where strings and comments end, or nesting could hide in
// them. SqlLexer does not (nested comments, continued strings), and it copies every token.
class ShapeScanner {
 public:
  explicit ShapeScanner(std::string_view text)
      : at_(text.data()), end_(text.data() + text.size()) {}

  size_t rescanned_bytes() const { return rescanned_bytes_; }

  Token Next() {
    SkipBlanks();
    return previous_ = at_ == end_ ? Token::kEndOfText : Take();
  }

 private:
  static bool IsLetter(char c) {
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || (c & 0x80) != 0;
  }
  char Peek(ptrdiff_t ahead = 0) const { return ahead < end_ - at_ ? at_[ahead] : '\0'; }
  bool Skip(char first, char second) {
    if (*at_ != first || Peek(1) != second) return false;
    at_ += 2;
    return true;
  }
  void SkipPast(std::string_view mark) {
    const size_t found = std::string_view(at_, end_ - at_).find(mark);
    at_ = found == std::string_view::npos ? end_ : at_ + found + mark.size();
  }

  void SkipBlanks() {
    while (at_ != end_) {
      if (*at_ == ' ' || (*at_ >= '\t' && *at_ <= '\r')) {
        ++at_;
      } else if (Skip('-', '-')) {
        while (at_ != end_ && *at_ != '\n' && *at_ != '\r') ++at_;
      } else if (Skip('/', '*')) {
        SkipComment();
      } else {
        return;
      }
    }
  }

  void NoteCommentStart() {
    if (rescanned_bytes_ > kMaxRescannedBytes) return;
    const std::string_view rest(at_, end_ - at_);
    rescanned_bytes_ += std::min(rest.find_first_not_of("/*+-<>=~!@#%^&|`?"), rest.size());
  }

  void SkipComment() {
    NoteCommentStart();
    for (size_t depth = 1; depth > 0 && at_ != end_;) {
      if (Skip('/', '*')) {
        NoteCommentStart();
        ++depth;
      } else if (Skip('*', '/')) {
        --depth;
      } else {
        ++at_;
      }
    }
  }

  // A string that follows directly continues this one, or is a syntax error.
  void SkipEscapeString() {
    while (Peek() == '\'') {
      ++at_;
      while (at_ != end_ && *at_ != '\'') at_ += *at_ == '\\' && at_ + 1 != end_ ? 2 : 1;
      if (at_ != end_) ++at_;
      SkipBlanks();
    }
  }

  // $1, or $tag$text$tag$.
  void SkipDollar(const char* begin) {
    if (IsDigit(Peek())) {
      while (IsDigit(Peek())) ++at_;
      return;
    }
    while (IsLetter(Peek()) || IsDigit(Peek())) ++at_;
    if (Peek() == '$') {
      ++at_;
      SkipPast(std::string_view(begin, at_ - begin));
    }
  }

  void SkipNumber() {
    while (IsDigit(Peek()) || Peek() == '.') ++at_;
    if ((Peek() | 0x20) == 'e' && IsDigit(Peek(1))) ++at_;
    while (IsDigit(Peek())) ++at_;
  }

  Token TakeWord(const char* begin) {
    if ((*begin | 0x20) == 'e' && Peek() == '\'') {
      SkipEscapeString();
      return Token::kOperand;
    }
    while (at_ != end_ && (IsLetter(*at_) || IsDigit(*at_) || *at_ == '$')) ++at_;
    // After a dot, keywords are names.
    return previous_ == Token::kDot ? Token::kOperand
                                    : TokenOfWord(std::string_view(begin, at_ - begin));
  }

  Token Take() {
    const char* const begin = at_++;
    switch (*begin) {
      case ',': return Token::kComma;
      case '.': return Token::kDot;
      case ';': return Token::kSemicolon;
      case '(':
      case '{': return Token::kOpen;
      case '[': return Token::kSubscript;
      case ')':
      case '}':
      case ']': return Token::kClose;
      case '\'':
      case '"': SkipPast(std::string_view(begin, 1)); return Token::kOperand;
      case '$': SkipDollar(begin); return Token::kOperand;
      default: break;
    }
    if (IsLetter(*begin)) return TakeWord(begin);
    if (IsDigit(*begin)) {
      SkipNumber();
      return Token::kOperand;
    }
    // The second character of ::, ||, <= or ->. A longer operator counts more than once.
    if (const char c = Peek(); c == ':' || c == '|' || c == '=' || c == '>') ++at_;
    return Token::kOperator;
  }

  const char* at_;
  const char* end_;
  size_t rescanned_bytes_ = 0;
  Token previous_ = Token::kSemicolon;
};

// What is between two brackets, or between CASE and END.
struct ShapeLevel {
  bool is_case = false;
  bool is_query = false;
  size_t joins = 0;  // of the current arm of a set operation
  size_t set_operations = 0;
  // Of the current list item, or operand of AND or OR:
  size_t operators = 0;
  size_t open_betweens = 0;
  size_t operand_nesting = 0;

  size_t item_nesting = 0;  // the deepest finished item of the current arm
  StatementShape inner;

  void EndItem() {
    item_nesting = std::max(item_nesting, operators + operand_nesting);
    operators = open_betweens = operand_nesting = 0;
  }
  void EndArm() {
    EndItem();
    inner.nesting = std::max(inner.nesting, item_nesting + joins);
    item_nesting = joins = 0;
  }
};

class ShapeBuilder {
 public:
  size_t open_levels() const { return levels_.size(); }
  size_t most_queries() const { return most_queries_; }

  void Add(Token token) {
    ShapeLevel& level = levels_.back();
    switch (token) {
      case Token::kBetween: ++level.open_betweens; [[fallthrough]];
      case Token::kOperator: ++level.operators; break;
      case Token::kAnd:
        if (level.open_betweens > 0) {
          --level.open_betweens;
          break;
        }
        [[fallthrough]];
      case Token::kSeparator:
      case Token::kComma: level.EndItem(); break;
      case Token::kJoin: ++level.joins; break;
      case Token::kSetOperation:
        CloseCases();
        levels_.back().EndArm();
        ++levels_.back().set_operations;
        break;
      case Token::kQuery:
        level.is_query = true;
        most_queries_ = std::max(most_queries_, ++queries_);
        break;
      case Token::kCase: levels_.push_back({.is_case = true}); break;
      case Token::kEndCase:
        if (level.is_case) Close();
        break;
      case Token::kSubscript: ++level.operators; [[fallthrough]];
      case Token::kOpen: levels_.emplace_back(); break;
      case Token::kClose:
        CloseCases();
        if (levels_.size() > kOuterLevels) Close();
        break;
      case Token::kSemicolon:
        queries_ = 0;
        CloseCases();
        Close();
        levels_.emplace_back();
        break;
      default: break;
    }
  }

  StatementShape Finish() {
    while (levels_.size() > 1) Close();
    levels_.back().EndArm();
    return levels_.back().inner;
  }

 private:
  static constexpr size_t kOuterLevels = 2;  // the text, and its current statement

  void Close() {
    ShapeLevel& level = levels_.back();
    ShapeLevel& outer = levels_[levels_.size() - 2];
    level.EndArm();
    outer.operand_nesting = std::max(outer.operand_nesting, level.inner.nesting + 1);
    outer.inner.subqueries =
        std::max(outer.inner.subqueries, level.inner.subqueries + (level.is_query ? 1 : 0));
    outer.inner.set_operations =
        std::max(outer.inner.set_operations, level.inner.set_operations + level.set_operations);
    levels_.pop_back();
  }

  // CASE can be a column label, which no END follows.
  void CloseCases() {
    while (levels_.back().is_case) Close();
  }

  std::vector<ShapeLevel> levels_{kOuterLevels};
  size_t queries_ = 0;  // of the current statement
  size_t most_queries_ = 0;
};

}  // namespace

absl::StatusOr<StatementShape> MeasureStatement(std::string_view text) {
  ShapeScanner scanner(text);
  ShapeBuilder builder;
  size_t tokens = 0;
  for (Token token = scanner.Next(); token != Token::kEndOfText; token = scanner.Next()) {
    builder.Add(token);
    if (token != Token::kComma && token != Token::kClose && token != Token::kDot) ++tokens;
    if (tokens > kMaxTokens || builder.open_levels() > kMaxNesting + 1) break;
  }
  const StatementShape shape = builder.Finish();
  VARVE_RETURN_IF_ERROR(CheckLimit(tokens, kMaxTokens, "tokens"));
  VARVE_RETURN_IF_ERROR(CheckLimit(shape.subqueries, kMaxSubqueryNesting, "nested queries"));
  VARVE_RETURN_IF_ERROR(
      CheckLimit(shape.nesting, kMaxNesting, "levels of brackets, operators and joins"));
  VARVE_RETURN_IF_ERROR(CheckLimit(shape.set_operations, kMaxSetOperations, "set operations"));
  VARVE_RETURN_IF_ERROR(
      CheckLimit(scanner.rescanned_bytes(), kMaxRescannedBytes, "steps to scan comments"));
  VARVE_RETURN_IF_ERROR(CheckLimit(builder.most_queries(), kMaxQueries, "queries in a statement"));
  const size_t depth = shape.nesting + shape.set_operations;
  VARVE_RETURN_IF_ERROR(
      CheckLimit(text.size(), kMaxBytesTimesDepth / depth, "bytes at this depth of nesting"));
  if (tokens * kTreeBytesPerToken > std::max(QueryMemoryLimit(), kLeastTreeMemory)) {
    return MakeError(sqlstate::kOutOfMemory, StrCat("out of memory to parse ", tokens, " tokens"),
                     "Split the statement, or raise --query-memory-mb.");
  }
  return shape;
}

}  // namespace varve::sql
