#include "sql/syntax/long_lists.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "sql/syntax/message_walk.h"

namespace varve::sql {
namespace {

constexpr size_t kConstantsLeft = 2;
constexpr size_t kShortestLongList = 32;
constexpr size_t kMostDigits = 9;  // the parser has another node for numbers beyond 32 bits

size_t PastBlanks(std::string_view text, size_t at) {
  while (at < text.size() && (text[at] == ' ' || text[at] == '\n' || text[at] == '\t')) ++at;
  return at;
}

// Digits, or printable ASCII in quotes; empty: `rest` begins with neither.
std::string_view LeadingConstant(std::string_view rest) {
  if (rest.starts_with('\'')) {
    const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '\'' && c != '\\'; };
    const auto* const end = std::find_if_not(rest.begin() + 1, rest.end(), is_plain);
    return end != rest.end() && *end == '\'' ? std::string_view(rest.begin(), end + 1) : "";
  }
  const std::string_view digits(rest.begin(), std::ranges::find_if_not(rest, IsDigit));
  return digits.size() <= kMostDigits ? digits : "";
}

// The list that follows `*at`, which is moved behind it.
std::optional<LongList> TakeLongList(std::string_view text, size_t* at) {
  std::vector<std::string_view> constants;
  size_t place = PastBlanks(text, *at);
  for (char separator = '('; place < text.size() && text[place] == separator; separator = ',') {
    place = PastBlanks(text, place + 1);
    constants.push_back(LeadingConstant(text.substr(place)));
    if (constants.back().empty()) return std::nullopt;
    place = PastBlanks(text, place + constants.back().size());
  }
  if (constants.size() < kShortestLongList || !text.substr(place).starts_with(')')) {
    return std::nullopt;
  }
  *at = place + 1;
  const auto location = static_cast<int32_t>(constants.front().data() - text.data());
  constants.erase(constants.begin(), constants.begin() + kConstantsLeft);
  return LongList{.location = location, .blanked = std::move(constants)};
}

PgQuery__Node* MakeListConstant(std::string_view text, std::string_view constant,
                                NodeArena* arena) {
  PgQuery__AConst* const value = arena->Make(pg_query__a__const__init);
  value->location = static_cast<int32_t>(constant.data() - text.data());
  if (constant.starts_with('\'')) {
    value->val_case = PG_QUERY__A__CONST__VAL_SVAL;
    value->sval = arena->Make(pg_query__string__init);
    value->sval->sval = arena->Text(constant.substr(1, constant.size() - 2));
  } else {
    value->val_case = PG_QUERY__A__CONST__VAL_IVAL;
    value->ival = arena->Make(pg_query__integer__init);
    value->ival->ival = ParseNumber<int32_t>(constant).value_or(0);
  }
  PgQuery__Node* const node = arena->Make(pg_query__node__init);
  node->node_case = PG_QUERY__NODE__NODE_A_CONST;
  node->a_const = value;
  return node;
}

// The list of `x IN (a, b)` if it may be what was left of a long one; else nullptr.
PgQuery__List* RemainderIn(const ProtobufCMessage& message) {
  if (message.descriptor != &pg_query__a__expr__descriptor) return nullptr;
  const auto& expression = reinterpret_cast<const PgQuery__AExpr&>(message);
  if (expression.kind != PG_QUERY__A__EXPR__KIND__AEXPR_IN ||
      expression.rexpr->node_case != PG_QUERY__NODE__NODE_LIST) {
    return nullptr;
  }
  PgQuery__List* const list = expression.rexpr->list;
  return list->n_items == kConstantsLeft &&
                 list->items[0]->node_case == PG_QUERY__NODE__NODE_A_CONST
             ? list
             : nullptr;
}

}  // namespace

std::vector<LongList> BlankLongLists(std::string_view text, std::string* blanked) {
  // A list that this lexer finds within a string or comment of PostgreSQL's is not in the tree.
  std::vector<LongList> lists;
  size_t offset = 0;
  SqlLexer lexer(text);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (!token.IsWord("in")) continue;
    size_t at = offset + token.end;
    if (std::optional<LongList> list = TakeLongList(text, &at)) {
      lists.push_back(*std::move(list));
      offset = at;
      lexer = SqlLexer(text.substr(offset));
    }
  }
  if (!lists.empty()) blanked->assign(text);
  for (const LongList& list : lists) {
    const size_t begin = text.rfind(',', list.blanked.front().data() - text.data());
    const size_t end = list.blanked.back().data() + list.blanked.back().size() - text.data();
    std::fill_n(blanked->data() + begin, end - begin, ' ');
    // No location follows, and the short text is the same for lists of any length.
    if (text.substr(end) == ")") blanked->replace(begin, std::string::npos, ")");
  }
  return lists;
}

bool RestoreLongLists(std::string_view text, std::span<const LongList> lists,
                      PgQuery__ParseResult* tree, NodeArena* arena) {
  std::vector<std::pair<PgQuery__List*, const LongList*>> found;
  std::vector<bool> is_found(lists.size());
  WalkMessages(tree->base, [&](const ProtobufCMessage& message) {
    if (PgQuery__List* const left = RemainderIn(message)) {
      const int32_t location = left->items[0]->a_const->location;
      const auto list = std::ranges::lower_bound(lists, location, {}, &LongList::location);
      if (list != lists.end() && list->location == location) {
        found.emplace_back(left, &*list);
        is_found[list - lists.begin()] = true;
      }
    }
    return true;
  });
  for (const auto& [left, list] : found) {
    std::vector<PgQuery__Node*> items(left->items, left->items + left->n_items);
    for (const std::string_view constant : list->blanked) {
      items.push_back(MakeListConstant(text, constant, arena));
    }
    left->n_items = items.size();
    left->items = arena->List(items);
  }
  return std::ranges::count(is_found, false) == 0;
}

}  // namespace varve::sql
