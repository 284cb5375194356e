// What a server answered to a request, and in what two answers differ.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace varve {

struct AnswerPart {
  std::string what;  // "columns", "tag", "error", "notice", "rows", "state", …
  std::string text;  // of everything but rows
  std::vector<std::vector<std::string>> rows;
};

struct Answer {
  std::vector<AnswerPart> parts;
};

// `sql` is the statement that was answered: where it asks for ctid, which differs between servers,
// its values are left out.
Answer ParseAnswer(std::string_view bytes, std::string_view sql);

// The values of column ctid, each with the rest of its row: servers may give rows in another order.
using CtidRows = std::vector<std::pair<std::vector<std::string>, std::string>>;
CtidRows CtidsOf(std::string_view bytes, std::string_view sql);

struct Difference {
  std::string aspect;  // what differs: the `what` of the part, or "order"
  std::string text;    // "expected …, found …", shortened
  // If the rows are the same but for the values of some columns, these are their names.
  std::vector<std::string> columns;
};
// nullopt: none, but for the order of rows where the statement asks for none.
std::optional<Difference> Compare(const Answer& expected, const Answer& found,
                                  std::string_view sql);

// The first differences of two sets of rows, for people.
std::string RowDifference(std::vector<std::vector<std::string>> expected,
                          std::vector<std::vector<std::string>> found);

}  // namespace varve
