// OAuth2 bearer tokens (RFC 6749) for a user's name and password, since some engines have no other
// way to authenticate.
//
// A token is the name and an expiry, signed with the user's password verifier. So it needs no
// storage, survives a failover, and ends when the password changes. Rights are looked up anew for
// each request.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/lake_service.h"
#include "web/http_server.h"

namespace varve::iceberg {

// The grants `client_credentials` and token exchange, by which Java clients refresh.
HttpResponse AnswerTokenRequest(LakeService* service, const HttpRequest& request);

// By a token or by Basic. Errors: as LogInOverHttp.
absl::StatusOr<LoginRequest> Authenticate(LakeService* service, const HttpRequest& request,
                                          const std::string& database);

}  // namespace varve::iceberg
