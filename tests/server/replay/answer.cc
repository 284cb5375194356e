#include "tests/server/replay/answer.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_split.h"
#include "base/coding.h"
#include "base/sql_lexer.h"
#include "base/strings.h"
#include "base/text.h"
#include "server/message_reader.h"

namespace varve {
namespace {

constexpr std::string_view kCtid = "ctid";
constexpr std::string_view kLeftOut = "(left out)";
constexpr size_t kShown = 160;

std::string ShownValue(std::string_view bytes) {
  return Shown(bytes, kShown).text;
}

// The place of ctid in the list of COPY (SELECT a, b, ctid FROM …); -1: it has none.
int CtidColumnOfCopy(std::string_view sql) {
  constexpr std::string_view kBegin = "COPY (SELECT ";
  const size_t from = sql.find(" FROM ");
  if (!sql.starts_with(kBegin) || from == std::string_view::npos) {
    return -1;
  }
  std::string_view list = sql.substr(kBegin.size(), from - kBegin.size());
  for (int column = 0;; ++column) {
    const size_t comma = list.find(", ");
    if (list.substr(0, comma) == kCtid) {
      return column;
    }
    if (comma == std::string_view::npos) {
      return -1;
    }
    list.remove_prefix(comma + 2);
  }
}

// One row of a binary COPY, taken apart. Its first row stands behind a header.
std::vector<std::string> BinaryRow(std::string_view payload) {
  constexpr std::string_view kHeader("PGCOPY\n\xff\r\n\0", 11);
  constexpr size_t kHeaderSize = 19;
  if (payload.starts_with(kHeader)) {
    payload.remove_prefix(std::min(kHeaderSize, payload.size()));
  }
  std::vector<std::string> row;
  MessageReader reader(payload);
  const int16_t count = reader.Int16();
  for (int16_t i = 0; i < count; ++i) {
    const int32_t size = reader.Int32();
    row.push_back(size < 0 ? "NULL" : std::string(reader.Bytes(static_cast<size_t>(size))));
  }
  return row;
}

std::string Columns(MessageReader* reader, int* ctid) {
  std::string text;
  const int16_t count = reader->Int16();
  for (int16_t i = 0; i < count; ++i) {
    const std::string_view name = reader->Text();
    if (name == kCtid) {
      *ctid = i;
    }
    reader->Bytes(6);  // where it comes from: oids, which differ
    const int32_t type = reader->Int32();
    const int16_t length = reader->Int16();
    const int32_t modifier = reader->Int32();
    StrAppend(&text, i == 0 ? "" : ", ", name, " ", type, "/", length, "/", modifier, "/",
              reader->Int16());
  }
  return text;
}

std::vector<std::string> DataRow(MessageReader* reader) {
  std::vector<std::string> row(static_cast<size_t>(reader->Int16()));
  for (std::string& value : row) {
    const int32_t size = reader->Int32();
    value = size < 0 ? "NULL" : std::string(reader->Bytes(static_cast<size_t>(size)));
  }
  return row;
}

// What clients may rely on: not the file and line of the server's source.
std::string Message(MessageReader* reader) {
  std::string text;
  for (char code = reader->Byte(); code != '\0'; code = reader->Byte()) {
    const std::string_view value = reader->Text();
    if (std::string_view("VFLR").find(code) == std::string_view::npos) {
      StrAppend(&text, text.empty() ? "" : "; ", std::string(1, code), ": ", value);
    }
  }
  return text;
}

struct Parser {
  std::string_view sql;
  Answer answer;
  CtidRows ctids;
  int ctid = -1;
  bool is_binary = false;

  void Add(std::string what, std::string text = "") {
    answer.parts.push_back({.what = std::move(what), .text = std::move(text)});
  }
  void AddRow(std::vector<std::string> row) {
    if (ctid >= 0 && static_cast<size_t>(ctid) < row.size()) {
      std::string value = std::exchange(row[static_cast<size_t>(ctid)], std::string(kLeftOut));
      ctids.emplace_back(row, std::move(value));
    }
    if (answer.parts.empty() || answer.parts.back().what != "rows") {
      Add("rows");
    }
    answer.parts.back().rows.push_back(std::move(row));
  }
  void Take(char type, std::string_view body) {
    MessageReader reader(body);
    switch (type) {
      case 'T':
        ctid = -1;
        Add("columns", Columns(&reader, &ctid));
        break;
      case 'D': AddRow(DataRow(&reader)); break;
      case 'H':
        ctid = CtidColumnOfCopy(sql);
        is_binary = reader.Byte() == 1;
        Add("copy", StrCat(is_binary ? "binary, " : "text, ", reader.Int16(), " columns"));
        break;
      case 'd':
        if (is_binary) {
          AddRow(BinaryRow(body));
        } else {
          AddRow({std::string(body)});
        }
        break;
      case 'G': Add("copy in", BytesToHexString(body)); break;
      case 'C': Add("tag", std::string(reader.Text())); break;
      case 'E': Add("error", Message(&reader)); break;
      case 'N': Add("notice", Message(&reader)); break;
      case 'Z': Add("state", std::string(body)); break;
      case 't': Add("parameters", BytesToHexString(body)); break;
      case 'R':
      case 'S':
      case 'K': break;  // of the login
      default: Add("message", std::string(1, type));
    }
  }
};

Parser Parse(std::string_view bytes, std::string_view sql) {
  Parser parser{.sql = sql};
  while (bytes.size() >= 5) {
    const size_t size = 1 + LoadBigEndian<uint32_t>(bytes.data() + 1);
    parser.Take(bytes[0], bytes.substr(5, size - 5));
    bytes.remove_prefix(std::min(size, bytes.size()));
  }
  return parser;
}

// Its id, in binary, is kKeeperId of lake/protect/keeper_rows.h.
bool IsKeeperRow(const std::vector<std::string>& row) {
  return !row.empty() && row[0] == std::string_view("\x40\0\0\0\0\0\0\0", 8);
}

std::string ShownRow(const std::vector<std::string>& row) {
  std::string text;
  for (const std::string& value : row) {
    StrAppend(&text, text.empty() ? "" : " | ", ShownValue(value));
  }
  return text;
}

using Rows = std::vector<std::vector<std::string>>;

// Returns the last word of each target in the outermost SELECT list of COPY (...) TO STDOUT.
std::vector<std::string> NamesInCopy(std::string_view sql) {
  std::vector<std::string> names;
  SqlLexer lexer(sql);
  int depth = 0;
  for (SqlToken token = lexer.Next(); token.end > token.begin; token = lexer.Next()) {
    const std::string_view text = sql.substr(token.begin, token.end - token.begin);
    depth += text == "(" ? 1 : text == ")" ? -1 : 0;
    if (depth != 1) continue;
    if (text == "FROM") break;
    if (text == "SELECT" || (text == "," && !names.empty())) {
      names.emplace_back();
    } else if (!names.empty()) {
      names.back() = token.IsName() ? token.text : std::string(text);
    }
  }
  return names;
}

// `description` is the part before the rows.
std::vector<std::string> ColumnNames(const AnswerPart& description, std::string_view sql) {
  if (description.what != "columns") return NamesInCopy(sql);
  std::vector<std::string> names = absl::StrSplit(description.text, ", ");
  for (std::string& name : names) name.resize(name.rfind(' '));
  return names;
}

// Returns the difference if the rows are the same once some columns are left out.
std::optional<Difference> ColumnDifference(Rows expected, Rows found,
                                           const std::vector<std::string>& names) {
  Difference difference = {.aspect = "rows"};
  for (size_t column = 0; column < names.size(); ++column) {
    const auto values_in = [&](const Rows& rows) {
      Rows values;
      for (const auto& row : rows) {
        if (column < row.size()) values.push_back({row[column]});
      }
      return values;
    };
    const std::string text = RowDifference(values_in(expected), values_in(found));
    if (text.empty()) continue;
    difference.columns.push_back(names[column]);
    StrAppend(&difference.text, difference.text.empty() ? "" : "\n      ", names[column], ": ",
              text);
    for (Rows* rows : {&expected, &found}) {
      for (auto& row : *rows) {
        if (column < row.size()) row[column] = kLeftOut;
      }
    }
  }
  return RowDifference(expected, found).empty() ? std::optional(difference) : std::nullopt;
}

}  // namespace

Answer ParseAnswer(std::string_view bytes, std::string_view sql) {
  return Parse(bytes, sql).answer;
}

CtidRows CtidsOf(std::string_view bytes, std::string_view sql) {
  return Parse(bytes, sql).ctids;
}

std::string RowDifference(std::vector<std::vector<std::string>> expected,
                          std::vector<std::vector<std::string>> found) {
  std::sort(expected.begin(), expected.end());
  std::sort(found.begin(), found.end());
  std::vector<std::vector<std::string>> missing;
  std::vector<std::vector<std::string>> surplus;
  std::set_difference(expected.begin(), expected.end(), found.begin(), found.end(),
                      std::back_inserter(missing));
  std::set_difference(found.begin(), found.end(), expected.begin(), expected.end(),
                      std::back_inserter(surplus));
  if (missing.empty() && surplus.empty()) {
    return "";
  }
  return StrCat(expected.size(), " rows expected, ", found.size(), " found",
                missing.empty() ? "" : StrCat("; missing: ", ShownRow(missing[0])),
                surplus.empty() ? "" : StrCat("; instead: ", ShownRow(surplus[0])));
}

std::optional<Difference> Compare(const Answer& expected, const Answer& found,
                                  std::string_view sql) {
  for (size_t i = 0; i < std::max(expected.parts.size(), found.parts.size()); ++i) {
    static const AnswerPart nothing{.what = "nothing"};
    const AnswerPart& a = i < expected.parts.size() ? expected.parts[i] : nothing;
    const AnswerPart& b = i < found.parts.size() ? found.parts[i] : nothing;
    if (a.what == b.what && a.text == b.text && a.rows == b.rows) {
      continue;
    }
    if (a.what != b.what || a.text != b.text) {
      // An error says most, on whichever side.
      return Difference{.aspect = b.what == "error" ? "error" : a.what,
                        .text = StrCat("expected ", a.what, " ", ShownValue(a.text), "; found ",
                                       b.what, " ", ShownValue(b.text))};
    }
    if (std::string rows = RowDifference(a.rows, b.rows); !rows.empty()) {
      auto stored = b.rows;
      std::erase_if(stored, IsKeeperRow);
      if (i > 0) {
        const std::vector<std::string> names = ColumnNames(expected.parts[i - 1], sql);
        if (auto in_columns = ColumnDifference(a.rows, b.rows, names)) return in_columns;
      }
      return Difference{.aspect = RowDifference(a.rows, stored).empty() ? "keeper-rows" : "rows",
                        .text = std::move(rows)};
    }
    if (sql.find("ORDER BY") != std::string_view::npos) {
      return Difference{.aspect = "order", .text = "the same rows in another order"};
    }
  }
  return std::nullopt;
}

}  // namespace varve
