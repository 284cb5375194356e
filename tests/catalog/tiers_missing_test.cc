// Relations with rows that no columnar file has, as after an import: a compaction makes their
// files, and so does background maintenance. A new catalog has some of its own.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/maintenance.h"
#include "relations/relation_directory.h"
#include "tests/catalog/support/random_changes.h"
#include "tests/catalog/support/tiers_fixture.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class TiersMissing : public TiersFixture {
 protected:
  void SetUp() override {
    TiersFixture::SetUp();
    ReopenWithMemory();
  }
  std::vector<std::string> Incomplete() const {
    const auto state = catalog_->LatestState();
    std::vector<std::string> names;
    for (const RelationRef& relation : state->directory->relations()) {
      if (!state->columnar->IsComplete(relation->id)) {
        names.push_back(relation->name);
      }
    }
    return names;
  }
};

TEST_F(TiersMissing, ACompactionMakesThem) {
  // Given a catalog that began with rows,
  ASSERT_THAT(Incomplete(), ElementsAre("ducklake_metadata", "ducklake_snapshot",
                                        "ducklake_snapshot_changes", "ducklake_schema"));
  // when one relation is compacted, it has its file, however few its rows are;
  CompactionSummary summary = Compact({.relations = {kSchema}});
  EXPECT_EQ(summary.relations_made, 1U);
  EXPECT_EQ(summary.rows_written, 1U);
  EXPECT_THAT(Incomplete(),
              ElementsAre("ducklake_metadata", "ducklake_snapshot", "ducklake_snapshot_changes"));
  // when all are, the others have theirs;
  summary = Compact({});
  EXPECT_EQ(summary.relations_made, 3U);
  EXPECT_THAT(Incomplete(), IsEmpty());
  EXPECT_EQ(FilesOnDisk(), FilesInManifest());
  // and then there is nothing to do, and nothing is committed for it.
  const Csn csn = catalog_->LatestState()->csn;
  summary = Compact({});
  EXPECT_EQ(summary.relations, 0U);
  EXPECT_EQ(catalog_->LatestState()->csn, csn);
}

// Changes before it are in memory, in level 1, or both.
TEST_F(TiersMissing, ACompactionMakesThemWhateverWasCommittedMeanwhile) {
  for (uint64_t round = 0; round < 6; ++round) {
    const uint64_t seed = TestSeed() + round;
    SCOPED_TRACE(StrCat("seed ", seed));
    NewCatalog();
    RandomChanges changes(seed);
    RandomQuestions questions(seed);
    const auto apply = [&] {
      for (int i = 0; i < 12; ++i) {
        const absl::Status status = catalog_->Apply(changes.Next());
        ASSERT_TRUE(status.ok()) << status;
      }
    };
    apply();
    if (round % 3 > 0) {
      Flush();
    }
    if (round % 3 == 2) {
      apply();
    }
    EXPECT_GT(Compact({.table = SmallPacks(2)}).relations_made, 0U);
    EXPECT_THAT(Incomplete(), IsEmpty());
    ASSERT_NO_FATAL_FAILURE(CompareAll(catalog_->Current(), &questions, 1));
    apply();
    Flush();
    CompactAll();
    ASSERT_NO_FATAL_FAILURE(ReopenWithMemory());
    ASSERT_NO_FATAL_FAILURE(CompareAll(catalog_->Current(), &questions, 1));
  }
}

TEST_F(TiersMissing, AreMadeInTheBackground) {
  ASSERT_TRUE(LacksColumns(*catalog_->LatestState()));
  std::optional<TierMaintenance> maintenance(std::in_place, catalog_.get());
  while (LacksColumns(*catalog_->LatestState())) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  maintenance.reset();
  RandomQuestions questions(TestSeed());
  CompareAll(catalog_->Current(), &questions, 1);
}

TEST_F(TiersMissing, AreMadeInACatalogThatOnlyTheThreadHolds) {
  std::shared_ptr<Catalog> shared = std::move(catalog_);
  const std::weak_ptr<Catalog> watched = shared;
  std::optional<TierMaintenance> maintenance(std::in_place, std::move(shared));
  while (LacksColumns(*maintenance->catalog()->LatestState())) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  EXPECT_FALSE(watched.expired());
  maintenance.reset();
  EXPECT_TRUE(watched.expired());
}

}  // namespace
}  // namespace varve
