// Schemas in schemas: the operations of a transaction, and what reads a catalog that has them, or
// has them in a circle. Names are in tests/catalog/name_index_test.cc, conflicts in
// conflict_matrix_test.cc, restoring in transaction_restore_test.cc.

#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/gc.h"
#include "lake/inspect/listing.h"
#include "lake/verify/verify.h"
#include "relations/row_reader.h"
#include "tests/lake/transaction_text.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

constexpr absl::StatusCode kNotFound = absl::StatusCode::kNotFound;
constexpr absl::StatusCode kExists = absl::StatusCode::kAlreadyExists;
constexpr absl::StatusCode kNotNow = absl::StatusCode::kFailedPrecondition;

constexpr std::string_view kUuid = "00000000-0000-4000-8000-00000000abcd";

class NestedSchemas : public TransactionFixture {
 protected:
  explicit NestedSchemas(std::string ducklake_version = "1.1")
      : TransactionFixture(std::move(ducklake_version)) {}

  int64_t MakeTable(int64_t schema, std::string_view name) {
    return Must(tx().CreateTable(schema, name, ColumnsOf("id int64")));
  }

  // "id name parent", of those that are live.
  std::vector<std::string> LiveSchemas() const {
    std::vector<std::string> schemas;
    const absl::Status status = ForEachRow(
        catalog_->Current(), kSchema, {"schema_id", "schema_name", "parent_schema_id"}, {},
        [&](const RowReader& row) {
          schemas.push_back(StrCat(row.Int(0), " ", row.Text(1), " ", row.Int(2, kTopLevel)));
        });
    EXPECT_TRUE(status.ok()) << status;
    return schemas;
  }
  // Paths and directories, as `varve ls schemas` shows them.
  std::vector<std::string> Listed(std::string_view schema = "") const {
    const absl::StatusOr<std::vector<SchemaListing>> schemas =
        ListSchemas(catalog_->Current(), schema);
    EXPECT_TRUE(schemas.ok()) << schemas.status();
    std::vector<std::string> lines;
    for (const SchemaListing& s : *schemas) {
      lines.push_back(StrCat(s.name, " ", s.path, " ", s.tables, " ", s.views));
    }
    return lines;
  }
  std::vector<std::string> Findings() const {
    std::vector<std::string> findings;
    const auto summary = Verify(catalog_->Current(), {}, [&](const Finding& finding) {
      findings.push_back(StrCat(finding.rule, " ", finding.key));
    });
    EXPECT_TRUE(summary.ok()) << summary.status();
    return findings;
  }
};

TEST_F(NestedSchemas, LieInTheLakesDirectoryUnderTheirUuids) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe", {.uuid = std::string(kUuid)}));
  Must(tx().CreateSchema(europe, "north", {.path = "s3://north", .path_is_relative = false}));
  MakeTable(europe, "orders");
  EXPECT_EQ(Must(tx().FindSchema(sales, "EUROPE")), europe);
  const CommitResult result = Commit();
  EXPECT_EQ(ChangesMade(1),
            "1 | created_schema:\"sales\",created_schema:\"sales\".\"europe\","
            "created_schema:\"sales\".\"europe\".\"north\","
            "created_table:\"sales\".\"europe\".\"orders\" | - | - | -");
  EXPECT_THAT(LiveSchemas(), ElementsAre("0 main -1", "1 sales -1", "2 europe 1", "3 north 2"));
  EXPECT_THAT(Listed(), ElementsAre("main /lake/main/ 0 0", "sales /lake/sales/ 0 0",
                                    StrCat("sales.europe /lake/", kUuid, "/ 1 0"),
                                    "sales.europe.north s3://north/ 0 0"));
  EXPECT_THAT(Listed("sales.europe"), SizeIs(2));
  EXPECT_EQ(Must(tx().FindSchema(result.Resolve(sales), "europe")), 2);
  EXPECT_THAT(Findings(), IsEmpty());
}

TEST_F(NestedSchemas, HaveNamesOfTheirOwnInEachSchema) {
  const int64_t a = Must(tx().CreateSchema("a"));
  const int64_t in_a = Must(tx().CreateSchema(a, "a"));
  Must(tx().CreateSchema(in_a, "a").status());
  MakeTable(a, "a");  // tables have names of their own
  ExpectRefused(kExists, R"(schema "a"."a" exists already)",
                [&] { return tx().CreateSchema(a, "A").status(); });
  ExpectRefused(kNotFound, "there is no schema with id 77",
                [&] { return tx().CreateSchema(77, "b").status(); });
  EXPECT_EQ(MessageOf(tx().FindSchema(a, "b").status()), R"(there is no schema "b" in schema "a")");
  Commit();
  EXPECT_THAT(Findings(), IsEmpty());
}

TEST_F(NestedSchemas, AreDroppedWithWhatLiesInThem) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe"));
  const int64_t kept = Must(tx().CreateSchema("kept"));
  MakeTable(europe, "orders");
  Must(tx().CreateView(europe, "v", {.sql = "SELECT 1"}).status());
  MakeTable(kept, "orders");
  const CommitResult result = Commit();
  ExpectRefused(kNotNow,
                "schema \"sales\" is not empty: it holds schema \"sales\".\"europe\" and 2 more; "
                "drop or move what is in it first",
                [&] { return tx().DropSchema(result.Resolve(sales)); });
  Must(tx().DropSchema(result.Resolve(sales), DropBehavior::kCascade));
  Commit();
  EXPECT_EQ(ChangesMade(2),
            "2 | dropped_schema:1,dropped_schema:2,dropped_table:4,dropped_view:5 | - | - | -");
  EXPECT_THAT(LiveSchemas(), ElementsAre("0 main -1", "3 kept -1"));
  EXPECT_THAT(Findings(), IsEmpty());
  // What came and went in one transaction was never there.
  const int64_t passing = Must(tx().CreateSchema("passing"));
  MakeTable(Must(tx().CreateSchema(passing, "by")), "t");
  Must(tx().DropSchema(passing, DropBehavior::kCascade));
  EXPECT_EQ(Commit().snapshot, 2);
}

// One object that cannot go keeps all of them.
TEST_F(NestedSchemas, AreDroppedAsAWholeOrNotAtAll) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe"));
  const int64_t made = MakeTable(europe, "orders");
  CommitResult result = Commit();
  const int64_t table = result.Resolve(made);
  std::vector<int64_t> files;
  for (const char* path : {"a", "b"}) {
    const DataFile file = {.path = path, .record_count = 5, .file_size_bytes = 50};
    const int64_t id = (*tx().RegisterDataFiles(table, {&file, 1}))[0];
    files.push_back(Commit().Resolve(id));
  }
  Must(tx().MergeFiles(table, files, {.path = "ab", .record_count = 10, .file_size_bytes = 90})
           .status());
  ExpectRefused(kNotNow,
                "the transaction has merged or flushed files of table "
                "\"sales\".\"europe\".\"orders\"; commit it, and drop the table in another one",
                [&] { return tx().DropSchema(result.Resolve(sales), DropBehavior::kCascade); });
}

TEST_F(NestedSchemas, TakeTablesFromOutside) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe"));
  const int64_t table = MakeTable(0, "orders");
  const CommitResult result = Commit();
  Must(tx().MoveTable(result.Resolve(table), result.Resolve(europe)));
  Commit();
  EXPECT_EQ(ChangesMade(2), "2 | created_table:\"sales\".\"europe\".\"orders\" | - | - | -");
  const auto tables = (*NameIndex::Load(catalog_->Current()))->SelectTables("orders");
  ASSERT_TRUE(tables.ok()) << tables.status();
  EXPECT_EQ(tables->front().schema, "sales.europe");
  EXPECT_EQ(TableDirectory(catalog_->Current(), tables->front()).value(), "/lake/main/orders/");
}

class SchemasOfDuckLake10 : public NestedSchemas {
 protected:
  SchemasOfDuckLake10() : NestedSchemas("1.0") {}
};

TEST_F(SchemasOfDuckLake10, LieInNone) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  ExpectRefused(
      kNotNow,
      "schema \"sales\".\"europe\" cannot be created: this catalog is of an older DuckLake, "
      "which has no schemas in schemas; `varve migrate --to=1.1` makes it one of 1.1",
      [&] { return tx().CreateSchema(sales, "europe").status(); });
  Commit();
  EXPECT_EQ(ChangesMade(1), "1 | created_schema:\"sales\" | - | - | -");
}

// A table keeps the schemas that it was in, and those that they lay in: rows that were inlined then
// are read with the catalog as it stood.
TEST_F(NestedSchemas, StayWhileATableThatWasInThemDoes) {
  const int64_t a = Must(tx().CreateSchema("a"));
  const int64_t b = Must(tx().CreateSchema(a, "b"));
  const int64_t c = Must(tx().CreateSchema(b, "c"));
  Must(tx().CreateSchema(a, "beside").status());
  const int64_t made = MakeTable(c, "moved");
  const CommitResult result = Commit();
  Must(tx().MoveTable(result.Resolve(made), 0));
  Must(tx().DropSchema(result.Resolve(a), DropBehavior::kCascade));
  const SnapshotId floor = Commit().snapshot;
  transaction_.reset();  // it holds what it sees
  ASSERT_TRUE(ApplyGc(catalog_.get(), {.retain_from = floor}).ok());
  ASSERT_TRUE(Excise(catalog_.get(), {}).ok());
  EXPECT_THAT(
      Rows("schema", {.columns = {{4}}, .rows = ScanRows::kAllVersions}),
      ElementsAre(StartsWith("main @"), StartsWith("a @"), StartsWith("b @"), StartsWith("c @")));
  EXPECT_THAT(Findings(), IsEmpty());
  Begin();
  Must(tx().DropTable(result.Resolve(made)));
  const SnapshotId last = Commit().snapshot;
  transaction_.reset();
  ASSERT_TRUE(ApplyGc(catalog_.get(), {.retain_from = last}).ok());
  ASSERT_TRUE(Excise(catalog_.get(), {}).ok());
  EXPECT_THAT(Rows("schema", {.columns = {{4}}, .rows = ScanRows::kAllVersions}),
              ElementsAre(StartsWith("main @")));
}

// Schemas 5 and 6 lie in each other, 7 in 6, 8 in one that is not there.
class CircularSchemas : public NestedSchemas {
 protected:
  void SetUp() override {
    NestedSchemas::SetUp();
    transaction_.reset();
    MustApply(R"(
      insert snapshot 1 | '2026-01-01 00:00:01+00' | 1 | 100 | 100
      insert snapshot_changes 1 | 'created_schema:"five"'
      insert schema 5 | - | 1 | - | five | five/ | true | 6
      insert schema 6 | - | 1 | - | six | six/ | true | 5
      insert schema 7 | - | 1 | - | seven | seven/ | true | 6
      insert schema 8 | - | 1 | - | eight | eight/ | true | 77
      insert table 9 | - | 1 | - | 7 | t | t/ | true
      insert column 1 | 1 | - | 9 | 1 | a | int64 | - | - | true
      insert schema_versions 1 | 1 | 9
    )");
    Begin();
  }
};

TEST_F(CircularSchemas, AreFoundByVerify) {
  EXPECT_THAT(Findings(),
              ElementsAre("schema-in-itself schema_id=5", "schema-in-itself schema_id=6",
                          "outside-parent schema_id=8"));
}

TEST_F(CircularSchemas, AreListedAndDropped) {
  EXPECT_THAT(Listed(), SizeIs(5));
  EXPECT_THAT(*ListTables(catalog_->Current(), "six"), SizeIs(1));
  ExpectRefused(kNotFound, "there is no schema with id 77",
                [&] { return tx().CreateSchema(77, "x").status(); });
  MakeTable(7, "u");
  Must(tx().RestoreTable(9, 1));
  Must(tx().RestoreSchema(7, 1));
  Must(tx().RestoreAll(1));
  Must(tx().DropSchema(5, DropBehavior::kCascade));
  Must(tx().DropSchema(8));
  Commit();
  EXPECT_THAT(LiveSchemas(), ElementsAre("0 main -1"));
  transaction_.reset();
  ASSERT_TRUE(ApplyGc(catalog_.get(), {.retain_from = 2}).ok());
  ASSERT_TRUE(Excise(catalog_.get(), {}).ok());
  EXPECT_THAT(History("schema"), SizeIs(1));
  EXPECT_THAT(Findings(), IsEmpty());
}

}  // namespace
}  // namespace varve
