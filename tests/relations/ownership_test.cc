#include "relations/ownership.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <span>
#include <vector>

#include "relations/entities.pb.h"
#include "relations/options.pb.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

std::vector<RelationId> RelationsAmong(std::span<const Ownership> parts) {
  std::vector<RelationId> relations;
  for (const Ownership& part : parts) relations.push_back(part.relation);
  return relations;
}

TEST(OwnershipTest, EveryRelationNamesItsOwnerOrBelongsToTheLake) {
  const google::protobuf::FileDescriptor& file = *proto::Table::descriptor()->file();
  for (int i = 0; i < file.message_type_count(); ++i) {
    const auto& options = file.message_type(i)->options().GetExtension(proto::relation);
    const RelationSchema& relation = *BuiltinRelationById(options.id());
    SCOPED_TRACE(relation.name);
    EXPECT_NE(options.has_owner(), options.lake_wide());
    EXPECT_EQ(OwnerColumnOf(relation).has_value(), options.has_owner());
    EXPECT_EQ(OwnershipOf(relation.id).kinds.empty(), options.lake_wide());
  }
}

TEST(OwnershipTest, ARelationWithATableIdBelongsToTables) {
  for (const RelationRef& relation : BuiltinRelations()) {
    if (!relation->columns.Find("table_id").has_value()) continue;
    EXPECT_THAT(OwnershipOf(relation->id).kinds, ElementsAre(kTable)) << relation->name;
    EXPECT_EQ(OwnershipOf(relation->id).column, "table_id") << relation->name;
  }
}

TEST(OwnershipTest, VersionedPartsAreWhatADropEnds) {
  EXPECT_THAT(
      RelationsAmong(VersionedPartsOf(kTable)),
      ElementsAre(kTag, kColumnTag, kDataFile, kDeleteFile, kColumn, kPartitionInfo, kSortInfo));
  EXPECT_THAT(RelationsAmong(VersionedPartsOf(kView)), ElementsAre(kTag, kViewColumnTag));
  EXPECT_THAT(RelationsAmong(VersionedPartsOf(kMacro)), ElementsAre());
  EXPECT_FALSE(IsVersionedPart(kTable));
  EXPECT_TRUE(IsVersionedPart(kViewColumnTag));
}

TEST(OwnershipTest, DetailsGoWithOneRow) {
  EXPECT_EQ(WholeOf(kFileColumnStats), kDataFile);
  EXPECT_EQ(WholeOf(kNameMapping), kColumnMapping);
  EXPECT_EQ(WholeOf(kColumn), std::nullopt);
  const std::span<const RelationId> details = DetailsOf(kMacro);
  EXPECT_THAT(std::vector(details.begin(), details.end()),
              ElementsAre(kMacroImpl, kMacroParameters));
}

TEST(OwnershipTest, ObjectsHaveTheColumnsThatTheyDeclare) {
  EXPECT_EQ(ObjectRelations().size(), 4);
  for (const ObjectColumns& object : ObjectRelations()) {
    const Schema& columns = BuiltinRelationById(object.relation)->columns;
    EXPECT_TRUE(columns.Find(object.name).has_value()) << object.name;
    EXPECT_TRUE(columns.Find(object.schema).has_value()) << object.schema;
    EXPECT_EQ(columns.Find(object.uuid).has_value(), object.relation != kMacro);
  }
}

}  // namespace
}  // namespace varve
