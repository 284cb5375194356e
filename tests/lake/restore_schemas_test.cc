// Restoring schemas, those in schemas, and everything.

#include "catalog/name_index.h"
#include "lake/inspect/listing.h"
#include "tests/lake/restore_fixture.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// --- Schemas ---

TEST_F(TransactionRestore, ASchemaIsWhatItWas) {
  const int64_t made = Must(tx().CreateSchema("s"));
  const int64_t schema = Commit().Resolve(made);
  const int64_t kept = CommittedTable("kept", "id int64", schema);
  const int64_t dropped = CommittedTable("dropped", "id int64", schema);
  const int64_t moved = CommittedTable("moved", "id int64", schema);
  const int64_t made_view = Must(tx().CreateView(schema, "v", {.sql = "SELECT 1"}));
  const int64_t made_macro = Must(tx().CreateMacro(
      schema, "m", MacroKind::kTable,
      std::vector<MacroImplementation>{{.sql = "SELECT a", .parameters = {{.name = "a"}}}}));
  const CommitResult result = Commit();
  const int64_t view = result.Resolve(made_view);
  const int64_t macro = result.Resolve(made_macro);
  AddFiles(kept, {"a"});
  const SnapshotId then = Now();
  AddFiles(kept, {"b"});
  Must(tx().DropTable(dropped));
  Must(tx().MoveTable(moved, 0));
  Must(tx().RenameTable(kept, "dropped"));  // swaps names
  Must(tx().RenameView(view, "w"));
  Must(tx().DropMacro(macro));
  Must(tx().CreateTable(schema, "new", ColumnsOf("id int64")).status());
  Commit();
  Must(tx().RestoreSchema(schema, then));
  const SnapshotId restored = Commit().snapshot;
  for (const int64_t table : {kept, dropped, moved}) {
    EXPECT_EQ(StateOf(table, restored), StateOf(table, then));
  }
  EXPECT_THAT(tx().FindTable(schema, "new").status().code(), kNotFound);
  EXPECT_EQ(Must(tx().FindView(schema, "v")), view);
  EXPECT_EQ(Must(tx().FindMacro(schema, "m")), macro);
  EXPECT_THAT(Rows("macro_parameters"), SizeIs(1));
  EXPECT_EQ(
      ChangesMade(restored),
      "9 | dropped_table:7,created_table:\"s\".\"kept\",created_table:\"s\".\"dropped\","
      "created_table:\"s\".\"moved\",created_view:\"s\".\"v\",created_table_macro:\"s\".\"m\","
      "deleted_from_table:2,deleted_from_table:4 | - | - | -");
  ExpectSound();
}

TEST_F(TransactionRestore, ADroppedSchemaComesBackUnderANewId) {
  const int64_t made = Must(tx().CreateSchema("s", {.path = "elsewhere/"}));
  const int64_t schema = Commit().Resolve(made);
  Must(tx().SetOption(OptionScope::kSchema, schema, "auto_compact", "false"));
  Commit();
  const int64_t table = CommittedTable("t", "id int64", schema);
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  Must(tx().DropTable(table));
  Must(tx().DropSchema(schema));
  Commit();
  Must(tx().RestoreSchema(schema, then));
  const SnapshotId restored = Commit().snapshot;
  const int64_t again = Must(tx().FindSchema("s"));
  EXPECT_EQ(again, 3);
  EXPECT_THAT(Rows("schema").back(), HasSubstr("| 5 | - | s | elsewhere/ | true"));
  EXPECT_EQ(Must(tx().FindTable(again, "t")), table);
  EXPECT_THAT(Rows("data_file"), SizeIs(1));
  EXPECT_THAT(Rows("metadata"), testing::Contains("auto_compact | false | schema | 3"));
  EXPECT_EQ(ChangesMade(restored),
            "5 | created_schema:\"s\",created_table:\"s\".\"t\" | - | - | -");
  ExpectSound();
  // It is the same schema for later restores.
  CommittedTable("later", "id int64", again);
  Must(tx().RestoreSchema(schema, then));
  Commit();
  EXPECT_EQ(Must(tx().FindSchema("s")), again);
  EXPECT_FALSE(tx().FindTable(again, "later").ok());
}

TEST_F(TransactionRestore, WhatCameFromAnotherSchemaIsNotDropped) {
  const int64_t made = Must(tx().CreateSchema("s"));
  const int64_t schema = Commit().Resolve(made);
  const int64_t table = CommittedTable("t", "id int64");
  const SnapshotId then = Now();
  Must(tx().MoveTable(table, schema));
  Commit();
  ExpectRefused(
      kNotNow, "table \"s\".\"t\" was table \"main\".\"t\" at snapshot 2; restore or move it first",
      [&] { return tx().RestoreSchema(schema, then); });
}

// --- Everything ---

TEST_F(TransactionRestore, EverythingIsWhatItWas) {
  const int64_t made = Must(tx().CreateSchema("old"));
  const int64_t old_schema = Commit().Resolve(made);
  const int64_t t = CommittedTable("t", "id int64", old_schema);
  const int64_t u = CommittedTable("u", "id int64");
  AddFiles(t, {"a"});
  Insert(u, {{"1"}});
  const SnapshotId then = Now();
  Must(tx().MoveTable(t, 0));
  Must(tx().DropSchema(old_schema));
  Commit();
  // A schema of the same name, which was not there, holds a table that was, and one that was not.
  const int64_t made_again = Must(tx().CreateSchema("old"));
  Must(tx().MoveTable(u, made_again));
  Must(tx().CreateTable(made_again, "x", ColumnsOf("id int64")).status());
  const int64_t new_schema = Commit().Resolve(made_again);
  Must(tx().RestoreAll(then));
  const SnapshotId restored = Commit().snapshot;
  ExpectSound();
  const int64_t again = Must(tx().FindSchema("old"));
  EXPECT_NE(again, old_schema);
  EXPECT_NE(again, new_schema);
  EXPECT_EQ(Must(tx().FindTable(again, "t")), t);
  EXPECT_EQ(Must(tx().FindTable(0, "u")), u);
  EXPECT_EQ(StateOf(u, restored), StateOf(u, then));
  EXPECT_THAT(Rows("table"), SizeIs(2));
  EXPECT_THAT(Rows("schema"), SizeIs(2));
  // Once more changes nothing, except that the schema's id is not what it was.
  Must(tx().RestoreAll(restored));
  EXPECT_EQ(Commit().snapshot, restored);
}

// --- Schemas in schemas ---

class RestoreOfNestedSchemas : public TransactionRestore {
 protected:
  RestoreOfNestedSchemas() : TransactionRestore("1.1") {}
};

TEST_F(RestoreOfNestedSchemas, ATableBringsAllSchemasBackThatItLayIn) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe"));
  Must(tx().CreateSchema(sales, "asia").status());
  const int64_t made = Must(tx().CreateTable(europe, "orders", ColumnsOf("id int64")));
  const CommitResult result = Commit();
  const int64_t table = result.Resolve(made);
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  Must(tx().DropSchema(result.Resolve(sales), DropBehavior::kCascade));
  Commit();
  // A schema of that name is there again, but has no such schema in it.
  const int64_t another = Must(tx().CreateSchema("Sales"));
  const int64_t new_sales = Commit().Resolve(another);
  Must(tx().RestoreTable(table, then));
  Commit();
  EXPECT_EQ(Must(tx().FindTable(Must(tx().FindSchema(new_sales, "europe")), "orders")), table);
  EXPECT_EQ(tx().FindSchema(new_sales, "asia").status().code(), kNotFound);
  EXPECT_THAT(Rows("data_file"), SizeIs(1));
  ExpectSound();
}

TEST_F(RestoreOfNestedSchemas, ATablesFilesStayWhereTheyAreInASchemaOfTheSameName) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe"));
  const int64_t made = Must(tx().CreateTable(europe, "orders", ColumnsOf("id int64")));
  const CommitResult result = Commit();
  const int64_t table = result.Resolve(made);
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  const auto directory = [&](SnapshotId at) {
    const ReadView view = *catalog_->At(at);
    const auto tables = (*NameIndex::Load(view))->SelectTables("sales.europe.orders");
    return TableDirectory(view, tables->front()).value();
  };
  Must(tx().DropSchema(result.Resolve(europe), DropBehavior::kCascade));
  Commit();
  Must(tx().CreateSchema(result.Resolve(sales), "europe").status());
  Commit();
  Must(tx().RestoreTable(table, then));
  const SnapshotId restored = Commit().snapshot;
  EXPECT_EQ(directory(restored), directory(then));
  ExpectSound();
}

TEST_F(RestoreOfNestedSchemas, ASchemaComesBackWithThoseInIt) {
  const int64_t sales = Must(tx().CreateSchema("sales"));
  const int64_t europe = Must(tx().CreateSchema(sales, "europe"));
  const int64_t north = Must(tx().CreateSchema(europe, "north"));
  const int64_t made = Must(tx().CreateTable(north, "orders", ColumnsOf("id int64")));
  const CommitResult result = Commit();
  const int64_t table = result.Resolve(made);
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  // Something changes on every level, and a schema comes that was not there.
  Must(tx().DropSchema(result.Resolve(north), DropBehavior::kCascade));
  const int64_t south = Must(tx().CreateSchema(result.Resolve(europe), "south"));
  Must(tx().CreateTable(south, "new", ColumnsOf("id int64")).status());
  Commit();
  Must(tx().RestoreSchema(result.Resolve(sales), then));
  Commit();
  EXPECT_EQ(tx().FindSchema(result.Resolve(europe), "south").status().code(), kNotFound);
  const int64_t north_again = Must(tx().FindSchema(result.Resolve(europe), "north"));
  EXPECT_EQ(Must(tx().FindTable(north_again, "orders")), table);
  ExpectSound();
  // Only the inner one, when all of them are gone.
  Must(tx().DropSchema(result.Resolve(sales), DropBehavior::kCascade));
  Commit();
  Must(tx().RestoreSchema(result.Resolve(europe), then));
  Commit();
  const int64_t sales_again = Must(tx().FindSchema("sales"));
  const int64_t europe_again = Must(tx().FindSchema(sales_again, "europe"));
  EXPECT_EQ(Must(tx().FindTable(Must(tx().FindSchema(europe_again, "north")), "orders")), table);
  EXPECT_THAT(Rows("schema"), SizeIs(4));
  ExpectSound();
  Must(tx().RestoreAll(1));
  Commit();
  EXPECT_THAT(Rows("data_file"), testing::IsEmpty());
  ExpectSound();
}

}  // namespace
}  // namespace varve
