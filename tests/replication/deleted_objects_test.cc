// Somebody deletes objects of a shared log that is in use.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <string_view>

#include "base/strings.h"
#include "replication/shared_catalog.h"
#include "replication/shared_log.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/replication/processes.h"

namespace varve {
namespace {

class DeletedObjects : public Processes {
 protected:
  std::string PathInStore(std::string_view name) { return StrCat(dir_ / "store", "/", name); }
};

// The first of two commits is missing from the log, and the follower has seen neither.
class DeletedEntry : public DeletedObjects {
 protected:
  void SetUp() override {
    DeletedObjects::SetUp();
    CopyNewCatalog(dir_ / "a");
    writer_ = Start("a", true);
    follower_ = Start("b", false);
    entry_ = PathInStore(SlotName(kLogFolder, writer_->status().slot));
    ASSERT_TRUE(CommitWord(*writer_->catalog(), "one").ok());
    ASSERT_TRUE(CommitWord(*writer_->catalog(), "two").ok());
    std::filesystem::rename(entry_, dir_ / "entry");
  }

  Process writer_;
  Process follower_;
  std::string entry_;
};

TEST_F(DeletedEntry, NobodyTakesOverInAGap) {
  const absl::Status refused = follower_->Promote();
  EXPECT_EQ(refused.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(MessageOf(refused)), ::testing::HasSubstr("has later entries"));
  EXPECT_FALSE(std::filesystem::exists(entry_));

  std::filesystem::rename(dir_ / "entry", entry_);
  ASSERT_TRUE(follower_->Promote().ok());
  EXPECT_EQ(WordsIn(*follower_->catalog()), "one two ");
}

TEST_F(DeletedEntry, NoReaderTakesAGapForTheEnd) {
  EXPECT_EQ(follower_->WaitFor({}, absl::Seconds(1)).code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(SharedCatalog::OpenOnce(OptionsOf("c", false)).status().code(),
            absl::StatusCode::kDataLoss);

  std::filesystem::rename(dir_ / "entry", entry_);
  ASSERT_TRUE(follower_->WaitFor({}, absl::Seconds(1)).ok());
  EXPECT_EQ(WordsIn(*follower_->catalog()), "one two ");
}

class DeletedFolder : public DeletedObjects, public ::testing::WithParamInterface<const char*> {};

TEST_P(DeletedFolder, TheWriterMakesANewBase) {
  CopyNewCatalog(dir_ / "a");
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(2);
  const Process writer = Start(options);
  ASSERT_TRUE(CommitWord(*writer->catalog(), "one").ok());
  std::filesystem::remove_all(PathInStore(GetParam()));
  ASSERT_TRUE(CommitWord(*writer->catalog(), "two").ok());

  int copies = 0;
  WaitUntil([&] {
    const auto copy = SharedCatalog::OpenOnce(OptionsOf(StrCat("copy", ++copies), false));
    return copy.ok() && WordsIn(**copy) == "one two ";
  });
  EXPECT_TRUE(writer->is_writer());
}

INSTANTIATE_TEST_SUITE_P(Log, DeletedFolder, ::testing::Values("log", "base", "file"));

}  // namespace
}  // namespace varve
