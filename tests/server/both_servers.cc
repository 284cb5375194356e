#include "tests/server/both_servers.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/crypto.h>
#include <cstdlib>

#include "base/status.h"
#include "base/strings.h"
#include "interchange/export.h"
#include "interchange/import.h"
#include "lake/files/ownership.h"

namespace varve {
namespace {

uint16_t FreePort() {
  const int plug = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{.sin_family = AF_INET};
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  EXPECT_EQ(::bind(plug, reinterpret_cast<sockaddr*>(&address), size), 0);
  EXPECT_EQ(::getsockname(plug, reinterpret_cast<sockaddr*>(&address), &size), 0);
  ::close(plug);
  return ntohs(address.sin_port);
}

}  // namespace

BothServers& BothServers::Get() {
  static BothServers servers;
  return servers;
}

BothServers::BothServers() {
  OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, nullptr);  // first, so that it ends last
  if (const absl::Status status = Start(); !status.ok()) {
    error = status.ToString();
  }
}

absl::Status BothServers::Start() {
  postgres_port = FreePort();
  // libpq's own way to say which port is meant when nobody says.
  ::setenv("PGPORT", StrCat(postgres_port).c_str(), 1);
  VARVE_ASSIGN_OR_RETURN(postgres_,
                         PostgresServer::Start({"fsync=off", "listen_addresses=127.0.0.1",
                                                StrCat("port=", postgres_port), "TimeZone=UTC"}));
  VARVE_ASSIGN_OR_RETURN(const std::string conninfo, postgres_->CreateDatabase());
  database = conninfo.substr(conninfo.rfind('=') + 1);
  const std::string path = dir_ / "lake";
  VARVE_RETURN_IF_ERROR(
      ImportCatalog("csv:" VARVE_SOURCE_DIR "/golden/data/ducklake-small", path).status());
  {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<Catalog> catalog, Catalog::Open(path));
    VARVE_RETURN_IF_ERROR(Adopt(catalog.get()).status());
    VARVE_RETURN_IF_ERROR(
        ExportCatalog(catalog->Current(), StrCat("postgres:", conninfo), {.history = true})
            .status());
  }
  VARVE_ASSIGN_OR_RETURN(service_,
                         LakeService::Open({.catalog = path, .database_aliases = {database}}));
  VARVE_ASSIGN_OR_RETURN(server_, Server::Start(service_.get(), {.listen = "127.0.0.1:0"}));
  varve_port = server_->port();
  return absl::OkStatus();
}

}  // namespace varve
