// What a server shows of its lakes over HTTP:
//
//   /                     the page (web/page/)
//   /api/lakes, /api/…    the same data, and what may be done to it, as JSON (lake_api.h)
//   /metrics              for Prometheus
//   /healthz, /readyz     for supervisors: the process lives; no lake has a fault
//   /writerz              for load balancers: this server is the writer, and serves its clients
//   /readerz              the same for clients that only read
//
// Without TLS (https_server.h), other machines get only the metrics and these probes. Whoever comes
// through a proxy has to log in. Clients prove who they are with each request, by the users' names
// and passwords (server/users.h); without users, or with --trust-this-machine, requests of this
// machine need none, and must name this machine as their host, which no page of another site can
// bring about. What changes a lake takes JSON from the page's own origin only.
//
// Thread-safety: any thread. Ownership: the service outlives it.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/lake_service.h"
#include "server/tls_certificate.h"
#include "web/http_server.h"
#include "web/lake_api.h"

namespace varve {

class Server;

class LakeSite {
 public:
  struct Options {
    // /metrics needs a login and shows that user's lakes; the probes name no lake or cause.
    bool authenticates_metrics;
    const TlsCertificate* certificate;  // null: there is none
    const Server* server;               // whose shutdown fails the probes; may be null
  };
  explicit LakeSite(LakeService* service, Options options = {})
      : service_(*service), options_(options) {}
  HttpResponse Answer(const HttpRequest& request) const;

 private:
  enum class Probe : uint8_t { kReady, kWriter, kReader };
  HttpResponse AnswerProbe(Probe probe) const;
  HttpResponse Metrics(const HttpRequest& request) const;
  // Without rights if they cannot be read.
  admin::Caller CallerIn(LoginRequest login, const std::string& lake) const;
  // Opens none of them.
  Json DescribeLakes(const LoginRequest& login, const std::vector<std::string>& lakes) const;
  HttpResponse AnswerApi(const HttpRequest& request) const;
  // Who asks for something of a lake. Errors: Unauthenticated, and those of LakeService.
  absl::StatusOr<LoginRequest> LogIn(const HttpRequest& request, const std::string& lake) const;

  LakeService& service_;
  const Options options_;
};

}  // namespace varve
