// The columnar reads of a commit give what the row store gives.

#include "catalog/file_search.h"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/gc.h"
#include "tests/catalog/support/tiers_fixture.h"
#include "tests/seed.h"

namespace varve {
namespace {

class FileSearch : public TiersFixture {
 protected:
  using Paths = std::multiset<std::pair<int64_t, std::string>>;  // with the ids
  static constexpr int64_t kTableId = 1;

  std::string AnyPath() { return StrCat("p", random_() % 4); }

  // Erases, renames and ends some files.
  void ChangeFiles(RowTransaction* rows) {
    const auto change = [&](const VisitedRow& file) {
      const RowVersion version{.handle = file.version().handle, .begin = file.begin()};
      Row row(file.values());
      switch (random_() % 20) {
        case 0: return rows->Delete(files_, version);
        case 1: row.SetBytes(path_, AnyPath()); break;
        case 2: row.Set(*files_->end_column, Datum::Int64(snapshot_)); break;
        default: return absl::OkStatus();
      }
      return rows->Update(files_, version, row.values());
    };
    const CommitView before(rows->base().state());
    ASSERT_TRUE(
        before.ForEachRow(CommitView::Side::kBefore, kDataFile, {}, VersionSet::kLive, change)
            .ok());
  }

  void CompareWithRowStore(const CommitView& lake) const {
    Paths live;
    Paths matching;
    const auto expect = [&](const VisitedRow& file) {
      if (file.is_live()) live.emplace(file.Key(1), file.Text(path_));
      if (file.Text(path_) < "p2") matching.emplace(file.Key(1), file.Text(path_));
      return absl::OkStatus();
    };
    ASSERT_TRUE(
        lake.ForEachRow(CommitView::Side::kAfter, kDataFile, {kTableId}, VersionSet::kBoth, expect)
            .ok());

    Paths found;
    const auto add_row = [&](const VisitedRow& file) {
      found.emplace(file.Key(1), file.Text(path_));
      return absl::OkStatus();
    };
    const std::vector<Datum> listed = {Datum::Bytes("p1"), Datum::Bytes("p0")};
    const Term term{.column = path_, .op = Comparison::kIn, .constants = Row(listed)};
    ASSERT_TRUE(ForEachMatchingFile(lake, kDataFile, kTableId, term, add_row).ok());
    EXPECT_EQ(std::exchange(found, {}), matching);

    const auto add_batch = [&](const ColumnBatch& batch) {
      for (size_t row = 0; row < batch.num_rows(); ++row)
        found.emplace(batch.column(0).int64s()[row], batch.column(1).bytes(row));
    };
    constexpr std::string_view kColumns[] = {"path"};
    ASSERT_TRUE(ForEachBatchOfLiveFiles(lake, kDataFile, kTableId, kColumns, add_batch).ok());
    EXPECT_EQ(found, live);
  }

  const RelationRef files_ = BuiltinRelationById(kDataFile);
  const size_t path_ = *files_->columns.Find("path");
  std::mt19937_64 random_{TestSeed()};
  int64_t snapshot_ = 0;
};

TEST_F(FileSearch, FindsTheRowsOfEveryTierAndOfTheCommit) {
  ReopenWithMemory();
  for (int file = 0; ++snapshot_ <= 20;) {
    std::string changes = StrCat("snapshot ", snapshot_, "\n");
    for (int i = 0; i < 15; ++i) {
      StrAppend(&changes, "insert data_file ", file++, " | ", random_() % 3, " | ", snapshot_ - 1,
                " | - | - | ", AnyPath(), "\n");
    }
    MustApply(changes);
    if (random_() % 2 == 0) Flush(4);
    if (snapshot_ % 4 == 0) {
      ASSERT_TRUE(ApplyGc(catalog_.get(), {.keep_last = 1}).ok());
      CompactAll(4);
    }
    RowTransaction rows(catalog_.get());
    CompareWithRowStore(CommitView(&rows));
    ChangeFiles(&rows);
    CompareWithRowStore(CommitView(&rows));
    ASSERT_TRUE(rows.Commit().ok());
  }
}

}  // namespace
}  // namespace varve
