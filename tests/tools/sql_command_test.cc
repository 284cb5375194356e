// varve sql from the command line: statements, scripts, results, errors, files; of a catalog that
// it opens itself, and of one that a server has.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/strings.h"
#include "catalog/catalog.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"
#include "tests/tools/served_catalog.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

// Where the catalog is.
enum class Place : uint8_t { kHere, kOnServer };

class Sql : public ::testing::TestWithParam<Place> {
 protected:
  void SetUp() override {
    if (RunVarve("", {"help", "sql"}).exit_code != 0) {
      GTEST_SKIP() << "built without SQL";
    }
  }

  // Of a catalog that may be changed.
  Outcome RunOnOwn(const std::vector<std::string>& arguments, const RunOptions& options = {}) {
    if (own_.empty()) {
      own_ = OwnCatalog();
      if (GetParam() == Place::kOnServer) {
        server_ = std::make_unique<ServedCatalog>(std::vector<std::string>{"--catalog=" + own_});
      }
    }
    return RunAt(server_.get(), own_, arguments, options);
  }
  // Of the small one.
  static Outcome Run(const std::vector<std::string>& arguments, const RunOptions& options = {}) {
    return RunAt(GetParam() == Place::kOnServer ? &ServedCatalog::Small() : nullptr, SmallCatalog(),
                 arguments, options);
  }

  // Standard output of statements that must succeed.
  static std::string Printed(const std::string& statements, std::vector<std::string> flags = {}) {
    flags.insert(flags.begin(), {"-c", statements});
    return OutputOf(Run(flags), statements);
  }
  std::string PrintedOfOwn(const std::string& statements, std::vector<std::string> flags = {}) {
    flags.insert(flags.begin(), {"-c", statements});
    return OutputOf(RunOnOwn(flags), statements);
  }

  std::string OwnCatalog() const {
    const std::string path = directory_ / "catalog";
    const Outcome outcome = RunVarve(path, {"init"});
    EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
    return path;
  }

  const TempDir directory_;

 private:
  static Outcome RunAt(const ServedCatalog* server, const std::string& catalog,
                       std::vector<std::string> arguments, const RunOptions& options) {
    arguments.insert(arguments.begin(), "sql");
    if (server != nullptr) {
      arguments.push_back(server->flag());
    }
    return RunVarve(server == nullptr ? catalog : "", arguments, options);
  }
  static std::string OutputOf(const Outcome& outcome, const std::string& statements) {
    EXPECT_EQ(outcome.exit_code, 0) << statements << "\n" << outcome.err;
    EXPECT_THAT(outcome.err, IsEmpty()) << statements;
    return outcome.out;
  }

  std::string own_;
  std::unique_ptr<ServedCatalog> server_;
};

INSTANTIATE_TEST_SUITE_P(, Sql, ::testing::Values(Place::kHere, Place::kOnServer),
                         [](const auto& test) {
                           return test.param == Place::kHere ? "Here" : "OnServer";
                         });

TEST_P(Sql, PrintsTypesAsTheOtherTablesDo) {
  EXPECT_EQ(Printed("SELECT snapshot_id, snapshot_time, NULL::text AS nothing "
                    "FROM ducklake_snapshot WHERE snapshot_id = 93"),
            "snapshot_id  snapshot_time                  nothing\n"
            "-----------  -----------------------------  -------\n"
            "         93  2026-11-30 08:37:09.674008+00  NULL\n"
            "(1 row)\n");
}

TEST_P(Sql, SeparatesSeveralResults) {
  EXPECT_EQ(Printed("SELECT 1 AS a; SELECT 2 AS b", {"--format=csv"}), "a\n1\n\nb\n2\n");
  EXPECT_EQ(Printed("SELECT 1 AS a; SELECT 2 AS b;", {"--format=json"}), "{\"a\":1}\n{\"b\":2}\n");
  EXPECT_EQ(Printed("SELECT 1 AS a", {"--format=markdown"}), "| a |\n|---:|\n| 1 |\n");
}

TEST_P(Sql, CutsStatementsAtSemicolonsOutsideOfQuotesAndComments) {
  EXPECT_EQ(Printed("SELECT 'a;b' AS x; -- one; two\n"
                    "/* three; /* four; */ */ SELECT 'it''s;' AS \"y;\";\n"
                    "SELECT $q$;$q$ AS z; SELECT E'\\';' AS e",
                    {"--format=json"}),
            "{\"x\":\"a;b\"}\n{\"y;\":\"it's;\"}\n{\"z\":\";\"}\n{\"e\":\"';\"}\n");
}

TEST_P(Sql, ReadsThePast) {
  EXPECT_EQ(
      Printed("SELECT count(*) AS n FROM ducklake_snapshot AT (VERSION => 1)", {"--format=csv"}),
      "n\n2\n");
  EXPECT_EQ(Printed(".at 1\nSELECT count(*) AS n FROM ducklake_snapshot;\n"
                    ".at\nSELECT count(*) > 2 AS more FROM ducklake_snapshot",
                    {"--format=csv"}),
            "n\n2\n\nmore\ntrue\n");
}

TEST_P(Sql, ShowsWhereAnErrorIs) {
  const Outcome outcome = Run({"-c",
                               "SELECT 1;\nSELECT table_id,\n  nme FROM "
                               "ducklake_table"});
  EXPECT_EQ(outcome.exit_code, 2);
  EXPECT_THAT(outcome.out, HasSubstr("(1 row)"));
  EXPECT_THAT(outcome.err, StartsWith("varve: column \"nme\" does not exist\n"
                                      "    nme FROM ducklake_table\n"
                                      "    ^\n"));
}

TEST_P(Sql, HasExitCodesLikeOtherCommands) {
  const auto exit_code = [](const std::string& statement) {
    return Run({"-c", statement}).exit_code;
  };
  EXPECT_EQ(exit_code("SELEC 1"), 2);
  EXPECT_EQ(exit_code("SELECT * FROM nothing"), 4);
  EXPECT_EQ(exit_code("SELECT 'x'::int"), 2);
  EXPECT_EQ(Run({"-c", "SELECT 1", "-f", "x"}).exit_code, 2);
  EXPECT_EQ(Run({"-f", directory_ / "none"}).exit_code, 4);
}

TEST_P(Sql, EndsAScriptAtItsFirstErrorAndNamesTheLine) {
  const std::string script = directory_ / "script.sql";
  std::ofstream(script) << "SELECT 1 AS a;\n\n-- next\nSELECT oops;\nSELECT 2 AS b;\n";
  const Outcome outcome = Run({"-f", script, "--format=csv"});
  EXPECT_EQ(outcome.exit_code, 2);
  EXPECT_EQ(outcome.out, "a\n1\n");
  EXPECT_THAT(outcome.err, StartsWith(StrCat("varve: ", script, ":4: ")));
}

TEST_P(Sql, ReadsStandardInput) {
  const Outcome outcome = Run({"--format=csv"}, {.input = "SELECT 1\nAS a\n"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_EQ(outcome.out, "a\n1\n");
}

TEST_P(Sql, WritesAndGivesTheCatalogBack) {
  EXPECT_EQ(PrintedOfOwn("INSERT INTO ducklake_metadata VALUES ('colour', 'green', NULL, NULL)"),
            "INSERT 0 1\n");
  EXPECT_EQ(PrintedOfOwn("BEGIN; DELETE FROM ducklake_metadata WHERE key = 'colour'; ROLLBACK; "
                         "SELECT value FROM ducklake_metadata WHERE key = 'colour'",
                         {"--format=csv"}),
            "value\ngreen\n");
}

TEST_P(Sql, CopiesToAndFromCsvFiles) {
  const std::string file = directory_ / "settings.csv";
  EXPECT_EQ(PrintedOfOwn(StrCat("COPY (SELECT 'a,b' AS key, 'x' AS value, NULL::text AS scope, "
                                "NULL::bigint AS scope_id) TO '",
                                file, "'")),
            "COPY 1\n");
  EXPECT_EQ(ReadFile(file), "key,value,scope,scope_id\n\"a,b\",x,,\n");
  EXPECT_EQ(PrintedOfOwn(StrCat("COPY ducklake_metadata FROM '", file, "'")), "COPY 1\n");
  EXPECT_EQ(PrintedOfOwn("SELECT value FROM ducklake_metadata WHERE key = 'a,b'", {"--format=csv"}),
            "value\nx\n");
}

TEST_P(Sql, CopiesDataThatStandsInAScript) {
  const Outcome outcome =
      RunOnOwn({}, {.input = "COPY ducklake_metadata FROM STDIN;\n"
                             "one\t1\t\\N\t\\N\ntwo\t2\t\\N\t\\N\n\\.\n"
                             "SELECT value FROM ducklake_metadata WHERE key = 'two';\n"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_THAT(Lines(outcome.out), ElementsAre("COPY 2", "value", "-----", "2", "(1 row)"));
}

TEST_P(Sql, WritesNothingWhenACopyFails) {
  const std::string file = directory_ / "x.csv";
  EXPECT_EQ(Run({"-c", StrCat("COPY (SELECT oops) TO '", file, "'")}).exit_code, 2);
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_FALSE(std::filesystem::exists(StrCat(file, ".part")));
}

TEST_P(Sql, CopiesToParquet) {
  const std::string file = directory_ / "tables.parquet";
  EXPECT_EQ(Printed(StrCat("COPY ducklake_table (table_id, table_name) TO '", file, "'")),
            StrCat("COPY ",
                   Lines(Printed("SELECT table_id FROM ducklake_table", {"--format=json"})).size(),
                   "\n"));
  EXPECT_THAT(ReadFile(file), AllOf(StartsWith("PAR1"), HasSubstr("table_name")));
}

TEST_P(Sql, ListsTablesAndColumns) {
  EXPECT_THAT(Printed("\\dt snapshot", {"--format=csv"}),
              HasSubstr("public,ducklake_snapshot,BASE TABLE\n"));
  EXPECT_THAT(Lines(Printed("\\d snapshot_changes", {"--format=csv"})),
              ElementsAre("column,type,nullable", "snapshot_id,bigint,NO",
                          "changes_made,character varying,YES", "author,character varying,YES",
                          "commit_message,character varying,YES",
                          "commit_extra_info,character varying,YES"));
  EXPECT_EQ(Run({"-c", "\\d nothing"}).exit_code, 4);
  EXPECT_EQ(Run({"-c", "\\dy"}).exit_code, 2);
}

TEST_P(Sql, SendsResultsToAFileAndRunsScripts) {
  const std::string script = directory_ / "script.sql";
  const std::string file = directory_ / "out.json";
  std::ofstream(script) << "SELECT 1 AS a;\n";
  EXPECT_EQ(Printed(StrCat("\\format json\n\\o ", file, "\n\\i ", script, "\n\\o\nSELECT 2 AS b")),
            "{\"b\":2}\n");
  EXPECT_EQ(ReadFile(file), "{\"a\":1}\n");
}

TEST(SqlOfOpenCatalog, IsReadBesideAWriterWhichSaysHowToWrite) {
  if (RunVarve("", {"help", "sql"}).exit_code != 0) {
    GTEST_SKIP() << "built without SQL";
  }
  const TempDir directory;
  const std::string path = directory / "catalog";
  ASSERT_EQ(RunVarve(path, {"init"}).exit_code, 0);
  const absl::StatusOr<std::unique_ptr<Catalog>> writer = Catalog::Open(path);
  ASSERT_TRUE(writer.ok()) << writer.status();
  EXPECT_EQ(
      RunVarve(path, {"sql", "--format=csv", "-c", "SELECT count(*) AS n FROM ducklake_schema"})
          .out,
      "n\n1\n");
  const Outcome outcome =
      RunVarve(path, {"sql", "-c", "INSERT INTO ducklake_metadata VALUES ('a', 'b', NULL, NULL)"});
  EXPECT_EQ(outcome.exit_code, 6) << outcome.err;
  EXPECT_THAT(outcome.err, AllOf(StartsWith("varve: this statement writes, and "),
                                 HasSubstr("\nhint: If a server has it, --server=HOST:PORT")));
  for (const std::string statement :
       {"CREATE SCHEMA other", "BEGIN; SELECT 1; DELETE FROM ducklake_metadata"}) {
    EXPECT_EQ(RunVarve(path, {"sql", "-c", statement}).exit_code, 6) << statement;
  }
}

// What has no place without a server, or looks otherwise there.
class SqlOfServer : public ::testing::Test {
 protected:
  void SetUp() override {
    if (RunVarve("", {"help", "sql"}).exit_code != 0) {
      GTEST_SKIP() << "built without SQL";
    }
  }

  static Outcome Ask(const std::string& statements, std::vector<std::string> flags = {},
                     const RunOptions& options = {}) {
    flags.insert(flags.begin(), {"sql", "--format=csv", "-c", statements});
    return RunVarve("", flags, options);
  }
};

TEST_F(SqlOfServer, ValuesOfAllTypesArePrintedAsHere) {
  const std::string statement =
      "SET timezone = 'Europe/Berlin'; SET bytea_output = escape; "
      "SELECT 1::int2 a, 2::int8 b, 1.50::numeric(5,2) c, 'NaN'::numeric d, 0.1::float4 e, "
      "0.30000000000000004::float8 f, 'infinity'::float8 g, true h, 'a\\\\b'::bytea i, "
      "date '0044-03-15 BC' j, time '12:30' k, timestamp '2026-01-01 00:00:00.5' l, "
      "timestamptz '1890-01-01 00:00:00+00' m, interval '1 year -2 days 3 hours' n, "
      "'00000000-0000-0000-0000-000000000001'::uuid o, '{\"a\": [1]}'::json p, "
      "'{\"b\":2, \"a\":1}'::jsonb q, '{1,NULL,3}'::int[] r, '{x,\"y z\"}'::text[] s, "
      "'ducklake_table'::regclass t, NULL::int u, '' v, 'ä€😀' w, 'x'::\"char\" x";
  for (const char* format : {"--format=table", "--format=csv", "--format=json"}) {
    const Outcome here = RunVarve(SmallCatalog(), {"sql", "-c", statement, format});
    EXPECT_EQ(here.exit_code, 0) << here.err;
    const Outcome there =
        RunVarve("", {"sql", "-c", statement, format, ServedCatalog::Small().flag()});
    EXPECT_EQ(there.exit_code, 0) << there.err;
    EXPECT_EQ(there.out, here.out);
  }
}

TEST_F(SqlOfServer, IsNamedInThreeWays) {
  const std::string address = ServedCatalog::Small().address();
  const std::string port = address.substr(address.rfind(':') + 1);
  for (const std::string& server :
       {address, StrCat(address, "/lake"), StrCat("host=127.0.0.1 port=", port),
        StrCat("host=127.0.0.1 port=", port, " dbname=lake user='it\\'s me'"),
        StrCat("postgresql://ana@", address, "/lake")}) {
    EXPECT_EQ(Ask("SELECT current_database() AS d", {StrCat("--server=", server)}).out, "d\nlake\n")
        << server;
  }
  ExpectError(Ask("SELECT 1", {"--server=here"}), 2,
              "--server=here: expected HOST:PORT, as in 127.0.0.1:5477");
  ExpectError(Ask("SELECT 1", {"--server=hots=here"}), 2, HasSubstr("\"hots\""));
}

TEST_F(SqlOfServer, ThatCannotBeReachedIsNamedWithoutItsPassword) {
  const Outcome outcome = Ask("SELECT 1", {"--server=postgresql://ana:geheim@127.0.0.1:1/lake"});
  ExpectError(outcome, 6, StartsWith("cannot reach 127.0.0.1:1: "));
  EXPECT_THAT(outcome.err, Not(HasSubstr("geheim")));
}

TEST_F(SqlOfServer, CountsMoreThanTheVariableAndExcludesTheFlag) {
  const std::string flag = ServedCatalog::Small().flag();
  EXPECT_EQ(Ask("SELECT 1 AS a", {flag}, {.environment = {{"VARVE_CATALOG", "/nowhere"}}}).out,
            "a\n1\n");
  ExpectError(RunVarve(SmallCatalog(), {"sql", "-c", "SELECT 1", flag}), 2,
              "--catalog and --server are mutually exclusive");
}

TEST_F(SqlOfServer, ListsItsLakes) {
  EXPECT_EQ(Ask("\\l", {ServedCatalog::Small().flag()}).out, "schema,last_snapshot\npublic,93\n");
}

TEST_F(SqlOfServer, EndsWhenNobodyReadsOn) {
  const Outcome outcome = Ask("SELECT * FROM generate_series(1, 1000000000000)",
                              {ServedCatalog::Small().flag()}, {.stdout_path = "closed pipe"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;  // it would take days
}

TEST_F(SqlOfServer, PassesOnNotices) {
  const Outcome outcome = Ask("ROLLBACK", {ServedCatalog::Small().flag()});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.err, RunVarve(SmallCatalog(), {"sql", "-c", "ROLLBACK"}).err);
  EXPECT_THAT(outcome.err, HasSubstr("warning: "));
}

}  // namespace
}  // namespace varve
