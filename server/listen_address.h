// TCP listeners by the addresses that flags give.
//
// Thread-safety: free functions.
#pragma once

#include <asio/ip/tcp.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve {

// As --listen: only the owner of the directory is served (owner_listener.h).
inline constexpr std::string_view kNoListenAddress = "none";

struct HostAndPort {
  std::string host;  // an IPv6 address without its brackets
  std::string port;
};
// Of "HOST:PORT"; nullopt without a colon.
std::optional<HostAndPort> SplitAddress(std::string_view address);

// Of "HOST:PORT". Errors: InvalidArgument.
absl::StatusOr<asio::ip::tcp::endpoint> ParseListenAddress(const std::string& listen);

// Opens the acceptor, and returns its "HOST:PORT". Errors: Unavailable, which names the flag.
absl::StatusOr<std::string> Listen(const asio::ip::tcp::endpoint& endpoint, std::string_view flag,
                                   asio::ip::tcp::acceptor* acceptor);

}  // namespace varve
