// The schemas beside public are shared as it is.

#include "replication/shared_catalog_set.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "catalog/bootstrap.h"
#include "interchange/checkpoint/checkpoint.h"
#include "replication/set_aside.h"
#include "tests/replication/processes.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class SharedSchemas : public Processes {
 protected:
  using Set = std::shared_ptr<SharedCatalogSet>;

  Set Serve(std::string_view name, bool writes) {
    return SharedCatalogSet::Open(OptionsOf(name, writes)).value();
  }
  // "name: words " of each but public, as the log has them now.
  static std::vector<std::string> Schemas(const Set& set) {
    EXPECT_TRUE(set->WaitFor(kPublicSchema, {}, absl::Minutes(1)).ok());
    std::vector<std::string> found;
    for (size_t i = 1; i < set->members()->size(); ++i) {
      const std::string name = set->members()->at(i).schema.name;
      EXPECT_TRUE(set->WaitFor(name, {}, absl::Minutes(1)).ok());
      found.push_back(StrCat(name, ": ", WordsIn(*set->members()->at(i).catalog)));
    }
    return found;
  }
  static absl::Status Add(const Set& set, std::string_view word) {
    return CommitWord(*set->members()->at(1).catalog, word);
  }
  // As a server without a store leaves one.
  void MakeAlone(std::string_view name, std::string_view word) {
    const std::string path = sales_.PathIn(dir_ / name);
    ASSERT_TRUE(CreateBlankCatalog(path).ok());
    ASSERT_TRUE(CommitWord(*Catalog::Open(path).value(), word).ok());
  }

  const LakeSchema sales_{.number = 1, .name = "Sales/1.ü"};
};

TEST_F(SharedSchemas, AreFollowedTakenOverAndComeBackFromTheStoreAlone) {
  {
    const Set first = Serve("a", true);
    const Set second = Serve("b", false);
    ASSERT_TRUE(first->Create(sales_).ok());
    ASSERT_TRUE(Add(first, "one").ok());
    EXPECT_THAT(Schemas(second), ElementsAre("Sales/1.ü: one "));
    EXPECT_FALSE(Add(second, "early").ok());
    EXPECT_FALSE(second->Create({.number = 2, .name = "mine"}).ok());
    ASSERT_TRUE(second->Promote().ok());
    EXPECT_FALSE(Add(first, "late").ok());
    ASSERT_TRUE(Add(second, "two").ok());
    EXPECT_THAT(Schemas(first), ElementsAre("Sales/1.ü: one two "));
    EXPECT_TRUE(first->is_standby());
    EXPECT_FALSE(second->is_standby());
  }
  for (const std::string_view name : {"b", "new"}) {
    EXPECT_THAT(Schemas(Serve(name, true)), ElementsAre("Sales/1.ü: one two ")) << name;
  }
}

TEST_F(SharedSchemas, ADroppedOneStaysAwayWhoeverStillHasACopy) {
  Set writer = Serve("a", true);
  ASSERT_TRUE(writer->Create(sales_).ok());
  ASSERT_TRUE(Add(writer, "old").ok());
  const Set follower = Serve("b", false);
  std::shared_ptr<Catalog> read = follower->members()->at(1).catalog;
  ASSERT_THAT(Schemas(Serve("away", false)), SizeIs(1));
  ASSERT_TRUE(writer->Drop(sales_).ok());
  EXPECT_THAT(*OpenObjectStore(OptionsOf("a", true).store).value()->List("schemas/"),
              ElementsAre(HasSubstr("/log/00000000000000000000")));  // the takeover
  writer.reset();
  writer = Serve("away", true);
  EXPECT_THAT(Schemas(writer), IsEmpty());
  ASSERT_TRUE(writer->Create(sales_).ok());
  ASSERT_TRUE(Add(writer, "new").ok());
  // Whoever reads the old one holds up its namesake, and nothing else.
  EXPECT_THAT(Schemas(follower), IsEmpty());
  EXPECT_EQ(WordsIn(*read), "old ");
  read.reset();
  EXPECT_THAT(Schemas(follower), ElementsAre("Sales/1.ü: new "));
}

TEST_F(SharedSchemas, KeepTheirLogUntilTheStoreKnowsThatTheyAreDropped) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.commit_lag = absl::Minutes(10);
  options.sends_at_end = absl::ZeroDuration();
  Set writer = SharedCatalogSet::Open(options).value();
  const LakeSchema more{.number = 2, .name = "more"};
  ASSERT_TRUE(writer->Create(sales_).ok());
  ASSERT_TRUE(writer->Create(more).ok());
  WaitUntil([&] { return writer->status().waiting_commits == 0; });
  lines_["a"].Set([](const StoreRequest& request) {
    return !request.CreatesEntry() && StoreLine::Passes(request);
  });
  ASSERT_TRUE(writer->Drop(sales_).ok());
  ASSERT_TRUE(writer->Drop(more).ok());
  EXPECT_THAT(Schemas(Serve("b", false)), SizeIs(2));
  writer.reset();
  lines_["a"].Set(StoreLine::Passes);
  writer = SharedCatalogSet::Open(options).value();
  const auto store = *OpenObjectStore(options.store);
  WaitUntil([&] { return store->List("schemas/")->size() == 2; });  // their takeovers
  EXPECT_THAT(Schemas(Serve("b", false)), IsEmpty());
}

TEST_F(SharedSchemas, ThoseFromBeforeTheStoreAreTakenInOrSetAside) {
  Serve("a", true).reset();
  Serve("b", false).reset();
  MakeAlone("a", "first");
  MakeAlone("b", "second");
  const Set writer = Serve("a", true);
  EXPECT_THAT(Schemas(Serve("b", false)), ElementsAre("Sales/1.ü: first "));
  const std::vector<std::string> aside = FindSetAside(dir_ / "b");
  ASSERT_THAT(aside, SizeIs(1));
  EXPECT_EQ(WordsIn(*Catalog::Open(aside[0]).value()), "second ");
}

TEST_F(SharedSchemas, OutliveADirectoryThatIsMadeAnew) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.entries_per_base = 2;
  options.makes_base_at_once = true;
  Serve("b", true).reset();
  MakeAlone("b", "only here");
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(CommitWord(*SharedCatalog::OpenOnce(options).value(), "on").ok());
  }
  EXPECT_THAT(Schemas(Serve("b", true)), ElementsAre("Sales/1.ü: only here "));
}

TEST_F(SharedSchemas, AreLeftOutWherePublicAloneWasRestored) {
  Set writer = Serve("a", true);
  ASSERT_TRUE(writer->Create(sales_).ok());
  ASSERT_TRUE(CreateCheckpoint(*writer->of_public().catalog(), dir_ / "backup").ok());
  ASSERT_TRUE(RestoreCheckpoint(dir_ / "backup", dir_ / "b").ok());
  writer.reset();
  std::filesystem::remove_all(dir_ / "store");
  SharedCatalogOptions options = OptionsOf("b", true);
  options.leaves_log = true;
  EXPECT_EQ(SharedCatalogSet::Open(options).status().code(), absl::StatusCode::kFailedPrecondition);
  options.leaves_log = false;
  writer = SharedCatalogSet::Open(options).value();
  EXPECT_THAT(Schemas(writer), IsEmpty());
  EXPECT_TRUE(writer->Create(sales_).ok());
}

}  // namespace
}  // namespace varve
