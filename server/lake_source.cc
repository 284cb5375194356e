#include "server/lake_source.h"

#include <filesystem>
#include <regex>
#include <system_error>
#include <utility>

#include "admin/served_directory.h"
#include "base/strings.h"
#include "server/replies.h"
#include "sql/values/sql_error.h"
#include "store/row_store.h"

namespace varve {

absl::Status NoSuchDatabase(std::string_view name, std::string_view hint) {
  return sql::MakeError(protocol_state::kUndefinedDatabase,
                        StrCat("database \"", name, "\" does not exist"), std::string(hint));
}

bool IsNoSuchDatabase(const absl::Status& status) {
  return !status.ok() && sql::SqlErrorOf(status).state == protocol_state::kUndefinedDatabase;
}

bool IsWorkingName(const std::string& name) {
  static const std::regex& working = *new std::regex(
      R"(.*\.(aside-.*|kept-schemas|shared-log-base|loading|cloning|restoring|making))");
  return std::regex_match(name, working);
}

std::set<std::string> FindCatalogsIn(const std::string& folder) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    std::string name = entry->path().filename();
    if (admin::IsLakeName(name) && !IsWorkingName(name) && !IsCheckpoint(entry->path()) &&
        !absl::IsNotFound(CheckIsCatalog(entry->path()))) {
      names.insert(std::move(name));
    }
  }
  return names;
}

}  // namespace varve
