// The namespaces and tables of a lake or ref, as one user sees them. Without SELECT, a table is not
// there.
//
// Thread-safety: one thread. Ownership: borrows the catalog.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/name_index.h"
#include "iceberg/served_tables.h"
#include "lake/access/object_rights.h"
#include "web/http_server.h"

namespace varve::iceberg {

class Warehouse {
 public:
  static absl::StatusOr<Warehouse> Open(Catalog* catalog, const LakeRights& rights);

  // `path`: the decoded segments after "namespaces". Requires: the request changes nothing.
  // Fails if a table cannot be loaded for now. Aborted: the lake has changed since Open.
  absl::StatusOr<HttpResponse> Answer(const HttpRequest& request, std::span<const std::string> path,
                                      const ServeOptions& options) const;

 private:
  explicit Warehouse(Catalog* catalog) : catalog_(catalog) {}

  bool Shows(const NamedObject& object) const;
  std::optional<int64_t> FindNamespace(std::string_view name) const;
  HttpResponse ListNamespaces(int64_t parent) const;
  HttpResponse ListTables(int64_t schema) const;
  absl::StatusOr<HttpResponse> Load(const HttpRequest& request, int64_t table, NamePathView path,
                                    const ServeOptions& options) const;

  Catalog* catalog_;
  std::shared_ptr<const NameIndex> names_;
  std::shared_ptr<const ObjectRights> rights_;  // null: the user reads all
};

}  // namespace varve::iceberg
