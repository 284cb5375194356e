// Commands on a lake whose log is in a store, which nobody serves.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "store/catalog_lock.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"
#include "tests/tools/served_catalog.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class StoreCatalog : public ::testing::Test {
 protected:
  // As the user `who`, who has a copy of their own.
  Outcome Run(std::string_view who, std::vector<std::string> arguments) const {
    return RunVarve(store_, std::move(arguments),
                    {.environment = {{"XDG_CACHE_HOME", dir_ / who}}});
  }

  const TempDir dir_;
  const std::string store_ = StrCat("file:", dir_ / "store");
};

TEST_F(StoreCatalog, IsFilledReadAndChangedFromAnywhere) {
  ExpectError(Run("ana", {"ls", "tables"}), 4, HasSubstr("there is no lake at"));
  const Outcome imported =
      Run("ana", {"import", "--heal", StrCat("--from=csv:", SmallCatalogSource())});
  ASSERT_EQ(imported.exit_code, 0) << imported.err;
  EXPECT_THAT(imported.err, HasSubstr("put into file:"));
  const std::string tables = Run("ana", {"ls", "tables"}).out;
  EXPECT_EQ(Run("ben", {"ls", "tables"}).out, tables);
  const Outcome pinned = Run("ben", {"pin", "release", "--at=20"});
  EXPECT_EQ(pinned.exit_code, 0) << pinned.err;
  EXPECT_THAT(Run("ana", {"pins"}).out, HasSubstr("release"));
  EXPECT_THAT(Run("ana", {"verify"}).out, HasSubstr("0 errors"));
  ExpectError(Run("ben", {"import", StrCat("--from=csv:", SmallCatalogSource())}), 9,
              HasSubstr("there is a lake at"));
}

TEST_F(StoreCatalog, IsHadAgainAsItStoodAfterASlot) {
  ASSERT_EQ(Run("ana", {"import", "--keep-anomalies", StrCat("--from=csv:", SmallCatalogSource())})
                .exit_code,
            0);
  const std::vector<std::string> before =
      Lines(Run("ana", {"log", "--slots", "--limit=1", "--format=csv"}).out);
  ASSERT_EQ(before.size(), 2U);
  EXPECT_EQ(before[0], "slot,time,snapshot,takeover");
  const std::string slot = before[1].substr(0, before[1].find(','));
  ASSERT_EQ(Run("ana", {"pin", "release", "--at=20"}).exit_code, 0);
  const std::string clone = dir_ / "clone";
  const std::string copy = dir_ / "checkpoint";
  const Outcome cloned = Run("ben", {"clone", clone, StrCat("--slot=", slot)});
  ASSERT_EQ(cloned.exit_code, 0) << cloned.err;
  ASSERT_EQ(Run("ben", {"checkpoint", "create", copy, StrCat("--slot=", slot)}).exit_code, 0);
  EXPECT_THAT(Run("ana", {"pins"}).out, HasSubstr("release"));
  for (const std::string& then : {clone, copy}) {
    EXPECT_THAT(RunVarve(then, {"pins"}).out, Not(HasSubstr("release")));
    EXPECT_EQ(RunVarve(then, {"ls", "tables"}).out, Run("ana", {"ls", "tables"}).out);
  }
  ExpectError(Run("ben", {"clone", dir_ / "other", "--slot=99"}), 4, HasSubstr("slot 99 of file:"));
  ExpectError(RunVarve(clone, {"clone", dir_ / "other", "--slot=1"}), 2,
              HasSubstr("--slot is of a store's log"));
}

TEST_F(StoreCatalog, SaysWhatIsWrongWithTheTimeOfAcknowledging) {
  const auto refuses = [this](std::vector<std::string> flags, const char* why) {
    flags.insert(flags.begin(), "serve");
    ExpectError(RunVarve(dir_ / "lake", flags), 2, HasSubstr(why));
  };
  refuses({"--commit=local"}, "--commit=local needs --store=URL");
  refuses({"--commit=locl"}, "expected shared or local; did you mean 'local'?");
  refuses({StrCat("--store=", store_), "--commit-lag=5s"}, "--commit-lag needs --commit=local");
}

TEST_F(StoreCatalog, CommitsThatNeverGotThereAreNamedByTheDoctor) {
  const std::string lake = dir_ / "lake";
  ASSERT_EQ(RunVarve(lake, {"init"}).exit_code, 0);
  EXPECT_THAT(RunVarve(lake, {"doctor"}).out, Not(HasSubstr("lost commits")));
  std::filesystem::create_directory(StrCat(lake, ".aside-20261221T120000.000"));
  EXPECT_THAT(RunVarve(lake, {"doctor"}).out,
              HasSubstr(StrCat("varve changes --catalog=", lake, ".aside-20261221T120000.000")));
}

TEST_F(StoreCatalog, IsBegunByInitAndChangedBySql) {
  ExpectError(Run("ana", {"pin", "early"}), 4, HasSubstr("there is no lake at"));
  ExpectError(Run("ana", {"init"}), 2, HasSubstr("needs --data-path"));
  ASSERT_EQ(Run("ana", {"init", "--data-path=/nowhere/lake/"}).exit_code, 0);
  const Outcome made = Run(
      "ana", {"sql", "-c", "CREATE TABLE t (i int); CREATE SCHEMA s; CREATE TABLE s.t (i int)"});
  ASSERT_EQ(made.exit_code, 0) << made.err;
  const Outcome added =
      Run("ben", {"sql", "-c", "INSERT INTO t VALUES (1); INSERT INTO s.t VALUES (2)"});
  ASSERT_EQ(added.exit_code, 0) << added.err;
  EXPECT_EQ(Run("ana",
                {"sql", "--format=csv", "-c", "SELECT i FROM t UNION SELECT i FROM s.t ORDER BY 1"})
                .out,
            "i\n1\n2\n");
  EXPECT_THAT(Run("ana", {"checkpoint", "create", dir_ / "backup"}).err,
              HasSubstr(StrCat("made a checkpoint of ", store_, "/schemas/s-")));
  {
    const ServedCatalog follower(
        {StrCat("--catalog=", dir_ / "alone"), StrCat("--store=", store_), "--follow"});
  }
  EXPECT_THAT(RunVarve(dir_ / "alone", {"pin", "p"}).err, HasSubstr("would never reach that log"));
  ExpectError(Run("ana", {"serve"}), 2, HasSubstr("--catalog=DIRECTORY --store=file:"));
}

TEST_F(StoreCatalog, OfAnotherKindIsNotTakenForADirectory) {
  for (const std::string url : {"ftp://bucket/lake", "S3://bucket/lake", "s3:/bucket/lake"}) {
    for (const Outcome& outcome :
         {RunVarve(url, {"init"}), RunVarve(SmallCatalog(), {"clone", url}),
          RunVarve(SmallCatalog(), {"checkpoint", "create", url}),
          RunVarve(SmallCatalog(), {"export", StrCat("--to=csv:", url)})}) {
      ExpectError(outcome, 2, HasSubstr("is not a local path"));
    }
  }
  ExpectError(RunVarve("s3://bucket//lake", {"pins"}), 2, HasSubstr("leave it out"));
}

TEST_F(StoreCatalog, IsNeverAnsweredFromACopyThatIsOutOfDate) {
  ASSERT_EQ(Run("ana", {"init", "--data-path=/nowhere/lake/"}).exit_code, 0);
  ASSERT_EQ(Run("ana", {"checkpoint", "create", dir_ / "backup"}).exit_code, 0);
  ASSERT_EQ(Run("ana", {"pin", "release"}).exit_code, 0);
  std::filesystem::remove_all(dir_ / "store/base");
  std::ofstream(dir_ / "store/base") << "cannot be listed";
  EXPECT_THAT(Run("ana", {"pins"}).err, HasSubstr("listing"));
  std::filesystem::remove_all(dir_ / "store");
  const Outcome restored =
      RunVarve("", {"checkpoint", "restore", dir_ / "backup", StrCat("--to=", store_)},
               {.environment = {{"XDG_CACHE_HOME", dir_ / "ben"}}});
  ASSERT_EQ(restored.exit_code, 0) << restored.err;
  const Outcome pins = Run("ana", {"pins"});
  EXPECT_EQ(pins.exit_code, 0) << pins.err;
  EXPECT_THAT(pins.out, Not(HasSubstr("release")));
}

TEST_F(StoreCatalog, IsReadAsItIsNowBesideACommandThatKeepsTheCopy) {
  ASSERT_EQ(Run("ana", {"init", "--data-path=/nowhere/lake/"}).exit_code, 0);
  std::vector<std::unique_ptr<CatalogLock>> kept;
  for (const auto& copy : std::filesystem::directory_iterator(dir_ / "ana/varve")) {
    if (copy.path().extension() != ".opening") {
      kept.push_back(CatalogLock::Acquire(copy.path()).value());
    }
  }
  ASSERT_EQ(kept.size(), 1U);
  ASSERT_EQ(Run("ben", {"pin", "release"}).exit_code, 0);
  EXPECT_THAT(Run("ana", {"pins"}).out, HasSubstr("release"));
}

TEST_F(StoreCatalog, IsLeftToItsServerInEverySchema) {
  const ServedCatalog server({StrCat("--catalog=", dir_ / "lake"), StrCat("--store=", store_)});
  ASSERT_EQ(RunVarve("", {"sql", server.flag(), "-c", "CREATE SCHEMA s"}).exit_code, 0);
  const std::string schema = std::filesystem::directory_iterator(dir_ / "store/schemas")->path();
  EXPECT_THAT(RunVarve(StrCat("file:", schema), {"flush"},
                       {.environment = {{"XDG_CACHE_HOME", dir_ / "ana"}}})
                  .err,
              HasSubstr("the server at"));
}

}  // namespace
}  // namespace varve
