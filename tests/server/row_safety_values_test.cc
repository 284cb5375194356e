// Inlined values come back as written, whatever their columns' declared types and names.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "catalog/row_transaction.h"
#include "tests/server/both_servers.h"
#include "tests/server/row_safety_server.h"

namespace varve {
namespace {

std::string InlinedTableSql(const std::string& columns) {
  return StrCat(
      "CREATE TABLE ducklake_inlined_data_900_1 (row_id bigint, begin_snapshot bigint, "
      "end_snapshot bigint, ",
      columns, ");");
}

// The type and the binary form in which a server returns a value that was inserted as a literal.
std::string InlinedRoundTrip(const PqConnection& client, const std::string& type,
                             const std::string& text) {
  EXPECT_EQ(
      OutcomeOf(client, StrCat("BEGIN;", InlinedTableSql("v " + type),
                               "INSERT INTO ducklake_inlined_data_900_1 VALUES (0, 0, NULL, '",
                               text, "')")),
      "");
  const PqResult result(PQexecParams(client.get(), "SELECT v FROM ducklake_inlined_data_900_1", 0,
                                     nullptr, nullptr, nullptr, nullptr, 1));
  Execute(client, "ROLLBACK");
  return PQntuples(result.get()) != 1
             ? StateOf(result)
             : StrCat(PQftype(result.get(), 0), " ",
                      std::string(PQgetvalue(result.get(), 0, 0), PQgetlength(result.get(), 0, 0)));
}

TEST(InlinedEdgeValuesTest, AreThoseOfPostgres) {
  const BothServers& both = BothServers::Get();
  ASSERT_EQ(both.error, "");
  const PqConnection ours = Connect(both.varve_port, "user=varve dbname=" + both.database);
  const PqConnection postgres = Connect(both.postgres_port, "user=varve dbname=" + both.database);
  const std::vector<std::pair<std::string, std::vector<std::string>>> cases = {
      {"real", {"-nan", "nan", "-0", "1e-45", "3.4028235e38", "-inf"}},
      {"double precision", {"-nan", "-0", "5e-324", "1.7976931348623157e308"}},
      {"interval",
       {"9223372036854775807 microseconds",
        "-2147483648 months -2147483648 days -9223372036854775808 microseconds"}},
      {"numeric(38,38)", {"-0." + std::string(38, '9')}},
      {"bigint", {"-9223372036854775808"}},
      {"date", {"infinity", "4713-01-01 BC", "5874897-12-31"}},
      {"timestamp", {"-infinity", "0001-01-01 BC", "2020-01-01T01:02:03.000004"}},
      {"timestamptz", {"2020-01-01 00:00:00+05:45"}},
      {"time", {"24:00:00"}},
      {"timetz", {"24:00:00-15:59:59"}},
      {"json", {R"({"a":  "\\ \n"})"}},
      {"jsonb", {R"("C:\\temp")"}},
      {"text", {"", R"(\x41)"}},
      {"char(3)", {"a"}},
      {"bytea", {R"(\x00ff)"}}};
  for (const auto& [type, texts] : cases) {
    for (const std::string& text : texts) {
      SCOPED_TRACE(StrCat(type, " ", text));
      EXPECT_EQ(InlinedRoundTrip(ours, type, text), InlinedRoundTrip(postgres, type, text));
    }
  }
}

class InlinedColumnsTest : public ::testing::Test {
 protected:
  std::string Ask(const std::string& sql) const { return OutcomeOf(client_, sql); }

  TempDir dir_;
  RowSafetyServer served_{{.catalog = dir_ / "lake"}};
  PqConnection client_ = served_.NewClient();
};

TEST_F(InlinedColumnsTest, DeclaredByAnotherClientTakeItsValuesAndThoseOfDuckDb) {
  ASSERT_EQ(Ask("INSERT INTO ducklake_column VALUES (1, 0, NULL, 900, 1, 's', 'varchar');" +
                InlinedTableSql("s varchar, d date")),
            "");
  const std::string insert = "INSERT INTO public.ducklake_inlined_data_900_1 VALUES ";
  EXPECT_EQ(Ask(insert + R"((0, 0, NULL, '\x41', '2020-01-01'))"), "");
  EXPECT_EQ(Ask(NewSnapshotSql(1, "inlined_insert:900") + insert +
                R"((1, 1, NULL, 'C:\101', '2020-01-02'))"),
            "");
  EXPECT_EQ(Ask(NewSnapshotSql(2, "inlined_insert:900") + insert +
                R"((2, 2, NULL, '\x6869', CAST('2020-01-03' AS VARCHAR)))"),
            "");
  EXPECT_EQ(Ask("SELECT s, d FROM ducklake_inlined_data_900_1 ORDER BY row_id"),
            R"(\x41 2020-01-01 C:\101 2020-01-02 hi 2020-01-03)");
}

TEST_F(InlinedColumnsTest, NamesThatCannotBeToldApartAreRefused) {
  const std::string longest(63, 'n');
  EXPECT_EQ(Ask(InlinedTableSql(StrCat(longest, "1 int, ", longest, "2 int"))), "42701");
  EXPECT_EQ(Ask(InlinedTableSql("row_id int")), "42701");
  EXPECT_EQ(Ask(InlinedTableSql("ctid int")), "42701");
  ASSERT_EQ(Ask("CREATE TABLE t (i int)"), "");
  EXPECT_EQ(Ask("ALTER TABLE t ADD ctid int"), "42701");
  EXPECT_EQ(Ask("ALTER TABLE t RENAME i TO ctid"), "42701");
}

TEST_F(InlinedColumnsTest, NamesThatDifferInCaseAreDifferentColumns) {
  EXPECT_EQ(Ask(R"(CREATE TABLE t AS SELECT 1 AS a, 2 AS "A"; ALTER TABLE t DROP "A"; TABLE t)"),
            "1");
}

TEST_F(InlinedColumnsTest, StoredColumnsWithSystemNamesAreUpdatedAndDeleted) {
  for (const std::string name : {"ctid", "xmin", "tableoid"}) {
    RowTransaction stored(served_.catalog().get());
    ASSERT_TRUE(stored.CreateRelation("t", {{.name = name, .type = TypeKind::kInt32}}, {}).ok());
    ASSERT_TRUE(stored.Commit().ok());
    ASSERT_EQ(Ask("INSERT INTO t VALUES (10), (20), (30)"), "");
    EXPECT_EQ(
        Ask(StrCat("UPDATE t SET ", name, " = ", name, " + 1 WHERE ", name, " = 20 RETURNING *")),
        "21");
    EXPECT_EQ(Ask(StrCat("DELETE FROM t WHERE ", name, " = 30; SELECT * FROM t ORDER BY 1")),
              "10 21");
    ASSERT_EQ(Ask("DROP TABLE t"), "");
  }
}

}  // namespace
}  // namespace varve
