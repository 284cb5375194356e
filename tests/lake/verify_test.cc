// Each rule of verify: found where it is broken, and nothing else is.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "base/strings.h"
#include "lake/verify/rules.h"
#include "tests/lake/clean_lake.h"
#include "tests/lake/verify_cases.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ::testing::UnorderedElementsAreArray;

class VerifyRuleTest : public ::testing::TestWithParam<VerifyCase> {};

TEST_P(VerifyRuleTest, FindsExactlyWhatIsBroken) {
  const VerifyCase& c = GetParam();
  const TempDir dir;
  const std::unique_ptr<Catalog> catalog = OpenBroken(c, dir / "lake");
  ASSERT_NE(catalog, nullptr);
  EXPECT_THAT(FindingsOf(*catalog), UnorderedElementsAreArray(c.findings));
}

std::string NameOf(const ::testing::TestParamInfo<VerifyCase>& info) {
  return info.param.name;
}

INSTANTIATE_TEST_SUITE_P(Store, VerifyRuleTest, ::testing::ValuesIn(StoreCases()), NameOf);
INSTANTIATE_TEST_SUITE_P(Axis, VerifyRuleTest, ::testing::ValuesIn(AxisCases()), NameOf);
INSTANTIATE_TEST_SUITE_P(Ids, VerifyRuleTest, ::testing::ValuesIn(IdCases()), NameOf);
INSTANTIATE_TEST_SUITE_P(Objects, VerifyRuleTest, ::testing::ValuesIn(ObjectCases()), NameOf);
INSTANTIATE_TEST_SUITE_P(Files, VerifyRuleTest, ::testing::ValuesIn(FileCases()), NameOf);
INSTANTIATE_TEST_SUITE_P(Of11, VerifyRuleTest, ::testing::ValuesIn(Version11Cases()), NameOf);

TEST(VerifyRules, EveryRuleIsBrokenBySomeTest) {
  std::set<std::string> broken;
  for (const VerifyCase& c : VerifyCases()) {
    for (const std::string& finding : c.findings) {
      const size_t start = finding.find(' ') + 1;
      broken.insert(finding.substr(start, finding.find(' ', start) - start));
    }
  }
  // Columnar files are broken by verify_columnar_test.cc.
  broken.merge(std::set<std::string>{
      "columnar-manifest", "columnar-damaged", "columnar-file-missing", "pack-statistics-wrong",
      "pack-statistics-missing", "columnar-row-repeated", "columnar-row-missing",
      "columnar-row-unknown", "columnar-row-differs"});
  // By tests/client/file_contents_test.py.
  broken.merge(std::set<std::string>{"file-not-read", "file-unreadable", "file-differs",
                                     "file-outside-statistics"});
  broken.insert("file-missing");        // by tests/server/file_safety_test.cc
  broken.insert("bound-misread");       // by tests/client/commit_path_test.py
  broken.insert("hidden-column");       // by tests/client/hidden_column_test.py
  broken.insert("tag-has-later-rows");  // by tests/compat/stored_test.py
  for (const RuleInfo& info : AllRules()) {
    EXPECT_TRUE(broken.contains(std::string(info.name))) << info.name;
  }
  EXPECT_EQ(broken.size(), AllRules().size());
}

// A rule's section has its name as the heading, and begins with its severity and harm.
TEST(VerifyRules, TheDocumentedRulesAreTheRules) {
  std::ifstream file(StrCat(VARVE_SOURCE_DIR, "/docs/verify-rules.md"));
  ASSERT_TRUE(file.is_open());
  std::vector<std::string> documented;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("### ")) {
      std::string first_line;
      std::getline(file >> std::ws, first_line);
      documented.push_back(StrCat(line.substr(4), " ", first_line));
    }
  }
  std::vector<std::string> rules;
  for (const RuleInfo& info : AllRules()) {
    rules.push_back(StrCat(info.name, " *", info.severity == Severity::kError ? "Error" : "Note",
                           "; harm: ", HarmName(info.harm), ".*"));
  }
  EXPECT_EQ(documented, rules);
}

}  // namespace
}  // namespace varve
