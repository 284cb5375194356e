// Lakes that come and go while the server runs: CREATE DATABASE, DROP DATABASE, and the
// maintenance databases that tools connect to for them.

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "server/lake_removal.h"
#include "server/lake_service.h"
#include "server/replies.h"
#include "server/retired_ids.h"
#include "sql/settings/no_effect.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenSweeps = absl::Seconds(5);

// Refs and pins are promises to others that snapshots stay.
absl::Status CheckHoldsNothing(const sql::Database& database, std::string_view name) {
  for (const sql::LakeRef& lake : database.lakes()) {
    const std::shared_ptr<const CatalogState> state = lake->catalog->LatestState();
    if (!state->refs->empty()) {
      return sql::MakeError(
          protocol_state::kObjectInUse,
          StrCat("database \"", name, "\" has the ", state->refs->begin()->second->Label()),
          "Drop its branches and tags first.");
    }
    for (const auto& [pin_name, pin] : *state->pins) {
      if (IsExpired(pin, absl::Now())) continue;
      return sql::MakeError(
          protocol_state::kObjectInUse,
          StrCat("database \"", name, "\" has the pin '", pin_name, "' in schema ", lake->schema),
          "Remove its pins first.");
    }
  }
  return absl::OkStatus();
}

// A replicated schema that is not open may have refs and pins too.
absl::Status CheckAllSchemasOpen(const sql::Database& database, std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<LakeSchema> others,
                         SharedCatalogSet::OtherSchemas(*database.DefaultLake()->catalog));
  if (database.lakes().size() > others.size()) return absl::OkStatus();
  return sql::MakeError(protocol_state::kObjectInUse,
                        StrCat("database \"", name, "\" has a metadata schema that is not open"),
                        "The server's log gives the cause.");
}

bool IsBlankDatabase(const sql::Database& database) {
  return database.lakes().size() == 1 && IsBlankCatalog(*database.DefaultLake()->catalog) &&
         CheckHoldsNothing(database, "").ok();
}

}  // namespace

absl::Status LakeService::CheckServesFolder(std::string_view statement) const {
  return only_ == nullptr ? absl::OkStatus()
                          : sql::RefuseFeature(StrCat(statement, " on a server with --catalog"),
                                               "It has one database. Serve a folder of them "
                                               "with --lakes.");
}

std::vector<std::string> LakeService::NamedLakes() const {
  if (only_ != nullptr) return {};
  std::vector<std::string> names = Lakes();
  // A lake's data files may be in a folder beside it.
  std::erase_if(names, [&](const std::string& name) { return !source_->Contains(name); });
  return names;
}

absl::Status LakeService::CreateLake(const std::string& name) {
  if (!admin::IsLakeName(name) || (IsWorkingName(name) && !options_.store.empty())) {
    return sql::MakeError(protocol_state::kInvalidName,
                          StrCat("\"", name, "\" cannot be the name of a database"),
                          "Lakes are called by letters, digits, '_', '-' and '.', and do not end "
                          "like a working directory, as in '.aside-1' or '.loading'.");
  }
  const std::lock_guard lock(creation_mutex_);
  const absl::Status found = FindDatabase(name, /*makes=*/false).status();
  if (IsNoSuchDatabase(found)) {
    provisional_.erase(name);
    VARVE_ASSIGN_OR_RETURN(const auto made, FindDatabase(name, /*makes=*/true));
    if (IsBlankDatabase(*made)) return absl::OkStatus();
    return sql::MakeError(protocol_state::kDuplicateDatabase,
                          StrCat("database \"", name, "\" already exists"),
                          "The store had a catalog of this name, which is served from now on.");
  }
  VARVE_RETURN_IF_ERROR(found);
  return sql::MakeError(protocol_state::kDuplicateDatabase,
                        StrCat("database \"", name, "\" already exists"));
}

absl::Status LakeService::DropLake(const std::string& name,
                                   absl::FunctionRef<absl::Status()> evict) {
  if (name.find('@') != std::string::npos) {
    return sql::RefuseFeature("DROP DATABASE for a branch or tag",
                              "Use varve.drop_branch or varve.drop_tag.");
  }
  const std::string path = StrCat(options_.lakes, "/", name);
  if (!admin::IsLakeName(name) || !source_->Contains(name)) return NoSuchDatabase(name);
  bool has_evicted = false;
  const auto check = [&](const sql::Database& database) -> absl::Status {
    VARVE_RETURN_IF_ERROR(database.DefaultLake()->catalog->CheckWritable());
    if (shared_ != nullptr) VARVE_RETURN_IF_ERROR(CheckAllSchemasOpen(database, name));
    VARVE_RETURN_IF_ERROR(CheckHoldsNothing(database, name));
    VARVE_RETURN_IF_ERROR(CheckHasOnlyCatalogs(path));
    return has_evicted ? RetireIds(UsersCatalog().get(), name, database) : absl::OkStatus();
  };
  return pool_->Remove(name, check, [&] {
    has_evicted = true;
    return evict();
  });
}

bool LakeService::IsMaintenanceDatabase(std::string_view name) const {
  return only_ == nullptr && (name == "postgres" || name == "template1");
}

absl::StatusOr<std::shared_ptr<sql::Database>> LakeService::VisitDatabase(const std::string& name,
                                                                          bool makes) {
  if (!IsMaintenanceDatabase(name) || !options_.store.empty()) return FindDatabase(name, makes);
  const std::lock_guard lock(creation_mutex_);
  const bool is_new = IsNoSuchDatabase(FindDatabase(name, /*makes=*/false).status());
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<sql::Database> database, FindDatabase(name, makes));
  if (is_new) provisional_.insert(name);
  if (!provisional_.contains(name)) return database;
  std::call_once(sweeper_started_, [this] {
    sweeper_.Start("removing a blank maintenance database", kBetweenSweeps,
                   [this] { return SweepProvisionalLakes(); });
  });
  // A session may be destroyed on any thread and under any lock, so it only passes the news on.
  sql::Database* const visited = database.get();
  return std::shared_ptr<sql::Database>(
      visited, [this, held = std::move(database)](sql::Database* /*visited*/) mutable {
        held.reset();
        sweeper_.Wake();
      });
}

absl::Status LakeService::SweepProvisionalLakes() {
  const std::lock_guard lock(creation_mutex_);
  absl::Status status;
  std::erase_if(provisional_, [&](const std::string& name) {
    if (pool_->IsInUse(name)) return false;
    bool is_blank = false;
    const auto check = [&](const sql::Database& database) {
      is_blank = IsBlankDatabase(database);
      return is_blank ? CheckHasOnlyCatalogs(StrCat(options_.lakes, "/", name))
                      : absl::CancelledError();
    };
    const absl::Status removed = pool_->Remove(name, check, [] { return absl::OkStatus(); });
    if (is_blank) status.Update(removed);
    return true;
  });
  return status;
}

}  // namespace varve
