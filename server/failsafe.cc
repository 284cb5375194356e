#include "server/failsafe.h"

#include <algorithm>
#include <asio/connect.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <cassert>
#include <utility>

#include "base/log.h"
#include "base/strings.h"
#include "server/login.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenRoleRequests = absl::Seconds(1);
constexpr absl::Duration kRoleRequestTimeout = absl::Seconds(3);

std::string RoleRequest() {
  std::string request;
  for (const uint32_t word : {uint32_t{8}, static_cast<uint32_t>(kRoleRequest)}) {
    for (const int shift : {24, 16, 8, 0}) request.push_back(static_cast<char>(word >> shift));
  }
  return request;
}

}  // namespace

bool ConfirmsStandbyRole(const std::string& address, absl::Duration timeout) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return false;
  std::string host = address.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  asio::io_context io;
  std::error_code unknown_host;
  const auto endpoints =
      asio::ip::tcp::resolver(io).resolve(host, address.substr(colon + 1), unknown_host);
  if (unknown_host) return false;

  asio::ip::tcp::socket socket(io);
  const std::string request = RoleRequest();
  char answer = '\0';
  const auto done = [](const std::error_code& /*error*/, size_t /*bytes*/) {};
  asio::async_connect(socket, endpoints, [&](const std::error_code& error, const auto& /*peer*/) {
    if (error) return;
    asio::async_write(socket, asio::buffer(request), done);
    asio::async_read(socket, asio::buffer(&answer, 1), done);
  });
  io.run_for(absl::ToChronoMilliseconds(timeout));
  return answer == kStandbyAnswer;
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
    if (status.is_writer) is_active_ = false;  // else it is about to resume
    return;
  }
  const auto in_doubt = std::ranges::find_if(status.standbys, [&](const std::string& address) {
    return is_last_writer && !ConfirmsStandbyRole(address, kRoleRequestTimeout);
  });
  const bool is_active = is_last_writer && in_doubt == status.standbys.end();
  if (!is_active_.exchange(is_active) || is_active) return;
  if (is_last_writer) {
    LogWarning(StrCat("the server at ", *in_doubt, " may have taken over; sending clients there"));
  }
  sources.on_stepping_down();
}

}  // namespace varve
