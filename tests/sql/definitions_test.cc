// What a lake keeps for SQL beside its relations: views, defaults and sequences. That they mean
// what PostgreSQL means by them is shown in tests/server/same_statements_test.cc.

#include "interchange/export.h"
#include "interchange/import.h"
#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class DefinitionsTest : public SessionFixture {
 protected:
  void MakeSnapshots() {
    Run("INSERT INTO ducklake_snapshot VALUES (1, NOW(), 0, 1, 0);"
        "INSERT INTO ducklake_table_stats VALUES (1, 10, 10, 100)");
    Run("INSERT INTO ducklake_snapshot VALUES (2, NOW(), 0, 1, 0)");
  }
};

TEST_F(DefinitionsTest, AreKeptWithTheCatalog) {
  Run("CREATE VIEW last AS SELECT max(snapshot_id) AS id FROM ducklake_snapshot;"
      "CREATE TABLE notes(id serial PRIMARY KEY, text varchar DEFAULT 'none');"
      "INSERT INTO notes(text) VALUES ('first')");
  OpenDatabase();
  EXPECT_THAT(Run("SELECT * FROM last"), ElementsAre("0", "SELECT 1"));
  const std::vector<std::string> inserted = Run("INSERT INTO notes DEFAULT VALUES RETURNING *");
  ASSERT_EQ(inserted.size(), 2);
  // Numbers that were taken ahead when the catalog was closed are skipped.
  EXPECT_THAT(inserted[0], HasSubstr("|none"));
  EXPECT_THAT(inserted[0], Not(StartsWith("1|")));
}

TEST_F(DefinitionsTest, GoThroughAnExport) {
  Run("CREATE VIEW last AS SELECT max(snapshot_id) AS id FROM ducklake_snapshot");
  const std::string file = StrCat("sqlite:", dir_ / "lake.sqlite");
  ASSERT_TRUE(
      ExportCatalog(database_->lakes()[0]->catalog->Current(), file, {.history = true}).ok());
  session_.reset();
  database_.reset();
  std::filesystem::remove_all(path());
  ASSERT_TRUE(ImportCatalog(file, path(), {}).ok());
  OpenDatabase();
  EXPECT_THAT(Run("SELECT * FROM last"), ElementsAre("0", "SELECT 1"));
}

TEST_F(DefinitionsTest, AreNoRelationsInListings) {
  constexpr std::string_view kRelations =
      "SELECT relname FROM pg_class WHERE relname IN ('varve_definition', 'last')";
  Run("CREATE VIEW last AS SELECT 1 AS one");
  EXPECT_THAT(Run(kRelations), ElementsAre("last", "SELECT 1"));
  Run("DROP VIEW last");
  EXPECT_THAT(Run(kRelations), ElementsAre("SELECT 0"));
  EXPECT_THAT(Run("SELECT name FROM varve.relations WHERE name = 'varve_definition'"),
              ElementsAre("SELECT 0"));
}

TEST_F(DefinitionsTest, AViewTravelsInTime) {
  MakeSnapshots();
  Run("CREATE VIEW last AS SELECT max(snapshot_id) AS id FROM ducklake_snapshot;"
      "CREATE VIEW first AS SELECT max(snapshot_id) AS id FROM ducklake_snapshot AT (VERSION => 0);"
      "CREATE VIEW pair AS SELECT last.id AS l, first.id AS f FROM last, first");
  EXPECT_THAT(Run("SELECT * FROM pair"), ElementsAre("2|0", "SELECT 1"));
  EXPECT_THAT(Run("SELECT * FROM pair AT (VERSION => 1)"), ElementsAre("1|0", "SELECT 1"));
  EXPECT_THAT(Run("SET varve.snapshot = 1; SELECT * FROM last"),
              ElementsAre("SET", "1", "SELECT 1"));
}

TEST_F(DefinitionsTest, AViewLooksForNamesWhereItWasMade) {
  Run("SET search_path = varve; CREATE VIEW public.kinds AS SELECT count(*) > 0 AS some FROM "
      "relations; RESET search_path");
  EXPECT_THAT(Run("SELECT * FROM kinds"), ElementsAre("t", "SELECT 1"));
  // Neither temporary tables nor queries of WITH stand in their place.
  Run("CREATE VIEW stats AS SELECT count(*) AS n FROM ducklake_table_stats;"
      "CREATE TEMPORARY TABLE ducklake_table_stats AS SELECT 1 AS a");
  EXPECT_THAT(Run("SELECT * FROM stats"), ElementsAre("0", "SELECT 1"));
}

TEST_F(DefinitionsTest, AViewOfItselfIsAnError) {
  Run("CREATE VIEW a AS SELECT 1 AS x; CREATE VIEW b AS SELECT x FROM a;"
      "CREATE OR REPLACE VIEW a AS SELECT x FROM b");
  EXPECT_THAT(Run("SELECT * FROM a"), ElementsAre(StartsWith("ERROR 42P17: infinite recursion")));
}

TEST_F(DefinitionsTest, AViewWhoseTableChangedSaysSo) {
  Run("CREATE TABLE t(a int, b int); CREATE VIEW v AS SELECT * FROM t");
  EXPECT_THAT(Run("ALTER TABLE t ADD COLUMN c int; SELECT * FROM v"),
              ElementsAre("ALTER TABLE", "SELECT 0"));
  EXPECT_THAT(Run("ALTER TABLE t DROP COLUMN b; SELECT * FROM v"),
              ElementsAre("ALTER TABLE",
                          "ERROR 42703: what view \"v\" reads has no column \"b\" "
                          "any more"));
}

TEST_F(DefinitionsTest, WhatDuckDbReadsItselfCanReadViews) {
  Run("CREATE VIEW v AS SELECT snapshot_id AS id FROM ducklake_snapshot");
  EXPECT_THAT(Run("FROM v"), ElementsAre("0", "SELECT 1"));
}

TEST_F(DefinitionsTest, SequencesGiveEveryNumberOnceToAllSessions) {
  Run("CREATE SEQUENCE s");
  const std::unique_ptr<Session> other = NewSession();
  std::vector<std::string> numbers;
  for (int i = 0; i < 50; ++i) {
    for (Session* session : {session_.get(), other.get()}) {
      numbers.push_back(RunOn(session, "SELECT nextval('s')").front());
    }
  }
  std::sort(numbers.begin(), numbers.end());
  EXPECT_EQ(std::unique(numbers.begin(), numbers.end()), numbers.end());
}

TEST_F(DefinitionsTest, ASequenceCanBeUsedInTheTransactionThatMakesIt) {
  EXPECT_THAT(Run("BEGIN; CREATE TABLE t(id serial, x int); INSERT INTO t(x) VALUES (5), (6);"
                  "SELECT id, x FROM t; COMMIT; SELECT nextval('t_id_seq')"),
              ElementsAre("BEGIN", "CREATE TABLE", "INSERT 0 2", "1|5", "2|6", "SELECT 2", "COMMIT",
                          "3", "SELECT 1"));
}

TEST_F(DefinitionsTest, ExplainTellsOfEveryRelationOfAJoin) {
  MakeSnapshots();
  const std::vector<std::string> lines = Run(
      "EXPLAIN SELECT s.snapshot_id FROM ducklake_snapshot s JOIN ducklake_table_stats t ON "
      "t.table_id = s.snapshot_id JOIN ducklake_table AT (VERSION => 1) x USING (table_id) WHERE "
      "s.snapshot_id = 1");
  EXPECT_THAT(lines, Contains("  Scan of ducklake_snapshot, all retained versions"));
  EXPECT_THAT(lines, Contains("    conditions: snapshot_id = 1"));
  EXPECT_THAT(lines, Contains("  Scan of ducklake_table_stats, all retained versions"));
  EXPECT_THAT(lines, Contains("  Scan of ducklake_table at snapshot 1"));
}

TEST_F(DefinitionsTest, ExplainShortensALongList) {
  MakeSnapshots();
  std::string first = "1";
  for (int id = 2; id <= 20; ++id) StrAppend(&first, ", ", id);
  const std::string query = "EXPLAIN SELECT * FROM ducklake_table_stats WHERE table_id IN (";
  EXPECT_THAT(Run(StrCat(query, first, ")")),
              Contains(StrCat("  conditions: table_id in (", first, ")")));
  EXPECT_THAT(Run(StrCat(query, first, ", 21, 22)")),
              Contains(StrCat("  conditions: table_id in (", first, " and 2 more)")));
}

TEST_F(DefinitionsTest, ConditionsReachTheTablesBehindViewsAndJoins) {
  MakeSnapshots();
  Run("CREATE VIEW statistics AS SELECT t.table_name, s.* FROM ducklake_table_stats s LEFT JOIN "
      "ducklake_table t USING (table_id)");
  const auto conditions = [&](std::string_view query) {
    std::vector<std::string> found;
    for (const std::string& line : Run(StrCat("EXPLAIN ", query))) {
      if (line.starts_with("    conditions: ")) {
        found.push_back(line.substr(16));
      }
    }
    return found;
  };
  EXPECT_THAT(conditions("SELECT * FROM statistics WHERE table_id = 1"),
              ElementsAre("table_id = 1", "table_id = 1"));
  EXPECT_THAT(conditions("SELECT * FROM (SELECT table_id AS id, sum(record_count) FROM "
                         "ducklake_table_stats GROUP BY 1) x WHERE id = 1"),
              ElementsAre("table_id = 1"));
  // The third table is missing where the first two differ, which says nothing of the second.
  EXPECT_THAT(conditions("SELECT * FROM ducklake_table_stats a CROSS JOIN ducklake_table_stats b "
                         "LEFT JOIN ducklake_table_stats c ON c.table_id = a.table_id AND "
                         "a.table_id = b.table_id WHERE a.table_id = 1"),
              ElementsAre("table_id = 1", "table_id = 1"));
  // Rows that are left out would change what is left of the others.
  for (const std::string_view query :
       {"SELECT * FROM (SELECT table_id FROM ducklake_table_stats LIMIT 1) x WHERE table_id = 1",
        "SELECT * FROM (SELECT table_id, rank() OVER (ORDER BY table_id) FROM "
        "ducklake_table_stats) x WHERE table_id = 1",
        "SELECT * FROM (SELECT table_id, count(*) FROM ducklake_table_stats GROUP BY ROLLUP (1)) x "
        "WHERE table_id IS NULL"}) {
    EXPECT_THAT(conditions(query), ElementsAre()) << query;
  }
}

TEST_F(DefinitionsTest, SizesAreThoseOfTheCatalog) {
  for (int i = 0; i < 4; ++i) {
    Run("INSERT INTO ducklake_metadata SELECT 'k' || i, repeat(md5(i::text), 100), NULL, NULL FROM "
        "generate_series(1, 100) AS g(i)");
  }
  EXPECT_THAT(Run("SELECT pg_total_relation_size('ducklake_metadata') > 1000, "
                  "pg_total_relation_size('missing')"),
              ElementsAre(StartsWith("ERROR 42P01")));
  EXPECT_THAT(Run("SELECT pg_total_relation_size('ducklake_metadata') > 1000, "
                  "pg_indexes_size('ducklake_metadata')"),
              ElementsAre("t|0", "SELECT 1"));
}

}  // namespace
}  // namespace varve::sql
