// Excision goes in steps: between them others commit, and it may end at any moment.

#include "catalog/change_feed.h"
#include "store/row_store.h"
#include "tests/lake/excise_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ExciseSteps : public ExciseTest {
 protected:
  void SetUp() override {
    ExciseTest::SetUp();
    std::string changes;
    for (int view = 100; view < 200; ++view) {
      StrAppend(&changes, "insert view ", view, " | - | 2 | 4 | 0 | v", view, " | duckdb | x\n");
    }
    MustApply(changes);
    RaiseFloor(5);
  }
  // 100 views, 5 snapshots, 5 rows of changes.
  static constexpr uint64_t kRows = 110;
};

TEST_F(ExciseSteps, AreBoundedAndOtherCommitsGoInBetween) {
  std::vector<uint64_t> done;
  int other = 0;
  ExciseOptions options{.rows_per_step = 30};
  options.on_progress = [&](uint64_t rows, uint64_t /*versions*/) {
    done.push_back(rows);
    MustApply(StrCat("insert metadata k", other++, " | v"));
  };
  const Csn before = catalog_->LatestState()->csn;
  const ExciseResult result = MustExcise(options);
  EXPECT_THAT(done, ElementsAre(30, 60, 90, 110));
  EXPECT_EQ(result.steps, 4U);
  EXPECT_EQ(TotalRows(result.rows), kRows);
  EXPECT_EQ(catalog_->LatestState()->csn, before + 4 + 4 + 1) << "steps, others, audit entry";
}

TEST_F(ExciseSteps, AStoppedExcisionGoesOnAndIsOneAuditEntry) {
  int steps = 0;
  ExciseOptions options{.rows_per_step = 25};
  options.stop = [&] { return ++steps >= 2; };
  const auto stopped = Excise(catalog_.get(), options);
  EXPECT_EQ(stopped.status().code(), absl::StatusCode::kCancelled);
  EXPECT_THAT(std::string(MessageOf(stopped.status())),
              HasSubstr("excision stopped after 50 rows; they are deleted"));
  EXPECT_THAT(AuditOf("excise"), IsEmpty()) << "it is not finished";
  EXPECT_THAT(Rows("snapshot", {.columns = {{0}}}), ElementsAre("5", "6", "7", "8", "9", "10"))
      << "no snapshot that is there is only half there";
  EXPECT_THAT(History("view"), SizeIs(60));
  EXPECT_THAT(Findings(), IsEmpty());
  Reopen();
  const auto plan = PlanExcise(*catalog_, nullptr);
  ASSERT_TRUE(plan->interrupted.has_value());
  EXPECT_EQ(TotalRows(plan->interrupted->rows), 50U);
  EXPECT_EQ(TotalRows(plan->reclaimable.rows), kRows - 50);

  const auto result = Excise(catalog_.get());
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_TRUE(result->resumed);
  EXPECT_EQ(TotalRows(result->rows), kRows) << "with what was done before";
  const std::vector<AuditEntry> entries = AuditOf("excise");
  ASSERT_THAT(entries, SizeIs(1));
  EXPECT_EQ(entries[0].rows.at("ducklake_view"), 100U);
  EXPECT_EQ(TotalRows(entries[0].rows), kRows);
  EXPECT_EQ(entries[0].first_snapshot, 0U);
  EXPECT_EQ(entries[0].last_snapshot, 4U);
  EXPECT_EQ(entries[0].actor, ThisActor());
  EXPECT_THAT(entries[0].detail, HasSubstr("retained from 5; 3 steps"));
  EXPECT_THAT(entries[0].detail, HasSubstr(StrCat("resumed by ", ThisActor())));
  EXPECT_FALSE(PlanExcise(*catalog_, nullptr)->interrupted.has_value());
}

TEST_F(ExciseSteps, AnInterruptedOneWithNothingLeftIsClosed) {
  int steps = 0;
  ExciseOptions options{.rows_per_step = 108};
  options.stop = [&] { return ++steps >= 1; };
  ASSERT_FALSE(Excise(catalog_.get(), options).ok());
  // The last rows go by another way.
  MustApply("erase view 198 @ 2\n erase view 199 @ 2");
  const auto result = Excise(catalog_.get());
  ASSERT_TRUE(result.ok()) << result.status();
  ASSERT_THAT(AuditOf("excise"), SizeIs(1));
  EXPECT_EQ(TotalRows(AuditOf("excise")[0].rows), kRows - 2);
}

TEST_F(ExciseSteps, WhatOthersRemovedOrChangedMeanwhileIsLeftAlone) {
  bool done = false;
  ExciseOptions options{.rows_per_step = 50};
  options.on_progress = [&](uint64_t rows, uint64_t /*versions*/) {
    if (rows == 50 && !done) {
      done = true;
      MustApply(
          "erase view 160 @ 2\n"
          "erase view 161 @ 2\n insert view 161 | - | 2 | 9 | 0 | longer");
    }
  };
  const auto result = Excise(catalog_.get(), options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->rows.at("ducklake_view"), 98U);
  EXPECT_THAT(History("view"), ElementsAre("161 | - | 2 | 9 | 0 | longer | - | - | - @ [2, 9)"));
}

TEST_F(ExciseSteps, AChangeFeedTruncatedMeanwhileIsNoObstacle) {
  std::string files;
  for (int file = 300; file < 310; ++file) {
    StrAppend(&files, "insert data_file ", file, " | 1 | 2 | 4 | - | f", file, " | true\n");
  }
  MustApply(files);
  bool done = false;
  ExciseOptions options{.rows_per_step = 4};
  options.on_progress = [&](uint64_t rows, uint64_t /*versions*/) {
    if (rows >= 2 && !done) {
      done = true;
      MustApply("insert data_file 400 | 1 | 10 | - | - | f309 | true");
      MustApply("insert metadata a | b");
      ASSERT_TRUE(ApplyGc(catalog_.get(), {.changes = {.commits = 0}}).ok());
    }
  };
  const auto result = Excise(catalog_.get(), options);
  ASSERT_TRUE(result.ok()) << result.status();
  ASSERT_TRUE(done);
  EXPECT_THAT(Scheduled(), SizeIs(9));
  EXPECT_EQ(result->shared_files, 1U);
  EXPECT_EQ(TotalRows(result->rows), kRows + 10);
}

TEST_F(ExciseSteps, EveryStepIsInTheChangeFeed) {
  const Csn before = catalog_->LatestState()->csn;
  MustExcise({.rows_per_step = 40});
  const ReadView view = catalog_->Current();
  const auto changes = Changes(view, before, view.csn(), {.relations = {kView}, .columns = {{0}}});
  ASSERT_TRUE(changes.ok()) << changes.status();
  ChangeBatch batch;
  int64_t expected = 100;
  while (*(*changes)->Next(&batch)) {
    for (size_t i = 0; i < batch.num_rows(); ++i) {
      EXPECT_EQ(batch.kinds[i], FeedKind::kErased);
      EXPECT_EQ(batch.begins[i], 2U);
      EXPECT_EQ(batch.columns.column(0).int64s()[i], expected++);
    }
  }
  EXPECT_EQ(expected, 200);
}

TEST_F(ExciseSteps, ViewsTakenBeforeStayAsTheyAre) {
  const ReadView view = catalog_->Current();
  const std::vector<std::string> history =
      ScanTexts(view, "view", {.rows = ScanRows::kAllVersions});
  MustExcise();
  EXPECT_EQ(ScanTexts(view, "view", {.rows = ScanRows::kAllVersions}), history);
  EXPECT_THAT(History("view"), IsEmpty());
}

TEST_F(ExciseSteps, CompactingTakesTheBytesFromDisk) {
  ASSERT_TRUE(catalog_->store().Flush().ok());
  MustExcise({.compact = true});
  uint64_t keys = 0;
  catalog_->store().db().GetIntProperty(catalog_->store().family(Family::kEnded),
                                        "rocksdb.estimate-num-keys", &keys);
  EXPECT_EQ(keys, 0U);
}

TEST_F(ExciseSteps, TheSizeOfAStepIsChecked) {
  for (const uint32_t rows : {0U, kMaxRowsPerStep + 1}) {
    const auto result = Excise(catalog_.get(), {.rows_per_step = rows});
    EXPECT_TRUE(absl::IsInvalidArgument(result.status())) << result.status();
  }
}

TEST_F(ExciseSteps, AReadOnlyCatalogCanBePlannedAndIsNotExcised) {
  Reopen({.read_only = true});
  EXPECT_EQ(TotalRows(PlanExcise(*catalog_, nullptr)->reclaimable.rows), kRows);
  EXPECT_TRUE(absl::IsFailedPrecondition(Excise(catalog_.get()).status()));
}

}  // namespace
}  // namespace varve
