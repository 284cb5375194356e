#include "admin/served_directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "admin/users.h"
#include "base/strings.h"

namespace varve::admin {

bool IsLakeName(std::string_view name) {
  return !name.empty() && name.size() <= kMaxUserName && name[0] != '.' &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-' ||
                  c == '.';
         });
}

std::optional<OwnerSocket> OwnerSocketOf(const std::string& directory, ServedAs served_as) {
  struct stat status {};
  if (::stat(directory.c_str(), &status) != 0) {
    return std::nullopt;
  }
  const std::string name = StrCat(served_as == ServedAs::kLakes ? "varve/lakes/" : "varve/catalog/",
                                  status.st_dev, "-", status.st_ino);
  // libpq appends "/.s.PGSQL.PORT" to the host.
  return OwnerSocket{.address = StrCat(std::string(1, '\0'), name, "/.s.PGSQL.1"),
                     .conninfo = StrCat("host=@", name, " port=1")};
}

std::optional<ucred> PeerOf(int socket) {
  ucred peer{};
  socklen_t size = sizeof(peer);
  return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? std::optional(peer)
                                                                          : std::nullopt;
}

bool HasOwnerRights(uid_t user, const std::string& path) {
  struct stat status {};
  return user == 0 || user == ::geteuid() ||
         (::stat(path.c_str(), &status) == 0 && status.st_uid == user);
}

}  // namespace varve::admin
