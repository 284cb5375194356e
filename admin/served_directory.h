// What a server and the commands on its machine agree on, so that --catalog can reach the server.
//
// A server listens on an abstract Unix socket that is named after the device and inode of its
// directory. No file is involved: the name ends with the process, does not depend on the path, and
// is not part of copies. Anyone can bind or connect to such a name, so each side checks the other's
// peer credentials.
//
// Thread-safety: free functions.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace varve::admin {

// The folder within --lakes whose catalog stores the users.
inline constexpr std::string_view kUsersFolder = ".users";

// A login setting. "off": --lakes does not create a missing lake for this connection.
inline constexpr std::string_view kCreateLakeSetting = "varve.create_lake";

// Whether a folder within --lakes is served as a lake.
bool IsLakeName(std::string_view name);

enum class ServedAs : uint8_t { kCatalog, kLakes };

struct OwnerSocket {
  std::string address;   // sockaddr_un::sun_path, with its leading zero byte
  std::string conninfo;  // the same for libpq
};
// nullopt if the directory does not exist.
std::optional<OwnerSocket> OwnerSocketOf(const std::string& directory, ServedAs served_as);

// The process at the other end of a connected Unix socket.
std::optional<ucred> PeerOf(int socket);

// Whether the user owns the path, is root, or runs this process.
bool HasOwnerRights(uid_t user, const std::string& path);

}  // namespace varve::admin
