// The lakes of a server as a read-only Iceberg REST catalog (docs/iceberg.md). A warehouse is
// LAKE[/METADATA_SCHEMA][@REF], and its prefix in paths is that name in Base64.
//
// Thread-safety: any thread. Ownership: the service outlives it. Owns the thread that sweeps.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "iceberg/served_tables.h"
#include "server/lake_service.h"
#include "web/http_server.h"

namespace varve::iceberg {

// For LakeServiceOptions::more_jobs of a server that has this catalog.
Job SweepJob(const ServeOptions& options);

class RestCatalog {
 public:
  RestCatalog(LakeService* service, ServeOptions options);

  HttpResponse Answer(const HttpRequest& request) const;

 private:
  HttpResponse Route(const HttpRequest& request) const;
  // `path`: the segments after "namespaces"; nullopt: the configuration.
  HttpResponse AnswerIn(const std::string& warehouse, const HttpRequest& request,
                        std::optional<std::span<const std::string>> path) const;

  LakeService& service_;
  const ServeOptions options_;
};

}  // namespace varve::iceberg
