// Whom the gate holds, and for whom it waits.

#include "lake/commit/writer_gate.h"

#include <gtest/gtest.h>

#include <future>
#include <memory>

#include "absl/time/clock.h"
#include "lake/definitions.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

class WriterGateTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(Catalog::Init(dir_ / "catalog", {.data_path = "data/"}), absl::OkStatus());
    catalog_ = Catalog::Open(dir_ / "catalog", {}).value();
  }

  void Write(int64_t table, GatePasses* session) const {
    RowTransaction rows(catalog_.get());
    const RelationRef files = rows.directory()->FindById(kDataFile);
    const Row file = RowWith(*files, {{"table_id", Datum::Int64(table)},
                                      {"data_file_id", Datum::Int64(1)},
                                      {"begin_snapshot", Datum::Int64(1)}});
    ASSERT_EQ(rows.Insert(files, file.values()), absl::OkStatus());
    session->NoteWrites(*catalog_, rows);
  }
  WriterGate::Closure Close(int64_t table,
                            WriterGate::Laggards laggards = WriterGate::Laggards::kPrevail) const {
    return catalog_->listener<WriterGate>().Close(table, laggards);
  }

  const TempDir dir_;
  std::unique_ptr<Catalog> catalog_;
  GatePasses writer_;
};

TEST_F(WriterGateTest, PresumesThatANewSessionWritesEveryTable) {
  const absl::Time before = absl::Now() - absl::Seconds(1);
  writer_.NoteIntent(*catalog_);
  writer_.NoteBegin();
  EXPECT_EQ(Close(7), nullptr);
  const WriterGate::Closure closure =
      catalog_->listener<WriterGate>().Close(7, WriterGate::Laggards::kPrevail, before);
  ASSERT_NE(closure, nullptr);
}

TEST_F(WriterGateTest, HoldsANewSessionOnlyBeforeATransactionThatMayWrite) {
  const WriterGate::Closure closure = Close(7);
  EXPECT_TRUE(writer_.TryEnter([] {}));
  writer_.NoteIntent(*catalog_);
  EXPECT_FALSE(writer_.TryEnter([] {}));
}

TEST_F(WriterGateTest, HoldsOnlyTheWritersOfTheTableAndWakesThem) {
  GatePasses of_other_table;
  Write(1, &writer_);
  Write(2, &of_other_table);
  writer_.NoteEnd(/*will_retry=*/false);
  WriterGate::Closure closure = Close(1);
  ASSERT_NE(closure, nullptr);
  bool is_woken = false;
  EXPECT_FALSE(writer_.TryEnter([&] { is_woken = true; }));
  of_other_table.NoteEnd(/*will_retry=*/false);
  EXPECT_TRUE(of_other_table.TryEnter([] {}));
  EXPECT_TRUE(GatePasses().TryEnter([] {}));
  closure.reset();
  EXPECT_TRUE(is_woken);
  EXPECT_TRUE(writer_.TryEnter([] {}));
}

TEST_F(WriterGateTest, GivesUpOnAnOpenTransactionOrIgnoresIt) {
  Write(1, &writer_);
  EXPECT_EQ(Close(1), nullptr);
  EXPECT_NE(Close(1, WriterGate::Laggards::kIgnored), nullptr);
}

TEST_F(WriterGateTest, HasNoTimeToCommitOnceWritersAreLetGo) {
  Write(1, &writer_);
  writer_.NoteEnd(/*will_retry=*/false);
  const WriterGate::Closure closure = Close(1);
  while (!writer_.TryEnter([] {})) absl::SleepFor(absl::Milliseconds(50));
  EXPECT_FALSE(catalog_->listener<WriterGate>().HasTimeToCommit());
}

TEST_F(WriterGateTest, LetsARetryThrough) {
  Write(1, &writer_);
  writer_.NoteEnd(/*will_retry=*/true);
  std::future<WriterGate::Closure> closure =
      std::async(std::launch::async, [&] { return Close(1); });
  EXPECT_TRUE(writer_.TryEnter([] {}));
  writer_.NoteBegin();
  writer_.NoteEnd(/*will_retry=*/false);
  EXPECT_NE(closure.get(), nullptr);
}

}  // namespace
}  // namespace varve
