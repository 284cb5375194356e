// A client's connection: reads, runs what the bytes cause, sends what came of it.
//
//   read ─► ClientProtocol::Advance ─► send ─► read …
//
// Reading and sending wait without a thread, but for a moment after each answer: the next statement
// mostly follows at once, and the thread that waits for it is two switches of threads quicker than
// the next one. Output is sent before more of it is made, so a client that reads slowly holds back
// its own statement, which then waits in memory, and nobody else.
//
// Thread-safety: everything happens on the connection's strand, one after the other; what Client
// declares may be called from any thread. Ownership: keeps itself alive as long as it waits for its
// socket, or for others that commit; registers itself with `clients`, which outlives it, as do the
// others it is given.
#pragma once

#include "server/client_socket.h"
// It chooses asio without boost.
#include <asio/ssl/context.hpp>
#include <asio/ssl/stream.hpp>
#include <asio/steady_timer.hpp>
#include <asio/strand.hpp>
#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "server/client_protocol.h"
#include "server/clients.h"
#include "server/service.h"
#include "server/statement_log.h"
#include "server/threads.h"
#include "server/tls_certificate.h"
#include "sql/transaction/commit_follow_ups.h"

namespace varve {

// What connections of a server share.
struct ConnectionContext {
  Service* service = nullptr;
  Clients* clients = nullptr;
  sql::CommitFollowUps* follow_ups = nullptr;
  // The server no longer writes, and keeps its connections only until a flush has finished.
  const std::atomic<bool>* is_stepping_down = nullptr;
  Threads* threads = nullptr;
  const StatementLog* log = nullptr;
  const TlsCertificate* tls = nullptr;  // null: none is offered
  bool requires_tls = false;            // of clients on other machines
  size_t max_connections = 0;
  size_t max_message = 0;
  std::shared_ptr<MemoryBudget> memory;
};

struct ClientOrigin {
  std::string address;  // empty for the Unix socket
  int32_t port = -1;
  bool is_local = false;
  std::optional<ucred> peer;      // of the Unix socket
  bool lacks_descriptor = false;  // it has one of those that are kept for storage
};

class Connection : public Client,
                   public Reception,
                   public std::enable_shared_from_this<Connection> {
 public:
  using Socket = ClientSocket::Socket;

  // `socket` has a strand of its own as its executor.
  Connection(Socket socket, const ConnectionContext& context);
  ~Connection() override;

  // Registers the connection and begins to read.
  void Start(const ClientOrigin& origin);

  // --- Client ---
  void Deliver(const Notification& notification) override;
  void Cancel(Conversation::CancelReason reason) override;
  void Close(std::string_view state, std::string_view message) override;
  void Abort() override;
  void CloseWhenIdle() override;
  const Activity& activity() const override { return activity_; }
  Timeouts timeouts() const override;
  sql::SystemSession Describe() const override;

  // --- Reception ---
  bool is_follower() const override { return context_.service->is_follower(); }
  bool offers_tls() const override { return context_.tls != nullptr; }
  bool requires_tls() const override { return context_.requires_tls && !origin_.is_local; }
  absl::StatusOr<std::optional<ScramVerifier>> VerifierFor(const LoginRequest& request) override;
  absl::StatusOr<std::unique_ptr<sql::Session>> OpenSession(const LoginRequest& request,
                                                            sql::SessionEvents events) override;
  void Cancel(int32_t process, int32_t key) override;
  void NoteRefusal(const LoginRequest& request, std::string_view cause) override;
  void NoteStart(std::string_view text, absl::Time now) override;
  void NoteStatement(std::string_view text, absl::Duration took,
                     const absl::Status& outcome) override;
  void Tell(const Notification& notification) override;
  void NoteListen() override;
  void SubscribeToSnapshots(const std::string& search_path) override;
  std::optional<absl::StatusOr<std::string>> RunStatement(std::string_view text) override;
  absl::StatusOr<std::unique_ptr<sql::RunningStatement>> StartCommand(
      ProgramCommand command) override;
  bool HasClientGone() override;

 private:
  void Read();
  void HandleRead(const std::error_code& error, size_t size);
  // Waits a moment for a client that was answered. false: it has sent nothing yet.
  bool ReadSoon();
  void Advance();
  // What it waited for may be over.
  void Resume();
  // Sends what there is, does what comes next, and so on until it has to wait.
  void Drive();
  // false: it waits for the client to take the output; Drive is called afterwards.
  bool SendAll();
  void BeginTls();
  void Stop();

  template <typename Work>
  void Post(Work work);

  const ConnectionContext context_;
  ClientSocket socket_;
  std::shared_ptr<asio::ssl::context> tls_context_;
  std::optional<asio::ssl::stream<Socket&>> tls_;
  asio::steady_timer look_again_;
  ClientOrigin origin_;
  LoginRequest login_;  // with the origin, once the client has sent it
  int32_t process_ = 0;
  int32_t key_ = 0;
  Activity activity_;
  const absl::Time started_ = absl::Now();

  InputBuffer in_;
  std::string out_;      // made, not yet being sent
  std::string sending_;  // while is_sending_
  bool is_sending_ = false;
  bool is_reading_ = false;
  bool is_stopped_ = false;
  int prompt_requests_ = 0;  // in a row
  bool ends_when_idle_ = false;
  std::optional<sql::PruningObstacle> unpruned_;  // of the running statement
  // What to do when the output is sent.
  ClientProtocol::Step next_ = ClientProtocol::Step::kNeedsInput;
  std::unique_ptr<SnapshotSubscription> snapshots_;  // null: those of every lake

  // Set once the client is let in, for other threads.
  std::atomic<Conversation*> conversation_ = nullptr;
  std::atomic<bool> has_listened_ = false;  // until then, no notification wakes it
  std::atomic<bool> is_closing_ = false;    // Close() has posted its work
  std::atomic<size_t> posted_ = 0;          // work that waits for the strand
  mutable std::mutex mutex_;                // of what follows
  std::string user_;
  std::string database_;
  std::string application_name_;
  std::string last_statement_;  // it may still be running
  std::optional<absl::Time> statement_started_;

  // Last: its session may still change application_name_ while it is destroyed.
  std::optional<ClientProtocol> protocol_;
};

}  // namespace varve
