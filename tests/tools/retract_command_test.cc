// A commit whose client has deleted its file: found and retracted by hand, and by a server.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "lake/transaction.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"
#include "tests/tools/served_catalog.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Snapshots 2, 3 and 4 add a file each.
class RetractCommand : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(RunVarve(lake_, {"init", StrCat("--data-path=", dir_ / "data/")}).exit_code, 0);
    const std::unique_ptr<Catalog> catalog = Catalog::Open(lake_).value();
    const std::vector<ColumnDefinition> columns = {{.name = "a", .type = "int64"}};
    ASSERT_TRUE(RunInTransaction(catalog.get(), [&](Transaction& transaction) {
                  return transaction.CreateTable(0, "t", columns).status();
                }).ok());
    std::filesystem::create_directories(dir_ / "data/main/t");
    for (const std::string name : {"early", "lost", "late"}) {
      std::ofstream(PathOf(name)) << name;
      const std::vector<DataFile> files = {
          {.path = StrCat("ducklake-", name), .record_count = 1, .file_size_bytes = 4}};
      ASSERT_TRUE(RunInTransaction(catalog.get(), [&](Transaction& transaction) {
                    return transaction.RegisterDataFiles(1, files).status();
                  }).ok());
    }
  }
  std::string PathOf(std::string_view name) const {
    return StrCat(dir_ / "data/main/t/ducklake-", name);
  }
  std::string Files() const { return RunVarve(lake_, {"files", "t", "--format=csv"}).out; }
  void ExpectRetracted() const {
    EXPECT_THAT(Files(), AllOf(HasSubstr("ducklake-early"), Not(HasSubstr("ducklake-lost")),
                               HasSubstr("ducklake-late")));
    EXPECT_THAT(RunVarve(lake_, {"audit"}).out, HasSubstr("retract"));
  }

  const TempDir dir_;
  const std::string lake_ = dir_ / "lake";
};

TEST_F(RetractCommand, TakesBackWhatIsListedAsAbandoned) {
  EXPECT_EQ(RunVarve(lake_, {"abandoned"}).exit_code, 0);
  std::filesystem::remove(PathOf("lost"));
  const Outcome found = RunVarve(lake_, {"abandoned", "--format=csv"});
  EXPECT_EQ(found.exit_code, 1);
  EXPECT_THAT(found.out, HasSubstr(StrCat("\n3,1,", PathOf("lost"), "\n")));
  EXPECT_EQ(RunVarve(lake_, {"retract", "3"}).exit_code, 0);
  ExpectRetracted();
  std::filesystem::remove_all(dir_ / "data");
  EXPECT_THAT(RunVarve(lake_, {"abandoned"}).err, HasSubstr("no file of the lake is found"));
}

TEST_F(RetractCommand, AsksAServerByTheFileThatAClientMisses) {
  const ServedCatalog server({StrCat("--catalog=", lake_)});
  const Outcome retracted = RunVarve("", {"retract", PathOf("lost"), server.flag()});
  EXPECT_EQ(retracted.exit_code, 0) << retracted.err;
  ExpectRetracted();
}

TEST_F(RetractCommand, IsNotNeededWhereAServerThatTakesOverDoesIt) {
  const std::string store = StrCat("--store=file:", dir_ / "store");
  const ServedCatalog first({StrCat("--catalog=", lake_), store});
  const ServedCatalog second(
      {StrCat("--catalog=", dir_ / "second"), store, "--follow", "--retract-abandoned"});
  ASSERT_EQ(RunVarve("", {"promote", second.flag()}).exit_code, 0);
  std::filesystem::remove(PathOf("lost"));
  while (Files().find("ducklake-lost") != std::string::npos) {  // or the test's time is up
    absl::SleepFor(absl::Milliseconds(100));
  }
  ExpectRetracted();
}

}  // namespace
}  // namespace varve
