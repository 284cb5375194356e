#include "server/login_log.h"

#include <string>

#include "base/json_text.h"
#include "base/log.h"
#include "base/log_scope.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/actor.h"

namespace varve {
namespace {

// Anybody can fail to log in, so the size of a line is limited.
constexpr size_t kLongestLoggedName = 128;
constexpr size_t kLongestLoggedCause = 400;

std::string ShortenedForLog(std::string_view text, size_t most) {
  const ShownText shown = Shown(text, most);
  return StrCat(shown.text, shown.is_cut ? "..." : "");
}

std::string QuotedForLog(std::string_view name) {
  std::string quoted;
  AppendJsonString(ShortenedForLog(name, kLongestLoggedName), &quoted);
  return quoted;
}

}  // namespace

void LogFailedLogin(const LoginRequest& request, std::string_view cause) {
  const std::string origin = request.peer.has_value()
                                 ? ProcessActor(request.peer->uid, request.peer->pid)
                                 : request.address;
  const std::string lake = ShortenedForLog(request.database, kLongestLoggedName);
  const std::string user = ShortenedForLog(request.user, kLongestLoggedName);
  const LogScope scope(&lake, &user);
  LogWarning(StrCat("failed login from ", origin, ": user ", QuotedForLog(request.user),
                    ", database ", QuotedForLog(request.database), ": ",
                    ShortenedForLog(cause, kLongestLoggedCause)));
}

}  // namespace varve
