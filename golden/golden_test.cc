// Runs every scenario in every state of storage and compares with its expected/ directory.
//
//   golden_test --update        writes the expected/ directories instead (or GOLDEN_UPDATE=1)
//
// What is written is never what the catalog alone says: a run fails before it when the catalog and
// the model disagree.

#include <gflags/gflags.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "golden/expectations.h"
#include "golden/scenario_files.h"
#include "golden/scenario_run.h"
#include "golden/snapshot_text.h"
#include "golden/storage_state.h"
#include "golden/temporary_path.h"
#include "tiers/large_change.h"

DEFINE_bool(update, false, "write the expected snapshots of the scenarios instead of comparing");

namespace varve::golden {
namespace {

bool Updating() {
  return FLAGS_update || std::getenv("GOLDEN_UPDATE") != nullptr;
}

class ScenarioTest : public testing::TestWithParam<std::tuple<std::string, StorageState>> {};

TEST_P(ScenarioTest, ShowsTheExpectedRowsAtEverySnapshot) {
  const auto& [name, state] = GetParam();
  const std::filesystem::path expected_directory = ScenarioDirectory(name) / "expected";
  const TemporaryPath path;
  const absl::StatusOr<Scenario> scenario = LoadScenario(name);
  ASSERT_TRUE(scenario.ok()) << scenario.status().message();

  const absl::StatusOr<Observations> seen = RunScenario(*scenario, state, path.path());

  ASSERT_TRUE(seen.ok()) << seen.status().message();
  if (Updating()) {
    const absl::Status written = WriteExpectations(expected_directory, *seen);
    ASSERT_TRUE(written.ok()) << written.message();
  }
  const absl::StatusOr<Observations> expected = ReadExpectations(expected_directory);
  ASSERT_TRUE(expected.ok()) << expected.status().message();
  const std::string difference = CompareExpectations(*expected, *seen);
  EXPECT_TRUE(difference.empty()) << difference << "in " << expected_directory << ", catalog "
                                  << state.says;
  if (state.reads_clean) {
    EXPECT_GT(seen->packs.clean, 0U) << "nothing was read clean, catalog " << state.says;
  }
}

class ScenarioOfLargeChangesTest : public ScenarioTest {};

TEST_P(ScenarioOfLargeChangesTest, ShowsThemWhenEveryChangeCountsAsLarge) {
  auto [name, state] = GetParam();
  state.as_client = !state.native;
  const absl::Cleanup reset = [rows = RowsOfLargeChange()] { SetRowsOfLargeChange(rows); };
  SetRowsOfLargeChange(0);
  const TemporaryPath path;
  const absl::StatusOr<Scenario> scenario = LoadScenario(name);
  ASSERT_TRUE(scenario.ok()) << scenario.status().message();

  const absl::StatusOr<Observations> seen = RunScenario(*scenario, state, path.path());

  ASSERT_TRUE(seen.ok()) << seen.status().message();
  const absl::StatusOr<Observations> expected =
      ReadExpectations(ScenarioDirectory(name) / "expected");
  ASSERT_TRUE(expected.ok()) << expected.status().message();
  EXPECT_EQ(CompareExpectations(*expected, *seen), "") << "catalog " << state.says;
}

// The same script in a catalog of DuckLake 1.1. There, too, all that is read is compared with the
// model, what is new in 1.1 included.
class ScenarioOfDuckLake11Test : public ScenarioTest {};

TEST_P(ScenarioOfDuckLake11Test, ShowsTheSameRowsButForWhatIsNew) {
  const auto& [name, state] = GetParam();
  const std::filesystem::path expected_directory = ScenarioDirectory(name) / "expected";
  const TemporaryPath path;
  absl::StatusOr<Scenario> scenario = LoadScenario(name);
  ASSERT_TRUE(scenario.ok()) << scenario.status().message();
  ASSERT_EQ(scenario->ducklake, "");
  scenario->ducklake = "1.1";

  absl::StatusOr<Observations> seen = RunScenario(*scenario, state, path.path());

  ASSERT_TRUE(seen.ok()) << seen.status().message();
  for (auto* const texts : {&seen->now, &seen->then}) {
    for (auto& [snapshot, text] : *texts) {
      text = AsBefore11(std::move(text));
    }
  }
  const absl::StatusOr<Observations> expected = ReadExpectations(expected_directory);
  ASSERT_TRUE(expected.ok()) << expected.status().message();
  const std::string difference = CompareExpectations(*expected, *seen);
  EXPECT_TRUE(difference.empty()) << difference << "in " << expected_directory << ", catalog "
                                  << state.says;
}

class ScenarioThroughRefsTest : public ScenarioTest {};

TEST_P(ScenarioThroughRefsTest, ShowsTheExpectedRowsOnBranchesAndTags) {
  const auto& [name, state] = GetParam();
  const TemporaryPath path;
  const absl::StatusOr<Scenario> scenario = LoadScenario(name);
  ASSERT_TRUE(scenario.ok()) << scenario.status().message();

  const absl::StatusOr<Observations> seen =
      RunScenario(*scenario, state, path.path(), RefUse::kThroughRefs);

  ASSERT_TRUE(seen.ok()) << seen.status().message();
  const absl::StatusOr<Observations> expected =
      ReadExpectations(ScenarioDirectory(name) / "expected");
  ASSERT_TRUE(expected.ok()) << expected.status().message();
  EXPECT_EQ(CompareExpectations(*expected, *seen), "") << "catalog " << state.says;
}

// To be quick, each scenario runs in one of every `stride` states, and the states take turns.
// GOLDEN_ALL_STATES=1: in all.
std::vector<ScenarioTest::ParamType> SampleOfPairs(size_t stride) {
  const bool wants_all = std::getenv("GOLDEN_ALL_STATES") != nullptr;
  const std::vector<std::string> names = ScenarioNames();
  std::vector<ScenarioTest::ParamType> pairs;
  for (size_t i = 0; i < names.size(); ++i) {
    for (size_t j = 0; j < StorageStates().size(); ++j) {
      if (wants_all || j % stride == i % stride) {
        pairs.emplace_back(names[i], StorageStates()[j]);
      }
    }
  }
  return pairs;
}

// Scenarios that do not ask for a version, written by transactions, and in the states that go the
// farthest from how they were written.
std::vector<std::string> ScenariosOfAnyVersion() {
  std::vector<std::string> names = ScenarioNames();
  std::erase_if(names, [](const std::string& name) {
    const absl::StatusOr<Scenario> scenario = LoadScenario(name);
    return scenario.ok() && !scenario->ducklake.empty();
  });
  return names;
}

std::vector<StorageState> FarthestStates() {
  std::vector<StorageState> states;
  for (const StorageState& state : StorageStates()) {
    if (state.native || state.name == "CompactedTwice" || state.name == "CompactedAndRestored") {
      states.push_back(state);
    }
  }
  return states;
}

std::string TestName(const testing::TestParamInfo<ScenarioTest::ParamType>& test) {
  return std::get<0>(test.param) + "_" + std::string(std::get<1>(test.param).name);
}

INSTANTIATE_TEST_SUITE_P(Golden, ScenarioOfDuckLake11Test,
                         testing::Combine(testing::ValuesIn(ScenariosOfAnyVersion()),
                                          testing::ValuesIn(FarthestStates())),
                         TestName);
INSTANTIATE_TEST_SUITE_P(Golden, ScenarioThroughRefsTest,
                         testing::ValuesIn(SampleOfPairs(StorageStates().size())), TestName);
INSTANTIATE_TEST_SUITE_P(Golden, ScenarioOfLargeChangesTest, testing::ValuesIn(SampleOfPairs(4)),
                         TestName);
INSTANTIATE_TEST_SUITE_P(Golden, ScenarioTest,
                         testing::Combine(testing::ValuesIn(ScenarioNames()),
                                          testing::ValuesIn(StorageStates().begin(),
                                                            StorageStates().end())),
                         TestName);

}  // namespace
}  // namespace varve::golden
