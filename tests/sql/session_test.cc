// Statements as clients send them, through a Session.
#include "sql/session.h"

#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class SessionTest : public SessionFixture {
 protected:
  // A table with a file, as DuckLake's client commits them.
  void MakeTable() {
    EXPECT_THAT(
        Run("BEGIN; INSERT INTO ducklake_snapshot VALUES (1, NOW(), 1, 2, 1);"
            "INSERT INTO ducklake_table VALUES (1, "
            "'01a284c9-578c-7777-a330-a1d41f4a099f', 1, NULL, 0, 't', 't/', true);"
            "INSERT INTO ducklake_column VALUES (1, 1, NULL, 1, 1, 'i', 'int32', NULL, "
            "'NULL', true, NULL, 'literal', 'duckdb');"
            "INSERT INTO ducklake_schema_versions VALUES (1, 1, 1);"
            "INSERT INTO ducklake_snapshot_changes VALUES (1, 'created_table:\"main\".\"t\"',"
            " NULL, NULL, NULL); COMMIT"),
        ElementsAre("BEGIN", "INSERT 0 1", "INSERT 0 1", "INSERT 0 1", "INSERT 0 1", "INSERT 0 1",
                    "COMMIT"));
  }
};

TEST_F(SessionTest, ConstantsNeedNoTable) {
  EXPECT_THAT(Run("SELECT 1"), ElementsAre("1", "SELECT 1"));
  EXPECT_THAT(Run("SELECT 'a' AS x, NULL, true, -5, 2.50"),
              ElementsAre("a|-|t|-5|2.50", "SELECT 1"));
  EXPECT_THAT(Run(""), IsEmpty());
}

TEST_F(SessionTest, ATableIsReadWithConditionsOrderAndLimit) {
  MakeTable();
  EXPECT_THAT(Run("SELECT snapshot_id, schema_version FROM ducklake_snapshot ORDER BY 1 DESC"),
              ElementsAre("1|1", "0|0", "SELECT 2"));
  EXPECT_THAT(Run("SELECT table_name FROM public.ducklake_table t WHERE t.table_id = 1 AND "
                  "1 >= begin_snapshot AND (end_snapshot IS NULL OR end_snapshot > 1)"),
              ElementsAre("t", "SELECT 1"));
  EXPECT_THAT(Run("SELECT count(*), max(snapshot_id) FROM ducklake_snapshot"),
              ElementsAre("2|1", "SELECT 1"));
  EXPECT_THAT(Run("SELECT snapshot_id FROM ducklake_snapshot WHERE snapshot_id = "
                  "(SELECT MAX(snapshot_id) FROM ducklake_snapshot)"),
              ElementsAre("1", "SELECT 1"));
  EXPECT_THAT(
      Run("SELECT snapshot_id FROM ducklake_snapshot ORDER BY snapshot_id LIMIT 1 OFFSET 1"),
      ElementsAre("1", "SELECT 1"));
}

TEST_F(SessionTest, WhatIsWrittenIsSeenByOthersOnceCommitted) {
  MakeTable();
  const std::unique_ptr<Session> other = NewSession();
  constexpr std::string_view kCount = "SELECT count(*) FROM ducklake_table_stats";
  EXPECT_THAT(Run("BEGIN; INSERT INTO ducklake_table_stats VALUES (1, 10, 10, 100)"),
              ElementsAre("BEGIN", "INSERT 0 1"));
  EXPECT_THAT(Run(kCount), ElementsAre("1", "SELECT 1"));
  EXPECT_THAT(RunOn(other.get(), kCount), ElementsAre("0", "SELECT 1"));
  EXPECT_THAT(Run("COMMIT"), ElementsAre("COMMIT"));
  EXPECT_THAT(RunOn(other.get(), kCount), ElementsAre("1", "SELECT 1"));
}

// `AND true` makes it look each row up by itself.
TEST_F(SessionTest, AnUpdateFromValuesFindsInOneScanWhatItFindsRowByRow) {
  for (const std::string_view type : {"smallint", "bigint", "numeric", "float8"}) {
    for (const std::string_view rows :
         {"(1, 3, 'a'), (1, -1, NULL), (1, 9, 'b'), (1, 2, 'c'), (1, 3, 'd')",
          "(1, 2, 'a'), (2, 2, 'b')", "(1, 2, 'a'), (1, NULL, 'b')", "(1, 2, 'a'), (1, 70000, 'b')",
          "(1, 2, 'a'), (1, 3, upper('b'))"}) {
      const auto update = [&](std::string_view more) {
        Run(StrCat("DROP TABLE IF EXISTS u; CREATE TABLE u (t int, c ", type, ", v text)"));
        Run("INSERT INTO u VALUES (1, -1, ''), (1, 2, ''), (1, 2, ''), (1, 3, ''), (1, 4, ''), "
            "(1, NULL, ''), (2, 2, '')");
        return Run(StrCat("UPDATE u SET v = z FROM (VALUES ", rows,
                          ") n(x, y, z) WHERE t = x AND c = y", more, " RETURNING t, c, v"));
      };
      const auto plain = update(" AND true");
      EXPECT_GT(plain.size(), 2) << type << rows;
      EXPECT_EQ(update(""), plain) << type << rows;
    }
  }
}

TEST_F(SessionTest, AnUpdateComputesFromShortAndLongListsOfValues) {
  Run("CREATE TABLE u (k int, v int); INSERT INTO u SELECT i, 1 FROM generate_series(1, 300) i");
  for (const int count : {3, 200}) {
    std::string rows = "(0, 0)";
    for (int i = 1; i <= count; ++i) StrAppend(&rows, ", (", i, ", ", 2 * i, ")");
    EXPECT_THAT(Run(StrCat("UPDATE u SET v = k + y FROM (VALUES ", rows, ") n(x, y) WHERE k = x")),
                ElementsAre(StrCat("UPDATE ", count)));
    EXPECT_THAT(Run("SELECT count(*) FROM u WHERE v = 3 * k"),
                ElementsAre(StrCat(count), "SELECT 1"));
  }
}

TEST_F(SessionTest, UpdatesAndDeletesTellHowManyRowsTheyMet) {
  MakeTable();
  Run("INSERT INTO ducklake_table_stats VALUES (1, 10, 10, 100), (2, 20, 20, 200)");
  EXPECT_THAT(Run("UPDATE ducklake_table_stats SET record_count = 11, file_size_bytes = 101 "
                  "WHERE table_id = 1"),
              ElementsAre("UPDATE 1"));
  EXPECT_THAT(Run("WITH new(tid, size) AS (VALUES (1, 7), (2, 8), (3, 9)) UPDATE "
                  "ducklake_table_stats SET file_size_bytes = size FROM new WHERE table_id = tid"),
              ElementsAre("UPDATE 2"));
  EXPECT_THAT(Run("DELETE FROM ducklake_table_stats WHERE table_id IN (2, 5) RETURNING table_id, "
                  "file_size_bytes"),
              ElementsAre("2|8", "DELETE 1"));
  EXPECT_THAT(Run("SELECT * FROM ducklake_table_stats"), ElementsAre("1|11|10|7", "SELECT 1"));
}

TEST_F(SessionTest, RowsCanBeNamedByCtid) {
  MakeTable();
  Run("INSERT INTO ducklake_table_stats VALUES (1, 10, 10, 100), (2, 20, 20, 200)");
  EXPECT_THAT(Run("BEGIN; SELECT table_id, ctid FROM ducklake_table_stats"),
              ElementsAre("BEGIN", "1|(0,1)", "2|(0,2)", "SELECT 2"));
  EXPECT_THAT(Run("DELETE FROM ducklake_table_stats WHERE ctid IN ('(0,2)')"),
              ElementsAre("DELETE 1"));
  EXPECT_THAT(Run("COMMIT; SELECT table_id FROM ducklake_table_stats"),
              ElementsAre("COMMIT", "1", "SELECT 1"));
}

TEST_F(SessionTest, ASnapshotTakenTwiceIsADuplicateKeyAsPostgresqlWordsIt) {
  const std::unique_ptr<Session> other = NewSession();
  constexpr std::string_view kInsert =
      "INSERT INTO ducklake_snapshot VALUES (1, NOW(), 0, 1, 0); INSERT INTO "
      "ducklake_snapshot_changes VALUES (1, '', NULL, NULL, NULL)";
  Run("BEGIN ISOLATION LEVEL REPEATABLE READ");
  RunOn(other.get(), "BEGIN ISOLATION LEVEL REPEATABLE READ");
  EXPECT_THAT(Run(kInsert), ElementsAre("INSERT 0 1", "INSERT 0 1"));
  EXPECT_THAT(RunOn(other.get(), kInsert), ElementsAre("INSERT 0 1", "INSERT 0 1"));
  EXPECT_THAT(Run("COMMIT"), ElementsAre("COMMIT"));
  EXPECT_THAT(RunOn(other.get(), "COMMIT"),
              ElementsAre("ERROR 23505: duplicate key value violates unique constraint "
                          "\"ducklake_snapshot_pkey\""));
  EXPECT_THAT(Run(kInsert), ElementsAre("ERROR 23505: duplicate key value violates unique "
                                        "constraint \"ducklake_snapshot_pkey\""));
}

TEST_F(SessionTest, AfterAnErrorABlockTakesNothingButItsEnd) {
  EXPECT_THAT(Run("BEGIN; SELECT nothing FROM ducklake_table"),
              ElementsAre("BEGIN", "ERROR 42703: column \"nothing\" does not exist"));
  EXPECT_EQ(session_->transaction_status(), TransactionStatus::kFailed);
  EXPECT_THAT(Run("SELECT 1"), ElementsAre(StartsWith("ERROR 25P02")));
  EXPECT_THAT(Run("COMMIT"), ElementsAre("ROLLBACK"));
  EXPECT_THAT(Run("SELECT 1"), ElementsAre("1", "SELECT 1"));
}

TEST_F(SessionTest, WhatTakesTooLongEndsAndSaysWhy) {
  EXPECT_THAT(Run("SET statement_timeout = 100; SELECT count(*) FROM generate_series(1, 1000000) a,"
                  "generate_series(1, 1000000) b"),
              ElementsAre("SET", "ERROR 57014: canceling statement due to statement timeout"));
}

TEST_F(SessionTest, ThePastIsReadWithAtAndBySetting) {
  MakeTable();
  EXPECT_THAT(Run("SELECT count(*) FROM ducklake_table AT (VERSION => 0)"),
              ElementsAre("0", "SELECT 1"));
  EXPECT_THAT(Run("SELECT t.table_name FROM ducklake_table AT (VERSION => 1) t"),
              ElementsAre("t", "SELECT 1"));
  EXPECT_THAT(Run("SET varve.snapshot = 0; SELECT count(*) FROM ducklake_table"),
              ElementsAre("SET", "0", "SELECT 1"));
  EXPECT_THAT(Run("INSERT INTO ducklake_table_stats VALUES (1, 1, 1, 1)"),
              ElementsAre(StartsWith("ERROR 25006")));
  EXPECT_THAT(Run("RESET varve.snapshot; SELECT count(*) FROM current.ducklake_table"),
              ElementsAre("RESET", "1", "SELECT 1"));
}

TEST_F(SessionTest, AtFollowsANameOrAnAlias) {
  MakeTable();
  for (const char* before :
       {"ducklake_table a", "public.ducklake_table AS a", "ducklake_table /**/ \"at\"",
        "(SELECT 1) x CROSS JOIN ducklake_table a", "(SELECT 1) x, ONLY ducklake_table a"}) {
    for (const char* version : {"0", "1"}) {
      EXPECT_THAT(Run(StrCat("SELECT count(*) FROM ", before, " AT (VERSION => ", version, ")")),
                  ElementsAre(version, "SELECT 1"))
          << before;
    }
  }
  EXPECT_THAT(
      Run("SELECT 5 UNION ALL SELECT count(*) FROM ducklake_table a AT (VERSION => 0) ORDER BY 1"),
      ElementsAre("0", "5", "SELECT 2"));
}

TEST_F(SessionTest, AtIsNeverIgnored) {
  MakeTable();
  Run("CREATE TEMP TABLE mine (a int); CREATE SEQUENCE numbers");
  for (const auto& [before, state] : std::vector<std::pair<std::string, std::string>>{
           {"SELECT * FROM (TABLE ducklake_table) a", "42601"},
           {"SELECT * FROM ducklake_table AT (VERSION => 1) a", "42601"},
           {"SELECT * FROM ducklake_table ORDER BY table_id", "42601"},
           {"SELECT * FROM generate_series(1, 2) n", "42601"},
           {"TRUNCATE mine", "42601"},
           {"DROP TABLE mine", "42601"},
           {"DELETE FROM ducklake_table a", "25006"},
           {"WITH a AS (TABLE ducklake_table) SELECT * FROM a", "42809"},
           {"WITH a AS (DELETE FROM mine RETURNING 1) SELECT * FROM a", "42809"},
           {"SELECT * FROM mine", "42809"},
           {"SELECT * FROM numbers", "42809"},
           {"SELECT * FROM pg_tables", "42809"},
           {"FROM ducklake_table", "42601"}}) {
    EXPECT_THAT(Run(before + " AT (VERSION => 0)"), ElementsAre(StartsWith("ERROR " + state)))
        << before;
  }
}

TEST_F(SessionTest, AStatementNeverReadsItsOwnChanges) {
  Run("CREATE TABLE m (a int PRIMARY KEY); INSERT INTO m VALUES (1), (2); CREATE VIEW v AS TABLE "
      "m; CREATE VIEW w AS TABLE v; CREATE TABLE other (a int)");
  for (const char* statement :
       {"DELETE FROM m RETURNING (SELECT count(*) FROM m)",
        "UPDATE m SET a = -a RETURNING (SELECT max(a) FROM public.m)",
        "INSERT INTO m VALUES (3) RETURNING (SELECT count(*) FROM w)",
        "INSERT INTO m VALUES (3), (1) ON CONFLICT (a) DO UPDATE SET a = (SELECT sum(a) FROM m)",
        "INSERT INTO m VALUES (3), (1) ON CONFLICT (a) DO UPDATE SET a = 7 WHERE 3 IN (TABLE m)",
        "WITH d AS (DELETE FROM m) SELECT count(*) FROM w",
        "WITH other AS (SELECT 1) DELETE FROM m RETURNING (TABLE other)",
        "WITH x AS (SELECT 1) INSERT INTO m WITH other AS (SELECT 9) TABLE other",
        "WITH other AS (SELECT 9), i AS (WITH x AS (SELECT 1) INSERT INTO m TABLE other) SELECT "
        "1"}) {
    EXPECT_THAT(Run(statement), ElementsAre(StartsWith("ERROR 0A000"))) << statement;
  }
  EXPECT_THAT(Run("TABLE m ORDER BY a"), ElementsAre("1", "2", "SELECT 2"));
  EXPECT_THAT(Run("INSERT INTO m VALUES (1) ON CONFLICT (a) DO UPDATE "
                  "SET a = m.a + (SELECT sum(a) FROM m) * (SELECT max(a) FROM w) RETURNING a"),
              ElementsAre("7", "INSERT 0 1"));
  EXPECT_THAT(
      Run("WITH x(n) AS (VALUES (2)) UPDATE m SET a = 9 FROM x AT (VERSION => 0) WHERE a = n"),
      ElementsAre(StartsWith("ERROR 42809")));
}

TEST_F(SessionTest, APreparedStatementFailsOnceItsResultHasOtherColumns) {
  for (const char* text :
       {"SELECT * FROM m", "FROM m", "INSERT INTO m (a) VALUES (1) RETURNING *", "EXECUTE reads",
        "WITH i AS (INSERT INTO m (a) VALUES (1) RETURNING *) TABLE i"}) {
    for (const char* change : {"ADD c int", "DROP b, ADD b real", "RENAME b TO c"}) {
      Run("CREATE TABLE m (a int, b int); PREPARE reads AS TABLE m");
      const absl::StatusOr<StatementRef> statement = session_->Prepare(text, {});
      ASSERT_TRUE(statement.ok()) << statement.status();
      Run(StrCat("ALTER TABLE m ", change));
      EXPECT_EQ(SqlErrorOf(session_->Execute(*statement, Row(), /*is_last=*/true).status()).message,
                "cached plan must not change result type")
          << text << change;
      EXPECT_EQ(SqlErrorOf(session_->EndMessage(absl::OkStatus())).state, "40000");
      EXPECT_THAT(Run("EXECUTE reads"), ElementsAre("SELECT 0"));
      Run("DROP TABLE m; DEALLOCATE reads");
    }
  }
}

TEST_F(SessionTest, CurrvalNeverGivesTheNumberOfAnotherRow) {
  Run("CREATE SEQUENCE s; CREATE SEQUENCE other; SELECT nextval('other')");
  for (const char* call : {"currval('public.S')", "lastval()"}) {
    EXPECT_THAT(Run(StrCat("SELECT nextval('s'), ", call, " FROM generate_series(1, 2)")),
                ElementsAre(StartsWith("ERROR 0A000")));
  }
  Run("CREATE VIEW numbers AS SELECT nextval('s') FROM generate_series(1, 2)");
  EXPECT_THAT(Run("SELECT currval('s'), * FROM numbers"), ElementsAre(StartsWith("ERROR 0A000")));
  EXPECT_THAT(
      Run("SELECT setval('s', greatest(max(n), currval('s'))) FROM generate_series(1, 50) n"),
      ElementsAre("50", "SELECT 1"));
  EXPECT_THAT(Run("SELECT nextval('s'), currval('s') FROM generate_series(1, 2) n WHERE n = 2"),
              ElementsAre("51|51", "SELECT 1"));
  EXPECT_THAT(Run("SELECT n, n, currval('other') FROM (SELECT nextval('s') n FROM "
                  "generate_series(1, 2)) x"),
              ElementsAre("52|52|1", "53|53|1", "SELECT 2"));
}

TEST_F(SessionTest, RowsNeedNoColumns) {
  Run("CREATE TEMP TABLE mine (a int); PREPARE reads AS SELECT; PREPARE writes AS DELETE FROM "
      "mine");
  for (const auto& [text, returns_rows] : {std::pair{"SELECT FROM mine", true},
                                           {"EXECUTE reads", true},
                                           {"EXECUTE writes", false},
                                           {"SELECT 1 AS a INTO other", false}}) {
    const absl::StatusOr<StatementRef> statement = session_->Prepare(text, {});
    ASSERT_TRUE(statement.ok()) << statement.status();
    EXPECT_EQ((*statement)->returns_rows(), returns_rows) << text;
  }
}

TEST_F(SessionTest, ATimeOfThePastIsSoLongAgo) {
  MakeTable();
  const auto tables_at = [&](std::string_view time) {
    return Run(StrCat("SELECT count(*) FROM ducklake_table AT (TIMESTAMP => ", time, ")"));
  };
  EXPECT_THAT(tables_at("now()"), ElementsAre("1", "SELECT 1"));
  EXPECT_THAT(tables_at("current_timestamp - INTERVAL '1 day'"), ElementsAre("0", "SELECT 1"));
  EXPECT_THAT(tables_at("now() - INTERVAL '1' MONTH + interval '31 days 1 second'"),
              ElementsAre("1", "SELECT 1"));
  EXPECT_THAT(tables_at("'2026-01-31 12:00:00+00'::timestamptz - INTERVAL '200 years'"),
              ElementsAre(HasSubstr("no snapshot is as old as 1826-01-31 12:00:00+00")));
  EXPECT_THAT(tables_at("now() - INTERVAL 'a while'"), ElementsAre(StartsWith("ERROR 22007")));
  EXPECT_THAT(tables_at("now() - 5"), ElementsAre(StartsWith("ERROR 42601")));
}

TEST_F(SessionTest, SavepointsTakeBackWhatFollowed) {
  EXPECT_THAT(Run("BEGIN; INSERT INTO ducklake_table_stats VALUES (1, 1, 1, 1); SAVEPOINT a; "
                  "INSERT INTO ducklake_table_stats VALUES (2, 2, 2, 2); ROLLBACK TO a; COMMIT; "
                  "SELECT table_id FROM ducklake_table_stats"),
              ElementsAre("BEGIN", "INSERT 0 1", "SAVEPOINT", "INSERT 0 1", "ROLLBACK", "COMMIT",
                          "1", "SELECT 1"));
}

TEST_F(SessionTest, RowsAreCopiedOutAsTextAndCsv) {
  MakeTable();
  EXPECT_THAT(Run("COPY (SELECT table_id, table_name, end_snapshot FROM ducklake_table) TO STDOUT"),
              ElementsAre("1\tt\t\\N", "COPY 1"));
  EXPECT_THAT(Run("COPY ducklake_schema_versions TO STDOUT (FORMAT csv, HEADER)"),
              ElementsAre("begin_snapshot,schema_version,table_id", "1,1,1", "COPY 1"));
}

TEST_F(SessionTest, ALakeIsMadeFromNothing) {
  session_.reset();
  database_.reset();
  std::filesystem::remove_all(path());
  OpenDatabase({.create_if_missing = true});
  EXPECT_THAT(Run("SELECT 1 FROM ducklake_snapshot"), ElementsAre(StartsWith("ERROR 42P01")));
  EXPECT_THAT(
      Run("BEGIN; CREATE TABLE \"public\".\"ducklake_metadata\"(\"key\" VARCHAR NOT NULL, "
          "\"value\" VARCHAR NOT NULL, \"scope\" VARCHAR, \"scope_id\" BIGINT); "
          "CREATE TABLE \"public\".\"ducklake_snapshot\"(\"snapshot_id\" BIGINT PRIMARY KEY, "
          "\"snapshot_time\" TIMESTAMP WITH TIME ZONE, \"schema_version\" BIGINT, "
          "\"next_catalog_id\" BIGINT, \"next_file_id\" BIGINT); "
          "INSERT INTO ducklake_snapshot VALUES (0, NOW(), 0, 1, 0); COMMIT; "
          "SELECT snapshot_id FROM ducklake_snapshot"),
      ElementsAre("BEGIN", "CREATE TABLE", "CREATE TABLE", "INSERT 0 1", "COMMIT", "0",
                  "SELECT 1"));
}

TEST_F(SessionTest, TemporaryTablesBelongToTheirSession) {
  EXPECT_THAT(Run("CREATE TEMPORARY TABLE x (a INTEGER, b VARCHAR); INSERT INTO x VALUES (1, 'p'), "
                  "(2, NULL); UPDATE x SET b = 'q' WHERE a = 2; SELECT * FROM x ORDER BY a"),
              ElementsAre("CREATE TABLE", "INSERT 0 2", "UPDATE 1", "1|p", "2|q", "SELECT 2"));
  const std::unique_ptr<Session> other = NewSession();
  EXPECT_THAT(RunOn(other.get(), "SELECT * FROM x"),
              ElementsAre("ERROR 42P01: relation \"x\" does not exist"));
}

TEST_F(SessionTest, PreparedStatementsKnowTheirTypesBeforeTheyRun) {
  MakeTable();
  const absl::StatusOr<StatementRef> prepared =
      session_->Prepare("SELECT table_name FROM ducklake_table WHERE table_id = $1", {});
  ASSERT_TRUE(prepared.ok()) << prepared.status();
  EXPECT_THAT((*prepared)->parameters(), ElementsAre(kInt8Oid));
  ASSERT_EQ((*prepared)->columns().size(), 1);
  EXPECT_EQ((*prepared)->columns()[0].name, "table_name");
  EXPECT_EQ((*prepared)->columns()[0].type.oid, kVarcharOid);
  Row parameters(1);
  parameters.Set(0, Datum::Int64(1));
  std::vector<std::string> lines;
  EXPECT_TRUE(RunStatement(session_.get(), *prepared, std::move(parameters), true, &lines).ok());
  EXPECT_THAT(lines, ElementsAre("t", "SELECT 1"));
}

// Else a server that has to copy its catalog anew would find it locked for ever.
TEST_F(SessionTest, AQueryThatIsNotReadToItsEndLetsGoOfTheCatalog) {
  EXPECT_THAT(Run("BEGIN; DECLARE c CURSOR FOR SELECT snapshot_id * i FROM ducklake_snapshot, "
                  "generate_series(1, 100000) i; FETCH 1 FROM c; COMMIT"),
              ::testing::Contains("FETCH 1"));
  const std::weak_ptr<Catalog> catalog = database_->lakes().front()->catalog;
  session_.reset();
  database_.reset();
  EXPECT_TRUE(catalog.expired());
}

}  // namespace
}  // namespace varve::sql
