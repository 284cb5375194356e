// The bodies of the Iceberg REST protocol.
//
// Thread-safety: free functions.
#pragma once

#include <string_view>

#include "iceberg/types.h"
#include "web/http_server.h"

namespace varve::iceberg {

HttpResponse JsonBody(const Json& body, int status = 200);

// `type`: the protocol's name of the exception; by default the usual one for the status.
HttpResponse ErrorBody(int status, std::string_view message, std::string_view type = "");

}  // namespace varve::iceberg
