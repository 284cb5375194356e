// HTTP over TLS, with the certificate of the PostgreSQL listener.
//
// Debian 12's civetweb cannot load its own OpenSSL. So this class terminates TLS, and relays the
// bytes to an HttpServer on loopback, which answers only the relay's connections.
//
// Thread-safety: any thread. Ownership: owns its threads; the certificate, and what the handler
// uses, outlive it.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/tls_certificate.h"
#include "web/http_server.h"

namespace varve {

class HttpsServer {
 public:
  // As HttpServer::Start. Requests have the address of the TLS client.
  static absl::StatusOr<std::unique_ptr<HttpsServer>> Start(
      const std::string& listen, const TlsCertificate* certificate, HttpServer::Handler handler,
      const HttpOptions& options = {.flag = "--https"});
  ~HttpsServer();
  HttpsServer(const HttpsServer&) = delete;
  HttpsServer& operator=(const HttpsServer&) = delete;

  const std::string& address() const;  // "0.0.0.0:9478"

 private:
  struct State;
  class Relay;
  explicit HttpsServer(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace varve
