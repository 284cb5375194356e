#include "web/iceberg/rest_catalog.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "admin/served_directory.h"
#include "base/log.h"
#include "base/log_scope.h"
#include "base/percent_encoding.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/action.h"
#include "catalog/catalog_state.h"
#include "iceberg/served_folders.h"
#include "iceberg/sweep.h"
#include "lake/files/storage_access.h"
#include "server/replies.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/transaction/database.h"
#include "sql/values/sql_error.h"
#include "web/iceberg/responses.h"
#include "web/iceberg/tokens.h"
#include "web/iceberg/warehouse.h"

namespace varve::iceberg {
namespace {

constexpr auto kEndpoints = std::to_array<std::string_view>({
    "GET /v1/{prefix}/namespaces",
    "GET /v1/{prefix}/namespaces/{namespace}",
    "HEAD /v1/{prefix}/namespaces/{namespace}",
    "GET /v1/{prefix}/namespaces/{namespace}/tables",
    "GET /v1/{prefix}/namespaces/{namespace}/tables/{table}",
    "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}",
});
// Not announced, since reports are discarded. Older clients send them anyway.
constexpr std::string_view kMetricsEndpoint =
    "POST /v1/{prefix}/namespaces/{namespace}/tables/{table}/metrics";

constexpr int kLoadAttempts = 20;

// In a path, '+' is itself. But Iceberg's Java library always escapes that character, and before
// release 1.12 it sends '+' for a space.
std::vector<std::string> SegmentsOf(const HttpRequest& request) {
  std::vector<std::string> segments = absl::StrSplit(request.encoded_path, '/', absl::SkipEmpty());
  const bool is_form = request.Header("x-client-version").starts_with("Apache Iceberg ");
  for (std::string& segment : segments) segment = PercentDecode(segment, is_form);
  return segments;
}

bool IsEndpoint(std::string_view endpoint, std::string_view method,
                std::span<const std::string> segments) {
  const std::vector<std::string> parts = absl::StrSplit(ToAbsl(endpoint), '/');
  return parts.front() == StrCat(method, " ") &&
         std::ranges::equal(std::span(parts).subspan(1), segments,
                            [](const auto& part, const auto& segment) {
                              return part.starts_with('{') || part == segment;
                            });
}

HttpResponse NoSuchWarehouse(std::string_view name) {
  return ErrorBody(
      404,
      StrCat("there is no warehouse ", ShownName(name), "; expected LAKE[/METADATA_SCHEMA][@REF]"),
      "NoSuchWarehouseException");
}

HttpResponse AdmissionError(const absl::Status& status, std::string_view warehouse) {
  const sql::SqlError error = sql::SqlErrorOf(status);
  if (absl::IsUnauthenticated(status)) return ErrorBody(401, error.message);
  if (absl::IsPermissionDenied(status) || error.state == sql::sqlstate::kInsufficientPrivilege ||
      error.state == protocol_state::kInvalidAuthorization) {
    return ErrorBody(403, error.message);
  }
  if (absl::IsNotFound(status) || error.state == protocol_state::kUndefinedDatabase) {
    return NoSuchWarehouse(warehouse);
  }
  return ErrorBody(absl::IsInvalidArgument(status) ? 400 : 503, error.message);
}

}  // namespace

Job SweepJob(const ServeOptions& options) {
  return {.name = "sweep of Iceberg files",
          .lane = Lane::kSweeps,
          .period = [options](const Catalog& /*catalog*/) { return options.lease / 4; },
          .idle_period =
              [](const Catalog& catalog) {
                return catalog.listener<ServedLake>().AwaitsSweep() ? absl::ZeroDuration()
                                                                    : absl::InfiniteDuration();
              },
          .longest_back_off = options.lease / 4,
          .run =
              [options](const JobRun& run) {
                ServeOptions cancellable = options;
                cancellable.is_cancelled = run.is_cancelled;
                return SweepDerivedFiles(run.catalog, cancellable);
              }};
}

RestCatalog::RestCatalog(LakeService* service, ServeOptions options)
    : service_(*service), options_(std::move(options)) {}

HttpResponse RestCatalog::Answer(const HttpRequest& request) const {
  HttpResponse response = Route(request);
  response.headers.emplace_back("Cache-Control", "no-store");
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  response.headers.emplace_back("Connection", "close");  // an idle one would hold a thread
  return response;
}

HttpResponse RestCatalog::Route(const HttpRequest& request) const {
  if (!request.is_from_this_machine && !request.is_encrypted) {
    return ErrorBody(403, "HTTP is not encrypted: use the server's --iceberg-https address");
  }
  const std::vector<std::string> segments = SegmentsOf(request);
  const auto is = [&](std::string_view endpoint) {
    return IsEndpoint(endpoint, request.method, segments);
  };
  if (is("POST /v1/oauth/tokens")) return AnswerTokenRequest(&service_, request);
  if (is("GET /v1/config")) {
    const std::string named = request.Parameter("warehouse").value_or("");
    return AnswerIn(named.empty() ? "lake" : named, request, std::nullopt);
  }
  if (std::ranges::any_of(kEndpoints, is) || is(kMetricsEndpoint)) {
    std::string warehouse;
    if (!absl::WebSafeBase64Unescape(segments[1], &warehouse) || !IsValidUtf8(warehouse)) {
      return ErrorBody(400, "the prefix is not one that /v1/config gives");
    }
    return AnswerIn(warehouse, request, std::span(segments).subspan(3));
  }
  if (request.method == "GET" || request.method == "HEAD") {
    return ErrorBody(404, "there is no such endpoint; /v1/config lists them");
  }
  return ErrorBody(403, "this Iceberg catalog is read-only; write to the lake with DuckDB");
}

HttpResponse RestCatalog::AnswerIn(const std::string& warehouse, const HttpRequest& request,
                                   std::optional<std::span<const std::string>> path) const {
  const size_t ref = std::min(warehouse.rfind('@'), warehouse.size());
  const size_t schema = std::min(warehouse.find('/'), ref);
  const std::string database = warehouse.substr(0, schema) + warehouse.substr(ref);
  absl::StatusOr<LoginRequest> login = Authenticate(&service_, request, database);
  if (!login.ok()) return AdmissionError(login.status(), warehouse);
  login->settings.emplace(admin::kCreateLakeSetting, "off");
  const absl::StatusOr<LakeService::Admission> admission = service_.Admit(*login);
  if (!admission.ok()) return AdmissionError(admission.status(), warehouse);
  sql::LakeChoice choice;
  if (schema != ref) choice.schema = warehouse.substr(schema + 1, ref - schema - 1);
  const absl::StatusOr<sql::LakeRef> chosen = sql::ChooseLake(*admission->database, choice);
  if (!chosen.ok() && schema == ref) return ErrorBody(400, MessageOf(chosen.status()));
  const sql::LakeRef lake = chosen.value_or(nullptr);
  if (lake == nullptr || !lake->catalog->Refresh().ok() ||
      !CheckHasLake(*lake->catalog->LatestState()).ok()) {
    return NoSuchWarehouse(warehouse);
  }
  if (!path.has_value()) {
    const Json overrides = {{"prefix", absl::WebSafeBase64Escape(warehouse)}};
    return JsonBody(
        {{"defaults", Json::object()}, {"overrides", overrides}, {"endpoints", kEndpoints}});
  }
  if (service_.WorkerProgramOf(service_.LakeOf(*login)).empty()) {
    return ErrorBody(400, MessageOf(RefuseWithoutStorage("serve Iceberg tables")));
  }
  const LogScope scope(&login->database, &login->user);
  ServeOptions options = options_;
  options.is_cancelled = request.is_cancelled;
  const std::shared_ptr<Catalog> users = service_.UsersCatalog();
  if (users.get() != &MainOf(*lake->catalog)) {
    options.warehouse = {.users = users.get(),
                         .name = StrCat(service_.LakeOf(*login), "/", lake->schema)};
  }
  for (int attempt = 1;; ++attempt) {
    const absl::StatusOr<Warehouse> opened =
        Warehouse::Open(lake->catalog.get(), admission->caller.RightsIn(lake->schema));
    if (!opened.ok()) return ErrorBody(500, MessageOf(opened.status()));
    absl::StatusOr<HttpResponse> response = opened->Answer(request, *path, options);
    if (response.ok()) return *std::move(response);
    if (!absl::IsAborted(response.status()) || attempt == kLoadAttempts) {
      LogWarning(MessageOf(response.status()));
      return ErrorBody(503, MessageOf(response.status()));
    }
  }
}

}  // namespace varve::iceberg
