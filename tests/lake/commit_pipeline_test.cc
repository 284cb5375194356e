#include "lake/commit_pipeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "base/strings.h"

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

}  // namespace
}  // namespace varve
