#include "web/http_login.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "admin/scram.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/login_log.h"

namespace varve {
namespace {

// Whether the client was told to come to this machine by a name that is always this machine's.
bool NamesThisMachine(std::string_view host) {
  const size_t colon = host.rfind(':');
  if (colon != std::string_view::npos && !host.ends_with(']')) {
    host = host.substr(0, colon);
  }
  return host == "localhost" || host == "127.0.0.1" || host == "[::1]";
}

}  // namespace

std::optional<Credentials> BasicCredentialsOf(const HttpRequest& request) {
  constexpr std::string_view kBasic = "Basic ";
  const std::string_view header = request.Header("authorization");
  std::string text;
  if (!StartsWithIgnoreCase(header, kBasic) ||
      !absl::Base64Unescape(ToAbsl(header.substr(kBasic.size())), &text)) {
    return std::nullopt;
  }
  const size_t colon = std::min(text.find(':'), text.size());
  return Credentials{.user = text.substr(0, colon),
                     .password = colon < text.size() ? text.substr(colon + 1) : ""};
}

absl::StatusOr<LoginRequest> LogInOverHttp(LakeService* service, const HttpRequest& request,
                                           const std::optional<Credentials>& given,
                                           const std::string& database) {
  LoginRequest login = {.user = given.has_value() ? given->user : "varve",
                        .database = database,
                        .address = request.address};
  VARVE_ASSIGN_OR_RETURN(const std::optional<ScramVerifier> verifier,
                         service->VerifierFor(login, request.is_local));
  if (!verifier.has_value()) {
    return NamesThisMachine(request.Header("host"))
               ? absl::StatusOr<LoginRequest>(std::move(login))
               : absl::PermissionDeniedError(
                     "without users the server is at http://127.0.0.1 only");
  }
  if (!given.has_value() || !IsPassword(*verifier, given->password)) {
    // A browser asks without a password first.
    if (given.has_value()) LogFailedLogin(login, "password authentication failed (HTTP)");
    return absl::UnauthenticatedError("authentication required: give a user and its password");
  }
  login.is_proven = true;
  return login;
}

}  // namespace varve
