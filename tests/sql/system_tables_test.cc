// pg_catalog and information_schema against those of a PostgreSQL 15.

#include "sql/tables/system/system_tables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <sstream>

#include "base/strings.h"
#include "interchange/export.h"
#include "sql/tables/system/system_relations.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/sql/table_text.h"

namespace varve::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

// A lake, and a PostgreSQL database that holds the same tables as DuckLake's clients make them.
class SystemTablesTest : public CatalogFixture {
 protected:
  void SetUp() override {
    CatalogFixture::SetUp();
    postgres_ = ConnectToNewDatabase(&conninfo_);
    ASSERT_NE(postgres_, nullptr);
    auto context = std::make_shared<SystemContext>();
    context->database = postgres_->Query("SELECT current_database()")->text(0, 0);
    context->schemas = {DescribeLake(catalog_->Current().relations(), {})};
    context_ = context;
  }

  void ExportToPostgres() {
    const auto exported =
        ExportCatalog(catalog_->Current(), StrCat("postgres:", conninfo_), {.history = true});
    ASSERT_TRUE(exported.ok()) << exported.status();
  }

  TableRef Find(std::string_view schema, std::string_view name) const {
    TableRef table = FindSystemTable(schema, name, context_);
    EXPECT_NE(table, nullptr) << schema << "." << name;
    return table;
  }

  // Compares columns of a relation, of the rows that satisfy a condition in both.
  void ExpectSameRows(std::string_view relation, const std::string& columns,
                      const std::string& where = "true",
                      const std::vector<std::string>& terms = {}) {
    const size_t dot = relation.find('.');
    const TableRef table = Find(relation.substr(0, dot), relation.substr(dot + 1));
    EXPECT_EQ(
        RowsOf(*table, columns, terms),
        ask_(postgres_.get(), StrCat("SELECT ", columns, " FROM ", relation, " WHERE ", where)))
        << relation;
  }

  std::vector<std::string> (*ask_)(PostgresConnection*, const std::string&) = RowsOf;
  std::string conninfo_;
  std::unique_ptr<PostgresConnection> postgres_;
  SystemContextRef context_;
};

// "oid 26 -1": a column's name, type and modifier. Types whose values nobody here makes are sent as
// text.
std::string AsSent(const std::string& column) {
  std::istringstream words(column);
  std::string name;
  Oid type = 0;
  int32_t modifier = 0;
  words >> name >> type >> modifier;
  return StrCat(name, " ", FindPgType(type) == nullptr ? Oid{kTextOid} : type, " ", modifier);
}

TEST_F(SystemTablesTest, EveryRelationHasPostgresColumns) {
  for (const SystemSchema* schema : {&PgCatalogSchema(), &InformationSchema()}) {
    // A domain is sent as its base type.
    const std::vector<std::string> relations = RowsOfPostgres15(
        postgres_.get(),
        StrCat("SELECT relname, string_agg(concat_ws(' ', attname, "
               "CASE typtype WHEN 'd' THEN typbasetype ELSE atttypid END, "
               "CASE typtype WHEN 'd' THEN typtypmod ELSE atttypmod END), '|' ORDER BY attnum) "
               "FROM pg_class c JOIN pg_attribute ON attrelid = c.oid JOIN pg_type t ON "
               "t.oid = atttypid WHERE relkind IN ('r', 'v') AND attnum > 0 AND relnamespace = '",
               schema->name(), "'::regnamespace GROUP BY relname"));
    EXPECT_EQ(schema->relations().size(), relations.size());
    for (const std::string& relation : relations) {
      std::istringstream fields(relation);
      std::string name;
      std::getline(fields, name, '|');
      std::vector<std::string> expected;
      for (std::string field; std::getline(fields, field, '|');) expected.push_back(AsSent(field));
      const TableRef table = Find(schema->name(), name);
      ASSERT_NE(table, nullptr);
      std::vector<std::string> found;
      for (const ResultColumn& column : table->columns()) {
        found.push_back(StrCat(column.name, " ", column.type.oid, " ", column.type.modifier));
      }
      EXPECT_EQ(found, expected) << name;
    }
  }
}

TEST_F(SystemTablesTest, TypesAreThoseOfPostgres) {
  // Row types of PostgreSQL's own relations have oids of their own in every cluster.
  const std::string columns =
      "oid, typname, typnamespace, typlen, typbyval, typtype, typcategory, typispreferred, "
      "typisdefined, typdelim, typrelid, typsubscript, typelem, typarray, typinput, typoutput, "
      "typreceive, typsend, typmodin, typmodout, typanalyze, typalign, typstorage, typnotnull, "
      "typbasetype, typtypmod, typndims, typcollation";
  const std::set<std::string> theirs = [&] {
    const std::vector<std::string> rows = RowsOfPostgres15(
        postgres_.get(), StrCat("SELECT ", columns,
                                " FROM pg_type t WHERE typrelid = 0 AND NOT "
                                "EXISTS (SELECT FROM pg_type e WHERE e.oid = t.typelem AND "
                                "e.typrelid <> 0)"));
    return std::set<std::string>(rows.begin(), rows.end());
  }();
  std::set<std::string> ours;
  for (const std::string& row : RowsOf(*Find("", "pg_type"), columns)) {
    if (theirs.contains(row) || row.find("|_pg_") == std::string::npos) {
      ours.insert(row);
    }
  }
  std::vector<std::string> missing;
  std::set_difference(theirs.begin(), theirs.end(), ours.begin(), ours.end(),
                      std::back_inserter(missing));
  EXPECT_THAT(missing, IsEmpty());
}

TEST_F(SystemTablesTest, SystemRelationsDescribeThemselvesAsInPostgres) {
  ask_ = RowsOfPostgres15;
  ExpectSameRows("pg_catalog.pg_attribute",
                 "attrelid, attname, atttypid, attlen, attnum, attndims, atttypmod, attbyval, "
                 "attalign, attstorage, attnotnull, atthasdef, attidentity, attgenerated, "
                 "attisdropped, attcollation",
                 "attrelid = 1259", {"attrelid = 1259"});
  ExpectSameRows("pg_catalog.pg_index",
                 "indexrelid, indrelid, indnatts, indisunique, indisprimary, indkey, indcollation, "
                 "indoption",
                 "indrelid = 1249", {"indrelid = 1249"});
  ExpectSameRows(
      "pg_catalog.pg_class",
      "oid, relname, relnamespace, relkind, relnatts, relhasindex, relam, relpersistence",
      "oid = 2615", {"oid = 2615"});
  ExpectSameRows("pg_catalog.pg_am", "*");
  ExpectSameRows("pg_catalog.pg_range", "*");
  ExpectSameRows("pg_catalog.pg_namespace", "oid, nspname", "nspname <> 'pg_toast_temp_1'");
}

TEST_F(SystemTablesTest, LakesLookAsTheyDoInPostgres) {
  ExportToPostgres();
  const std::vector<std::string> in_public = {"table_schema = public"};
  const std::string is_public = "table_schema = 'public'";
  ExpectSameRows("information_schema.tables", "*", is_public, in_public);
  ExpectSameRows("information_schema.columns", "*", is_public, in_public);
  ExpectSameRows("information_schema.key_column_usage", "*", is_public, in_public);
  ExpectSameRows("information_schema.constraint_column_usage", "*", is_public, in_public);
  ExpectSameRows("information_schema.table_constraints",
                 "constraint_schema, table_name, constraint_type, is_deferrable, "
                 "initially_deferred, enforced, nulls_distinct",
                 is_public, in_public);
  ExpectSameRows("pg_catalog.pg_indexes", "*", "schemaname = 'public'", {"schemaname = public"});
  ExpectSameRows("pg_catalog.pg_class",
                 "relname, relkind, reltuples, relhasindex, relnatts, relpersistence, "
                 "relreplident, relam",
                 "relnamespace = 2200 AND relkind = 'r'", {"relnamespace = 2200", "relkind = r"});
}

TEST_F(SystemTablesTest, ScansApplyConditionsAndLimits) {
  const TableRef classes = Find("pg_catalog", "pg_class");
  EXPECT_THAT(RowsOf(*classes, "relname, relkind", {"relname = ducklake_snapshot"}),
              ElementsAre("ducklake_snapshot|r"));
  EXPECT_THAT(RowsOf(*classes, "relname", {"relname = ducklake_snapshot", "relkind = v"}),
              IsEmpty());
  TableScan scan;
  scan.limit = 3;
  ColumnBatch batch;
  const auto reader = classes->Scan(scan);
  ASSERT_TRUE(reader.ok());
  ASSERT_TRUE((*reader)->Next(&batch).value());
  EXPECT_EQ(batch.num_rows(), 3);
  EXPECT_FALSE((*reader)->Next(&batch).value());
}

TEST_F(SystemTablesTest, UnknownRelationsAreNotFound) {
  EXPECT_EQ(FindSystemTable("pg_catalog", "pg_nothing", context_), nullptr);
  EXPECT_EQ(FindSystemTable("public", "pg_class", context_), nullptr);
  EXPECT_EQ(FindSystemTable("", "tables", context_), nullptr);
}

// Clients keep oids over reconnects.
TEST_F(SystemTablesTest, OidsStayTheSameWhenACatalogIsOpenedAgain) {
  const std::vector<std::string> before = RowsOf(*Find("", "pg_class"), "oid, relname");
  Reopen();
  const auto context = std::make_shared<SystemContext>();
  context->schemas = {DescribeLake(catalog_->Current().relations(), {})};
  EXPECT_EQ(RowsOf(*FindSystemTable("", "pg_class", context), "oid, relname"), before);
}

}  // namespace
}  // namespace varve::sql
