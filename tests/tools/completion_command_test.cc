// What shells complete, as a shell sees it, and the manual page.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdio>
#include <memory>

#include "base/strings.h"
#include "tests/tools/program.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// What bash offers for the last of `words`.
std::string Completions(const std::string& words, int place) {
  const std::string script =
      StrCat("source <(", VARVE_BINARY_PATH, " completion bash); COMP_WORDS=(", words,
             "); COMP_CWORD=", place, "; _varve; echo \"${COMPREPLY[*]}\"");
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> pipe(
      popen(StrCat("bash -c '", script, "' 2>&1").c_str(), "r"), pclose);
  std::array<char, 10'000> bytes{};
  const size_t read = std::fread(bytes.data(), 1, bytes.size(), pipe.get());
  return std::string(bytes.data(), read);
}

TEST(Completion, BashCompletesCommandsAndTheirFlags) {
  EXPECT_EQ(Completions("varve imp", 1), "import\n");
  EXPECT_EQ(Completions("varve help und", 2), "undrop\n");
  EXPECT_EQ(Completions("varve serve --lis", 2), "--listen=\n");
  EXPECT_EQ(Completions("varve ls --keep", 2), "\n");
}

TEST(Completion, OtherFormsNameEveryCommand) {
  const std::string commands = RunVarve("", {"help", "--all"}).out;
  for (const char* form : {"zsh", "fish", "man"}) {
    const Outcome outcome = RunVarve("", {"completion", form});
    EXPECT_EQ(outcome.exit_code, 0);
    for (const char* name : {"import", "undrop", "completion"}) {
      EXPECT_THAT(commands, HasSubstr(name));
      EXPECT_THAT(outcome.out, HasSubstr(name)) << form;
    }
  }
  ExpectError(RunVarve("", {"completion", "fissh"}), 2, HasSubstr("did you mean 'fish'"));
}

// Hyphens that are no minus signs cannot be found nor copied; a dot at the start is a request.
TEST(Completion, TheManualPageIsOne) {
  const std::string page = RunVarve("", {"completion", "man"}).out;
  EXPECT_THAT(page, AllOf(HasSubstr(".TH VARVE 1"), HasSubstr("\\-\\-catalog="),
                          HasSubstr(".SH \"EXIT STATUS\""), Not(HasSubstr("\n--"))));
  for (const std::string& line : Lines(page)) {
    if (line.starts_with('.')) {
      EXPECT_THAT(line, ::testing::ContainsRegex("^\\.(TH|SH|SS|PP|TP|B|I)( |$)"));
    }
  }
}

}  // namespace
}  // namespace varve
