// Rows of statistics walked beside the files of a table.

#include "lake/file_verdicts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "tests/base/random_values.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using Ids = std::vector<int64_t>;
using Verdicts = std::vector<uint8_t>;

FileVerdicts FilesWithIds(const Ids& ids) {
  FileVerdicts files;
  files.AddFiles(ids);
  files.Start();
  return files;
}

TEST(FileVerdicts, LeavesOutFilesThatCannotMatch) {
  FileVerdicts files = FilesWithIds({1, 2, 3, 4});
  files.Add(Ids{1, 2}, Verdicts{kNoMatch, kMayMatch});
  files.Add(Ids{3, 4}, Verdicts{kMayMatch, kNoMatch});
  EXPECT_THAT(files.Remaining(), ElementsAre(2, 3));
}

TEST(FileVerdicts, KeepsFilesOfWhichNothingIsSaid) {
  FileVerdicts files = FilesWithIds({1, 2, 3, 4, 5});
  files.Add(Ids{1, 4}, Verdicts{kNoMatch, kNoMatch});
  files.Add(Ids{5}, Verdicts{kSaysNothing});
  EXPECT_THAT(files.Remaining(), ElementsAre(2, 3, 5));
}

TEST(FileVerdicts, PassesOverRowsOfFilesThatAreNotThere) {
  FileVerdicts files = FilesWithIds({-5, 20, 40});
  files.Add(Ids{-9, -5, 1, 2}, Verdicts{kMayMatch, kNoMatch, kMayMatch, kMayMatch});
  files.Add(Ids{30, 40, 50}, Verdicts{kMayMatch, kNoMatch, kMayMatch});
  files.Add(Ids{60}, Verdicts{kMayMatch});
  EXPECT_THAT(files.Remaining(), ElementsAre(20));
}

TEST(FileVerdicts, OneRowThatMayMatchKeepsAFileWhereverItStands) {
  FileVerdicts files = FilesWithIds({1, 2, 3});
  files.Add(Ids{1, 1, 2}, Verdicts{kNoMatch, kMayMatch, kNoMatch});
  files.Add(Ids{2, 3}, Verdicts{kMayMatch, kMayMatch});
  files.Add(Ids{3}, Verdicts{kNoMatch});
  EXPECT_THAT(files.Remaining(), ElementsAre(1, 2, 3));
}

TEST(FileVerdicts, StartForgetsWhatWasSaid) {
  FileVerdicts files = FilesWithIds({1, 2});
  files.Add(Ids{1, 2}, Verdicts{kNoMatch, kNoMatch});
  files.Start();
  files.Add(Ids{2}, Verdicts{kNoMatch});
  EXPECT_THAT(files.Remaining(), ElementsAre(1));
}

TEST(FileVerdicts, FilesThatCameInSeveralCallsAreOneList) {
  FileVerdicts files;
  files.AddFiles(Ids{1, 2});
  auto shared = std::make_shared<ColumnVector>(PhysicalType::kInt64);
  for (const int64_t id : {4, 5, 6}) {
    shared->AppendInt64(id);
  }
  files.AddFiles(shared);
  files.AddFiles(Ids{});
  files.AddFiles(Ids{9});
  EXPECT_EQ(files.num_files(), 6U);
  files.Start();
  files.Add(Ids{2, 3, 4, 5}, Verdicts{kNoMatch, kMayMatch, kNoMatch, kMayMatch});
  files.Add(Ids{5, 6, 7, 9, 9}, Verdicts{kNoMatch, kNoMatch, kMayMatch, kNoMatch, kMayMatch});
  EXPECT_THAT(files.Remaining(), ElementsAre(1, 5, 9));
}

// Against a map from files to verdicts.
TEST(FileVerdicts, RandomRowsSayOfFilesWhatTheySayOneByOne) {
  RandomValues random(TestSeed());
  for (int round = 0; round < 2'000; ++round) {
    FileVerdicts files;
    std::map<int64_t, uint8_t> expected;
    int64_t id = 0;
    for (uint64_t chunk = random.Below(6); chunk > 0; --chunk) {
      Ids ids;
      for (uint64_t count = random.Below(20); count > 0; --count) {
        id += 1 + static_cast<int64_t>(random.Below(random.OneIn(4) ? 4 : 1));
        ids.push_back(id);
        expected[id] = kSaysNothing;
      }
      files.AddFiles(std::move(ids));
    }
    files.Start();
    int64_t row_id = 1;
    while (row_id <= id + 3) {
      Ids ids;
      Verdicts verdicts;
      for (uint64_t count = random.Below(30); count > 0; --count) {
        ids.push_back(row_id);
        verdicts.push_back(static_cast<uint8_t>(random.Below(3)));
        if (const auto found = expected.find(row_id); found != expected.end()) {
          found->second = std::max(found->second, verdicts.back());
        }
        row_id += static_cast<int64_t>(random.Below(8) == 0 ? 0 : 1 + random.Below(8) / 7);
      }
      files.Add(ids, verdicts);
    }
    Ids remaining;
    for (const auto& [file, verdict] : expected) {
      if (verdict != kNoMatch) {
        remaining.push_back(file);
      }
    }
    ASSERT_EQ(files.Remaining(), remaining) << "round " << round;
  }
}

// Ids up to 100, of which some are missing or come twice.
std::vector<std::shared_ptr<ColumnVector>> RandomIdPacks(bool may_repeat, RandomValues* random) {
  std::vector<std::shared_ptr<ColumnVector>> packs;
  for (int64_t id = 0; id < 100; ++id) {
    if (random->OneIn(20)) continue;
    if (packs.empty() || random->OneIn(10)) {
      packs.push_back(std::make_shared<ColumnVector>(PhysicalType::kInt64));
    }
    packs.back()->AppendInt64(id);
    if (may_repeat && random->OneIn(40)) packs.back()->AppendInt64(id);
  }
  return packs;
}

TEST(FileVerdicts, ExcludingAPackEqualsAddingItsRows) {
  RandomValues random(TestSeed());
  int excluded = 0;
  for (int round = 0; round < 500; ++round) {
    FileVerdicts by_packs;
    FileVerdicts by_rows;
    for (const auto& pack : RandomIdPacks(/*may_repeat=*/false, &random)) {
      const Ids ids(pack->int64s().begin(), pack->int64s().end());
      by_rows.AddFiles(ids);
      random.OneIn(8) ? by_packs.AddFiles(ids) : by_packs.AddFiles(pack);
    }
    const auto statistics = RandomIdPacks(/*may_repeat=*/true, &random);
    for (int query = 0; query < 2; ++query) {  // the second finds remembered answers
      by_packs.Start();
      by_rows.Start();
      for (const auto& pack : statistics) {
        const Verdict verdict = random.OneIn(4) ? kMayMatch : kNoMatch;
        const std::span<const int64_t> ids = pack->int64s();
        by_rows.Add(ids, Verdicts(ids.size(), verdict));
        if (verdict == kNoMatch &&
            by_packs.TryExclude({pack, ids.front(), ids.back(), [&] { return pack; }})) {
          ASSERT_EQ(std::ranges::adjacent_find(ids), ids.end());
          ++excluded;
        } else {
          by_packs.Add(ids, Verdicts(ids.size(), verdict));
        }
        if (random.OneIn(4)) {
          const Verdicts of_another_row = {static_cast<uint8_t>(random.Below(kRepeated + 1))};
          by_rows.Add(ids.last(1), of_another_row);
          by_packs.Add(ids.last(1), of_another_row);
        }
      }
      ASSERT_EQ(by_packs.Remaining(), by_rows.Remaining()) << "round " << round;
    }
  }
  EXPECT_GT(excluded, 1'000);
}

TEST(FileVerdicts, WithoutFilesNothingRemains) {
  FileVerdicts files = FilesWithIds({});
  files.Add(Ids{1}, Verdicts{kMayMatch});
  EXPECT_THAT(files.Remaining(), ElementsAre());
}

}  // namespace
}  // namespace varve
