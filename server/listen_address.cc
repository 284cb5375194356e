#include "server/listen_address.h"

#include <asio/io_context.hpp>
#include <cstdint>
#include <optional>
#include <system_error>

#include "base/strings.h"

namespace varve {
namespace {

using asio::ip::tcp;

std::string AddressText(const tcp::endpoint& endpoint) {
  const std::string host = endpoint.address().to_string();
  return StrCat(endpoint.address().is_v6() ? StrCat("[", host, "]") : host, ":", endpoint.port());
}

}  // namespace

std::optional<HostAndPort> SplitAddress(std::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return HostAndPort{.host = std::string(host), .port = std::string(address.substr(colon + 1))};
}

absl::StatusOr<tcp::endpoint> ParseListenAddress(const std::string& listen) {
  const auto [host, port_text] = SplitAddress(listen).value_or(HostAndPort());
  const std::optional<uint16_t> port = ParseNumber<uint16_t>(port_text);
  if (!port.has_value()) {
    return absl::InvalidArgumentError(
        StrCat("'", listen, "' is no address to listen on; expected HOST:PORT"));
  }
  std::error_code error;
  asio::io_context io;
  tcp::resolver resolver(io);
  const auto found = resolver.resolve(host.empty() || host == "*" ? "0.0.0.0" : host, "0", error);
  if (error || found.empty()) {
    return absl::InvalidArgumentError(StrCat("cannot listen on '", listen, "': ", error.message()));
  }
  return tcp::endpoint(found.begin()->endpoint().address(), *port);
}

absl::StatusOr<std::string> Listen(const tcp::endpoint& endpoint, std::string_view flag,
                                   tcp::acceptor* acceptor) {
  constexpr int kBacklog = 1'024;
  std::error_code error;
  acceptor->open(endpoint.protocol(), error);
  if (!error) acceptor->set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor->bind(endpoint, error);
  if (!error) acceptor->listen(kBacklog, error);
  if (error) {
    return absl::UnavailableError(StrCat("cannot listen on ", AddressText(endpoint), ": ",
                                         error.message(), "; ", flag, " chooses another address"));
  }
  return AddressText(acceptor->local_endpoint());
}

}  // namespace varve
