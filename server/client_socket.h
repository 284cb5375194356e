// A client's socket: asynchronous where it waits for the client, and direct while one thread talks
// with it.
//
// As long as the reactor watches a socket, each message of the client wakes a thread there, also
// when another one has read it already. For a client that asks one short question after the other
// that costs more than the answers. So the thread that talks with it takes the socket out of the
// reactor, and puts it back before it leaves.
//
// Thread-safety: one thread at a time, except for Interrupt. Ownership: owns the socket.
#pragma once

#ifndef ASIO_STANDALONE
#define ASIO_STANDALONE
#endif

#include <asio/generic/stream_protocol.hpp>
#include <asio/ip/tcp.hpp>
#include <chrono>
#include <span>
#include <string_view>

#include "base/mutex.h"

namespace varve {

// The system gives out the lowest free descriptor. Clients keep none from this one on, so that
// storage, replication and HTTP can always open theirs.
int FirstReservedDescriptor();

class ClientSocket {
 public:
  using Socket = asio::generic::stream_protocol::socket;  // TCP or Unix

  explicit ClientSocket(Socket socket);
  ~ClientSocket();
  ClientSocket(const ClientSocket&) = delete;
  ClientSocket& operator=(const ClientSocket&) = delete;

  Socket::executor_type executor() { return socket_.get_executor(); }

  // In the reactor, for everything asynchronous.
  Socket& watched();
  // Takes it out of the reactor. false: it is closed, or descriptors are short. Requires: nothing
  // asynchronous is under way.
  bool TakeOut();

  // Reads or writes what goes at once, and returns how much that was. 0: nothing, or the client has
  // gone, which the next asynchronous operation finds out.
  size_t ReadSome(std::span<char> room) const;
  size_t WriteSome(std::string_view bytes) const;
  // Whether there is something to read within this time. Requires: it is taken out.
  bool AwaitInput(std::chrono::milliseconds time) const;
  // Makes AwaitInput return at once, until the socket is watched again.
  void Interrupt() const;
  bool HasClientGone() const;

  // Ends the connection, so that the client gets what was written last.
  void Close();

 private:
  Socket socket_;
  const int file_;
  const Socket::protocol_type protocol_;
  mutable Mutex mutex_;
  int interrupt_ ABSL_GUARDED_BY(mutex_) = -1;  // an eventfd, while the socket is taken out
};

}  // namespace varve
