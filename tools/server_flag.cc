#include "tools/server_flag.h"

#include <gflags/gflags.h>
#include <libpq-fe.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <string_view>

#include "admin/served_directory.h"
#include "base/status.h"
#include "base/strings.h"
#include "tools/exit_codes.h"
#include "tools/flags.h"

DEFINE_string(server, "", "the server that has the catalog");

namespace varve {
namespace {

constexpr std::string_view kDefaultLake = "lake";

bool IsOfLibpq(std::string_view server) {
  return server.find('=') != std::string_view::npos || server.find("://") != std::string_view::npos;
}

// What a conninfo string or URI sets.
using Settings = std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)>;

std::string ValueOf(const Settings& settings, std::string_view name) {
  for (const PQconninfoOption* option = settings.get();
       option != nullptr && option->keyword != nullptr; ++option) {
    if (name == option->keyword && option->val != nullptr) {
      return option->val;
    }
  }
  return "";
}

absl::StatusOr<std::string> ConninfoOf(const std::string& given) {
  char* error = nullptr;
  const Settings settings(PQconninfoParse(given.c_str(), &error), &PQconninfoFree);
  const std::unique_ptr<char, decltype(&PQfreemem)> message(error, &PQfreemem);
  if (settings == nullptr) {
    return UsageError(StrCat("--server: ", message == nullptr ? "out of memory" : message.get()));
  }
  std::string conninfo;
  for (const PQconninfoOption* option = settings.get(); option->keyword != nullptr; ++option) {
    if (option->val != nullptr) {
      StrAppend(&conninfo, option->keyword, "=", QuoteConninfoValue(option->val), " ");
    }
  }
  return ValueOf(settings, "dbname").empty() ? StrCat(conninfo, "dbname=", kDefaultLake) : conninfo;
}

absl::StatusOr<std::string> ConninfoWithSetting(std::string_view setting) {
  VARVE_ASSIGN_OR_RETURN(const std::string conninfo, ServerConninfo());
  const Settings settings(PQconninfoParse(conninfo.c_str(), nullptr), &PQconninfoFree);
  std::string options = ValueOf(settings, "options");
  if (options.empty()) {
    const char* const variable = std::getenv("PGOPTIONS");  // NOLINT(concurrency-mt-unsafe)
    options = variable == nullptr ? "" : variable;
  }
  StrAppend(&options, options.empty() ? "" : " ", "-c ", setting);
  return StrCat(conninfo, " options=", QuoteConninfoValue(options));  // the last one counts
}

}  // namespace

bool IsServed() {
  return !FLAGS_server.empty();
}

absl::Status CheckOneCatalog() {
  return IsServed() && !FLAGS_catalog.empty()
             ? UsageError("--catalog and --server are mutually exclusive")
             : absl::OkStatus();
}

absl::StatusOr<std::string> ServerConninfo() {
  const std::string_view server = FLAGS_server;
  if (IsOfLibpq(server)) {
    return ConninfoOf(FLAGS_server);
  }
  const size_t slash = std::min(server.find('/'), server.size());
  const std::string_view address = server.substr(0, slash);
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos || colon == 0 || colon + 1 == address.size()) {
    return UsageError(StrCat("--server=", server, ": expected HOST:PORT, as in 127.0.0.1:5477"));
  }
  const std::string_view lake = slash < server.size() ? server.substr(slash + 1) : kDefaultLake;
  return StrCat("host=", QuoteConninfoValue(address.substr(0, colon)),
                " port=", QuoteConninfoValue(address.substr(colon + 1)),
                " dbname=", QuoteConninfoValue(lake));
}

absl::StatusOr<std::string> ReadingConninfo() {
  VARVE_ASSIGN_OR_RETURN(std::string conninfo,
                         ConninfoWithSetting("default_transaction_read_only=on"));
  // libpq would find every server read-only for this session.
  const Settings settings(PQconninfoParse(conninfo.c_str(), nullptr), &PQconninfoFree);
  if (ValueOf(settings, "target_session_attrs") == "read-write")
    conninfo += " target_session_attrs=primary";
  return conninfo;
}

absl::StatusOr<std::string> ExistingLakeConninfo() {
  return ConninfoWithSetting(StrCat(admin::kCreateLakeSetting, "=off"));
}

std::string QuoteConninfoValue(std::string_view value) {
  std::string quoted = "'";
  for (const char c : value) {
    quoted.append(c == '\'' || c == '\\' ? "\\" : "").push_back(c);
  }
  return quoted + "'";
}

std::string ServerName() {
  if (!IsOfLibpq(FLAGS_server)) {
    return IsServed() ? FLAGS_server : "the server of the catalog";
  }
  const Settings settings(PQconninfoParse(FLAGS_server.c_str(), nullptr), &PQconninfoFree);
  const std::string host = ValueOf(settings, "host");
  const std::string port = ValueOf(settings, "port");
  return StrCat(host.empty() ? "the server" : host, port.empty() ? "" : ":", port);
}

}  // namespace varve
