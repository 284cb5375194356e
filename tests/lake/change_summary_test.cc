// What changed, in words, and how tables grew.

#include "lake/inspect/change_summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/strings.h"
#include "lake/inspect/table_history.h"
#include "tests/lake/clean_lake.h"
#include "tests/lake/verify_cases.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ChangeSummaryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    catalog_ = OpenBroken({.name = "", .edits = {}, .findings = {}}, dir_ / "lake");
  }
  // "table s.t: created, with 4 columns"
  std::vector<std::string> Changes(SnapshotId from, SnapshotId to) const {
    const ReadView later = *catalog_->At(to);
    const absl::StatusOr<std::vector<ObjectChange>> changes =
        SummarizeChanges(ReadView(later.state(), from), later);
    EXPECT_TRUE(changes.ok()) << changes.status();
    std::vector<std::string> texts;
    for (const ObjectChange& change : *changes) {
      texts.push_back(StrCat(change.kind, " ", change.name, ": ", StrJoin(change.changes, "; ")));
    }
    return texts;
  }

  const TempDir dir_;
  std::unique_ptr<Catalog> catalog_;
};

TEST_F(ChangeSummaryTest, TellsWhatBecameOfEachObject) {
  EXPECT_THAT(Changes(1, 2), ElementsAre("table s.t: created, with 4 columns"));
  EXPECT_THAT(Changes(2, 4), ElementsAre("table s.t: 2 files with 150 rows added"));
  EXPECT_THAT(Changes(4, 5), ElementsAre("table s.t: 7 rows deleted"));
  EXPECT_THAT(Changes(5, 7), ElementsAre("macro s.m: created", "view s.v: created"));
  EXPECT_THAT(Changes(9, 12),
              ElementsAre("table s.t: column \"b\": renamed to \"c\"; 1 row inserted into the "
                          "catalog; 1 row deleted; remarks changed"));
  EXPECT_THAT(Changes(12, 12), IsEmpty());
}

TEST_F(ChangeSummaryTest, GoesBackwardsToo) {
  EXPECT_THAT(Changes(7, 1),
              ElementsAre("macro s.m: dropped", "table s.t: dropped", "view s.v: dropped"));
}

TEST_F(ChangeSummaryTest, TablesGrowSnapshotBySnapshot) {
  const absl::StatusOr<std::vector<TableMoment>> all =
      TableHistory(catalog_->Current(), /*table_id=*/2, /*most=*/100);
  ASSERT_TRUE(all.ok()) << all.status();
  std::vector<std::string> texts;
  for (const TableMoment& moment : *all) {
    texts.push_back(StrCat(moment.snapshot, ": ", moment.files, " files, ", moment.rows, " rows, ",
                           moment.deletes, " deleted"));
  }
  EXPECT_THAT(texts,
              ElementsAre("3: 1 files, 100 rows, 0 deleted", "4: 2 files, 150 rows, 0 deleted",
                          "5: 2 files, 143 rows, 7 deleted", "10: 2 files, 145 rows, 7 deleted",
                          "12: 2 files, 143 rows, 8 deleted"));
  const absl::StatusOr<std::vector<TableMoment>> few = TableHistory(catalog_->Current(), 2, 2);
  ASSERT_EQ(few->size(), 2U);
  EXPECT_EQ(few->back().snapshot, 12U);
}

TEST_F(ChangeSummaryTest, DeletesEndWithTheirDataFile) {
  catalog_ = OpenBroken({.edits = {"= data_file data_file_id=0 : end_snapshot=6"}}, dir_ / "ended");
  const auto history = TableHistory(*catalog_->At(6), /*table_id=*/2, /*most=*/100);
  ASSERT_TRUE(history.ok()) << history.status();
  EXPECT_EQ(history->back().rows, 50);
  EXPECT_EQ(history->back().deletes, 0);
}

TEST_F(ChangeSummaryTest, ATimelineKeepsItsEnds) {
  uint64_t count = 0;
  const absl::StatusOr<std::vector<TimelinePoint>> timeline =
      Timeline(catalog_->Current(), 4, &count);
  ASSERT_TRUE(timeline.ok()) << timeline.status();
  EXPECT_EQ(count, 13U);
  ASSERT_EQ(timeline->size(), 4U);
  EXPECT_EQ(timeline->front().snapshot, 0U);
  EXPECT_EQ(timeline->back().snapshot, 12U);
}

}  // namespace
}  // namespace varve
