#include "tools/password_prompt.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "base/status.h"
#include "base/strings.h"
#include "tools/display_width.h"
#include "tools/exit_codes.h"

namespace varve {
namespace {

// A line of standard input, which a terminal does not show.
absl::StatusOr<std::string> ReadPassword(const std::string& prompt) {
  const bool is_terminal = ::isatty(STDIN_FILENO) != 0;
  termios shown{};
  if (is_terminal) {
    std::fprintf(stderr, "%s: ", prompt.c_str());
    ::tcgetattr(STDIN_FILENO, &shown);
    termios hidden = shown;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
  }
  std::string password;
  const bool has_line = static_cast<bool>(std::getline(std::cin, password));
  if (is_terminal) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
    std::fputc('\n', stderr);
  }
  if (!has_line) {
    return UsageError("no password on standard input");
  }
  return password;
}

}  // namespace

absl::StatusOr<ScramVerifier> AskForPassword(const std::string& user) {
  VARVE_ASSIGN_OR_RETURN(const std::string password,
                         ReadPassword(StrCat("password of ", OneLine(user))));
  if (::isatty(STDIN_FILENO) != 0) {
    VARVE_ASSIGN_OR_RETURN(const std::string again, ReadPassword("again"));
    if (again != password) {
      return UsageError("the passwords do not match; nothing was changed");
    }
  }
  absl::StatusOr<ScramVerifier> verifier = MakeScramVerifier(password);
  VARVE_RETURN_IF_ERROR(AsUsageError(verifier.status()));
  return verifier;
}

}  // namespace varve
