// A clone goes its own way, and neither it nor a client working on it ever gives up a file of its
// origin.

#include "interchange/clone.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/gc.h"
#include "interchange/sqlite/sqlite_database.h"
#include "lake/inspect/catalog_stats.h"
#include "lake/transaction.h"
#include "lake/verify/verify.h"
#include "relations/row_reader.h"
#include "tests/interchange/interchange_fixtures.h"

namespace varve {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Clone : public testing::Test {
 protected:
  void SetUp() override {
    origin_ = ImportAndOpen("csv:" + SmallCatalogDirectory(), place_ / "origin");
    ASSERT_NE(origin_, nullptr);
    const auto made = CloneCatalog(origin_->Current(), place_ / "clone", {.data_path = "/clone"});
    ASSERT_TRUE(made.ok()) << made.status();
    absl::StatusOr<std::unique_ptr<Catalog>> opened = Catalog::Open(place_ / "clone");
    ASSERT_TRUE(opened.ok()) << opened.status();
    clone_ = *std::move(opened);
  }

  static std::vector<std::string> Paths(const ReadView& view, RelationId relation) {
    std::vector<std::string> paths;
    EXPECT_TRUE(
        ForEachRow(view, relation, {"path", "path_is_relative"}, {}, [&](const RowReader& row) {
          paths.push_back(StrCat(row.Bool(1, true) ? "+" : "", row.Text(0)));
        }).ok());
    std::sort(paths.begin(), paths.end());
    return paths;
  }
  static int64_t TableWithFiles(const ReadView& view) {
    int64_t table = -1;
    EXPECT_TRUE(ForEachRow(view, kDataFile, {"table_id"}, {}, [&](const RowReader& row) {
                  table = row.Int(0);
                }).ok());
    return table;
  }

  const TemporaryDirectory place_;
  std::unique_ptr<Catalog> origin_;
  std::unique_ptr<Catalog> clone_;
};

TEST_F(Clone, HasTheSameHistoryAndAnIdentityOfItsOwn) {
  EXPECT_THAT(place_.Entries(), ElementsAre("clone", "origin"));
  EXPECT_NE(clone_->uuid(), origin_->uuid());
  const absl::StatusOr<CatalogStats> stats = CollectStats(clone_->Current());
  ASSERT_TRUE(stats.ok()) << stats.status();
  EXPECT_EQ(stats->clone_of, origin_->uuid());
  EXPECT_EQ(CollectStats(origin_->Current())->clone_of, "");
  const CatalogText of_clone = AllRows(clone_->Current());
  for (const auto& [relation, rows] : AllRows(origin_->Current())) {
    if (relation != "ducklake_metadata" && relation != "ducklake_data_file" &&
        relation != "ducklake_delete_file" && relation != "ducklake_files_scheduled_for_deletion") {
      EXPECT_EQ(of_clone.at(relation), rows) << relation;
    }
  }
  const auto summary = Verify(clone_->Current(), {}, [](const Finding& finding) {
    if (finding.rule == "past-outside-bounds") return;  // DuckDB left the origin so
    EXPECT_EQ(finding.severity, Severity::kNote) << finding.rule << ": " << finding.message;
  });
  EXPECT_TRUE(summary.ok()) << summary.status();
}

TEST_F(Clone, ReadsTheFilesWhereTheyAreAndWritesElsewhere) {
  EXPECT_THAT(VisibleRows(clone_->Current(), "ducklake_metadata"),
              testing::Contains(HasSubstr("'/clone/'")));
  for (const RelationId relation : {kDataFile, kDeleteFile}) {
    const std::vector<std::string> paths = Paths(clone_->Current(), relation);
    EXPECT_EQ(paths.size(), Paths(origin_->Current(), relation).size());
    for (const std::string& path : paths) {
      EXPECT_FALSE(path.starts_with("+")) << path;
      EXPECT_FALSE(path.starts_with("/clone/")) << path;
    }
  }
  for (const std::string& path : Paths(clone_->Current(), kTable)) {
    EXPECT_THAT(path, testing::StartsWith("+"));
  }
  EXPECT_THAT(Paths(clone_->Current(), kFilesScheduledForDeletion), IsEmpty());
}

TEST_F(Clone, GivesUpItsOwnFilesOnly) {
  const int64_t table = TableWithFiles(clone_->Current());
  const auto commit = [&](const std::function<absl::Status(Transaction&)>& work) {
    const auto result = RunInTransaction(clone_.get(), work);
    ASSERT_TRUE(result.ok()) << result.status();
  };
  commit([&](Transaction& lake) {
    const DataFile file = {.path = "own.parquet", .record_count = 4, .file_size_bytes = 9};
    return lake.RegisterDataFiles(table, {&file, 1}).status();
  });
  commit([&](Transaction& lake) { return lake.DropTable(table); });
  const auto given_up = ApplyGc(clone_.get(), {.keep_last = 1});
  ASSERT_TRUE(given_up.ok()) << given_up.status();
  const auto excised = Excise(clone_.get(), {});
  ASSERT_TRUE(excised.ok()) << excised.status();
  EXPECT_GT(excised->foreign_files, 0);
  EXPECT_EQ(excised->scheduled_files, 1);
  EXPECT_THAT(Paths(clone_->Current(), kFilesScheduledForDeletion),
              ElementsAre(testing::MatchesRegex("\\+.*own.parquet")));
}

TEST_F(Clone, GivenToAClientKeepsTheFilesOfItsOrigin) {
  for (const bool from_clone : {true, false}) {  // exported from the clone, or as one
    const std::string path = place_ / (from_clone ? "a.db" : "b.db");
    const auto exported =
        ExportCatalog(from_clone ? clone_->Current() : origin_->Current(), "sqlite:" + path,
                      {.history = from_clone, .clone_data_path = from_clone ? "" : "/client"});
    ASSERT_TRUE(exported.ok()) << exported.status();
    const auto client = SqliteDatabase::Open(path, SQLITE_OPEN_READWRITE);
    ASSERT_TRUE(client.ok()) << client.status();
    // As the client does that merges or expires files: those that were there, and one of its own.
    for (const std::string sql :
         {"INSERT INTO ducklake_files_scheduled_for_deletion SELECT data_file_id, path, "
          "path_is_relative, '2026-01-01 00:00:00+00' FROM ducklake_data_file",
          "INSERT INTO ducklake_files_scheduled_for_deletion VALUES (900, 'main/t/own.parquet', 1, "
          "'2026-01-01 00:00:00+00')"}) {
      const absl::Status done = (*client)->Execute(sql);
      ASSERT_TRUE(done.ok()) << done;
    }
    absl::StatusOr<SqliteStatement> rows =
        (*client)->Prepare("SELECT path FROM ducklake_files_scheduled_for_deletion");
    ASSERT_TRUE(rows.ok()) << rows.status();
    ASSERT_TRUE(rows->Step().value_or(false));
    EXPECT_EQ(rows->Bytes(0), "main/t/own.parquet");
    EXPECT_FALSE(rows->Step().value_or(true));
    // Imported again it is still a clone.
    const std::unique_ptr<Catalog> again =
        ImportAndOpen("sqlite:" + path, place_ / (from_clone ? "a" : "b"));
    ASSERT_NE(again, nullptr);
    EXPECT_EQ(CollectStats(again->Current())->clone_of, origin_->uuid());
  }
}

TEST_F(Clone, HasAPlaceForItsFilesThatNeitherTakesForItsOwn) {
  std::string data_path;
  ASSERT_TRUE(
      ForEachRow(origin_->Current(), kMetadata, {"key", "value"}, {}, [&](const RowReader& row) {
        data_path = row.Text(0) == "data_path" ? row.Text(1) : data_path;
      }).ok());
  for (const std::string& refused :
       {data_path, data_path + "inside", std::string("/"), std::string()}) {
    const absl::Status status =
        CloneCatalog(origin_->Current(), place_ / "new/clone", {.data_path = refused}).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << refused;
  }
  EXPECT_THAT(place_.Entries(), ElementsAre("clone", "origin"));
}

}  // namespace
}  // namespace varve
