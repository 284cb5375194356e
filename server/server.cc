#include "server/server.h"

#include "base/log.h"
#include "server/connection.h"
// Connection's header chooses asio without boost.
#include <rocksdb/perf_level.h>
#include <algorithm>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <chrono>
#include <utility>

#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "server/listen_address.h"
#include "server/owner_listener.h"
#include "server/replies.h"

namespace varve {
namespace {

using asio::ip::tcp;

constexpr size_t kFewestThreads = 4;
constexpr auto kBetweenTicks = std::chrono::milliseconds(100);
// Clients above the most connections that are heard before they are refused.
constexpr size_t kHeard = 200;
// The same for clients that have got a reserved descriptor.
constexpr int kHeardOnReserve = 8;

template <typename Condition>
void SleepWhile(const Condition& condition, absl::Time deadline) {
  constexpr absl::Duration kPause = absl::Milliseconds(20);
  while (condition() && SteadyNow() < deadline) {
    absl::SleepFor(kPause);
  }
}

}  // namespace

struct Server::State {
  State(Service* served, const ServerOptions& given)
      : service(served),
        options(given),
        clients(given.limits),
        log(given.slow_statement),
        guard(asio::make_work_guard(io)),
        acceptor(asio::make_strand(io)),
        owners(&io,
               [this](Connection::Socket socket, const ucred& peer) {
                 Take(std::move(socket), {.is_local = true, .peer = peer});
               }),
        retry(io),
        ticker(io) {}

  absl::Status Listen();
  void Accept();
  void Tick();
  void Take(tcp::socket socket);
  void Take(Connection::Socket socket, ClientOrigin origin);
  bool HasUnfinishedFlush() const { return follow_ups.HasUnfinishedFlush(clients.size() > 0); }
  void CloseConnectionsWhenIdle() const {
    clients.ForEach([](Client& client) { client.CloseWhenIdle(); });
  }
  void ContinueStepDown() {
    if (is_stepping_down && !HasUnfinishedFlush() && is_stepping_down.exchange(false)) {
      CloseConnectionsWhenIdle();
    }
  }

  std::atomic<bool> takes_clients = true;
  Service* const service;
  const ServerOptions options;
  Clients clients;
  sql::CommitFollowUps follow_ups;
  std::atomic<bool> is_stepping_down = false;
  StatementLog log;
  std::shared_ptr<TlsCertificate> tls = options.tls;
  ConnectionContext context;
  asio::io_context io;  // its end is that of the connections, which need what stands above
  asio::executor_work_guard<asio::io_context::executor_type> guard;
  tcp::acceptor acceptor;
  OwnerListener owners;
  asio::steady_timer retry;
  asio::steady_timer ticker;
  std::string address;
  uint16_t port = 0;
  std::unique_ptr<Threads> threads;
};

absl::Status Server::State::Listen() {
  address = options.listen;
  if (address == kNoListenAddress) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const tcp::endpoint endpoint, ParseListenAddress(options.listen));
  if (!endpoint.address().is_loopback() && !service->has_users()) {
    return absl::FailedPreconditionError(
        StrCat("refusing to listen on ", options.listen,
               ": anyone who reaches it could read and change the lake; add a user first, with "
               "'varve user add NAME'"));
  }
  VARVE_ASSIGN_OR_RETURN(address, varve::Listen(endpoint, "--listen", &acceptor));
  port = acceptor.local_endpoint().port();
  return absl::OkStatus();
}

void Server::State::Accept() {
  acceptor.async_accept(asio::make_strand(io),
                        [this](const std::error_code& error, tcp::socket socket) {
                          if (error == asio::error::operation_aborted || !acceptor.is_open()) {
                            return;
                          }
                          if (error) {  // no more file descriptors, usually
                            LogWarning(StrCat("cannot take a client: ", error.message()));
                            retry.expires_after(kBetweenTicks);
                            retry.async_wait([this](const std::error_code& stopped) {
                              if (!stopped) {
                                Accept();
                              }
                            });
                            return;
                          }
                          Take(std::move(socket));
                          Accept();
                        });
}

void Server::State::Take(tcp::socket socket) {
  std::error_code gone;
  const tcp::endpoint peer = socket.remote_endpoint(gone);
  if (!gone) {
    Take(std::move(socket), {.address = peer.address().to_string(),
                             .port = peer.port(),
                             .is_local = peer.address().is_loopback()});
  }
}

void Server::State::Take(Connection::Socket socket, ClientOrigin origin) {
  const int first_reserved = FirstReservedDescriptor();
  origin.lacks_descriptor = socket.native_handle() >= first_reserved;
  if (clients.size() >= options.max_connections + kHeard ||
      socket.native_handle() >= first_reserved + kHeardOnReserve) {
    LogWarning(StrCat(clients.size(), " connections: the next one is closed unheard"));
    return;
  }
  std::make_shared<Connection>(std::move(socket), context)->Start(origin);
}

void Server::State::Tick() {
  ticker.expires_after(kBetweenTicks);
  ticker.async_wait([this](const std::error_code& stopped) {
    if (!stopped) {
      clients.EnforceLimits();
      ContinueStepDown();
      Tick();
    }
  });
}

Server::Server(std::unique_ptr<State> state) : state_(std::move(state)) {}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Service* service,
                                                      const ServerOptions& options) {
  auto state = std::make_unique<State>(service, options);
  if (state->tls == nullptr && (!options.certificate.empty() || !options.private_key.empty())) {
    VARVE_ASSIGN_OR_RETURN(state->tls,
                           TlsCertificate::Load(options.certificate, options.private_key));
  }
  VARVE_RETURN_IF_ERROR(state->Listen());
  if (const int room = FirstReservedDescriptor(); std::cmp_less(room, options.max_connections)) {
    LogWarning(StrCat("the limit of open files allows fewer than ", room,
                      " connections; raise it with ulimit -n or LimitNOFILE"));
  }
  State* const self = state.get();
  self->threads = std::make_unique<Threads>(kFewestThreads, [self](absl::Duration time) {
    // By default RocksDB counts each key comparison in thread-local storage, which nobody reads.
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
    if (time == absl::InfiniteDuration()) {
      self->io.run();
    } else {
      self->io.run_for(absl::ToChronoMilliseconds(time));
    }
    return self->io.stopped();
  });
  // From here on its destructor stops the threads, also if starting another one throws.
  std::unique_ptr<Server> server(new Server(std::move(state)));
  if (self->threads->count() < kFewestThreads) {
    return absl::ResourceExhaustedError(
        "cannot start threads; raise the limits on memory and processes (ulimit -d, -v, -u)");
  }
  self->context = {.service = service,
                   .clients = &self->clients,
                   .follow_ups = &self->follow_ups,
                   .is_stepping_down = &self->is_stepping_down,
                   .threads = self->threads.get(),
                   .log = &self->log,
                   .tls = self->tls.get(),
                   .requires_tls = self->tls != nullptr,
                   .max_connections = options.max_connections,
                   .max_message = options.max_message,
                   .memory = std::make_shared<MemoryBudget>(options.message_memory)};
  service->Attach(
      {.tell = [self](const Notification& notification) { self->clients.Tell(notification); },
       .sessions = [self] { return self->clients.Describe(); },
       .close_connections =
           [self] {
             self->is_stepping_down = true;
             self->ContinueStepDown();
           },
       .signal = [self](int32_t process,
                        sql::BackendSignal signal) { self->clients.Signal(process, signal); },
       .has_listeners = [self] { return self->clients.has_listeners(); }});
  self->Tick();
  const bool has_port = self->acceptor.is_open();
  if (has_port) self->Accept();
  if (const std::optional<Service::Directory> directory = service->directory()) {
    if (const absl::Status status = self->owners.Start(directory->path, directory->served_as);
        !status.ok()) {
      if (!has_port) return status;
      LogWarning(StrCat(MessageOf(status), "; they need --server"));
    }
  }
  return server;
}

Server::~Server() {
  state_->service->Detach();
  state_->io.stop();
  // A statement may just be about to begin, and miss it once.
  constexpr absl::Duration kPause = absl::Milliseconds(5);
  while (state_->threads->working() > 0) {
    state_->clients.ForEach(
        [](Client& client) { client.Cancel(Conversation::CancelReason::kShutdown); });
    absl::SleepFor(kPause);
  }
  state_->threads.reset();
}

uint16_t Server::port() const {
  return state_->port;
}

const std::string& Server::address() const {
  return state_->address;
}

bool Server::takes_clients() const {
  return state_->takes_clients;
}

size_t Server::connections() const {
  return state_->clients.size();
}

TlsCertificate* Server::certificate() const {
  return state_->tls.get();
}

void Server::SetSlowStatement(absl::Duration slow) {
  state_->log.SetSlow(slow);
}

void Server::Drain(absl::Duration patience) {
  const absl::Time deadline = SteadyNow() + patience;
  sql::CommitFollowUps& follow_ups = state_->follow_ups;
  // 1. Open transactions end; a client may need further connections for that, and for its retry.
  const std::weak_ptr<const void> open = follow_ups.WatchOpenTransactions();
  const bool had_open = !open.expired();
  SleepWhile([&] { return !open.expired(); }, deadline);
  constexpr absl::Duration kForRetries = absl::Seconds(2);
  SleepWhile([&] { return had_open || (connections() > 0 && follow_ups.HasRecentCommit()); },
             std::min(deadline, SteadyNow() + kForRetries));
  // 2. Flushes finish, also one that committed just before the deadline.
  follow_ups.RefuseFlushes();
  SleepWhile([&] { return state_->HasUnfinishedFlush(); }, deadline + patience);
  // 3. Connections close.
  state_->takes_clients = false;
  state_->owners.Close();
  asio::post(state_->acceptor.get_executor(), [state = state_.get()] {
    std::error_code ignored;
    state->acceptor.close(ignored);
  });
  state_->CloseConnectionsWhenIdle();
  SleepWhile([&] { return connections() > 0; }, deadline);
  if (state_->clients.size() > 0) {
    LogWarning(
        StrCat(state_->clients.size(), " clients are still at work: their statements are stopped"));
  }
}

}  // namespace varve
