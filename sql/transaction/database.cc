#include "sql/transaction/database.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/lost_commits.h"
#include "refs/ref_catalog_set.h"
#include "sql/locks/lock_table.h"

namespace varve::sql {

absl::StatusOr<std::shared_ptr<Database>> Database::Open(const std::string& path,
                                                         const DatabaseOptions& options) {
  std::error_code error;
  if (options.create_if_missing &&
      (!std::filesystem::exists(path, error) || std::filesystem::is_empty(path, error))) {
    VARVE_RETURN_IF_ERROR(CreateBlankCatalog(path));
  }
  const auto open = [how = options.catalog](const std::string& at) {
    return Catalog::Open(at, how);
  };
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<CatalogSet> catalogs, OpenCatalogSet(path, open));
  return std::make_shared<Database>(std::move(catalogs));
}

Database::Database(std::shared_ptr<CatalogSet> catalogs)
    : locks_(std::make_shared<LockTable>()), catalogs_(std::move(catalogs)) {}

absl::StatusOr<std::shared_ptr<Database>> Database::OpenRef(std::string_view name) const {
  VARVE_RETURN_IF_ERROR(CheckSetHasRef(*catalogs(), name));
  const auto find = [&] {
    const auto found = refs_.find(name);
    return found == refs_.end() ? nullptr : found->second.lock();
  };
  std::unique_lock lock(refs_mutex_);
  if (std::shared_ptr<Database> open = find()) return open;
  lock.unlock();  // opening may take long
  VARVE_ASSIGN_OR_RETURN(auto set, OpenRefCatalogSet(catalogs(), std::string(name)));
  lock.lock();
  if (std::shared_ptr<Database> open = find()) return open;
  std::erase_if(refs_, [](const auto& entry) { return entry.second.expired(); });
  auto ref = std::make_shared<Database>(std::move(set));
  ref->main_ = shared_from_this();
  refs_[std::string(name)] = ref;
  return ref;
}

std::shared_ptr<CatalogSet> Database::catalogs() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return catalogs_;
}

void Database::SetCatalogs(std::shared_ptr<CatalogSet> catalogs) {
  const std::lock_guard<std::mutex> lock(mutex_);
  catalogs_.swap(catalogs);
  LakesNow();  // lets go of the old ones
}

const std::vector<LakeRef>& Database::LakesNow() const {
  CatalogSet::Members members = catalogs_->members();
  if (members == members_) return lakes_;
  std::vector<LakeRef> lakes;
  for (const CatalogSet::Member& member : *members) {
    const auto known = std::find_if(lakes_.begin(), lakes_.end(), [&](const LakeRef& lake) {
      return lake->catalog == member.catalog;
    });
    lakes.push_back(known != lakes_.end()
                        ? *known
                        : std::make_shared<Lake>(Lake{.schema = member.schema.name,
                                                      .number = member.schema.number,
                                                      .catalog = member.catalog}));
  }
  members_ = std::move(members);
  lakes_ = std::move(lakes);
  return lakes_;
}

std::vector<LakeRef> Database::lakes() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return LakesNow();
}

LakeRef Database::FindLake(std::string_view schema) const {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (const LakeRef& lake : LakesNow()) {
    if (lake->schema == schema) return lake;
  }
  return nullptr;
}

absl::StatusOr<LakeRef> Database::CreateLake(std::string_view schema) {
  const std::lock_guard<std::mutex> lock(change_mutex_);
  if (FindLake(schema) != nullptr) {
    return absl::AlreadyExistsError(StrCat("schema \"", schema, "\" already exists"));
  }
  const std::shared_ptr<CatalogSet> set = catalogs();
  const std::vector<LakeRef> there = lakes();
  VARVE_ASSIGN_OR_RETURN(const uint32_t last, set->LastNumberOf(schema));
  for (uint32_t tried = 0; tried < kMaxLakeNumber; ++tried) {
    const LakeSchema name{.number = (last + tried) % kMaxLakeNumber + 1,
                          .name = std::string(schema)};
    const auto has_number = [&](const LakeRef& lake) { return lake->number == name.number; };
    if (std::none_of(there.begin(), there.end(), has_number) && !set->IsClosing(name)) {
      VARVE_RETURN_IF_ERROR(set->Create(name));
      LakeRef made = FindLake(schema);
      if (made != nullptr)
        VARVE_RETURN_IF_ERROR(InheritLoss(DefaultLake()->catalog.get(), made->catalog.get()));
      return made;
    }
  }
  return absl::ResourceExhaustedError(
      StrCat("there are ", there.size(), " schemas already; serve another directory"));
}

absl::Status Database::DropLake(std::string_view schema) {
  const std::lock_guard<std::mutex> lock(change_mutex_);
  const LakeRef lake = FindLake(schema);
  return lake == nullptr ? absl::NotFoundError(StrCat("schema \"", schema, "\" does not exist"))
                         : catalogs()->Drop({.number = lake->number, .name = lake->schema});
}

void Database::SetRetiredIds(std::shared_ptr<const SnapshotCounters> ids) {
  const std::lock_guard lock(mutex_);
  retired_ids_ = std::move(ids);
}

std::shared_ptr<const SnapshotCounters> Database::retired_ids() const {
  const std::lock_guard lock(mutex_);
  return retired_ids_;
}

void Database::SetSessions(std::function<std::vector<SystemSession>()> sessions) {
  const std::lock_guard<std::mutex> lock(mutex_);
  sessions_ = std::move(sessions);
}

std::vector<SystemSession> Database::Sessions() const {
  if (main_ != nullptr) return main_->Sessions();
  std::function<std::vector<SystemSession>()> sessions;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    sessions = sessions_;
  }
  return sessions ? sessions() : std::vector<SystemSession>();
}

std::vector<std::string> NamesOnSearchPath(std::string_view search_path) {
  std::vector<std::string> names;
  while (true) {
    search_path = Trimmed(search_path);
    const SqlToken quoted =
        search_path.starts_with('"') ? SqlLexer(search_path).Next() : SqlToken();
    const size_t comma = search_path.find(',', quoted.end);
    names.push_back(quoted.IsName() ? quoted.text
                                    : std::string(Trimmed(search_path.substr(0, comma))));
    if (comma == std::string_view::npos) return names;
    search_path.remove_prefix(comma + 1);
  }
}

}  // namespace varve::sql
