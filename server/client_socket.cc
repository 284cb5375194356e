#include "server/client_socket.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>

namespace varve {
namespace {

constexpr int kMostUnreadPieces = 16;

asio::generic::stream_protocol ProtocolOf(const ClientSocket::Socket& socket) {
  std::error_code error;
  const auto local = socket.local_endpoint(error);
  return error ? asio::ip::tcp::v4() : local.protocol();
}

}  // namespace

ClientSocket::ClientSocket(Socket socket)
    : socket_(std::move(socket)), file_(socket_.native_handle()), protocol_(ProtocolOf(socket_)) {
  std::error_code error;  // of one that is gone before it was served; reading meets it again
  socket_.non_blocking(true, error);
  socket_.set_option(asio::ip::tcp::no_delay(true), error);
  socket_.set_option(asio::socket_base::keep_alive(true), error);
}

ClientSocket::~ClientSocket() {
  watched();  // which closes it
}

ClientSocket::Socket& ClientSocket::watched() {
  if (std::exchange(is_out_, false)) {
    std::error_code error;
    socket_.assign(protocol_, file_, error);
    socket_.non_blocking(true, error);
  }
  return socket_;
}

void ClientSocket::TakeOut() {
  std::error_code error;
  if (!is_out_ && socket_.is_open()) {
    socket_.release(error);
    is_out_ = !error;
  }
}

size_t ClientSocket::ReadSome(std::span<char> room) const {
  return static_cast<size_t>(
      std::max<ssize_t>(::recv(file_, room.data(), room.size(), MSG_DONTWAIT), 0));
}

size_t ClientSocket::WriteSome(std::string_view bytes) const {
  return static_cast<size_t>(
      std::max<ssize_t>(::send(file_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL), 0));
}

bool ClientSocket::HasInput(int milliseconds) const {
  pollfd ready{.fd = file_, .events = POLLIN};
  return ::poll(&ready, 1, milliseconds) == 1;
}

bool ClientSocket::HasClientGone() const {
  pollfd socket{.fd = file_, .events = POLLRDHUP};
  return ::poll(&socket, 1, 0) == 1;
}

void ClientSocket::Close() {
  // What is left unread would have the system reset the connection, and the client lose our last
  // words.
  std::error_code error;
  watched().shutdown(Socket::shutdown_send, error);
  std::array<char, 4096> unread;
  for (int i = 0; i < kMostUnreadPieces && !error && ReadSome(unread) > 0; ++i) {
  }
  socket_.close(error);
}

}  // namespace varve
