// The C++ interface that the docs of d0b0062 name, used with that release's headers and spellings.

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "all_moved_headers.h"
#include "catalog/catalog.h"

namespace varve {
namespace {

class ReleasedInterfaceTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override {
    catalog_.reset();
    std::filesystem::remove_all(folder_);
  }

  // Snapshot 1 creates a table.
  void MakeCatalog(const CatalogOptions& options = {}) {
    const Catalog::InitOptions init = {.data_path = "/lake", .encrypted = true};
    ASSERT_EQ(Catalog::Init(folder_ + "/catalog", init), absl::OkStatus());
    catalog_ = Catalog::Open(folder_ + "/catalog", options).value();
    ASSERT_EQ(catalog_->WaitForMemory(), absl::OkStatus());
    Transaction transaction = catalog_->Begin(TransactionOptions()).value();
    const std::vector<ColumnDefinition> columns = {{.name = "id", .type = "int64"}};
    const int64_t table = transaction.CreateTable(0, "events", columns).value();
    table_ = transaction.Commit({}).value().Resolve(table);
  }

  std::string folder_ = std::filesystem::temp_directory_path() / "varve-compat-XXXXXX";
  std::unique_ptr<Catalog> catalog_;
  int64_t table_ = 0;
};

TEST_F(ReleasedInterfaceTest, InitMakesDuckLake10WithItsOptions) {
  MakeCatalog();
  std::map<std::string, std::string> settings;
  const RowReaderOptions options = {.rows = ScanRows::kVisible, .key_prefix = {}};
  ASSERT_EQ(ForEachRow(catalog_->Current(), kMetadata, {"key", "value"}, options,
                       [&](const RowReader& row) { settings.emplace(row.Text(0), row.Text(1)); }),
            absl::OkStatus());
  EXPECT_EQ(settings["version"], "1.0");
  EXPECT_EQ(settings["data_path"], "/lake/");
  EXPECT_EQ(settings["encrypted"], "true");
}

TEST_F(ReleasedInterfaceTest, AReaderFollowsADropAndARestore) {
  MakeCatalog({.sync = SyncMode::kOff, .memory = MemoryMode::kOnDemand});
  const auto reader = Catalog::Open(catalog_->path(), {.read_only = true}).value();
  EXPECT_TRUE(absl::IsFailedPrecondition(reader->Begin().status()));

  Transaction drop = catalog_->Begin().value();
  ASSERT_EQ(drop.DropTable(table_), absl::OkStatus());
  ASSERT_EQ(drop.Commit({}).value().snapshot, 2U);
  Transaction restore = catalog_->Begin().value();
  ASSERT_TRUE(restore.RestoreAll(1).ok());
  ASSERT_EQ(restore.Commit({}).value().snapshot, 3U);

  ASSERT_EQ(reader->Refresh(), absl::OkStatus());
  const ReadView view = reader->AtTime(absl::InfiniteFuture()).value();
  const RelationRef tables = view.relations().FindById(kTable);
  const std::vector<Datum> key = {Datum::Int64(table_)};
  EXPECT_FALSE(reader->At(2).value().Get(*tables, key).value().has_value());
  VersionedRow row;
  ASSERT_TRUE(PointReader(view).Get(*tables, key, &row).value());
  EXPECT_EQ(row.begin, 3U);

  ChangeBatch changes;
  ASSERT_TRUE(ChangesBetween(view, 1, 2, {.relations = {kTable}}).value()->Next(&changes).value());
  EXPECT_EQ(changes.kinds, std::vector{FeedKind::kEnded});
}

TEST_F(ReleasedInterfaceTest, MaintenanceAndBackupsAreInTheCatalogLibrary) {
  MakeCatalog({.memrowset_budget_bytes = 0});
  EXPECT_GT(FlushMemory(*catalog_).value().rows, 0U);
  EXPECT_GT(CompactColumns(*catalog_, {.full = true}).value().rows_written, 0U);
  EXPECT_EQ(PlacePin(catalog_.get(), {.name = "audit"}).value().pin.snapshot, 1U);
  EXPECT_EQ(ApplyGc(catalog_.get(), {.keep_last = 1}).value().floor, 1U);
  EXPECT_EQ(Excise(catalog_.get()).value().scheduled_files, 0U);
  const std::shared_ptr<const StoreState> state = catalog_->LatestState();
  EXPECT_TRUE(ScheduledFilesToRemove(state, catalog_->views(), absl::Now()).value().empty());
  EXPECT_EQ(CreateCheckpoint(*catalog_, folder_ + "/backup").value().info.last_snapshot, 1U);

  const std::string csv = "csv:" + folder_ + "/csv";
  const ExportSummary exported = ExportCatalog(catalog_->Current(), csv, {.history = true}).value();
  EXPECT_EQ(OpenSource(csv).status(), absl::OkStatus());
  EXPECT_EQ(ImportCatalog(csv, folder_ + "/copy").value().relations, exported.relations);
}

TEST_F(ReleasedInterfaceTest, MemoryOverItsBudgetIsFlushedInTheBackground) {
  MakeCatalog({.memrowset_budget_bytes = 1});
  const auto is_flushed = [&] {
    return catalog_->LatestState()->columnar->Find(kTable) != nullptr;
  };
  const absl::Time hung = absl::Now() + absl::Minutes(2);
  while (!is_flushed() && absl::Now() < hung) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  EXPECT_TRUE(is_flushed());
}

}  // namespace
}  // namespace varve
