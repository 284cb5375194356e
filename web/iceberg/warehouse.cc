#include "web/iceberg/warehouse.h"

#include <vector>

#include "absl/strings/str_split.h"
#include "base/percent_encoding.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "iceberg/refusal.h"
#include "lake/access/object_rights_cache.h"
#include "web/iceberg/responses.h"

namespace varve::iceberg {
namespace {

constexpr char kLevelSeparator = '\x1f';

// For `snapshots=refs`.
void KeepCurrentSnapshot(Json* metadata) {
  for (const char* list : {"snapshots", "snapshot-log"}) {
    (*metadata)[list] = Json::array({(*metadata)[list].back()});
  }
}

}  // namespace

absl::StatusOr<Warehouse> Warehouse::Open(Catalog* catalog, const LakeRights& rights) {
  Warehouse warehouse(catalog);
  const ReadView view = catalog->Current();
  VARVE_ASSIGN_OR_RETURN(warehouse.names_, NameIndex::Load(view));
  if (!rights.reads_all()) {
    VARVE_ASSIGN_OR_RETURN(warehouse.rights_,
                           catalog->listener<ObjectRightsCache>().Load(view, rights));
  }
  return warehouse;
}

bool Warehouse::Shows(const NamedObject& object) const {
  if (object.relation == kSchema) return rights_ == nullptr || rights_->Shows(object.id);
  return object.relation == kTable &&
         (rights_ == nullptr || (rights_->Of(object.id) & privilege::kSelect) != 0);
}

std::optional<int64_t> Warehouse::FindNamespace(std::string_view name) const {
  int64_t id = kTopLevel;
  const std::vector<std::string> levels = absl::StrSplit(ToAbsl(name), kLevelSeparator);
  for (const std::string& level : levels) {
    const std::optional<NamedObject> schema = names_->Find(NameSpace::kSchema, id, level);
    if (!schema.has_value() || !Shows(*schema)) return std::nullopt;
    id = schema->id;
  }
  return id;
}

HttpResponse Warehouse::ListNamespaces(int64_t parent) const {
  Json listed = Json::array();
  for (const NamedObject& object : names_->ObjectsIn(parent)) {
    if (object.relation == kSchema && Shows(object)) listed.push_back(names_->PathOf(object.id));
  }
  return JsonBody({{"namespaces", listed}});
}

HttpResponse Warehouse::ListTables(int64_t schema) const {
  Json listed = Json::array();
  for (const TableName& table : names_->Tables()) {
    if (table.schema_id != schema || !Shows({kTable, table.id})) continue;
    listed.push_back({{"namespace", names_->PathOf(schema)}, {"name", table.name}});
  }
  return JsonBody({{"identifiers", listed}});
}

absl::StatusOr<HttpResponse> Warehouse::Load(const HttpRequest& request, int64_t table,
                                             NamePathView path, const ServeOptions& options) const {
  const std::string snapshots = request.Parameter("snapshots").value_or("all");
  if (snapshots != "all" && snapshots != "refs") {
    return ErrorBody(400, "snapshots must be all or refs");
  }
  const absl::StatusOr<TableMetadata> loaded = LoadTable(catalog_, table, path, options);
  if (!loaded.ok()) {
    const std::string message = StrCat("cannot serve table ", ShownName(path.back()),
                                       " as Iceberg: ", MessageOf(loaded.status()));
    if (IsRefusal(loaded.status())) return ErrorBody(400, message);
    return absl::Status(loaded.status().code(), message);
  }
  const std::string tag = StrCat("\"", FileKey("").Add(loaded->path).Add(snapshots).Hash(), "\"");
  HttpResponse response = {.status = 304};
  if (request.Header("if-none-match") != tag) {
    Json metadata = Json::parse(loaded->json);
    if (snapshots == "refs") KeepCurrentSnapshot(&metadata);
    response = JsonBody({{"metadata-location", LocationOf(loaded->path)}, {"metadata", metadata}});
  }
  response.headers.emplace_back("ETag", tag);
  return response;
}

absl::StatusOr<HttpResponse> Warehouse::Answer(const HttpRequest& request,
                                               std::span<const std::string> path,
                                               const ServeOptions& options) const {
  const std::string name = path.empty() ? request.Parameter("parent").value_or("") : path[0];
  if (path.empty() && name.empty()) return ListNamespaces(kTopLevel);
  std::optional<int64_t> schema = FindNamespace(name);
  // PyIceberg 0.12 encodes the parameter twice.
  if (path.empty() && !schema.has_value()) schema = FindNamespace(PercentDecode(name));
  if (path.size() > 2) {
    const auto table =
        schema.has_value() ? names_->Find(NameSpace::kTableOrView, *schema, path[2]) : std::nullopt;
    if (!table.has_value() || !Shows(*table)) {
      return ErrorBody(404,
                       StrCat("there is no table ", ShownName(path[2]), " in ", ShownName(name)),
                       "NoSuchTableException");
    }
    if (request.method != "GET") return HttpResponse{.status = 204};
    return Load(request, table->id, Within(names_->PathOf(*schema), path[2]), options);
  }
  if (!schema.has_value()) {
    return ErrorBody(404, StrCat("there is no namespace ", ShownName(name)),
                     "NoSuchNamespaceException");
  }
  if (path.empty()) return ListNamespaces(*schema);
  if (path.size() == 2) return ListTables(*schema);
  if (request.method == "HEAD") return HttpResponse{.status = 204};
  return JsonBody({{"namespace", names_->PathOf(*schema)}, {"properties", Json::object()}});
}

}  // namespace varve::iceberg
