// A server that speaks PostgreSQL's protocol: it listens, and gives each client a connection.
//
// Design: sockets are asynchronous (asio). A statement runs on the thread that read it, and there
// is always a thread left for the next one (threads.h), so a long query holds nobody back. Who
// waits for others that commit (sql::Wait), does not read, or sends half a message, costs memory
// that is bounded, and no thread (connection.h). What is not known yet, before the login, gets 10
// kB and a short time.
//
//   Server ─► Connection ─► ClientProtocol ─► Login, Conversation ─► sql::Session
//   (accepts)  (socket, TLS)  (no sockets from here on)
//
// Thread-safety: any thread. Ownership: owns its threads and connections; the service outlives it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/clients.h"
#include "server/service.h"
#include "server/tls_certificate.h"

namespace varve {

struct ServerOptions {
  // "host:port"; port 0 takes any that is free.
  std::string listen = "127.0.0.1:5477";
  size_t max_connections = 1'000;
  size_t max_message = size_t{256} << 20;   // bytes of one statement
  size_t message_memory = size_t{1} << 30;  // bytes of all statements above 1 MB at a time
  Clients::Limits limits;
  absl::Duration slow_statement;  // statements from this time on are logged; zero: none
  // PEM files. With them TLS is offered, and asked of clients on other machines.
  std::string certificate;
  std::string private_key;
  std::shared_ptr<TlsCertificate> tls = nullptr;  // in their place, if it is loaded already
};

class Server {
 public:
  // Serves when it returns. Errors: InvalidArgument (the address, the certificate),
  // FailedPrecondition (an address others can reach, and no users), Unavailable (it is in use),
  // ResourceExhausted (no thread can be started).
  static absl::StatusOr<std::unique_ptr<Server>> Start(Service* service,
                                                       const ServerOptions& options);
  // Closes all connections at once; what was not committed is lost.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  uint16_t port() const;
  // As clients reach it: "127.0.0.1:5477".
  const std::string& address() const;
  size_t connections() const;
  // Null without TLS.
  TlsCertificate* certificate() const;
  void SetSlowStatement(absl::Duration slow);

  // Serves on until the open transactions and their follow-up queries
  // (sql/transaction/commit_follow_ups.h) have ended. Then takes no more clients, and closes each
  // one when it is in no transaction. Waits at most this long, or twice as long for a committed
  // flush. Call once.
  void Drain(absl::Duration patience);
  bool takes_clients() const;

 private:
  struct State;
  explicit Server(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace varve
