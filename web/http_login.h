// Authentication of HTTP requests by the users' names and passwords.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/lake_service.h"
#include "web/http_server.h"

namespace varve {

struct Credentials {
  std::string user;
  std::string password;
};

std::optional<Credentials> BasicCredentialsOf(const HttpRequest& request);

// Where no password is needed, the request must name this machine as its host, which no page of
// another site can bring about. Errors: Unauthenticated, PermissionDenied, those of LakeService.
absl::StatusOr<LoginRequest> LogInOverHttp(LakeService* service, const HttpRequest& request,
                                           const std::optional<Credentials>& given,
                                           const std::string& database);

}  // namespace varve
