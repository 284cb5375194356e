#include "server/owner_listener.h"

#include <asio/post.hpp>
#include <asio/strand.hpp>
#include <chrono>
#include <system_error>
#include <utility>

#include "base/strings.h"

namespace varve {

OwnerListener::OwnerListener(asio::io_context* io, Handler handler)
    : io_(*io),
      handler_(std::move(handler)),
      acceptor_(asio::make_strand(*io)),
      retry_(acceptor_.get_executor()) {}

absl::Status OwnerListener::Start(const std::string& directory, admin::ServedAs served_as) {
  directory_.reset(::opendir(directory.c_str()));
  const std::optional<admin::OwnerSocket> socket = admin::OwnerSocketOf(directory, served_as);
  std::error_code error = std::make_error_code(std::errc::no_such_file_or_directory);
  if (socket.has_value() && !acceptor_.open({}, error) && !acceptor_.bind(socket->address, error) &&
      !acceptor_.listen(asio::socket_base::max_listen_connections, error)) {
    Accept();
    return absl::OkStatus();
  }
  return absl::UnavailableError(
      StrCat("cannot listen for local commands on ", directory, ": ", error.message()));
}

void OwnerListener::Close() {
  asio::post(acceptor_.get_executor(), [this] {
    std::error_code ignored;
    acceptor_.close(ignored);
  });
}

void OwnerListener::Accept() {
  const auto accepted = [this](const std::error_code& error,
                               asio::local::stream_protocol::socket socket) {
    if (!acceptor_.is_open()) {
      return;
    }
    if (error) {  // out of file descriptors, usually
      retry_.expires_after(std::chrono::milliseconds(100));
      retry_.async_wait([this](const std::error_code& /*error*/) { Accept(); });
      return;
    }
    if (const std::optional<ucred> peer = admin::PeerOf(socket.native_handle())) {
      handler_(std::move(socket), *peer);
    }
    Accept();
  };
  acceptor_.async_accept(asio::make_strand(io_), accepted);
}

}  // namespace varve
