#include "server/store_move.h"

#include <cassert>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "admin/served_directory.h"
#include "base/status.h"
#include "base/strings.h"
#include "replication/set_aside.h"
#include "replication/shared_catalog.h"
#include "replication/writer_sign.h"
#include "server/lake_source.h"
#include "store/row_store.h"

namespace varve {
namespace {

constexpr std::string_view kMovingObject = ".moving";

absl::Status CheckHasCaughtUp(const std::string& folder) {
  const std::string file = StrCat(folder, "/", kCatchingUpFile);
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("the lakes in ", folder,
             " may lack commits of the old store; make this server its writer, and "
             "wait for the log line 'has taken over all lakes'. If that store is lost, remove ",
             file));
}

// Without them, the lakes would be served without authentication.
absl::Status CheckHasUsers(const std::string& folder) {
  const std::string users = StrCat(folder, "/", admin::kUsersFolder);
  if (!absl::IsNotFound(CheckIsCatalog(users))) return absl::OkStatus();
  for (const std::string& name : FindCatalogsIn(folder)) {
    const std::string log = ReadCopyState(StrCat(folder, "/", name)).value_or(CopyState()).log;
    if (!log.ends_with(StrCat("/", name))) continue;
    const std::string old = StrCat(log.substr(0, log.size() - name.size()), admin::kUsersFolder);
    if (!SharedCatalog::Exists(old).value_or(false)) break;
    return absl::FailedPreconditionError(StrCat(users,
                                                " is missing, so the users would stay behind at ",
                                                old, "; start with that store first"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<bool> BeginMove(const SharedCatalogOptions& options, ObjectStore* store) {
  assert(store != nullptr);
  SharedCatalogOptions users = options;
  StrAppend(&users.store, "/", admin::kUsersFolder);
  const std::string home = HomeOf(options.directory);
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> mover, store->Get(kMovingObject));
  const CopyState own_users =
      ReadCopyState(StrCat(options.directory, "/", admin::kUsersFolder)).value_or(CopyState());
  const bool is_first_upload =
      !mover.has_value() && own_users.slot == 0 && !FindCatalogsIn(options.directory).empty();
  if (!mover.has_value() && (!(options.leaves_log || is_first_upload) || !options.writes))
    return false;
  VARVE_ASSIGN_OR_RETURN(const bool has_list, SharedCatalog::Exists(users));
  if (!has_list && options.leaves_log) {
    VARVE_RETURN_IF_ERROR(CheckHasCaughtUp(options.directory));
    VARVE_RETURN_IF_ERROR(CheckHasUsers(options.directory));
  }
  if (!has_list && (options.leaves_log || is_first_upload)) {
    VARVE_RETURN_IF_ERROR(store->Put(kMovingObject, home));
    return true;
  }
  if (!mover.has_value()) return false;
  // A restarted container has another host name, but its users follow this store.
  if (mover == home || own_users.log == users.store) return true;
  return absl::FailedPreconditionError(
      StrCat("the move of the lakes in ", *mover, " to ", options.store,
             " is incomplete; start that server with --new-log first, if it had that flag, or else "
             "as before. If it is lost, delete ",
             options.store, "/", kMovingObject));
}

absl::Status FinishMove(ObjectStore* store) {
  assert(store != nullptr);
  return store->Delete(kMovingObject);
}

}  // namespace varve
