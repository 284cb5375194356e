// The commands of pages of the documentation, each page's run from the first to the last on the
// small catalog: what follows each is what it prints.
//
// VARVE_UPDATE_DOCS=1 writes what they print into the pages; look at the difference before keeping
// it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

#include "base/strings.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"

namespace varve {
namespace {

// A shell in a folder with lake.varve, which `varve` is known to.
class Shell {
 public:
  Shell() {
    std::filesystem::copy(SmallCatalog(), dir_ / "lake.varve",
                          std::filesystem::copy_options::recursive);
  }
  // What the command prints, errors included.
  std::string Run(const std::string& command) {
    if (command.starts_with("export ")) {  // for those that follow
      StrAppend(&exports_, command, "; ");
    }
    std::ofstream(dir_ / "command") << "varve() { '" << VARVE_BINARY_PATH << "' \"$@\"; }\n"
                                    << exports_ << "\n"
                                    << command << "\n";
    std::string text;
    std::FILE* const pipe =
        popen(StrCat("cd '", dir_.path(), "' && bash command 2>&1").c_str(), "r");
    std::array<char, 4'096> bytes{};
    for (size_t read = 0; (read = std::fread(bytes.data(), 1, bytes.size(), pipe)) > 0;) {
      text.append(bytes.data(), read);
    }
    EXPECT_LE(WEXITSTATUS(pclose(pipe)), 1) << command << "\n" << text;  // 1: it found something
    // The page shows names in the folder.
    const std::string folder = dir_.path() + "/";
    for (size_t at = 0; (at = text.find(folder)) != std::string::npos;) {
      text.erase(at, folder.size());
    }
    return text;
  }

 private:
  const TempDir dir_;
  std::string exports_;
};

// Sizes of files differ by a few bytes from run to run, and so do the times of a hold.
std::string WithoutSizes(const std::string& text) {
  const std::string held = std::regex_replace(text, std::regex("'export/.* until .*"), "a hold");
  return std::regex_replace(held, std::regex("[0-9.]+ [KM]iB"), "N KiB");
}

class Pages : public ::testing::TestWithParam<const char*> {};

TEST_P(Pages, ShowWhatTheirCommandsPrint) {
  if (RunVarve("", {"help", "sql"}).exit_code != 0) {
    GTEST_SKIP() << "built without SQL";
  }
  const std::string path = StrCat(VARVE_SOURCE_DIR "/docs/", GetParam(), ".md");
  std::ifstream file(path);
  std::stringstream page;
  page << file.rdbuf();
  Shell shell;
  std::string expected;
  size_t commands = 0;
  bool is_console = false;
  for (const std::string& line : Lines(page.str())) {
    if (line.starts_with("```")) {
      is_console = line == "```console";
    } else if (is_console && !line.starts_with("$ ")) {
      continue;  // what the command before it prints
    }
    StrAppend(&expected, line, "\n");
    if (is_console && line.starts_with("$ ")) {
      ++commands;
      expected.append(shell.Run(line.substr(2)));
    }
  }
  EXPECT_GT(commands, 3U);
  if (std::getenv("VARVE_UPDATE_DOCS") != nullptr) {
    std::ofstream(path) << expected;
  }
  EXPECT_EQ(WithoutSizes(page.str()), WithoutSizes(expected));
}

INSTANTIATE_TEST_SUITE_P(Documentation, Pages,
                         ::testing::Values("cookbook", "getting-started", "concepts", "branches"),
                         [](const auto& page) {
                           std::string name = page.param;
                           std::erase(name, '-');
                           return name;
                         });

}  // namespace
}  // namespace varve
