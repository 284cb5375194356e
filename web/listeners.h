// One handler on an HTTP and an HTTPS address, either of which may be missing.
//
// Thread-safety: as HttpServer.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "web/http_server.h"
#include "web/https_server.h"

namespace varve {

struct SiteAddresses {
  struct Flag {
    std::string name;
    std::string address;  // empty: none
  };
  std::string site;  // for the log
  Flag http;
  Flag https;
};

struct Listeners {
  std::unique_ptr<HttpServer> http;
  std::unique_ptr<HttpsServer> https;
};

// Replaces port 0 in `addresses` by the one that the system has chosen. Errors: as HttpServer.
absl::StatusOr<Listeners> StartListeners(SiteAddresses* addresses,
                                         const TlsCertificate* certificate,
                                         const HttpServer::Handler& handler,
                                         HttpOptions options = {});

}  // namespace varve
