// A server on a new lake, for tests that follow rows through several clients.
//
// Thread-safety: that of Server; a connection belongs to one thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/strings.h"
#include "server/lake_service.h"
#include "server/server.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/server/libpq.h"

namespace varve {

struct RowSafetyServer {
  explicit RowSafetyServer(const LakeServiceOptions& options) {
    if (!options.follows) {
      CopyNewCatalog(options.catalog);
    }
    service = LakeService::Open(options).value();
    server = Server::Start(service.get(), {.listen = "127.0.0.1:0"}).value();
  }

  PqConnection NewClient() const { return Connect(server->port()); }
  std::shared_ptr<Catalog> catalog() const { return service->OpenCatalogs().begin()->second; }

  std::unique_ptr<LakeService> service;
  std::unique_ptr<Server> server;
};

// The values of the last result between blanks, or the SQLSTATE, or "disconnected".
inline std::string OutcomeOf(const PqConnection& client, const std::string& sql) {
  const PqResult result = Execute(client, sql);
  if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR) {
    return PQstatus(client.get()) == CONNECTION_OK ? StateOf(result) : "disconnected";
  }
  std::vector<std::string> values;
  for (int row = 0; row < PQntuples(result.get()); ++row) {
    for (int column = 0; column < PQnfields(result.get()); ++column) {
      values.push_back(Cell(result, row, column));
    }
  }
  return StrJoin(values, " ");
}

// The statements with which a DuckLake client adds a snapshot.
inline std::string NewSnapshotSql(int id, const std::string& changes) {
  return StrCat("INSERT INTO ducklake_snapshot VALUES (", id, ", now(), 1, 2, 0);",
                "INSERT INTO ducklake_snapshot_changes VALUES (", id, ", '", changes, "');");
}

}  // namespace varve
