// Clients that wait for others to commit: they hold no thread, and everything else goes on.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <iterator>
#include <thread>
#include <vector>

#include "server/lake_service.h"
#include "server/server.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/server/libpq.h"

namespace varve {
namespace {

constexpr size_t kWaiting = 40;

// DuckLake's clients write the number of the snapshot themselves.
std::string InsertSnapshot(int64_t snapshot) {
  return StrCat("INSERT INTO ducklake_snapshot VALUES (", snapshot, ", now(), 0, 1, 0)");
}

size_t CountThreads() {
  return static_cast<size_t>(std::distance(std::filesystem::directory_iterator("/proc/self/task"),
                                           std::filesystem::directory_iterator()));
}

class CommitWaitTest : public ::testing::Test {
 protected:
  void SetUp() override {
    CopyNewCatalog(dir_ / "lake");
    absl::StatusOr<std::unique_ptr<LakeService>> service =
        LakeService::Open({.catalog = dir_ / "lake"});
    ASSERT_TRUE(service.ok()) << service.status();
    service_ = *std::move(service);
    absl::StatusOr<std::unique_ptr<Server>> server =
        Server::Start(service_.get(), {.listen = "127.0.0.1:0"});
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
    holder_ = Connect(server_->port());
  }
  void TearDown() override { server_.reset(); }

  void TakeTurn() {
    Execute(holder_, "BEGIN");
    EXPECT_EQ(StateOf(Execute(holder_, InsertSnapshot(1))), "");
  }
  void WaitUntilTurnIsWanted() {
    const std::shared_ptr<sql::Database> database =
        service_->Admit({.database = "lake"}).value().database;
    while (!database->FindLake(kPublicSchema)->turn->IsWanted()) {
      std::this_thread::yield();
    }
  }
  // Clients whose statement waits for the turn; the first of them is the first in line.
  std::vector<PqConnection> Wait(size_t count) {
    std::vector<PqConnection> clients;
    for (size_t i = 0; i < count; ++i) {
      clients.push_back(Connect(server_->port()));
      EXPECT_EQ(PQsendQuery(clients.back().get(), InsertSnapshot(1).c_str()), 1);
      if (i == 0) {
        WaitUntilTurnIsWanted();
      }
    }
    const PqConnection reader = Connect(server_->port());
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    EXPECT_EQ(Cell(Execute(reader, "SELECT max(snapshot_id) FROM ducklake_snapshot"), 0, 0), "0");
    for (const PqConnection& client : clients) {
      PQconsumeInput(client.get());
      EXPECT_EQ(PQisBusy(client.get()), 1);
    }
    return clients;
  }
  static std::string Answer(const PqConnection& client) {
    std::string state;
    while (const PqResult result = PqResult(PQgetResult(client.get()))) {
      state = StateOf(result);
    }
    return state;
  }

  TempDir dir_;
  std::unique_ptr<LakeService> service_;
  std::unique_ptr<Server> server_;
  PqConnection holder_;
};

TEST_F(CommitWaitTest, ManyWaitWithoutThreads) {
  TakeTurn();
  const size_t threads = CountThreads();
  const std::vector<PqConnection> clients = Wait(kWaiting);
  EXPECT_LT(CountThreads(), threads + kWaiting / 4);
  Execute(holder_, "ROLLBACK");
  size_t committed = 0;
  for (const PqConnection& client : clients) {
    const std::string state = Answer(client);
    EXPECT_TRUE(state.empty() || state == "23505") << state;
    committed += state.empty() ? 1 : 0;
  }
  EXPECT_EQ(committed, 1U) << "there is one snapshot 1";
}

TEST_F(CommitWaitTest, WhoHasLostARaceReadsWithTheTurnOnANewConnectionToo) {
  const std::string newest = "SELECT max(snapshot_id) FROM ducklake_snapshot";
  EXPECT_EQ(StateOf(Execute(Connect(server_->port()), InsertSnapshot(0))), "23505");
  const std::shared_ptr<sql::Database> database =
      service_->Admit({.database = "lake"}).value().database;
  while (database->lost_races().Of("ana@127.0.0.1").reading_turn() == absl::ZeroDuration()) {
    std::this_thread::yield();
  }
  const PqConnection again = Connect(server_->port());
  const PqConnection other = Connect(server_->port(), "user=ben");
  TakeTurn();
  EXPECT_EQ(Cell(Execute(other, newest), 0, 0), "0");
  ASSERT_EQ(PQsendQuery(again.get(), newest.c_str()), 1);
  WaitUntilTurnIsWanted();
  Execute(holder_, "COMMIT");
  EXPECT_EQ(Cell(PqResult(PQgetResult(again.get())), 0, 0), "1");
}

TEST_F(CommitWaitTest, WhoseNumberIsTakenHearsThatWithoutTheTurn) {
  const PqConnection late = Connect(server_->port());
  Execute(late, "BEGIN ISOLATION LEVEL REPEATABLE READ");
  Execute(late, "SELECT max(snapshot_id) FROM ducklake_snapshot");
  EXPECT_EQ(StateOf(Execute(holder_, InsertSnapshot(1))), "");
  const std::shared_ptr<sql::Database> database =
      service_->Admit({.database = "lake"}).value().database;
  const sql::CommitTurn::Token turn =
      database->FindLake(kPublicSchema)->turn->Take(absl::Hours(1), nullptr);
  Execute(late, "SET statement_timeout = '1min'");
  EXPECT_EQ(StateOf(Execute(late, InsertSnapshot(1))), "23505");
}

TEST_F(CommitWaitTest, WhoWaitsCanBeCancelledAndHasItsTimeout) {
  TakeTurn();
  const std::vector<PqConnection> clients = Wait(2);
  const std::unique_ptr<PGcancel, decltype(&PQfreeCancel)> cancel(PQgetCancel(clients[0].get()),
                                                                  PQfreeCancel);
  char error[256];
  EXPECT_EQ(PQcancel(cancel.get(), error, sizeof(error)), 1) << error;
  EXPECT_EQ(Answer(clients[0]), "57014");
  const PqConnection impatient = Connect(server_->port());
  Execute(impatient, "SET statement_timeout = '50ms'");
  EXPECT_EQ(StateOf(Execute(impatient, InsertSnapshot(1))), "57014");
  Execute(holder_, "COMMIT");
  EXPECT_EQ(Answer(clients[1]), "23505");
}

TEST_F(CommitWaitTest, WhoGoesAwayStandsInNobodysWay) {
  TakeTurn();
  std::vector<PqConnection> clients = Wait(3);
  clients[0].reset();
  clients[1].reset();
  Execute(holder_, "ROLLBACK");
  EXPECT_THAT(Answer(clients[2]), ::testing::AnyOf("", "23505"));
  EXPECT_EQ(Cell(Execute(holder_, "SELECT max(snapshot_id) FROM ducklake_snapshot"), 0, 0), "1");
}

TEST_F(CommitWaitTest, WhoHasTheTurnForTooLongLosesIt) {
  TakeTurn();
  const std::vector<PqConnection> clients = Wait(2);
  EXPECT_EQ(Answer(clients[0]), "") << "the holder does nothing";
  EXPECT_EQ(Answer(clients[1]), "23505");
  EXPECT_EQ(StateOf(Execute(holder_, "COMMIT")), "23505");
}

TEST_F(CommitWaitTest, AServerEndsThoughClientsWait) {
  TakeTurn();
  const std::vector<PqConnection> clients = Wait(5);
  server_.reset();
  for (const PqConnection& client : clients) {
    Answer(client);
    Execute(client, "SELECT 1");  // a client that still got an answer notices only now
    EXPECT_EQ(PQstatus(client.get()), CONNECTION_BAD);
  }
}

}  // namespace
}  // namespace varve
