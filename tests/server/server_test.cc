// The server over sockets, asked by libpq: many clients, slow and broken ones, and its end.

#include "server/server.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "tests/server/fake_service.h"
#include "tests/server/libpq.h"
#include "tests/server/messages.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ServerTest : public ::testing::Test {
 protected:
  void Start(ServerOptions options = {}) {
    options.listen = "127.0.0.1:0";
    absl::StatusOr<std::unique_ptr<Server>> started = Server::Start(&service_, options);
    ASSERT_TRUE(started.ok()) << started.status();
    server_ = *std::move(started);
  }
  uint16_t port() const { return server_->port(); }

  // A socket without a protocol.
  int Plug() const {
    const int plug = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port())};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(plug, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    return plug;
  }
  static void Send(int plug, std::string_view bytes) {
    EXPECT_EQ(::send(plug, bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  // Until the server closes.
  static std::string ReceiveAll(int plug) {
    std::string received;
    char buffer[4096];
    for (ssize_t size = 0; (size = ::recv(plug, buffer, sizeof(buffer), 0)) > 0;) {
      received.append(buffer, static_cast<size_t>(size));
    }
    return received;
  }
  void ExpectOthersAreServed() const {
    EXPECT_EQ(Cell(Execute(Connect(port()), "rows 2"), 1, 1), "row 2");
  }

  // What an idle client is told until the server closes.
  static std::string LastWords(const PqConnection& connection) {
    std::string words;
    PQsetNoticeProcessor(
        connection.get(),
        [](void* all, const char* message) { static_cast<std::string*>(all)->append(message); },
        &words);
    while (PQconsumeInput(connection.get()) == 1 && PQstatus(connection.get()) == CONNECTION_OK) {
      PQisBusy(connection.get());  // looks at what has come
      ::usleep(1000);
    }
    return words;
  }

  FakeService service_;
  std::unique_ptr<Server> server_;
};

TEST_F(ServerTest, AnswersLibpq) {
  Start();
  const PqConnection connection = Connect(port(), "application_name=test");
  EXPECT_STREQ(PQparameterStatus(connection.get(), "server_version"), "15.18");
  const PqResult result = Execute(connection, "rows 3");
  ASSERT_EQ(PQntuples(result.get()), 3);
  EXPECT_EQ(Cell(result, 2, 0), "3");
  EXPECT_EQ(StateOf(Execute(connection, "fail 22012")), "22012");
  const char* const parameters[] = {"5", "five"};
  const PqResult echoed(PQexecParams(connection.get(), "echo int4 text", 2, nullptr, parameters,
                                     nullptr, nullptr, /*resultFormat=*/1));
  ASSERT_EQ(PQgetlength(echoed.get(), 0, 0), 4);
  EXPECT_EQ(PQgetvalue(echoed.get(), 0, 0)[3], 5) << "an int4 in binary";
}

TEST_F(ServerTest, APipelineIsAnsweredInOrderAndRecoversAtSync) {
  Start();
  const PqConnection connection = Connect(port());
  ASSERT_EQ(PQenterPipelineMode(connection.get()), 1);
  const auto send = [&](const char* sql) {
    EXPECT_EQ(PQsendQueryParams(connection.get(), sql, 0, nullptr, nullptr, nullptr, nullptr, 0),
              1);
  };
  send("rows 1");
  send("fail 22012");
  send("rows 1");
  PQpipelineSync(connection.get());
  send("rows 2");
  PQpipelineSync(connection.get());
  std::vector<ExecStatusType> statuses;
  for (int syncs = 0; syncs < 2;) {
    const PqResult result(PQgetResult(connection.get()));
    if (result != nullptr) {
      statuses.push_back(PQresultStatus(result.get()));
      syncs += statuses.back() == PGRES_PIPELINE_SYNC ? 1 : 0;
    }
  }
  EXPECT_THAT(statuses, ElementsAre(PGRES_TUPLES_OK, PGRES_FATAL_ERROR, PGRES_PIPELINE_ABORTED,
                                    PGRES_PIPELINE_SYNC, PGRES_TUPLES_OK, PGRES_PIPELINE_SYNC));
}

TEST_F(ServerTest, CopyGoesBothWays) {
  Start();
  const PqConnection connection = Connect(port());
  ASSERT_EQ(PQresultStatus(Execute(connection, "copy in").get()), PGRES_COPY_IN);
  const std::string piece(100'000, 'x');
  for (int i = 0; i < 50; ++i) {
    ASSERT_EQ(PQputCopyData(connection.get(), piece.data(), static_cast<int>(piece.size())), 1);
  }
  ASSERT_EQ(PQputCopyEnd(connection.get(), nullptr), 1);
  EXPECT_STREQ(PQcmdStatus(PqResult(PQgetResult(connection.get())).get()), "COPY 5000000");
  EXPECT_EQ(PQgetResult(connection.get()), nullptr);
  ASSERT_EQ(PQresultStatus(Execute(connection, "copy out 1000").get()), PGRES_COPY_OUT);
  int rows = 0;
  char* row = nullptr;
  while (PQgetCopyData(connection.get(), &row, 0) > 0) {
    PQfreemem(row);
    ++rows;
  }
  EXPECT_EQ(rows, 1000);
}

TEST_F(ServerTest, AStatementIsStoppedByWhoHasTheKey) {
  Start();
  const PqConnection connection = Connect(port());
  ASSERT_EQ(PQsendQuery(connection.get(), "wait"), 1);
  const std::unique_ptr<PGcancel, void (*)(PGcancel*)> cancel(PQgetCancel(connection.get()),
                                                              PQfreeCancel);
  // The request may come before the statement has begun: then there is nothing to cancel.
  std::thread canceller([&] {
    char error[256];
    while (PQconsumeInput(connection.get()) == 1 && PQisBusy(connection.get()) == 1) {
      EXPECT_EQ(PQcancel(cancel.get(), error, sizeof(error)), 1) << error;
      std::this_thread::yield();
    }
  });
  canceller.join();
  EXPECT_EQ(StateOf(PqResult(PQgetResult(connection.get()))), "57014");
}

TEST_F(ServerTest, AStatementThatTakesTooLongIsStopped) {
  Start({.limits = {.timeouts = {.statement = absl::Milliseconds(50)}}});
  const PqConnection connection = Connect(port());
  const PqResult result = Execute(connection, "wait");
  EXPECT_EQ(StateOf(result), "57014");
  EXPECT_THAT(PQresultErrorMessage(result.get()), HasSubstr("statement timeout"));
}

TEST_F(ServerTest, ATransactionThatStandsIdleTooLongIsEnded) {
  Start({.limits = {.timeouts = {.idle_in_transaction = absl::Milliseconds(50)}}});
  const PqConnection connection = Connect(port());
  Execute(connection, "begin");
  EXPECT_THAT(LastWords(connection), HasSubstr("idle-in-transaction timeout"));
}

TEST_F(ServerTest, ManyStatementsThatWaitLeaveAThreadForTheNext) {
  Start();
  std::vector<PqConnection> waiting;
  for (int i = 0; i < 50; ++i) {
    waiting.push_back(Connect(port()));
    ASSERT_EQ(PQsendQuery(waiting.back().get(), "wait"), 1);
  }
  ExpectOthersAreServed();
}

TEST_F(ServerTest, AClientThatReadsNothingHoldsBackItselfAlone) {
  Start();
  const int plug = Plug();
  Send(plug, StartupMessage("ana", "lake") + QueryMessage("rows 10000000"));
  ExpectOthersAreServed();
  ::close(plug);
  ExpectOthersAreServed();
}

TEST_F(ServerTest, AClientThatDiesWithinACopyIsForgotten) {
  Start();
  const int plug = Plug();
  Send(plug, StartupMessage("ana", "lake") + QueryMessage("begin") + QueryMessage("copy in") +
                 ClientMessage('d', "half a ro").substr(0, 9));
  ::close(plug);
  ExpectOthersAreServed();
  while (server_->connections() > 0) {
    ::usleep(1000);
  }
}

TEST_F(ServerTest, WhoDoesNotLogInIsClosed) {
  Start({.limits = {.login = absl::Milliseconds(50)}});
  const int silent = Plug();
  const int slow = Plug();
  Send(slow, StartupMessage("ana", "lake").substr(0, 10));
  EXPECT_EQ(ReceiveAll(silent), "");
  EXPECT_EQ(ReceiveAll(slow), "");
  ::close(silent);
  ::close(slow);
  ExpectOthersAreServed();
}

TEST_F(ServerTest, TheClientBeyondTheLimitIsToldSo) {
  Start({.max_connections = 2});
  const PqConnection first = Connect(port());
  const PqConnection second = Connect(port());
  const PqConnection third = TryConnect(port());
  EXPECT_THAT(PQerrorMessage(third.get()), HasSubstr("too many clients"));
  EXPECT_EQ(PQntuples(Execute(second, "rows 1").get()), 1);
}

TEST_F(ServerTest, NotificationsReachIdleListeners) {
  Start();
  const PqConnection listener = Connect(port());
  const PqConnection teller = Connect(port());
  Execute(listener, "LISTEN news");
  Execute(teller, "NOTIFY news, 'now'");
  std::unique_ptr<PGnotify, void (*)(void*)> notification(nullptr, PQfreemem);
  while (notification == nullptr && PQconsumeInput(listener.get()) == 1) {
    notification.reset(PQnotifies(listener.get()));
  }
  ASSERT_NE(notification, nullptr);
  EXPECT_STREQ(notification->extra, "now");
  EXPECT_EQ(notification->be_pid, PQbackendPID(teller.get()));
}

TEST_F(ServerTest, NotificationsReachAListenerThatNeverPauses) {
  Start();
  const PqConnection listener = Connect(port());
  Execute(listener, "LISTEN news");
  const std::jthread teller([&] { Execute(Connect(port()), "NOTIFY news, 'now'"); });
  std::unique_ptr<PGnotify, void (*)(void*)> notification(nullptr, PQfreemem);
  while (notification == nullptr) {
    ASSERT_EQ(Cell(Execute(listener, "rows 1"), 0, 0), "1");
    notification.reset(PQnotifies(listener.get()));
  }
  EXPECT_STREQ(notification->extra, "now");
}

TEST_F(ServerTest, DrainingLetsTransactionsEndAndTakesNobodyNew) {
  Start();
  const PqConnection idle = Connect(port());
  const PqConnection working = Connect(port());
  Execute(working, "begin");
  std::thread drain([&] { server_->Drain(absl::InfiniteDuration()); });
  EXPECT_THAT(LastWords(idle), HasSubstr("administrator command"));
  EXPECT_EQ(PQntuples(Execute(working, "rows 1").get()), 1);
  EXPECT_STREQ(PQcmdStatus(Execute(working, "commit").get()), "COMMIT");
  drain.join();
  EXPECT_EQ(PQstatus(TryConnect(port()).get()), CONNECTION_BAD);
}

TEST_F(ServerTest, ThousandsOfConnectionsComeAndGo) {
  Start();
  for (int i = 0; i < 2'000; ++i) {
    const int plug = Plug();
    if (i % 2 == 0) {
      Send(plug, StartupMessage("ana", "lake") + ClientMessage('X'));
      EXPECT_EQ(Told(ReceiveAll(plug)).back(), "Z I");
    }
    ::close(plug);
  }
  EXPECT_EQ(service_.sessions, 1'000);
  ExpectOthersAreServed();
}

TEST_F(ServerTest, RefusesToServeOthersWithoutPasswords) {
  const auto refused = Server::Start(&service_, {.listen = "0.0.0.0:0"});
  EXPECT_THAT(std::string(refused.status().message()), HasSubstr("varve user add"));
  EXPECT_EQ(Server::Start(&service_, {.listen = "nonsense"}).status().code(),
            absl::StatusCode::kInvalidArgument);
  Start();
  EXPECT_EQ(Server::Start(&service_, {.listen = server_->address()}).status().code(),
            absl::StatusCode::kUnavailable);
}

}  // namespace
}  // namespace varve
