// The general engine gives PostgreSQL's answers: rows, order, names and types of columns, errors.
//
// The questions and PostgreSQL 15's answers stand in golden/queries.

#include "sql/general/general_engine.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/strings.h"
#include "interchange/import.h"
#include "sql/values/sql_error.h"
#include "tests/sql/general_queries.h"
#include "tests/store/support/temp_dir.h"

namespace varve::sql {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// By where they come from. Closed before the process ends, while RocksDB still can.
std::map<std::string, std::unique_ptr<GeneralQueries>>& OpenCatalogs() {
  static auto& catalogs = *new std::map<std::string, std::unique_ptr<GeneralQueries>>;
  return catalogs;
}

class GeneralEngineTest : public testing::Test {
 protected:
  static void TearDownTestSuite() { OpenCatalogs().clear(); }
};

// Over a catalog of golden/data, imported once.
GeneralQueries* Over(const std::string& from) {
  static const TempDir place;
  std::map<std::string, std::unique_ptr<GeneralQueries>>& opened = OpenCatalogs();
  const auto [it, is_new] = opened.try_emplace(from);
  if (is_new) {
    const std::string path = StrCat(place / "catalog", opened.size());
    const absl::StatusOr<ImportSummary> imported = ImportCatalog(from, path, {});
    EXPECT_TRUE(imported.ok()) << imported.status();
    absl::StatusOr<std::unique_ptr<GeneralQueries>> queries = GeneralQueries::Open(path);
    EXPECT_TRUE(queries.ok()) << queries.status();
    it->second = queries.ok() ? *std::move(queries) : nullptr;
  }
  return it->second.get();
}

GeneralQueries* OverSmallCatalog() {
  return Over(StrCat("csv:", VARVE_SOURCE_DIR, "/golden/data/ducklake-small"));
}

// What golden/queries says a question is answered with.
std::string AnswerTo(GeneralQueries* queries, std::string_view query) {
  const absl::StatusOr<QueryAnswer> answer = queries->Run(query);
  if (!answer.ok()) {
    const SqlError error = SqlErrorOf(answer.status());
    return StrCat("ERROR ", error.state, " ", error.message, "\n");
  }
  std::string text;
  for (const std::string& column : answer->columns) {
    StrAppend(&text, "-- ", column, "\n");
  }
  for (const std::string& row : answer->rows) {
    StrAppend(&text, row, "\n");
  }
  return text;
}

void ExpectAnswers(GeneralQueries* queries, const std::string& file) {
  ASSERT_NE(queries, nullptr);
  std::ifstream in(StrCat(VARVE_SOURCE_DIR, "/golden/queries/", file));
  std::stringstream contents;
  contents << in.rdbuf();
  const std::string text = contents.str();
  size_t asked = 0;
  for (size_t at = text.find("\n= "); at != std::string::npos;) {
    const size_t end = std::min(text.find("\n= ", at + 1), text.size());
    const std::string_view block = std::string_view(text).substr(at + 3, end - at - 3);
    const size_t first = block.find('\n') + 1;
    const size_t answer = std::min(block.find("\n-- ", first), block.find("\nERROR ", first)) + 1;
    std::string_view expected = block.substr(answer);
    if (end < text.size() || expected.ends_with("\n\n")) {
      expected.remove_suffix(expected.ends_with("\n\n") ? 1 : 0);
    }
    std::string_view query = block.substr(first, answer - first - 1);
    query.remove_suffix(query.ends_with(';') ? 1 : 0);
    EXPECT_EQ(AnswerTo(queries, query), StrCat(expected, expected.ends_with('\n') ? "" : "\n"))
        << block.substr(0, first) << query;
    ++asked;
    at = end < text.size() ? end : std::string::npos;
  }
  EXPECT_GT(asked, 40U) << file;
}

TEST_F(GeneralEngineTest, AnswersQuestionsOfTheSmallCatalog) {
  ExpectAnswers(OverSmallCatalog(), "ducklake-small.txt");
}

TEST_F(GeneralEngineTest, AnswersQuestionsOfACatalogOfVersion11) {
  ExpectAnswers(Over(StrCat("csv:", VARVE_SOURCE_DIR, "/golden/data/ducklake-small-1.1")),
                "ducklake-small-1.1.txt");
}

TEST_F(GeneralEngineTest, AnswersQuestionsOfTheLargeCatalog) {
  const char* directory = std::getenv("VARVE_LARGE_CATALOG");
  if (directory == nullptr) {
    GTEST_SKIP() << "VARVE_LARGE_CATALOG does not name the directory of its CSV files";
  }
  ExpectAnswers(Over(StrCat("csv:", directory)), "ducklake-large.txt");
}

TEST_F(GeneralEngineTest, MeansWhatPostgresMeans) {
  ExpectAnswers(OverSmallCatalog(), "meaning.txt");
}

TEST_F(GeneralEngineTest, TakesParametersWhoseTypesFollowFromTheirUse) {
  GeneralQueries* queries = OverSmallCatalog();
  ASSERT_NE(queries, nullptr);
  const absl::StatusOr<QueryAnswer> answer = queries->Run(
      "SELECT table_name, $3 || 'x' FROM ducklake_table WHERE table_id = $1 AND "
      "begin_snapshot <= $2 AND ($2 < end_snapshot OR end_snapshot IS NULL)",
      {"5", "45", "a"});
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_THAT(answer->rows, ElementsAre("purchases,ax"));
}

TEST_F(GeneralEngineTest, TakesParametersInAnyOrderAndWithGaps) {
  GeneralQueries* queries = OverSmallCatalog();
  ASSERT_NE(queries, nullptr);
  const absl::StatusOr<QueryAnswer> answer =
      queries->Run("SELECT $3::text, $1::bigint + 1", {"41", "unused", "c"});
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_THAT(answer->rows, ElementsAre("c,42"));
}

TEST_F(GeneralEngineTest, KeepsPlansForTheNextRunAndOtherValues) {
  GeneralQueries* queries = OverSmallCatalog();
  ASSERT_NE(queries, nullptr);
  for (const char* table : {"4", "5", "4"}) {
    const absl::StatusOr<QueryAnswer> answer = queries->Run(
        "SELECT count(*) > 0, min(table_id) FROM ducklake_column WHERE table_id = $1", {table});
    ASSERT_TRUE(answer.ok()) << answer.status();
    EXPECT_THAT(answer->rows, ElementsAre(StrCat("t,", table)));
  }
}

TEST_F(GeneralEngineTest, StopsWhenItIsToldTo) {
  GeneralQueries* queries = OverSmallCatalog();
  ASSERT_NE(queries, nullptr);
  queries->cancelled = [] { return true; };
  const absl::StatusOr<QueryAnswer> answer =
      queries->Run("SELECT count(*) FROM ducklake_column a, ducklake_column b, ducklake_column c");
  queries->cancelled = nullptr;
  EXPECT_EQ(SqlErrorOf(answer.status()).state, sqlstate::kQueryCanceled) << answer.status();
  EXPECT_TRUE(queries->Run("SELECT 1").ok());
}

TEST_F(GeneralEngineTest, RefusesEveryWayToMakeAnArrayOfArrays) {
  GeneralQueries* queries = OverSmallCatalog();
  ASSERT_NE(queries, nullptr);
  for (const std::string_view nested : {"array_agg(ids)", "array_agg(ids) OVER ()", "ARRAY[ids]",
                                        "ARRAY(SELECT ids)", "ids = ANY ('{1}')"}) {
    const absl::StatusOr<QueryAnswer> answer = queries->Run(
        StrCat("SELECT ", nested, " FROM (SELECT ARRAY[table_id] AS ids FROM ducklake_table) t"));
    EXPECT_EQ(SqlErrorOf(answer.status()).state, sqlstate::kFeatureNotSupported) << nested;
  }
}

TEST_F(GeneralEngineTest, ReadsWhatOnlyDuckDbsGrammarTakes) {
  GeneralQueries* queries = OverSmallCatalog();
  ASSERT_NE(queries, nullptr);
  absl::StatusOr<QueryAnswer> answer =
      queries->RunText("FROM ducklake_schema SELECT schema_name ORDER BY ALL LIMIT 2;");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_THAT(answer->rows, ElementsAre("Mixed Case", "gone"));
  answer = queries->RunText("SUMMARIZE SELECT table_id FROM ducklake_table");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_THAT(answer->rows, ElementsAre(HasSubstr("table_id,BIGINT")));
  answer = queries->RunText("FROM ducklake_tabel");
  EXPECT_EQ(SqlErrorOf(answer.status()).state, sqlstate::kUndefinedTable) << answer.status();
  answer = queries->RunText("CREATE TABLE t AS FROM ducklake_table");
  EXPECT_EQ(SqlErrorOf(answer.status()).state, sqlstate::kSyntaxError) << answer.status();
  answer = queries->RunText("FROM read_text('/etc/passwd')");
  EXPECT_FALSE(answer.ok());
}

}  // namespace
}  // namespace varve::sql
