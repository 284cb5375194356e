#include "web/lake_site.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/inspect/metrics_text.h"
#include "refs/ref_name.h"
#include "server/replies.h"
#include "server/server.h"
#include "server/server_metrics.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/values/sql_error.h"
#include "web/http_login.h"
#include "web/lake_api.h"
#include "web/page_files.h"

namespace varve {
namespace {

constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

std::string_view TypeOf(std::string_view file) {
  return file.ends_with(".html")  ? "text/html; charset=utf-8"
         : file.ends_with(".css") ? "text/css; charset=utf-8"
         : file.ends_with(".js")  ? "text/javascript; charset=utf-8"
                                  : "image/svg+xml";
}

HttpResponse JsonResponse(int status, const Json& body) {
  return {.status = status,
          .type = "application/json",
          .body = body.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"};
}

HttpResponse Refuse(int status, std::string_view why) {
  return JsonResponse(status, {{"error", why}});
}

int StatusOf(const absl::Status& status) {
  const std::string state = sql::SqlErrorOf(status).state;
  if (state == protocol_state::kUndefinedDatabase) return 404;  // a branch or tag
  switch (status.code()) {
    case absl::StatusCode::kUnauthenticated: return 401;
    case absl::StatusCode::kPermissionDenied: return 403;
    case absl::StatusCode::kCancelled: return 503;  // the server is stopping
    case absl::StatusCode::kNotFound: return 404;
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kFailedPrecondition: return 409;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange: return 400;
    default:
      return state == sql::sqlstate::kInsufficientPrivilege || state == "25006" ? 403
             : state.starts_with("42") || state.starts_with("22")               ? 400
                                                                                : 500;
  }
}

HttpResponse ErrorResponse(const absl::Status& status) {
  HttpResponse response = Refuse(StatusOf(status), sql::SqlErrorOf(status).message);
  if (response.status == 401) {
    response.headers.emplace_back("WWW-Authenticate", "Basic realm=\"Varve\", charset=\"UTF-8\"");
  }
  return response;
}

// Whether a request that changes something was made by the page itself, or by no page at all. A
// page of another site can send neither JSON nor a missing Origin.
bool IsOwnRequest(const HttpRequest& request) {
  const std::string_view origin = request.Header("origin");
  const std::string_view site = request.Header("sec-fetch-site");
  const size_t scheme = origin.find("://");
  return request.Header("content-type").starts_with("application/json") &&
         (origin.empty() || (scheme != std::string_view::npos &&
                             origin.substr(scheme + 3) == request.Header("host"))) &&
         (site.empty() || site == "same-origin" || site == "none");
}

std::string CatalogMetricsText(const std::vector<CatalogMetrics>& catalogs) {
  std::vector<std::shared_ptr<const LakeSamples>> samples;
  samples.reserve(catalogs.size());
  for (const CatalogMetrics& catalog : catalogs) samples.push_back(catalog.samples);
  return MetricsText(samples);
}

// Of "DATABASE/QUESTION" or "DATABASE/OPERATION". The name of a ref may have slashes, and the
// question may be left out.
std::string_view DatabaseIn(std::string_view path, bool is_operation) {
  const std::string_view first = path.substr(0, path.find('/'));
  if (first.find('@') == std::string_view::npos || first == path) return first;
  const size_t last = path.rfind('/');
  return is_operation || IsQuestion(path.substr(last + 1)) ? path.substr(0, last) : path;
}

}  // namespace

HttpResponse LakeSite::AnswerProbe(Probe probe) const {
  if (options_.server != nullptr && !options_.server->takes_clients())
    return {.status = 503, .body = "the server is shutting down\n"};
  const ServerHealth health = service_.health();
  std::string body = probe == Probe::kReady ? "" : health.is_writer ? "writer\n" : "follower\n";
  std::set<std::string> lines;
  for (const auto& [lake, faults] : health.lakes) {
    for (const auto& [fault, cause] : faults) {
      const FaultInfo& info = InfoOf(fault);
      lines.insert(options_.authenticates_metrics ? StrCat(info.name, "; remedy: ", info.remedy)
                                                  : DescribeFault(lake, fault, cause));
    }
  }
  for (const std::string& line : lines) StrAppend(&body, line, "\n");
  const bool passes = probe == Probe::kReady    ? lines.empty()
                      : probe == Probe::kWriter ? health.AcceptsCommits()
                                                : health.AnswersReads();
  return {.status = passes ? 200 : 503, .body = body.empty() ? "ready\n" : body};
}

admin::Caller LakeSite::CallerIn(LoginRequest login, const std::string& lake) const {
  login.database = lake;
  return service_.CallerOf(login).value_or(admin::Caller());
}

HttpResponse LakeSite::Metrics(const HttpRequest& request) const {
  const std::string type = "text/plain; version=0.0.4; charset=utf-8";
  ServerHealth health = service_.health();
  if (options_.authenticates_metrics) {
    const absl::StatusOr<LoginRequest> login = LogIn(request, "");
    if (!login.ok()) return ErrorResponse(login.status());
    if (!CallerIn(*login, "").server_role.has_value()) {
      const auto is_readable = [&](const std::string& lake, std::string_view schema) {
        return CallerIn(*login, lake).RoleIn(schema).has_value();
      };
      std::erase_if(health.lakes, [&](const auto& lake) {
        return lake.first == admin::kUsersFolder || !is_readable(lake.first, kPublicSchema);
      });
      return {.type = type,
              .body = StrCat(CatalogMetricsText(service_.Metrics(is_readable)),
                             HealthMetricsText(health))};
    }
  }
  const std::vector<CatalogMetrics> catalogs = service_.Metrics();
  std::map<std::string, MaintenanceJournal::Totals> maintenance;
  for (const CatalogMetrics& one : catalogs) maintenance[one.label] = one.maintenance;
  const auto states = service_.LakeStates();
  const size_t open =
      std::ranges::count_if(states, [](const auto& lake) { return lake.second.is_open; });
  std::string body = StrCat(
      CatalogMetricsText(catalogs), HealthMetricsText(health), MaintenanceMetricsText(maintenance),
      ServerMetricsText(service_.Sessions()), LakeCountMetricsText(open, states.size() - open));
  if (service_.shared() != nullptr) {
    StrAppend(&body, SharedLogMetricsText(service_.log_status()),
              ColumnarCacheMetricsText(service_.columnar_cache()));
  }
  body += CertificateMetricsText(options_.certificate == nullptr ? absl::InfiniteFuture()
                                                                 : options_.certificate->expiry());
  return {.type = type, .body = std::move(body)};
}

Json LakeSite::DescribeLakes(const LoginRequest& login,
                             const std::vector<std::string>& lakes) const {
  const auto states = service_.LakeStates();
  ServerHealth health = service_.health();
  std::map<std::string, int, std::less<>> sessions;
  for (const sql::SystemSession& session : service_.Sessions()) {
    ++sessions[lakes.size() == 1 && service_.IsSameLake(session.database, lakes.front())
                   ? lakes.front()
                   : std::string(DatabaseName::Split(session.database).lake)];
  }
  Json described = Json::array();
  for (const std::string& name : lakes) {
    const auto state = states.find(name);
    const bool is_known = state != states.end();
    const bool reads = CallerIn(login, name).RoleIn(kPublicSchema).has_value();
    Json faults = Json::array();
    for (const auto& [fault, cause] : health.lakes[name]) faults.push_back(InfoOf(fault).name);
    described.push_back(
        {{"name", name},
         {"is_open", is_known && state->second.is_open},
         {"faults", std::move(faults)},
         {"sessions", sessions[name]},
         {"last_snapshot", is_known && reads ? Json(state->second.last_snapshot) : Json()}});
  }
  return described;
}

absl::StatusOr<LoginRequest> LakeSite::LogIn(const HttpRequest& request,
                                             const std::string& lake) const {
  VARVE_ASSIGN_OR_RETURN(LoginRequest login,
                         LogInOverHttp(&service_, request, BasicCredentialsOf(request), lake));
  login.settings.emplace("application_name", "varve page");
  return login;
}

HttpResponse LakeSite::AnswerApi(const HttpRequest& request) const {
  const bool changes = request.method == "POST";
  if (changes && !IsOwnRequest(request)) {
    return Refuse(403, "only the page itself, or a program that sends JSON, may change a lake");
  }
  // "/api/LAKE/QUESTION"
  std::string_view path = std::string_view(request.path).substr(std::string_view("/api/").size());
  const std::string database(DatabaseIn(path, changes));
  path.remove_prefix(std::min(database.size() + 1, path.size()));
  const absl::StatusOr<LoginRequest> login = LogIn(request, database);
  if (!login.ok()) {
    return ErrorResponse(login.status());
  }
  std::vector<std::string> lakes = service_.Lakes();
  // A lake may have that name too.
  if (database == "lakes" && path.empty() &&
      !(request.path.ends_with('/') && std::ranges::count(lakes, database) > 0)) {
    std::erase_if(lakes,
                  [&](const std::string& name) { return !CallerIn(*login, name).may_connect(); });
    const absl::Status checked = CheckQueryParameters(request, {"details"});
    if (!checked.ok()) return ErrorResponse(checked);
    const std::string details = request.Parameter("details").value_or("false");
    if (details != "true" && details != "false")
      return Refuse(400, "details must be true or false");
    return JsonResponse(200, details == "true" ? DescribeLakes(*login, lakes) : Json(lakes));
  }
  // Without rights, the answer is the same whether or not the lake exists.
  const std::string_view lake = DatabaseName::Split(database).lake;
  if (std::ranges::count(lakes, lake) == 0 && CallerIn(*login, database).may_connect()) {
    return Refuse(404, StrCat("there is no lake '", lake, "'; /api/lakes lists them"));
  }
  absl::StatusOr<LakeService::Admission> admission = service_.Admit(*login);
  if (!admission.ok()) {
    return ErrorResponse(admission.status());
  }
  LakeVisit visit = {.service = &service_, .login = *login, .admission = *std::move(admission)};
  const absl::StatusOr<Json> answer = [&]() -> absl::StatusOr<Json> {
    const sql::LakeChoice choice = {.schema = request.Parameter("metadata_schema")};
    HttpRequest rest = request;
    rest.query.erase("metadata_schema");
    if (changes) {
      if (choice.schema.has_value()) {
        VARVE_ASSIGN_OR_RETURN(visit.lake, sql::ChooseLake(*visit.admission.database, choice));
      }
      return ChangeLake(visit, path, rest);
    }
    VARVE_ASSIGN_OR_RETURN(visit.lake, sql::ChooseLake(*visit.admission.database, choice));
    return AnswerAbout(visit, path, rest);
  }();
  if (!answer.ok()) service_.NoteFailure(*login, answer.status());
  return answer.ok() ? JsonResponse(200, *answer) : ErrorResponse(answer.status());
}

HttpResponse LakeSite::Answer(const HttpRequest& request) const {
  const auto answer = [&]() -> HttpResponse {
    if (request.method != "GET" && request.method != "HEAD" && request.method != "POST") {
      return Refuse(405, "GET and POST are answered");
    }
    if (request.path == "/healthz") {
      return {.body = "ok\n"};
    }
    if (request.path == "/readyz") {
      return AnswerProbe(Probe::kReady);
    }
    if (request.path == "/writerz") {
      return AnswerProbe(Probe::kWriter);
    }
    if (request.path == "/readerz") {
      return AnswerProbe(Probe::kReader);
    }
    if (request.path == "/metrics") {
      return Metrics(request);
    }
    if (!request.is_from_this_machine && !request.is_encrypted) {
      return Refuse(403, "HTTP is not encrypted: use the server's --https address, or a tunnel");
    }
    if (request.path.starts_with("/api/")) {
      return AnswerApi(request);
    }
    const std::string wanted = request.path == "/" ? "/index.html" : request.path;
    for (const PageFile& file : PageFiles()) {
      if (wanted == StrCat("/", file.name)) {
        return {.type = std::string(TypeOf(file.name)), .body = std::string(file.text)};
      }
    }
    return Refuse(404, "there is nothing here");
  };
  HttpResponse response = answer();
  response.headers.emplace_back("Cache-Control", "no-store");
  response.headers.emplace_back("Content-Security-Policy", kPolicy);
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  response.headers.emplace_back("Referrer-Policy", "no-referrer");
  response.headers.emplace_back("Cross-Origin-Resource-Policy", "same-origin");
  return response;
}

}  // namespace varve
