// migrate on a copy of the small real catalog, and what other commands say of it afterwards.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/strings.h"
#include "tests/tools/program.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

std::string Contents(const std::string& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

class MigrateCommand : public ::testing::Test {
 protected:
  void SetUp() override {
    path_ = StrCat(::testing::TempDir(), "varve-migrate-", getpid());
    std::filesystem::remove_all(path_);
    std::filesystem::create_directory(path_);
    std::filesystem::copy(SmallCatalog(), path_ + "/lake",
                          std::filesystem::copy_options::recursive);
  }
  void TearDown() override { std::filesystem::remove_all(path_); }

  Outcome Run(const std::vector<std::string>& words) { return RunVarve(path_ + "/lake", words); }
  std::string Version() {
    return Run({"scan", "metadata", "--where=key = 'version'", "--columns=value", "--format=csv"})
        .out;
  }

  std::string path_;
};

TEST_F(MigrateCommand, SaysWhatItWouldDoAndDoesIt) {
  const Outcome planned = Run({"migrate", "--to=1.1", "--dry-run", "--format=csv"});
  EXPECT_EQ(planned.exit_code, 0) << planned.err;
  EXPECT_THAT(Lines(planned.out),
              Contains("1.1,16,tables of inlined rows whose own columns get other names"));
  EXPECT_THAT(planned.err, HasSubstr("would be migrated from DuckLake 1.0 to 1.1"));
  EXPECT_EQ(Version(), "value\n1.0\n");

  const Outcome done = Run({"migrate", "--to=1.1", "--format=csv"});
  EXPECT_EQ(done.exit_code, 0) << done.err;
  EXPECT_EQ(done.out, planned.out);
  EXPECT_THAT(done.err, StartsWith("migrated from DuckLake 1.0 to 1.1"));
  EXPECT_EQ(Version(), "value\n1.1\n");
  EXPECT_THAT(Run({"audit", "--limit=1"}).out, HasSubstr("migrate"));
  EXPECT_EQ(Run({"verify"}).exit_code, 0);

  const Outcome again = Run({"migrate", "--to=1.1"});
  EXPECT_EQ(again.exit_code, 0);
  EXPECT_THAT(Lines(again.out),
              ElementsAre("the catalog is at DuckLake 1.1 already: there is nothing to do"));
}

TEST_F(MigrateCommand, RefusesTheWayBackAndVersionsThereAreNot) {
  ASSERT_EQ(Run({"migrate", "--to=1.1"}).exit_code, 0);
  const Outcome back = Run({"migrate", "--to=1.0"});
  EXPECT_EQ(back.exit_code, 11);
  EXPECT_THAT(back.err, HasSubstr("no way back"));
  EXPECT_THAT(Lines(back.err), SizeIs(1));
  const Outcome unknown = Run({"migrate", "--to=2.0"});
  EXPECT_EQ(unknown.exit_code, 2);
  EXPECT_THAT(unknown.out, IsEmpty());
}

TEST_F(MigrateCommand, LeavesAnExportForOlderClients) {
  const auto export_as = [&](const std::string& name, std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"export", StrCat("--to=csv:", path_, "/", name)});
    return Run(flags).exit_code;
  };
  ASSERT_EQ(export_as("before", {"--history"}), 0);
  ASSERT_EQ(Run({"migrate", "--to=1.1"}).exit_code, 0);
  ASSERT_EQ(export_as("after", {"--history", "--ducklake-version=1.0"}), 0);
  EXPECT_EQ(export_as("other", {"--ducklake-version=0.4"}), 11);
  for (const auto& entry : std::filesystem::directory_iterator(path_ + "/before")) {
    const std::string name = entry.path().filename().string();
    EXPECT_EQ(Contents(path_ + "/after/" + name), Contents(entry.path().string())) << name;
  }
}

}  // namespace
}  // namespace varve
