// What clients see of two servers that share a store, and change their roles.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

#include <memory>
#include <string>

#include "server/lake_service.h"
#include "server/server.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/server/libpq.h"

namespace varve {
namespace {

class FollowersTest : public ::testing::Test {
 protected:
  struct Served {
    std::unique_ptr<LakeService> service;
    std::unique_ptr<Server> server;
    PqConnection client;
  };

  void SetUp() override {
    CopyNewCatalog(dir_ / "a");
    first_ = Serve("a", /*follows=*/false);
    second_ = Serve("b", /*follows=*/true);
  }
  Served Serve(std::string_view name, bool follows) const {
    Served served;
    served.service =
        LakeService::Open(
            {.catalog = dir_ / name, .store = StrCat("file:", dir_ / "store"), .follows = follows})
            .value();
    served.server = Server::Start(served.service.get(), {.listen = "127.0.0.1:0"}).value();
    served.client = Connect(served.server->port());
    return served;
  }

  // The first value, or the error's code, or nothing.
  static std::string Ask(const Served& served, const std::string& sql) {
    const PqResult result = Execute(served.client, sql);
    return PQntuples(result.get()) > 0 ? Cell(result, 0, 0) : StateOf(result);
  }
  static std::string AddSnapshot(const Served& served, int id, std::string_view time = "now()") {
    return Ask(served,
               StrCat("INSERT INTO ducklake_snapshot VALUES (", id, ", ", time, ", 0, 1, 0)"));
  }
  // The next notification; "closed" if the connection ends before.
  static std::string NextNews(const Served& served) {
    PGconn* const connection = served.client.get();
    do {
      if (const std::unique_ptr<PGnotify, void (*)(void*)> news(PQnotifies(connection), PQfreemem);
          news) {
        return news->extra;
      }
      pollfd socket{.fd = PQsocket(connection), .events = POLLIN};
      ::poll(&socket, 1, 100);
    } while (PQconsumeInput(connection) == 1);
    return "closed";
  }

  TempDir dir_;
  Served first_;
  Served second_;
};

TEST_F(FollowersTest, RefuseWritesUntilTheyArePromoted) {
  for (const char* const writes :
       {"CREATE TABLE t (i int)", "CREATE SCHEMA s", "DELETE FROM ducklake_tag",
        "UPDATE ducklake_tag SET value = ''", "CREATE USER ben PASSWORD 'secret'",
        "SET TRANSACTION READ WRITE", "SET transaction_read_only = off"}) {
    EXPECT_EQ(Ask(second_, writes), "25006") << writes;
  }
  EXPECT_EQ(Ask(second_, "SELECT pg_is_in_recovery()"), "t");
  EXPECT_EQ(Ask(second_, "CALL varve.promote()"), "");
  EXPECT_EQ(AddSnapshot(second_, 1), "");
  EXPECT_STREQ(PQparameterStatus(second_.client.get(), "in_hot_standby"), "off");
  EXPECT_EQ(Ask(second_, "BEGIN; SET transaction_read_only = on; SELECT pg_is_in_recovery()"), "f");
  EXPECT_EQ(AddSnapshot(second_, 2), "25006");
}

TEST_F(FollowersTest, AnOldWriterSendsItsClientsToTheNewOneAndTellsOfItsSnapshots) {
  EXPECT_EQ(Ask(first_, "BEGIN; CREATE TABLE t (i int)"), "");
  EXPECT_EQ(Ask(second_, "CALL varve.promote()"), "");
  EXPECT_EQ(Ask(first_, "COMMIT"), "40001");
  EXPECT_EQ(NextNews(first_), "closed");
  const PqConnection found =
      Connect(0, StrCat("host=127.0.0.1,127.0.0.1 port=", first_.server->port(), ",",
                        second_.server->port(), " target_session_attrs=read-write"));
  EXPECT_EQ(PQport(found.get()), StrCat(second_.server->port()));
  first_.client = Connect(first_.server->port(), "target_session_attrs=standby");
  EXPECT_EQ(Ask(first_, "LISTEN varve_snapshots"), "");
  EXPECT_EQ(Ask(second_, "LISTEN varve_snapshots"), "");
  EXPECT_EQ(AddSnapshot(second_, 1), "");
  EXPECT_EQ(NextNews(second_), "1");
  EXPECT_EQ(NextNews(first_), "1");
}

TEST_F(FollowersTest, SessionsWaitForWhatTheyHaveWrittenElsewhere) {
  EXPECT_EQ(Ask(first_, "CREATE SCHEMA s; CREATE TABLE s.t (i int); INSERT INTO s.t VALUES (7)"),
            "");
  const std::string csn = Ask(first_, "SET search_path = s; SHOW varve.csn");
  EXPECT_EQ(Ask(second_, StrCat("CALL varve.wait_for(csn => ", csn, ", schema => 's')")), "");
  EXPECT_EQ(Ask(second_, "SELECT i FROM s.t"), "7");
  EXPECT_EQ(Ask(second_, "SET search_path = s; SHOW varve.csn"), csn);
  EXPECT_EQ(Ask(first_, "DROP SCHEMA s CASCADE"), "");
  EXPECT_EQ(Ask(second_, "CALL varve.wait_for()"), "");
  EXPECT_EQ(Ask(second_, "SELECT count(*) FROM pg_namespace WHERE nspname = 's'"), "0");
  EXPECT_EQ(Ask(second_, "CALL varve.wait_for(slot => 1)"), "22023");
  EXPECT_EQ(Ask(second_, "CALL varve.wait_for(0, schema => 's')"), "42704");
}

TEST_F(FollowersTest, ADropThatIsRefusedHalfwayThroughATakeoverDropsNothing) {
  EXPECT_EQ(Ask(first_, "CREATE SCHEMA s; CREATE TABLE s.t (i int); INSERT INTO s.t VALUES (7)"),
            "");
  EXPECT_EQ(Ask(first_, "BEGIN; DROP SCHEMA s CASCADE"), "");
  ASSERT_TRUE(SharedCatalog::OpenOnce({.store = StrCat("file:", dir_ / "store"),
                                       .directory = dir_ / "c",
                                       .writes = true,
                                       .uses_signs = false})
                  .ok());
  EXPECT_NE(Ask(first_, "COMMIT"), "");
  EXPECT_EQ(Ask(second_, "CALL varve.wait_for(schema => 's')"), "");
  EXPECT_EQ(Ask(second_, "SELECT i FROM s.t"), "7");
}

TEST_F(FollowersTest, TimesOfSnapshotsDoNotGoBackAfterAWriterWhoseClockWasAhead) {
  EXPECT_EQ(AddSnapshot(first_, 1, "'2200-01-01 00:00:00+00'"), "");
  EXPECT_EQ(Ask(second_, "CALL varve.promote()"), "");
  EXPECT_EQ(AddSnapshot(second_, 2), "");
  EXPECT_EQ(AddSnapshot(second_, 3, "'2001-01-01 00:00:00+00'"), "");
  const std::string time_of = "SELECT snapshot_time FROM ducklake_snapshot WHERE snapshot_id = ";
  EXPECT_EQ(Ask(second_, time_of + "2"), "2200-01-01 00:00:00.000001+00");
  EXPECT_EQ(Ask(second_, time_of + "3"), "2001-01-01 00:00:00+00");
}

TEST_F(FollowersTest, SessionsKnowTheirNumber) {
  EXPECT_EQ(Ask(second_, "SELECT pg_backend_pid()"), StrCat(PQbackendPID(second_.client.get())));
}

}  // namespace
}  // namespace varve
