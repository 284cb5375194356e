// Functions that mend or undo something of a whole lake, through a Session.
#include "sql/lake_function.h"

#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class LakeFunctionTest : public SessionFixture {
 protected:
  void MakeTable() {
    Run("BEGIN; INSERT INTO ducklake_snapshot VALUES (1, NOW(), 1, 2, 0);"
        "INSERT INTO ducklake_table VALUES (1, '01a284c9-578c-7777-a330-a1d41f4a099f', 1, NULL, 0,"
        " 't', 't/', true);"
        "INSERT INTO ducklake_column VALUES (1, 1, NULL, 1, 1, 'i', 'int32', NULL, 'NULL', true, "
        "NULL, 'literal', 'duckdb');"
        "INSERT INTO ducklake_schema_versions VALUES (1, 1, 1);"
        "INSERT INTO ducklake_snapshot_changes VALUES (1, 'created_table:\"main\".\"t\"', NULL, "
        "NULL, NULL); COMMIT");
  }
};

TEST_F(LakeFunctionTest, HealingTellsAndMends) {
  MakeTable();
  Run("INSERT INTO ducklake_table_stats VALUES (1, -5, 0, 0)");
  EXPECT_THAT(
      Run("SELECT * FROM varve.heal(dry_run => true)"),
      ElementsAre(HasSubstr("to heal|negative-count|ducklake_table_stats|table_id=1"), "SELECT 1"));
  EXPECT_THAT(Run("SELECT record_count FROM ducklake_table_stats"), ElementsAre("-5", "SELECT 1"));
  EXPECT_THAT(Run("SELECT * FROM varve.heal()"),
              ElementsAre(HasSubstr("healed|negative-count"), "SELECT 1"));
  EXPECT_THAT(Run("SELECT record_count FROM ducklake_table_stats"), ElementsAre("0", "SELECT 1"));
  EXPECT_THAT(Run("SELECT * FROM varve.heal()"), ElementsAre("SELECT 0"));
}

TEST_F(LakeFunctionTest, ADroppedTableComesBack) {
  MakeTable();
  Run("BEGIN; INSERT INTO ducklake_snapshot VALUES (2, NOW(), 2, 2, 0);"
      "UPDATE ducklake_table SET end_snapshot = 2; UPDATE ducklake_column SET end_snapshot = 2;"
      "INSERT INTO ducklake_snapshot_changes VALUES (2, 'dropped_table:1', NULL, NULL, NULL);"
      "COMMIT");
  EXPECT_THAT(Run("SELECT * FROM varve.undrop('main.t')"), Contains("ducklake_table|1|0"));
  EXPECT_THAT(Run("SELECT begin_snapshot FROM current.ducklake_table"),
              ElementsAre("3", "SELECT 1"));
  EXPECT_THAT(Run("SELECT * FROM varve.restore_all(to_snapshot => 0, dry_run => true)"),
              Contains("ducklake_table|0|1"));
}

TEST_F(LakeFunctionTest, MistakesAreNamed) {
  MakeTable();
  EXPECT_THAT(Run("SELECT * FROM varve.undrop('t')"),
              ElementsAre(HasSubstr("exists. To revert it")));
  EXPECT_THAT(Run("SELECT * FROM varve.undrop()"), ElementsAre(HasSubstr("needs the name")));
  EXPECT_THAT(Run("SELECT * FROM varve.heal(dry => true)"),
              ElementsAre(HasSubstr("has no argument dry")));
  EXPECT_THAT(Run("SELECT * FROM varve.restore('t', to_snapshot => 'x')"),
              ElementsAre(HasSubstr("is no snapshot")));
  EXPECT_THAT(Run("BEGIN; SELECT * FROM varve.heal()"),
              Contains(HasSubstr("cannot run inside a transaction block")));
  Run("ROLLBACK");
  Run("SET default_transaction_read_only = on");
  EXPECT_THAT(Run("SELECT * FROM varve.heal()"), ElementsAre(HasSubstr("read-only transaction")));
}

}  // namespace
}  // namespace varve::sql
