#include "tools/import_definitions.h"

#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#ifdef VARVE_HAS_SQL
#include "tools/sql_connection.h"
#endif

namespace varve {
namespace {

#ifdef VARVE_HAS_SQL
absl::Status RunDefinition(SqlConnection* connection, const SourceObject& definition) {
  const auto run = [&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(connection->Run("BEGIN"));
    for (const std::string& statement : definition.statements) {
      // The text comes from another dialect, where a quote may end elsewhere.
      VARVE_ASSIGN_OR_RETURN(const auto parsed, connection->session().Parse(statement));
      if (parsed.size() != 1) {
        return absl::InvalidArgumentError("Varve reads its definition as several statements");
      }
      VARVE_RETURN_IF_ERROR(connection->Run(statement));
    }
    return connection->Run("COMMIT");
  };
  absl::Status status = run();
  if (!status.ok()) connection->Run("ROLLBACK").IgnoreError();
  return status;
}

// Leaves those that failed in `pending`, each with its reason. A definition may depend on a later
// one, so the failed ones are tried again for as long as others succeed.
absl::Status RunDefinitions(const std::string& path, std::vector<SourceObject>* pending,
                            std::vector<std::string>* created) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<SqlConnection> connection,
                         SqlConnection::OpenDirectory(path));
  for (size_t before = 0; before != pending->size();) {
    before = pending->size();
    for (SourceObject& definition : std::exchange(*pending, {})) {
      if (const absl::Status status = RunDefinition(connection.get(), definition); status.ok()) {
        created->push_back(std::move(definition.name));
      } else {
        definition.reason = MessageOf(status);
        pending->push_back(std::move(definition));
      }
    }
  }
  return absl::OkStatus();
}
#else
absl::Status RunDefinitions(const std::string& /*path*/, std::vector<SourceObject>* /*pending*/,
                            std::vector<std::string>* /*created*/) {
  return absl::UnimplementedError("this program was built without SQL");
}
#endif

}  // namespace

std::vector<std::string> CreateDefinitions(const std::string& path,
                                           std::vector<SourceObject> definitions,
                                           std::vector<SourceObject>* left_behind) {
  std::vector<std::string> created;
  if (definitions.empty()) return created;
  const absl::Status opened = RunDefinitions(path, &definitions, &created);
  for (SourceObject& failed : definitions) {
    left_behind->push_back(
        {.name = std::move(failed.name),
         .reason = opened.ok() ? failed.reason : std::string(MessageOf(opened))});
  }
  return created;
}

}  // namespace varve
