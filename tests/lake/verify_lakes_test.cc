// Whole lakes under verify: those that are odd but right, and damaged ones.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "catalog/bootstrap.h"
#include "tests/lake/clean_lake.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

// Builds the lake after the edits and verifies it.
std::vector<std::string> FindingsAfter(const std::vector<std::string>& edits) {
  const TempDir dir;
  TextCatalog lake = CleanLake();
  for (const std::string& edit : edits) {
    lake.Edit(edit);
  }
  const absl::Status built = lake.Build(dir / "lake");
  EXPECT_TRUE(built.ok()) << built;
  const std::unique_ptr<Catalog> catalog = MustOpen(dir / "lake");
  return catalog == nullptr ? std::vector<std::string>{"not opened"} : FindingsOf(*catalog);
}

TEST(VerifyLakes, ACleanLakeHasNoFindings) {
  EXPECT_THAT(FindingsAfter({}), IsEmpty());
}

TEST(VerifyLakes, ANewCatalogHasNoFindings) {
  const TempDir dir;
  ASSERT_TRUE(CreateCatalog(dir / "lake", {.data_path = "/lake/"}).ok());
  const std::unique_ptr<Catalog> catalog = MustOpen(dir / "lake");
  ASSERT_NE(catalog, nullptr);
  EXPECT_THAT(FindingsOf(*catalog), IsEmpty());
}

// Expiry leaves gaps: rows begin and end at snapshots that are gone, and versions in between too.
TEST(VerifyLakes, WhatExpiryLeavesBehindIsClean) {
  EXPECT_THAT(FindingsAfter({"- snapshot snapshot_id=4", "- snapshot_changes snapshot_id=4",
                             "- snapshot snapshot_id=10", "- snapshot_changes snapshot_id=10",
                             "= column column_id=2 begin_snapshot=2 : end_snapshot=10"}),
              IsEmpty());
}

// DuckLake 2.0 keeps the changes of snapshots that it expires, for clients with open transactions.
TEST(VerifyLakes, ChangesOutliveTheirSnapshots) {
  EXPECT_THAT(FindingsAfter({"- snapshot snapshot_id=4", "- snapshot snapshot_id=9"}), IsEmpty());
}

// Each of them replaced in the transaction that made it.
TEST(VerifyLakes, ClientsLeaveLayoutsAndColumnsThatNoSnapshotShows) {
  EXPECT_THAT(FindingsAfter({"+ partition_info partition_id=17 table_id=2 begin_snapshot=8 "
                             "end_snapshot=8",
                             "+ sort_info sort_id=18 table_id=2 begin_snapshot=9 end_snapshot=9",
                             "+ column table_id=2 column_id=5 begin_snapshot=8 end_snapshot=8 "
                             "column_order=5 column_name=gone column_type=int32"}),
              IsEmpty());
}

// The first inlined rows of a table make one of their own, without an entry in schema_versions.
TEST(VerifyLakes, InlinedRowsMayRaiseTheSchemaVersion) {
  EXPECT_THAT(FindingsAfter({"= snapshot snapshot_id=10 : schema_version=7",
                             "= snapshot snapshot_id=11 : schema_version=8",
                             "= snapshot snapshot_id=12 : schema_version=8",
                             "= schema_versions begin_snapshot=11 : schema_version=8"}),
              IsEmpty());
}

TEST(VerifyLakes, AnUnknownNumberOfRowsIsNone) {
  EXPECT_THAT(FindingsAfter({"= table_stats table_id=2 : record_count=NULL"}), IsEmpty());
}

// What only later versions demand.
TEST(VerifyLakes, OlderCatalogsKeepTagsAndOptionsOfWhatIsGone) {
  EXPECT_THAT(FindingsAfter({"= column column_id=2 begin_snapshot=11 : end_snapshot=12",
                             "+ schema_versions begin_snapshot=12 schema_version=7 table_id=2",
                             "+ column_tag table_id=2 column_id=2 begin_snapshot=8 key=comment "
                             "value=x",
                             "= metadata key=data_inlining_row_limit : scope_id=9"}),
              IsEmpty());
}

TEST(VerifyLakes, ACleanLakeOf11HasNoFindings) {
  EXPECT_THAT(FindingsAfter({"= metadata key=version : value=1.1"}), IsEmpty());
}

TEST(VerifyLakes, AMergedFileMayHoldMoreRowsThanRowIds) {
  EXPECT_THAT(FindingsAfter({"= data_file data_file_id=1 : row_id_start=150 partial_max=9"}),
              IsEmpty());
}

TEST(VerifyLakes, BoundsOfADroppedColumnMustHoldItsPast) {
  EXPECT_THAT(
      FindingsAfter({"= column column_id=2 begin_snapshot=11 : end_snapshot=12",
                     "+ schema_versions begin_snapshot=12 schema_version=7 table_id=2",
                     "- column_tag column_id=1", "= table_column_stats column_id=2 : max_value=b"}),
      ElementsAre(testing::StartsWith("error past-outside-bounds")));
}

TEST(VerifyLakes, BoundsOfNumbersDoNotHoldAsText) {
  EXPECT_THAT(FindingsAfter({"= column column_id=1 : end_snapshot=11",
                             "+ column table_id=2 column_id=1 begin_snapshot=11 column_order=1 "
                             "column_name=id column_type=varchar"}),
              testing::Contains("error bounds-of-former-type ducklake_file_column_stats | "
                                "table_id=2 column_id=1 data_file_id=0"));
}

TEST(VerifyLakes, ADamagedRelationLeavesOutTheChecksThatNeedIt) {
  const TempDir dir;
  ASSERT_TRUE(CleanLake().Build(dir / "lake").ok());
  {
    const std::unique_ptr<Catalog> catalog = MustOpen(dir / "lake");
    ASSERT_NE(catalog, nullptr);
    RawStore store(&catalog->store());
    store.Put(Family::kLive, LiveKey(kTable, HandleOf(kTable, "table_id=2")), "");
  }
  const std::unique_ptr<Catalog> catalog = MustOpen(dir / "lake");
  ASSERT_NE(catalog, nullptr);
  // Not: every column, file and tag of table 2 is outside its parent.
  EXPECT_THAT(FindingsOf(*catalog), ElementsAre("error corruption ducklake_table | 0x00000005"
                                                "8000000000000002"));
}

TEST(VerifyLakes, AFlippedByteInAFileIsCorruptionAndNothingElse) {
  const TempDir dir;
  ASSERT_TRUE(CleanLake().Build(dir / "lake").ok());
  // The largest file holds the live rows; with the one of the catalog's own records damaged, the
  // catalog would not open at all.
  std::filesystem::path largest;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(dir / "lake")) {
    if (entry.path().extension() == ".sst" &&
        (largest.empty() || entry.file_size() > std::filesystem::file_size(largest))) {
      largest = entry.path();
    }
  }
  ASSERT_FALSE(largest.empty());
  {
    constexpr std::streamoff kInFirstBlock = 20;
    std::fstream file(largest, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(kInFirstBlock);
    const char flipped = static_cast<char>(file.get() ^ 0x40);
    file.seekp(kInFirstBlock);
    file.put(flipped);
    ASSERT_TRUE(file.good());
  }
  const std::unique_ptr<Catalog> catalog = MustOpen(dir / "lake");
  ASSERT_NE(catalog, nullptr);
  const std::vector<std::string> findings = FindingsOf(*catalog);
  EXPECT_THAT(findings, Not(IsEmpty()));
  EXPECT_THAT(findings, Each(StartsWith("error corruption ")));
}

}  // namespace
}  // namespace varve
