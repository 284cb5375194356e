#include "catalog/upkeep/child_eraser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/key_codec.h"
#include "base/strings.h"
#include "tests/catalog/support/tiers_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;

// Table 1 has the files 1 to 12, and statistics of all but 7.
class ChildEraserTest : public TiersFixture {
 protected:
  void SetUp() override {
    TiersFixture::SetUp();
    ReopenWithMemory();
    std::string rows;
    for (int file = 1; file <= 12; ++file) {
      StrAppend(&rows, "insert data_file ", file, " | 1 | 0 | - | - | f\n");
      if (file != 7) StrAppend(&rows, "insert file_column_stats ", file, " | 1 | 1\n");
    }
    MustApply(rows);
  }

  // `rival` commits after the first step was read. Returns the rows of each step.
  std::vector<size_t> Erase(const std::vector<int64_t>& files, std::string rival = "") {
    std::string table;
    AppendKey(Datum::Int64(1), &table);
    std::vector<size_t> steps;
    const ChildErasure erasure = {
        .rows_per_step = 100,
        .shortest_range = 3,
        .before_step =
            [&] { return rival.empty() ? absl::OkStatus() : Apply(std::exchange(rival, "")); },
        .in_step =
            [&](size_t rows, Commit* /*commit*/) {
              steps.push_back(rows);
              return absl::OkStatus();
            },
        .after_step = [] {}};
    const ReclaimableChildren children = {BuiltinRelationById(kFileColumnStats), table, files};
    EXPECT_TRUE(EraseChildren(catalog_.get(), children, erasure).value());
    return steps;
  }

  static std::string FilesWithStatistics(const ReadView& view) {
    const auto by = [&](ScanPath path) {
      return StrJoin(ScanTexts(view, "file_column_stats", {.columns = {{0}}, .path = path}), " ");
    };
    EXPECT_EQ(by(ScanPath::kColumnar), by(ScanPath::kRow));
    return by(ScanPath::kRow);
  }
  bool HasErasedRange() const {
    return catalog_->LatestState()->columnar->Find(kFileColumnStats)->has_erased();
  }
};

TEST_F(ChildEraserTest, ARunBecomesARangeUntilTheNextCompaction) {
  Flush(4);
  CompactAll(4);
  {
    const ReadView earlier = catalog_->Current();
    EXPECT_THAT(Erase({1, 3, 5, 6, 8, 9, 11}), ElementsAre(2, 4, 1));
    EXPECT_EQ(FilesWithStatistics(earlier), "1 2 3 4 5 6 8 9 10 11 12");
  }
  ReopenWithMemory();
  EXPECT_TRUE(HasErasedRange());
  EXPECT_EQ(FilesWithStatistics(catalog_->Current()), "2 4 10 12");
  CompactAll(4);
  EXPECT_FALSE(HasErasedRange());
  EXPECT_EQ(FilesWithStatistics(catalog_->Current()), "2 4 10 12");
}

TEST_F(ChildEraserTest, ARowThatComesIntoTheRangeStays) {
  EXPECT_THAT(Erase({4, 5, 6, 8}, "insert file_column_stats 7 | 1 | 1"), ElementsAre(3, 1));
  EXPECT_EQ(FilesWithStatistics(catalog_->Current()), "1 2 3 7 9 10 11 12");
}

TEST_F(ChildEraserTest, ARowThatIsGoneIsNotErasedAgain) {
  EXPECT_THAT(Erase({1, 3}, "erase file_column_stats 1 | 1 | 3 @ 0"), ElementsAre(1));
  EXPECT_EQ(FilesWithStatistics(catalog_->Current()), "2 4 5 6 8 9 10 11 12");
}

}  // namespace
}  // namespace varve
