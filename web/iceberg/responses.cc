#include "web/iceberg/responses.h"

#include <cassert>

namespace varve::iceberg {
namespace {

std::string_view ExceptionOf(int status) {
  switch (status) {
    case 401: return "NotAuthorizedException";
    case 403: return "ForbiddenException";
    case 404: return "NotFoundException";
    case 500: return "InternalServerError";
    case 503: return "ServiceUnavailableException";
    default: return "BadRequestException";
  }
}

}  // namespace

HttpResponse JsonBody(const Json& body, int status) {
  return {.status = status,
          .type = "application/json",
          .body = body.dump(-1, ' ', false, Json::error_handler_t::replace)};
}

HttpResponse ErrorBody(int status, std::string_view message, std::string_view type) {
  assert(status >= 400);
  const Json error = {
      {"message", message}, {"type", type.empty() ? ExceptionOf(status) : type}, {"code", status}};
  HttpResponse response = JsonBody({{"error", error}}, status);
  if (status == 401) response.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"Varve\"");
  return response;
}

}  // namespace varve::iceberg
