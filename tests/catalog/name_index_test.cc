#include "catalog/name_index.h"

#include "relations/ownership.h"
#include "tests/catalog/support/catalog_fixture.h"

namespace varve {
namespace {

class NameIndexTest : public CatalogFixture {
 protected:
  NameIndexTest() : CatalogFixture("1.1") {}

  std::shared_ptr<const NameIndex> Load() {
    absl::StatusOr<std::shared_ptr<const NameIndex>> index = NameIndex::Load(catalog_->Current());
    EXPECT_TRUE(index.ok()) << index.status();
    return *index;
  }
};

// "table 4", or empty.
std::string Found(const NameIndex& index, NameSpace space, int64_t schema, std::string_view name) {
  const std::optional<NameIndex::Object> object = index.Find(space, schema, name);
  if (!object.has_value()) {
    return "";
  }
  return StrCat(BuiltinRelationById(object->relation)->short_name(), " ", object->id);
}

constexpr std::string_view kObjects = R"(
  snapshot 1
  insert schema 1 | - | 1 | - | Sales
  insert table 2 | - | 1 | - | 1 | orders
  insert table 3 | - | 1 | - | 0 | orders
  insert view 4 | - | 1 | - | 1 | Report
  insert macro 1 | 5 | orders | 1 | -
  insert table 6 | - | 1 | - | 1 | gone
  snapshot 2
  end table 6 @ 2
)";

TEST_F(NameIndexTest, FindsLiveObjectsByNameInAnyCase) {
  MustApply(kObjects);
  const auto index = Load();
  EXPECT_EQ(Found(*index, NameSpace::kSchema, kTopLevel, "SALES"), "schema 1");
  EXPECT_EQ(Found(*index, NameSpace::kTableOrView, 1, "Orders"), "table 2");
  EXPECT_EQ(Found(*index, NameSpace::kTableOrView, 0, "orders"), "table 3");
  EXPECT_EQ(Found(*index, NameSpace::kTableOrView, 1, "report"), "view 4");
  EXPECT_EQ(Found(*index, NameSpace::kMacro, 1, "orders"), "macro 5");
  EXPECT_EQ(Found(*index, NameSpace::kMacro, 0, "orders"), "");
  EXPECT_EQ(Found(*index, NameSpace::kTableOrView, 1, "gone"), "");
  EXPECT_EQ(Found(*index, NameSpace::kTableOrView, 1, ""), "");
}

TEST_F(NameIndexTest, ListsWhatLiesInASchema) {
  MustApply(kObjects);
  std::vector<std::string> objects;
  for (const NameIndex::Object& object : Load()->ObjectsIn(1)) {
    objects.push_back(StrCat(BuiltinRelationById(object.relation)->short_name(), " ", object.id));
  }
  EXPECT_THAT(objects, testing::ElementsAre("table 2", "view 4", "macro 5"));
  EXPECT_THAT(Load()->ObjectsIn(7), testing::IsEmpty());
}

TEST_F(NameIndexTest, KnowsTheNearestNameAsItIsWritten) {
  MustApply(kObjects);
  const auto index = Load();
  EXPECT_EQ(index->Nearest(NameSpace::kTableOrView, 1, "reprot"), "Report");
  EXPECT_EQ(index->Nearest(NameSpace::kSchema, kTopLevel, "slaes"), "Sales");
  EXPECT_EQ(index->Nearest(NameSpace::kTableOrView, 0, "reprot"), "");
}

TEST_F(NameIndexTest, OfSeveralWithOneNameOneIsFound) {
  MustApply(
      "snapshot 1\ninsert table 2 | - | 1 | - | 0 | twice\ninsert table 3 | - | 1 | - | 0 | TWICE");
  EXPECT_EQ(Found(*Load(), NameSpace::kTableOrView, 0, "twice"), "table 2");
}

constexpr std::string_view kNested = R"(
  snapshot 1
  insert schema 1 | - | 1 | - | sales | - | - | -
  insert schema 2 | - | 1 | - | europe | - | - | 1
  insert schema 3 | - | 1 | - | 'north.east' | - | - | 2
  insert schema 4 | - | 1 | - | hr | - | - | -
  insert schema 5 | - | 1 | - | Europe | - | - | 4
  insert schema 6 | - | 1 | - | 'sales.europe' | - | - | -
  insert table 10 | - | 1 | - | 1 | orders
  insert table 11 | - | 1 | - | 2 | orders
  insert table 12 | - | 1 | - | 3 | orders
  insert table 13 | - | 1 | - | 3 | depots
  insert table 14 | - | 1 | - | 5 | people
  insert table 15 | - | 1 | - | 6 | depots
)";

TEST_F(NameIndexTest, FindsSchemasWhereTheyLie) {
  MustApply(kNested);
  const auto index = Load();
  EXPECT_EQ(Found(*index, NameSpace::kSchema, kTopLevel, "europe"), "");
  EXPECT_EQ(Found(*index, NameSpace::kSchema, 1, "EUROPE"), "schema 2");
  EXPECT_EQ(Found(*index, NameSpace::kSchema, 4, "europe"), "schema 5");
  EXPECT_EQ(index->PathOf(3), (NamePath{"sales", "europe", "north.east"}));
  EXPECT_TRUE(index->IsOrLiesIn(3, 1));
  EXPECT_FALSE(index->IsOrLiesIn(1, 3));
  std::vector<int64_t> in_sales;
  for (const NameIndex::Object& object : index->ObjectsIn(1)) {
    in_sales.push_back(object.id);
  }
  EXPECT_THAT(in_sales, testing::ElementsAre(10, 2));
}

// What a text stands for: ids, or the error.
class WrittenNames : public NameIndexTest {
 protected:
  std::string Schema(std::string_view text) {
    const absl::StatusOr<SchemaName> schema = Load()->FindSchema(text);
    return schema.ok() ? StrCat(schema->id) : std::string(MessageOf(schema.status()));
  }
  std::string Tables(std::string_view text) {
    const absl::StatusOr<std::vector<TableName>> tables = Load()->SelectTables(text);
    if (!tables.ok()) {
      return std::string(MessageOf(tables.status()));
    }
    std::vector<std::string> ids;
    for (const TableName& table : *tables) {
      ids.push_back(StrCat(table.id));
    }
    return StrJoin(ids, " ");
  }
};

TEST_F(WrittenNames, StandForPaths) {
  MustApply(kNested);
  EXPECT_EQ(Tables("sales.orders"), "10");
  EXPECT_EQ(Tables("Sales.Europe.Orders"), "11");
  EXPECT_EQ(Tables(R"("sales"."europe"."north.east"."orders")"), "12");
  EXPECT_EQ(Tables("sales.europe.north.east.orders"), "12");  // nothing else is called so
  EXPECT_EQ(Schema("sales.europe"), "2");
  EXPECT_EQ(Schema(R"("sales.europe")"), "6");
}

TEST_F(WrittenNames, MayBeginWhereTheyTellWhatIsMeant) {
  MustApply(kNested);
  EXPECT_EQ(Tables("people"), "14");
  EXPECT_EQ(Tables("europe.people"), "14");
  EXPECT_EQ(Tables("europe.orders"), "11");
  EXPECT_EQ(Schema("north.east"), "3");
  EXPECT_EQ(Schema("hr"), "4");
  EXPECT_EQ(
      Schema("europe"),
      R"(schema "europe" is in more than one schema: write "hr"."Europe" or "sales"."europe")");
  EXPECT_EQ(Tables("depots"),
            R"(table "depots" is in more than one schema: write "sales.europe"."depots" or )"
            R"("sales"."europe"."north.east"."depots")");
  // A schema at the top level is called by its name alone, whatever else has it.
  MustApply("snapshot 2\ninsert schema 7 | - | 2 | - | europe | - | - | -");
  EXPECT_EQ(Schema("europe"), "7");
}

TEST_F(WrittenNames, OfASchemaStandForAllThatIsInIt) {
  MustApply(kNested);
  EXPECT_EQ(Tables("sales"), "10 11 13 12");
  EXPECT_EQ(Tables("sales.europe"), "11 13 12");
  EXPECT_EQ(Tables(R"("sales.europe")"), "15");
}

TEST_F(WrittenNames, ThatAreWrongGetASuggestion) {
  MustApply(kNested);
  EXPECT_EQ(Tables("sales.europ.orders"),
            R"(there is no table "sales"."europ"."orders" at this snapshot; did you mean )"
            R"("sales"."europe"."orders"?)");
  EXPECT_EQ(Schema("hr.eurpoe"),
            R"(there is no schema "hr"."eurpoe" at this snapshot; did you mean "hr"."Europe"?)");
  EXPECT_EQ(Tables("lake.hr.europe.people"),
            R"(there is no table "lake"."hr"."europe"."people" at this snapshot; did you mean )"
            R"("hr"."Europe"."people"?)");
}

// A damaged catalog: 1 and 2 lie in each other, 3 in 2, 4 in one that is not there.
TEST_F(NameIndexTest, CirclesEndSomewhere) {
  MustApply(R"(
    snapshot 1
    insert schema 1 | - | 1 | - | one | - | - | 2
    insert schema 2 | - | 1 | - | two | - | - | 1
    insert schema 3 | - | 1 | - | three | - | - | 2
    insert schema 4 | - | 1 | - | four | - | - | 9
    insert schema 5 | - | 1 | - | self | - | - | 5
    insert table 10 | - | 1 | - | 3 | t
  )");
  const auto index = Load();
  EXPECT_EQ(index->PathOf(1), (NamePath{"#1", "two", "one"}));
  EXPECT_EQ(index->PathOf(2), (NamePath{"#1", "two"}));
  EXPECT_EQ(index->PathOf(3), (NamePath{"#1", "two", "three"}));
  EXPECT_EQ(index->PathOf(4), (NamePath{"#9", "four"}));
  EXPECT_EQ(index->PathOf(5), (NamePath{"#5", "self"}));
  EXPECT_TRUE(index->IsOrLiesIn(3, 2));
  EXPECT_FALSE(index->IsOrLiesIn(3, 4));
  EXPECT_EQ(index->Schemas().size(), 6U);
  EXPECT_EQ(index->SelectTables("#1.two.three.t")->size(), 1U);
}

TEST(NamedRelationsTest, AgreeWithTheDeclaredObjects) {
  ASSERT_EQ(kNamedRelations.size(), ObjectRelations().size());
  for (const NamedRelation& named : kNamedRelations) {
    const ObjectColumns& declared = ObjectColumnsOf(named.relation);
    EXPECT_EQ(named.id_column, declared.id);
    EXPECT_EQ(named.name_column, declared.name);
    EXPECT_EQ(named.schema_column, declared.schema);
  }
}

}  // namespace
}  // namespace varve
