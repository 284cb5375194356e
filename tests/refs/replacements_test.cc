// How long the rows of replaced files are kept. tests/admin/past_test.py has what they are for.

#include "catalog/replacements.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "catalog/commit_queue.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/prune_replacements.h"
#include "relations/inlined_names.h"
#include "tests/catalog/support/catalog_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

class ReplacementsTest : public CatalogFixture {
 protected:
  void SetUp() override {
    CatalogFixture::SetUp();
    MustApply("snapshot 1\nsnapshot 2\nsnapshot 3\nsnapshot 4");
    replacement_.set_table_id(1);
    replacement_.set_first_snapshot(1);
    replacement_.set_last_snapshot(3);
    replacement_.set_time(absl::ToUnixMicros(committed_));
    replacement_.add_replacing()->set_id(9);
  }

  void Put(const proto::ErasedRows& rows) {
    const auto prepare = [&](Commit& commit) {
      PutReplacement(&commit, replacement_, rows);
      return absl::OkStatus();
    };
    ASSERT_EQ(catalog_->Commit({.prepare = prepare}), absl::OkStatus());
  }

  void PutMergeOf(const std::string& path) {
    replacement_.add_replaced()->set_path(path);
    Put({});
  }

  void PutFlushOf(const std::vector<SnapshotInterval>& intervals) {
    proto::ErasedRows rows;
    proto::ErasedRelation* const inlined = rows.add_relations();
    inlined->set_description(InlinedDataName(1, 1));
    for (const SnapshotInterval& interval : intervals) {
      AddErasedVersion({.begin = interval.begin, .end = interval.end}, inlined);
    }
    replacement_.set_has_inlined_rows(true);
    Put(rows);
  }

  bool IsKeptAt(absl::Time now) {
    EXPECT_EQ(PruneReplacements(catalog_.get(), now), absl::OkStatus());
    const auto state = catalog_->LatestState();
    const bool is_listed = !ReadReplacements(*state)->empty();
    EXPECT_EQ(ReadErasedRows(*state, replacement_).ok(), is_listed);
    return is_listed;
  }

  const absl::Time committed_ = absl::FromUnixSeconds(absl::ToUnixSeconds(absl::Now()));
  proto::Replacement replacement_;
};

TEST_F(ReplacementsTest, RowsOfFilesGoWithTheFiles) {
  MustApply("insert files_scheduled_for_deletion 5 | old | true | -");
  PutMergeOf("/lake/old");
  Reopen();
  EXPECT_TRUE(IsKeptAt(committed_ + 10 * kFlushedRowsLifetime));
  MustApply("erase files_scheduled_for_deletion 5 @ 0");
  EXPECT_FALSE(IsKeptAt(committed_));
}

TEST_F(ReplacementsTest, FlushedRowsGoAfterTheirLifetime) {
  PutFlushOf({{.begin = 1, .end = kNoEnd}});
  EXPECT_TRUE(IsKeptAt(committed_ + kFlushedRowsLifetime - absl::Seconds(1)));
  EXPECT_FALSE(IsKeptAt(committed_ + kFlushedRowsLifetime));
}

TEST_F(ReplacementsTest, RowsGoWithTheLastSnapshotThatShowedThem) {
  PutFlushOf({{.begin = 1, .end = kNoEnd}});
  MustApply("erase snapshot 1 @ 1\nerase snapshot 2 @ 2");
  EXPECT_TRUE(IsKeptAt(committed_));
  MustApply("erase snapshot 3 @ 3");
  EXPECT_FALSE(IsKeptAt(committed_));
}

TEST_F(ReplacementsTest, ExcisionErasesFlushedRowsThatNoRetainedSnapshotShowed) {
  PutFlushOf({{.begin = 1, .end = 2}, {.begin = 2, .end = kNoEnd}, {.begin = 3, .end = kNoEnd}});
  MustApply("erase snapshot 1 @ 1\nerase snapshot 3 @ 3");
  ASSERT_EQ(Excise(catalog_.get()).status(), absl::OkStatus());
  const absl::StatusOr<proto::ErasedRows> rows =
      ReadErasedRows(*catalog_->LatestState(), replacement_);
  ASSERT_TRUE(rows.ok()) << rows.status();
  EXPECT_THAT(rows->relations(0).versions(),
              ElementsAre(::testing::Property(&proto::ErasedVersion::begin, 2)));
}

}  // namespace
}  // namespace varve
