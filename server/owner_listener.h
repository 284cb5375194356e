// Accepts the commands that were given --catalog of a served directory (admin/served_directory.h).
//
// Thread-safety: any thread. Ownership: outlives the threads that run `io`, but not `io`.
#pragma once

#include <dirent.h>

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "admin/served_directory.h"
#include "server/client_socket.h"
// ClientSocket's header chooses asio without boost.
#include <asio/io_context.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/steady_timer.hpp>

namespace varve {

class OwnerListener {
 public:
  using Handler = std::function<void(ClientSocket::Socket socket, const ucred& peer)>;
  OwnerListener(asio::io_context* io, Handler handler);

  absl::Status Start(const std::string& directory, admin::ServedAs served_as);
  void Close();

 private:
  void Accept();

  asio::io_context& io_;
  const Handler handler_;
  // Keeps the inode, and so the socket's name, from passing to another directory.
  std::unique_ptr<DIR, int (*)(DIR*)> directory_{nullptr, ::closedir};
  asio::local::stream_protocol::acceptor acceptor_;
  asio::steady_timer retry_;
};

}  // namespace varve
