// Finds the server that has the directory of --catalog open (admin/served_directory.h).
//
// Thread-safety: a free function.
#pragma once

#include <optional>
#include <string>

namespace varve {

struct DirectoryServer {
  std::string conninfo;       // for libpq; names the lake, and overrides the PG* variables
  std::string schema;         // the METADATA_SCHEMA whose catalog the directory is, or "public"
  bool stores_users = false;  // the server's users are in this catalog
};

// nullopt if no server on this machine serves the catalog at this path.
std::optional<DirectoryServer> FindDirectoryServer(const std::string& catalog);

}  // namespace varve
