#include "sql/syntax/tree_templates.h"

#include <gtest/gtest.h>
#include <pg_query.h>

#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace varve::sql {
namespace {

// The parser's own tree, serialized; nullopt: a syntax error.
std::optional<std::string> ParserTree(const std::string& text) {
  const PgQueryProtobufParseResult result = pg_query_parse_protobuf(text.c_str());
  std::optional<std::string> packed;
  if (result.error == nullptr) packed.emplace(result.parse_tree.data, result.parse_tree.len);
  pg_query_free_protobuf_parse_result(result);
  return packed;
}

void KeepTreeOf(const std::string& text, TreeTemplates* templates) {
  const std::string packed = ParserTree(text).value_or("");
  ASSERT_FALSE(packed.empty()) << text;
  PgQuery__ParseResult* const tree = pg_query__parse_result__unpack(
      nullptr, packed.size(), reinterpret_cast<const uint8_t*>(packed.data()));
  templates->Keep(text, *tree);
  pg_query__parse_result__free_unpacked(tree, nullptr);
}

std::optional<std::string> TemplateTree(const TreeTemplates& templates, const std::string& text) {
  std::vector<char> memory;
  const PgQuery__ParseResult* const tree = templates.Instantiate(text, &memory);
  if (tree == nullptr) return std::nullopt;
  std::string packed(pg_query__parse_result__get_packed_size(tree), '\0');
  pg_query__parse_result__pack(tree, reinterpret_cast<uint8_t*>(packed.data()));
  return packed;
}

// With up to three digits, or bytes between quotes, changed.
std::string Varied(std::string text, std::mt19937* random) {
  constexpr std::string_view kDigits = "0001234567899";
  constexpr std::string_view kOthers = "az09 -_;\"\\'\n\xc3";
  std::vector<std::pair<size_t, std::string_view>> places;
  bool is_quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\'') {
      is_quoted = !is_quoted;
    } else if (is_quoted || kDigits.find(text[i]) != std::string_view::npos) {
      places.emplace_back(i, is_quoted ? kOthers : kDigits);
    }
  }
  for (size_t changes = 1 + (*random)() % 3; changes > 0; --changes) {
    const auto& [place, choices] = places[(*random)() % places.size()];
    text[place] = choices[(*random)() % choices.size()];
  }
  return text;
}

TEST(TreeTemplatesTest, CopiesEqualWhatTheParserMakes) {
  std::mt19937 random(30);
  for (const std::string text : {
           "SELECT 1, -1, - 2, -(-3), +4, -0, 007, 1.50, -2.5e10, 1e5, .5, 5.",
           "SELECT 999999999, 2147483647, -2147483648, 3000000000, 10000000000, -00000000001, 1",
           "SELECT 'ab', '', 'a''b', 'c'\n'd', 'e'\n'', E'f\\101', N'g', U&'\\0061', B'01', X'1f'",
           "SELECT $1, $$1$$, 'x'::float(24), 1::char(3), 1::numeric(10, 2), 1::int4, a[1:2]",
           "SELECT interval '1' second(3), interval(2) '1', date '2020', extract('year' FROM c1)",
           "SELECT 1 /* it's 1 */, 'a' -- 2 'b'\n, \"c'1\", 'd' AS \"e1\", current_time(3)",
           "SELECT c1 FROM t1, s1.t2, \"s\".\"t3\", d.s.t4, T5, s . t6, \"t \"\"7\", U&\"U1\" a8",
           "TABLE t123456789012345678901234567890123456789012345678901234567890123456789 LIMIT 1",
           "SET LOCAL digits = 3; SET a1 = 'b1'; SET c = -1.5; INSERT INTO t1 VALUES (1)",
           "WITH w1(a) AS (VALUES (1), (NULL), (true)) UPDATE t1 SET a = 'x' FROM w1 WHERE a = 1",
           "BEGIN READ ONLY; INSERT INTO t_1 VALUES (1, 'a'); DELETE FROM ONLY t2 WHERE a IN (1)",
           "COPY (SELECT * FROM t1 WHERE a = '1' ORDER BY 1) TO STDOUT (DELIMITER 'x')",
           "SELECT 1 FETCH FIRST 2 ROWS ONLY; COMMIT PREPARED 'a'",
       }) {
    TreeTemplates templates;
    KeepTreeOf(text, &templates);
    int copies = 0;
    for (int round = 0; round < 1000; ++round) {
      const std::string varied = Varied(text, &random);
      const std::optional<std::string> copy = TemplateTree(templates, varied);
      if (!copy.has_value()) continue;
      ASSERT_TRUE(copy == ParserTree(varied)) << varied;
      copies += varied != text ? 1 : 0;
    }
    EXPECT_GT(copies, 0) << text;
  }
}

TEST(TreeTemplatesTest, IdsPathsAndInlinedTablesMayChange) {
  TreeTemplates templates;
  KeepTreeOf(R"(INSERT INTO "public".inlined_12_3 VALUES (10, -7, 'a-1.parquet', 0.25))",
             &templates);
  const std::string other =
      R"(INSERT INTO "public".inlined_45_6 VALUES (99, -1, 'f-c.parquet', 7.00))";
  EXPECT_TRUE(TemplateTree(templates, other) == ParserTree(other));
}

TEST(TreeTemplatesTest, DefinitionsAreNotKept) {
  TreeTemplates templates;
  const std::string text = "CREATE RECURSIVE VIEW v1(a) AS SELECT 1";
  KeepTreeOf(text, &templates);
  EXPECT_FALSE(TemplateTree(templates, text).has_value());
}

TEST(TreeTemplatesTest, MemoryIsBounded) {
  TreeTemplates templates;
  const auto text = [](size_t blanks) { return "SELECT 1" + std::string(10'000 + blanks, ' '); };
  const size_t count = TreeTemplates::kMostBytes / 10'000;
  for (size_t i = 0; i <= count; ++i) KeepTreeOf(text(i), &templates);
  EXPECT_FALSE(TemplateTree(templates, text(0)).has_value());
  EXPECT_TRUE(TemplateTree(templates, text(count)).has_value());
}

}  // namespace
}  // namespace varve::sql
