#include "tools/directory_server.h"

#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>

#include "admin/served_directory.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/catalog_set.h"
#include "store/catalog_lock.h"
#include "store/row_store.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

std::optional<ucred> ListenerAt(const std::string& name) {
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) {
    return std::nullopt;
  }
  sockaddr_un address{.sun_family = AF_UNIX};
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) +
                                           name.copy(address.sun_path, sizeof(address.sun_path)));
  const bool is_connected = ::connect(socket, reinterpret_cast<sockaddr*>(&address), size) == 0;
  const std::optional<ucred> listener = is_connected ? admin::PeerOf(socket) : std::nullopt;
  ::close(socket);
  return listener;
}

std::optional<DirectoryServer> ServerListeningFor(const std::filesystem::path& directory,
                                                  admin::ServedAs served_as,
                                                  const std::string& lake) {
  const bool is_single = served_as == admin::ServedAs::kCatalog;
  const std::optional<admin::OwnerSocket> socket = admin::OwnerSocketOf(directory, served_as);
  const std::optional<ucred> listener =
      socket.has_value() ? ListenerAt(socket->address) : std::nullopt;
  // Anyone can bind the name. A real server can write the lock file of the catalog with its users.
  const std::filesystem::path users = is_single ? directory : directory / admin::kUsersFolder;
  if (!listener.has_value() ||
      !admin::HasOwnerRights(listener->uid, users / CatalogLock::kFileName)) {
    return std::nullopt;
  }
  return DirectoryServer{
      .conninfo = StrCat(
          socket->conninfo, " dbname=", QuoteConninfoValue(lake),
          " requirepeer=", QuoteConninfoValue(UnixUserName(listener->uid)),
          " user=varve password=none hostaddr='' options='' sslmode=disable gssencmode=disable "
          "channel_binding=disable target_session_attrs=any connect_timeout=30"),
      .schema = std::string(kPublicSchema),
      .stores_users = is_single || lake == admin::kUsersFolder};
}

// The server of --catalog=DIRECTORY, or of --lakes of its parent.
std::optional<DirectoryServer> ServerOfDatabase(const std::filesystem::path& directory) {
  if (auto server = ServerListeningFor(directory, admin::ServedAs::kCatalog, "lake")) {
    return server;
  }
  const std::string name = directory.filename();
  return admin::IsLakeName(name) || name == admin::kUsersFolder
             ? ServerListeningFor(directory.parent_path(), admin::ServedAs::kLakes, name)
             : std::nullopt;
}

std::optional<DirectoryServer> ServerOfCatalog(const std::filesystem::path& directory) {
  std::optional<DirectoryServer> server = ServerOfDatabase(directory);
  const std::optional<LakeSchema> schema = LakeSchema::OfFolder(directory.filename().string());
  if (server.has_value() || !schema.has_value() ||
      directory.parent_path().filename() != kSchemasDirectory) {
    return server;
  }
  server = ServerOfDatabase(directory.parent_path().parent_path());
  if (server.has_value()) {
    server->schema = schema->name;
    server->stores_users = false;
  }
  return server;
}

}  // namespace

std::optional<DirectoryServer> FindDirectoryServer(const std::string& catalog) {
  if (!CheckIsCatalog(catalog).ok()) {
    return std::nullopt;
  }
  // The path may be a link to a lake within --lakes, or such a lake may be a link itself.
  std::error_code error;
  if (auto server = ServerOfCatalog(std::filesystem::canonical(catalog, error))) {
    return server;
  }
  const std::filesystem::path given = std::filesystem::absolute(catalog, error);
  return ServerOfCatalog(given.has_filename() ? given : given.parent_path());
}

}  // namespace varve
