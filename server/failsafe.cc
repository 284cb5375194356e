#include "server/failsafe.h"

#include <asio/connect.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <cassert>
#include <utility>

#include "base/log.h"
#include "base/strings.h"
#include "server/listen_address.h"
#include "server/login.h"
#include "server/message_writer.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenRoleRequests = absl::Seconds(1);
constexpr absl::Duration kBetweenRoleRequestsWithStore = absl::Seconds(5);
constexpr absl::Duration kRoleRequestTimeout = absl::Seconds(3);

enum class PeerRole : uint8_t { kStandby, kWriter, kNotListening, kUnknown };

// Sends kRoleRequest (login.h) to "HOST:PORT".
PeerRole RequestRole(const std::string& address) {
  const std::optional<HostAndPort> peer = SplitAddress(address);
  if (!peer.has_value()) return PeerRole::kUnknown;
  asio::io_context io;
  std::error_code unknown_host;
  const auto endpoints = asio::ip::tcp::resolver(io).resolve(peer->host, peer->port, unknown_host);
  if (unknown_host) return PeerRole::kUnknown;

  asio::ip::tcp::socket socket(io);
  std::string request;
  MessageWriter(&request).Int32(8).Int32(kRoleRequest);  // its length, and the code
  char answer = '\0';
  bool is_refused = false;
  const auto done = [](const std::error_code& /*error*/, size_t /*bytes*/) {};
  asio::async_connect(socket, endpoints,
                      [&](const std::error_code& error, const auto& /*endpoint*/) {
                        is_refused = error == asio::error::connection_refused;
                        if (error) return;
                        asio::async_write(socket, asio::buffer(request), done);
                        asio::async_read(socket, asio::buffer(&answer, 1), done);
                      });
  io.run_for(absl::ToChronoMilliseconds(kRoleRequestTimeout));
  if (answer == kStandbyAnswer) return PeerRole::kStandby;
  if (answer == kWriterAnswer) return PeerRole::kWriter;
  return is_refused ? PeerRole::kNotListening : PeerRole::kUnknown;
}

}  // namespace

std::vector<std::string> Failsafe::running_standbys() const {
  const MutexLock lock(&mutex_);
  return running_;
}

std::optional<std::string> Failsafe::AskStandbys(const std::vector<std::string>& addresses) {
  std::optional<std::string> in_doubt;
  std::vector<std::string> running;
  for (const std::string& address : addresses) {
    const PeerRole role = RequestRole(address);
    if (role == PeerRole::kWriter) known_standbys_.erase(address);  // it has newer commits
    if (role == PeerRole::kStandby) {
      running.push_back(address);
      known_standbys_.insert(address);
    } else if (role == PeerRole::kUnknown || !known_standbys_.contains(address)) {
      in_doubt = in_doubt.value_or(address);
    }
  }
  last_asked_ = SteadyNow();
  const MutexLock lock(&mutex_);
  running_ = std::move(running);
  return in_doubt;
}

void Failsafe::Start(Sources sources) {
  assert(sources.status && sources.is_last_writer && sources.on_stepping_down);
  checks_.Start("asking the standbys", kBetweenRoleRequests, [this, sources = std::move(sources)] {
    Check(sources);
    return absl::OkStatus();
  });
}

void Failsafe::Check(const Sources& sources) {
  const SharedCatalog::Status status = sources.status();
  const bool is_last_writer = sources.is_last_writer();
  if (is_last_writer && status.store_error.ok()) {
    is_in_doubt_ = false;
    if (status.is_writer) is_active_ = false;  // else it is about to resume
    if (SteadyNow() - last_asked_ >= kBetweenRoleRequestsWithStore) AskStandbys(status.standbys);
    return;
  }
  const std::optional<std::string> in_doubt =
      AskStandbys(is_last_writer ? status.standbys : std::vector<std::string>());
  const bool is_active = is_last_writer && !in_doubt.has_value();
  const bool has_new_doubt = !is_in_doubt_.exchange(in_doubt.has_value()) && in_doubt.has_value();
  if (!(is_active_.exchange(is_active) && !is_active) && !has_new_doubt) return;
  if (in_doubt.has_value()) {
    LogWarning(StrCat("the server at ", *in_doubt, " may have taken over; sending clients there"));
  }
  sources.on_stepping_down();
}

}  // namespace varve
