#include "relations/relation_directory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "base/strings.h"

namespace varve {
namespace {

RelationRef Dynamic(RelationId id, std::string name) {
  absl::StatusOr<RelationSchema> relation =
      MakeDynamicRelation(std::move(name),
                          {{.name = "row_id", .type = TypeKind::kInt64},
                           {.name = "begin_snapshot", .type = TypeKind::kInt64},
                           {.name = "end_snapshot", .type = TypeKind::kInt64}},
                          {});
  relation->id = id;
  return std::make_shared<RelationSchema>(*std::move(relation));
}

RelationDirectory TestDirectory() {
  return RelationDirectory(
      {Dynamic(1031, "ducklake_inlined_data_7_9"), Dynamic(1030, "ducklake_inlined_data_4_15")});
}

std::string Resolved(std::string_view name) {
  const absl::StatusOr<RelationRef> relation = TestDirectory().Resolve(name);
  return relation.ok() ? (*relation)->name : StrCat("error: ", MessageOf(relation.status()));
}

TEST(RelationDirectory, ListsBuiltinsThenDynamicRelationsById) {
  const RelationDirectory directory = TestDirectory();
  ASSERT_EQ(directory.relations().size(), 31U);
  for (RelationId id = 1; id <= 29; ++id) {
    EXPECT_EQ(directory.relations()[id - 1]->id, id);
  }
  EXPECT_EQ(directory.relations()[29]->name, "ducklake_inlined_data_4_15");
  EXPECT_EQ(directory.relations()[30]->name, "ducklake_inlined_data_7_9");
}

TEST(RelationDirectory, AStoredDescriptionReplacesTheBuiltinOne) {
  RelationSchema wider = WithExtraColumns(*BuiltinRelationById(kTable),
                                          {{.name = "extra", .type = TypeKind::kVarchar}});
  const RelationDirectory directory({std::make_shared<RelationSchema>(std::move(wider))});
  EXPECT_EQ(directory.relations().size(), 29U);
  EXPECT_TRUE(directory.FindById(kTable)->columns.Find("extra").has_value());
  EXPECT_EQ(directory.FindByName("ducklake_table"), directory.FindById(kTable));
}

TEST(RelationDirectory, FindsByIdAndFullNameOnly) {
  const RelationDirectory directory = TestDirectory();
  EXPECT_EQ(directory.FindById(kDataFile)->name, "ducklake_data_file");
  EXPECT_EQ(directory.FindById(99), nullptr);
  EXPECT_EQ(directory.FindByName("DUCKLAKE_Data_File")->id, kDataFile);
  EXPECT_EQ(directory.FindByName("data_file"), nullptr);
}

TEST(RelationDirectory, ResolvesFullShortAndBegunNames) {
  EXPECT_EQ(Resolved("ducklake_data_file"), "ducklake_data_file");
  EXPECT_EQ(Resolved("data_file"), "ducklake_data_file");
  EXPECT_EQ(Resolved("DATA_FILE"), "ducklake_data_file");
  EXPECT_EQ(Resolved("data"), "ducklake_data_file");
  EXPECT_EQ(Resolved("ducklake_del"), "ducklake_delete_file");
  EXPECT_EQ(Resolved("inlined_data_4"), "ducklake_inlined_data_4_15");
}

TEST(RelationDirectory, AWholeNameWinsOverLongerOnes) {
  EXPECT_EQ(Resolved("table"), "ducklake_table");
  EXPECT_EQ(Resolved("snapshot"), "ducklake_snapshot");
  EXPECT_EQ(Resolved("column"), "ducklake_column");
}

TEST(RelationDirectory, AmbiguousBeginningsNameTheChoices) {
  EXPECT_EQ(Resolved("tab"),
            "error: relation 'tab' could be table, table_stats, table_column_stats; write more of "
            "the name");
  EXPECT_EQ(Resolved("ducklake_"),
            "error: relation 'ducklake_' could be metadata, snapshot, snapshot_changes, schema, "
            "table, view and 25 more; write more of the name");
}

TEST(RelationDirectory, UnknownNamesAreAnsweredWithTheNearest) {
  EXPECT_EQ(Resolved("data_flie"),
            "error: unknown relation 'data_flie'; did you mean 'data_file'?");
  EXPECT_EQ(Resolved("ducklake_snapshto"),
            "error: unknown relation 'ducklake_snapshto'; did you mean 'ducklake_snapshot'?");
  for (const std::string_view name : {"pg_class", "", "sales.orders"}) {
    EXPECT_EQ(Resolved(name),
              StrCat("error: unknown relation '", name,
                     "'; expected a table of the catalog itself, such as data_file"));
  }
}

TEST(NearestName, CountsExchangedNeighboursAsOneEdit) {
  EXPECT_EQ(NearestName("tabel", {"cable", "table", "label"}), "table");
  EXPECT_EQ(NearestName("FORMAT", {"from", "format"}), "format");
  EXPECT_EQ(NearestName("xyz", {"format", "from"}), "");
  EXPECT_EQ(NearestName("a", {}), "");
}

TEST(UnknownColumnMessage, SuggestsOrLists) {
  const RelationRef relation = BuiltinRelationById(kPartitionInfo);
  EXPECT_EQ(UnknownColumnMessage(*relation, "tabel_id"),
            "unknown column 'tabel_id' of ducklake_partition_info; did you mean 'table_id'?");
  EXPECT_EQ(UnknownColumnMessage(*relation, "colour"),
            "unknown column 'colour' of ducklake_partition_info; its columns are partition_id, "
            "table_id, begin_snapshot, end_snapshot");
}

void ExpectDynamic(const RelationDirectory& directory,
                   const std::map<RelationId, RelationRef>& dynamic) {
  std::vector<RelationRef> all = directory.builtins();
  std::vector<RelationRef> with_prefix;
  for (const auto& [id, relation] : dynamic) {
    all.push_back(relation);
    if (StartsWithIgnoreCase(relation->name, "t1")) with_prefix.push_back(relation);
    EXPECT_EQ(directory.FindById(id), relation);
    EXPECT_EQ(directory.FindByName(AsciiStrToLower(relation->name)), relation);
  }
  EXPECT_EQ(directory.relations(), all);
  EXPECT_EQ(RelationDirectory(all).relations(), all);
  EXPECT_TRUE(std::ranges::is_permutation(directory.FindByPrefix("T1"), with_prefix));
}

TEST(RelationDirectoryTest, RandomChangesEqualAMapAndLeaveEarlierDirectoriesAlone) {
  std::mt19937 random(30);
  std::map<RelationId, RelationRef> model;
  auto directory = std::make_shared<const RelationDirectory>();
  std::vector<std::pair<decltype(directory), decltype(model)>> earlier;
  for (int step = 0; step < 1000; ++step) {
    const auto id = static_cast<RelationId>(kFirstDynamicRelation + random() % 100);
    const RelationRef before = std::exchange(model[id], nullptr);
    if (random() % 3 == 0) {
      model.erase(id);
      directory = directory->With({}, {&id, 1});
      EXPECT_EQ(directory->FindById(id), nullptr);
    } else {
      model[id] = Dynamic(id, StrCat(step % 2 == 0 ? "t" : "T", step));
      directory = directory->With({&model[id], 1});
    }
    if (before != nullptr) EXPECT_EQ(directory->FindByName(before->name), nullptr);
    earlier.emplace_back(directory, model);
  }
  for (const auto& [version, dynamic] : earlier) ExpectDynamic(*version, dynamic);
  EXPECT_TRUE(directory->HasBuiltinsOf(RelationDirectory()));
}

TEST(RelationDirectoryTest, RelationsExchangeNamesAndBuiltinsAreReplacedInOneChange) {
  const RelationDirectory before({Dynamic(1030, "a"), Dynamic(1031, "b")});
  const std::vector<RelationRef> put = {
      Dynamic(1030, "b"), Dynamic(1031, "a"),
      std::make_shared<const RelationSchema>(*before.FindById(kSnapshot))};
  const std::shared_ptr<const RelationDirectory> after = before.With(put);
  ExpectDynamic(*after, {{1030, put[0]}, {1031, put[1]}});
  EXPECT_EQ(after->FindByName("ducklake_snapshot"), put[2]);
  EXPECT_FALSE(after->HasBuiltinsOf(before));
}

}  // namespace
}  // namespace varve
