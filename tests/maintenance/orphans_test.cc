// Which orphans are deleted, with the clock given. tests/admin/maintenance_test.py has the rest.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "absl/time/clock.h"
#include "base/strings.h"
#include "catalog/commit_queue.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/files/ownership.h"
#include "lake/relocation.h"
#include "maintenance/file_deletion.h"
#include "refs/lifecycle.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

class OrphansTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(data_ + "t");
    ASSERT_EQ(Catalog::Init(dir_ / "catalog", {.data_path = data_}), absl::OkStatus());
    catalog_ = Catalog::Open(dir_ / "catalog", {}).value();
    for (int i = 0; i < 20; ++i) Touch(StrCat("other-", i));
  }

  void Touch(const std::string& name) const { std::ofstream(data_ + "t/" + name) << ""; }
  bool Exists(const std::string& name) const {
    return std::filesystem::exists(data_ + "t/" + name);
  }
  absl::Status ScanOnDay(int day, bool deletes = true) {
    return ScanForOrphans(
        catalog_.get(), deletes, start_ + absl::Hours(24 * day), [] { return false; }, &event_);
  }

  const TempDir dir_;
  const std::string data_ = dir_ / "data/";
  const absl::Time start_ = absl::Now();
  std::unique_ptr<Catalog> catalog_;
  MaintenanceEvent event_;
};

TEST_F(OrphansTest, GoThreeDaysAfterTheyWereFoundAndOnlyOnRequest) {
  Touch("ducklake-old");
  ASSERT_EQ(ScanOnDay(0), absl::OkStatus());
  Touch("ducklake-new");
  ASSERT_EQ(ScanOnDay(2), absl::OkStatus());
  ASSERT_EQ(ScanOnDay(3, /*deletes=*/false), absl::OkStatus());
  EXPECT_TRUE(Exists("ducklake-old"));
  ASSERT_EQ(ScanOnDay(3), absl::OkStatus());
  EXPECT_FALSE(Exists("ducklake-old"));
  EXPECT_TRUE(Exists("ducklake-new"));
  EXPECT_EQ(event_.files_removed, 1);
}

TEST_F(OrphansTest, AFileThatTheCatalogComesToKnowStays) {
  Touch("ducklake-late");
  ASSERT_EQ(ScanOnDay(0), absl::OkStatus());
  const auto schedule = [](Commit& commit) {
    return ScheduleDiscardedFiles(&commit,
                                  {ScheduledPath{.path = "t//ducklake-late", .is_relative = true}});
  };
  ASSERT_EQ(catalog_->Commit({.prepare = schedule}), absl::OkStatus());
  ASSERT_EQ(ScanOnDay(5), absl::OkStatus());
  EXPECT_TRUE(Exists("ducklake-late"));
}

TEST_F(OrphansTest, ThoseThatWereInTheDataPathBeforeARelocationStayUntilAnAdoption) {
  const std::string name = "ducklake-01900000-0000-7000-8000-000000000000.parquet";
  ASSERT_EQ(Relocate(catalog_.get(), dir_ / "elsewhere/", false).status(), absl::OkStatus());
  Touch(name);
  ASSERT_EQ(Relocate(catalog_.get(), data_, false).status(), absl::OkStatus());
  ASSERT_EQ(ScanOnDay(0), absl::OkStatus());
  ASSERT_EQ(ScanOnDay(3), absl::OkStatus());
  EXPECT_THAT(event_.detail, ::testing::HasSubstr("may be another lake's"));
  EXPECT_TRUE(Exists(name));
  ASSERT_EQ(Adopt(catalog_.get()).status(), absl::OkStatus());
  ASSERT_EQ(ScanOnDay(3), absl::OkStatus());
  EXPECT_FALSE(Exists(name));
}

TEST_F(OrphansTest, NoneGoesIfTheyAreOverATenthOfTheFiles) {
  for (int i = 0; i < 3; ++i) Touch(StrCat("ducklake-", i));
  ASSERT_EQ(ScanOnDay(0), absl::OkStatus());
  EXPECT_THAT(ScanOnDay(3).ToString(), ::testing::HasSubstr("another lake may share"));
  EXPECT_EQ(event_.files_removed, 0);
}

}  // namespace
}  // namespace varve
