// Waiting for a client outside the reactor.

#include "server/client_socket.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <asio/io_context.hpp>
#include <chrono>
#include <optional>
#include <thread>

namespace varve {
namespace {

constexpr std::chrono::hours kForever(24);

int LowestFreeDescriptor() {
  const int free = ::dup(STDERR_FILENO);
  ::close(free);
  return free;
}

class ClientSocketTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::array<int, 2> ends{};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    socket_.emplace(ClientSocket::Socket(io_, asio::generic::stream_protocol(AF_UNIX, 0), ends[0]));
    client_ = ends[1];
  }
  void TearDown() override { ::close(client_); }

  asio::io_context io_;
  std::optional<ClientSocket> socket_;
  int client_ = -1;
};

TEST_F(ClientSocketTest, AnotherThreadInterruptsTheWait) {
  ASSERT_TRUE(socket_->TakeOut());
  const std::jthread other([&] { socket_->Interrupt(); });
  EXPECT_FALSE(socket_->AwaitInput(kForever));
}

TEST_F(ClientSocketTest, AnInterruptGoesBeforeInputUntilTheSocketIsWatched) {
  ASSERT_EQ(::write(client_, "x", 1), 1);
  ASSERT_TRUE(socket_->TakeOut());
  EXPECT_TRUE(socket_->AwaitInput(kForever));
  socket_->Interrupt();
  EXPECT_FALSE(socket_->AwaitInput(kForever));
  socket_->watched();
  ASSERT_TRUE(socket_->TakeOut());
  EXPECT_TRUE(socket_->AwaitInput(kForever));
}

TEST_F(ClientSocketTest, AWatchedSocketHasNoSecondDescriptor) {
  const int before = LowestFreeDescriptor();
  ASSERT_TRUE(socket_->TakeOut());
  socket_->watched();
  EXPECT_EQ(LowestFreeDescriptor(), before);
}

TEST_F(ClientSocketTest, AWaitTakesNoReservedDescriptor) {
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const int free = LowestFreeDescriptor();
  const rlimit tight{.rlim_cur = static_cast<rlim_t>(free) + 2, .rlim_max = usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &tight), 0);
  const bool is_out = socket_->TakeOut();
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  EXPECT_FALSE(is_out);
  EXPECT_EQ(LowestFreeDescriptor(), free);
}

TEST_F(ClientSocketTest, AClosedSocketStaysClosed) {
  socket_->Close();
  EXPECT_FALSE(socket_->TakeOut());
  EXPECT_FALSE(socket_->watched().is_open());
}

}  // namespace
}  // namespace varve
