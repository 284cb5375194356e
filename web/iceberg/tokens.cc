#include "web/iceberg/tokens.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "admin/users.h"
#include "base/strings.h"
#include "web/http_login.h"
#include "web/iceberg/responses.h"

namespace varve::iceberg {
namespace {

constexpr absl::Duration kTokenLifetime = absl::Hours(1);

// nullopt: there is no such user with a login.
std::optional<std::string> SignToken(const LakeService& service, const std::string& name,
                                     int64_t expiry) {
  const std::optional<User> user = FindUser(*service.UsersCatalog(), name).value_or(std::nullopt);
  if (!user.has_value() || !user->can_log_in()) return std::nullopt;
  const std::string claims = StrCat(absl::WebSafeBase64Escape(name), "~", expiry);
  const std::string key = StrCat("iceberg token:", user->verifier.ToText());
  std::array<unsigned char, EVP_MAX_MD_SIZE> signature{};
  unsigned size = 0;
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(claims.data()), claims.size(), signature.data(),
           &size) == nullptr) {
    return std::nullopt;
  }
  return StrCat(
      claims, "~",
      absl::WebSafeBase64Escape(std::string(signature.begin(), signature.begin() + size)));
}

// nullopt: the token is invalid, or has expired.
std::optional<std::string> UserOfToken(const LakeService& service, std::string_view token) {
  const std::vector<std::string> parts = absl::StrSplit(ToAbsl(token), '~');
  std::string name;
  if (parts.size() != 3 || !absl::WebSafeBase64Unescape(parts[0], &name)) return std::nullopt;
  const int64_t expiry = ParseNumber<int64_t>(parts[1]).value_or(0);
  const std::optional<std::string> expected = SignToken(service, name, expiry);
  const bool is_valid = expected.has_value() && expected->size() == token.size() &&
                        CRYPTO_memcmp(expected->data(), token.data(), token.size()) == 0;
  return is_valid && absl::Now() < absl::FromUnixSeconds(expiry) ? std::optional(name)
                                                                 : std::nullopt;
}

HttpResponse TokenError(int status, std::string_view error, std::string_view description) {
  return JsonBody({{"error", error}, {"error_description", description}}, status);
}

}  // namespace

absl::StatusOr<LoginRequest> Authenticate(LakeService* service, const HttpRequest& request,
                                          const std::string& database) {
  constexpr std::string_view kBearer = "Bearer ";
  const std::string_view header = request.Header("authorization");
  if (StartsWithIgnoreCase(header, kBearer)) {
    if (const auto user = UserOfToken(*service, header.substr(kBearer.size()))) {
      return LoginRequest{
          .user = *user, .database = database, .is_proven = true, .address = request.address};
    }
  }
  return LogInOverHttp(service, request, BasicCredentialsOf(request), database);
}

HttpResponse AnswerTokenRequest(LakeService* service, const HttpRequest& request) {
  HttpParameters form = ParseForm(request.body);
  form.insert(request.query.begin(), request.query.end());
  const bool is_exchange = form["grant_type"] == "urn:ietf:params:oauth:grant-type:token-exchange";
  if (!is_exchange && form["grant_type"] != "client_credentials") {
    return TokenError(400, "unsupported_grant_type", "expected grant_type=client_credentials");
  }
  if (is_exchange &&
      (form.contains("actor_token") || !form["subject_token_type"].ends_with(":access_token"))) {
    return TokenError(400, "invalid_request", "a token can only be exchanged for a newer one");
  }
  const absl::StatusOr<LoginRequest> login =
      form.contains("client_secret")
          ? LogInOverHttp(service, request, Credentials{form["client_id"], form["client_secret"]},
                          "")
          : Authenticate(service, request, "");
  if (!login.ok()) return TokenError(401, "invalid_client", MessageOf(login.status()));
  // A client that needed no password gets nothing that would stand for one.
  const std::optional<std::string> token =
      login->is_proven
          ? SignToken(*service, login->user, absl::ToUnixSeconds(absl::Now() + kTokenLifetime))
          : "local";
  if (!token.has_value()) return TokenError(401, "invalid_client", "the user cannot log in");
  return JsonBody({{"access_token", *token},
                   {"token_type", "bearer"},
                   {"expires_in", absl::ToInt64Seconds(kTokenLifetime)},
                   {"issued_token_type", "urn:ietf:params:oauth:token-type:access_token"}});
}

}  // namespace varve::iceberg
