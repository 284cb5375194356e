#include "lake/commit_pipeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "lake/client/client_faults.h"

namespace varve {
namespace {

TEST(CommitPipeline, TheManualListsEveryStepInOrder) {
  std::ifstream manual(StrCat(VARVE_SOURCE_DIR, "/docs/architecture.md"));
  std::string line;
  while (std::getline(manual, line) && !line.starts_with("| Stage | Step | Origins |")) {
  }
  ASSERT_TRUE(std::getline(manual, line));  // the rule under the heading
  for (const CommitStepInfo& step : ListCommitSteps()) {
    std::getline(manual, line);
    EXPECT_THAT(line, testing::StartsWith(StrCat("| ", step.stage, " | `", step.name, "` | ",
                                                 StrJoin(step.origins, ", "), " | ")));
  }
  std::getline(manual, line);
  EXPECT_EQ(line, "");
}

TEST(CommitPipeline, TheManualListsEveryClientFaultInOrder) {
  constexpr auto kScopes = std::to_array<std::string_view>(
      {"Any client", "Commits of DuckDB 1.5", "Lakes of DuckLake 1.0"});
  std::ifstream manual(StrCat(VARVE_SOURCE_DIR, "/docs/client-faults.md"));
  std::vector<std::string> rows;
  for (std::string line; std::getline(manual, line);) {
    if (line.starts_with("| `")) rows.push_back(line);
  }
  const std::vector<ClientFaultInfo> faults = ListClientFaults();
  ASSERT_EQ(rows.size(), faults.size());
  for (size_t i = 0; i < faults.size(); ++i) {
    const ClientFaultInfo& fault = faults[i];
    EXPECT_THAT(rows[i],
                testing::StartsWith(StrCat("| `", fault.name, "` | ", fault.clients, " | ",
                                           kScopes.at(static_cast<size_t>(fault.scope)), " | ")));
  }
}

}  // namespace
}  // namespace varve
