// The parts of a large commit whose timing or effect SQL cannot show.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/removed_versions.h"
#include "catalog/row_transaction.h"
#include "relations/row_reader.h"
#include "store/key_eraser.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/catalog/support/table_client.h"

namespace varve {
namespace {

class BulkCommitTest : public CatalogFixture {
 protected:
  static std::string File(int id, std::string_view path = "f") {
    return StrCat("ducklake_data_file ", id, " | 1 | 0 | - | - | ", path);
  }

  // A line for each removed data file: its csn, and whether it follows the one before.
  std::vector<std::string> TakeAll(const RowChanges& rows, RemovedVersions* versions) const {
    RemovedVersions::Cursor stored =
        versions->Read(*catalog_->LatestState(), *rows.Find(kDataFile)).value();
    std::vector<std::string> lines;
    for (const auto& [key, removed] : rows.Find(kDataFile)->removed) {
      const std::optional<RemovedVersions::Found> found = stored.Next(key);
      lines.push_back(found.has_value()
                          ? StrCat(found->version.csn, found->follows_last ? " follows" : "")
                          : "missing");
    }
    return lines;
  }
};

TEST_F(BulkCommitTest, VersionsReadEarlyAreThoseOfTheCommitsBase) {
  std::string inserts;
  for (int id = 2; id <= 200; id += 2) StrAppend(&inserts, "insert ", File(id), "\n");
  ASSERT_TRUE(RunAndCommit(catalog_.get(), inserts).ok());
  TableClient client(catalog_.get());
  for (int id = 2; id <= 200; id += 2) ASSERT_TRUE(client.Run(StrCat("delete ", File(id))).ok());
  const RowChanges& rows = client.transaction().row_changes();

  struct Rival {
    std::string change;
    bool matters = true;
  };
  for (const Rival& rival :
       {Rival{StrCat("insert ", File(500)), false}, Rival{StrCat("insert ", File(181))},
        Rival{StrCat("update ", File(2), " => 2 | 1 | 0 | - | - | g")},
        Rival{StrCat("delete ", File(200))}}) {
    SCOPED_TRACE(rival.change);
    RemovedVersions early;
    RemovedVersions late;
    const std::vector<std::string> outdated = TakeAll(rows, &early);
    ASSERT_TRUE(RunAndCommit(catalog_.get(), rival.change).ok());
    const std::vector<std::string> expected = TakeAll(rows, &late);
    EXPECT_EQ(TakeAll(rows, &early), expected);
    EXPECT_EQ(outdated != expected, rival.matters);
  }
}

TEST_F(BulkCommitTest, VersionsAreReadAgainWhenOthersAreRemoved) {
  for (const int id : {1, 2}) ASSERT_TRUE(RunAndCommit(catalog_.get(), "insert " + File(id)).ok());
  TableClient client(catalog_.get());
  RowTransaction& rows = client.transaction();
  const uint64_t start = rows.Savepoint();
  ASSERT_TRUE(client.Run("delete " + File(1)).ok());
  const std::vector<std::string> first = TakeAll(rows.row_changes(), &rows.removed_versions());
  rows.RollbackTo(start);
  ASSERT_TRUE(client.Run("delete " + File(2)).ok());
  EXPECT_NE(TakeAll(rows.row_changes(), &rows.removed_versions()), first);
}

TEST_F(BulkCommitTest, AViewPassesOverRunsOfRemovedRowsAndNoOthers) {
  const std::string name = "ducklake_inlined_data_1_1";
  RowTransaction filling(catalog_.get());
  const auto column = [](const char* of) {
    return ColumnSchema{.name = of, .type = TypeKind::kInt64};
  };
  const RelationRef created =
      filling
          .CreateRelation(name,
                          {column("row_id"), column("begin_snapshot"), column("end_snapshot")}, {})
          .value();
  for (int64_t id = 0; id < 5'000; ++id) {
    const Datum zero = Datum::Int64(0);
    ASSERT_TRUE(
        filling.Insert(created, {{Datum::Int64(id), zero, id % 700 == 1 ? zero : Datum()}}).ok());
  }
  ASSERT_TRUE(filling.Commit().ok());
  RowTransaction rows(catalog_.get());
  const RelationRef relation = rows.FindRelation(name);
  const std::vector<int64_t> kept = {0, 701, 1'500, 1'501, 2'801, 3'500, 4'999};
  const auto remove = [&](const RowReader& row) {
    return std::ranges::count(kept, row.Int(0)) > 0 ? absl::OkStatus()
                                                    : rows.Delete(relation, {row.handle()});
  };
  ASSERT_TRUE(ForEachRow(rows.base(), relation, {"row_id"},
                         {.rows = ScanRows::kAllVersions, .with_handles = true}, remove)
                  .ok());

  EXPECT_EQ(rows.removed_versions()
                .FindLiveRuns(*rows.base().state(), *rows.row_changes().Find(relation->id))
                ->size(),
            3);
  std::vector<int64_t> seen;
  const auto note = [&](const VisitedRow& row) {
    seen.push_back(row.Key(0));
    return absl::OkStatus();
  };
  ASSERT_TRUE(CommitView(&rows)
                  .ForEachRow(CommitView::Side::kAfter, relation->id, {}, VersionSet::kBoth, note)
                  .ok());
  EXPECT_EQ(seen, kept);
}

TEST_F(BulkCommitTest, OnlyLongRunsOutsideTheMemtableBecomeRanges) {
  constexpr int kKeys = 2'500;
  RowStore& store = catalog_->store();
  const auto key = [](int i) { return StrCat("~", 10'000 + i); };
  rocksdb::WriteBatch puts;
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_TRUE(puts.Put(store.family(Family::kDefault), key(i), "").ok());
  }
  ASSERT_TRUE(store.Write(&puts, /*sync=*/false).ok());
  const auto erase_all_but = [&](int kept) {
    rocksdb::WriteBatch batch;
    KeyEraser eraser(&store, Family::kDefault, &batch);
    for (int i = 0; i < kKeys; ++i) {
      if (i != kept) eraser.Erase(key(i), /*follows_last=*/i != kept + 1);
    }
    eraser.Finish();
    return batch;
  };
  EXPECT_EQ(erase_all_but(0).Count(), kKeys - 1);
  ASSERT_TRUE(store.Flush().ok());
  EXPECT_EQ(erase_all_but(0).Count(), 1);
  EXPECT_EQ(erase_all_but(1'200).Count(), 2);
  rocksdb::WriteBatch batch = erase_all_but(10);
  EXPECT_EQ(batch.Count(), 11);

  ASSERT_TRUE(store.Write(&batch, /*sync=*/false).ok());
  const StoreSnapshot after = TakeSnapshot(catalog_->LatestState()->store);
  for (int i = 0; i < kKeys; ++i) EXPECT_EQ(after.GetDefault(key(i))->has_value(), i == 10) << i;
}

}  // namespace
}  // namespace varve
