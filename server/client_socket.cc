#include "server/client_socket.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cassert>
#include <climits>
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

int FirstReservedDescriptor() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  const int limit = static_cast<int>(std::min<rlim_t>(files.rlim_cur, INT_MAX));
  return limit - std::min(limit / 2, std::max(limit / 4, 64));
}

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
  const MutexLock lock(&mutex_);
  if (interrupt_ >= 0) {
    ::close(std::exchange(interrupt_, -1));
    std::error_code error;
    socket_.assign(protocol_, file_, error);
    socket_.non_blocking(true, error);
  }
  return socket_;
}

bool ClientSocket::TakeOut() {
  const MutexLock lock(&mutex_);
  if (interrupt_ >= 0) return true;
  const int event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (event < 0) return false;
  std::error_code error;
  const bool may_keep = event < FirstReservedDescriptor();
  if (may_keep) socket_.release(error);
  if (!may_keep || error) {
    ::close(event);
    return false;
  }
  interrupt_ = event;
  return true;
}

size_t ClientSocket::ReadSome(std::span<char> room) const {
  return static_cast<size_t>(
      std::max<ssize_t>(::recv(file_, room.data(), room.size(), MSG_DONTWAIT), 0));
}

size_t ClientSocket::WriteSome(std::string_view bytes) const {
  return static_cast<size_t>(
      std::max<ssize_t>(::send(file_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL), 0));
}

bool ClientSocket::AwaitInput(std::chrono::milliseconds time) const {
  std::array<pollfd, 2> ready = {{{.fd = file_, .events = POLLIN}, {.events = POLLIN}}};
  {
    const MutexLock lock(&mutex_);
    assert(interrupt_ >= 0);
    ready.back().fd = interrupt_;
  }
  return ::poll(ready.data(), ready.size(), static_cast<int>(time.count())) > 0 &&
         ready.back().revents == 0;
}

void ClientSocket::Interrupt() const {
  const MutexLock lock(&mutex_);
  if (interrupt_ >= 0) ::eventfd_write(interrupt_, 1);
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
