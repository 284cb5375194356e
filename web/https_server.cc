#include "web/https_server.h"

#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ssl.hpp>
#include <asio/steady_timer.hpp>
#include <asio/write.hpp>
#include <cassert>
#include <chrono>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "base/mutex.h"
#include "base/status.h"
#include "server/listen_address.h"

namespace varve {
namespace {

using asio::ip::tcp;

// Each takes three descriptors.
constexpr size_t kMostRelays = 32;
// For a handshake, and for a client to take a piece of its answer. HttpServer times the rest.
constexpr std::chrono::seconds kClientTimeout(10);
constexpr std::chrono::milliseconds kAfterFailedAccept(100);

}  // namespace

struct HttpsServer::State {
  void Accept();
  std::optional<std::string> ClientOf(const HttpRequest& request) const {
    const MutexLock lock(&mutex);
    const auto found = clients.find(request.port);
    return found == clients.end() || request.address != "127.0.0.1" ? std::nullopt
                                                                    : std::optional(found->second);
  }

  const TlsCertificate* certificate = nullptr;
  std::string address;
  mutable Mutex mutex;
  // The addresses of the clients, by the ports from which their relays reach `backend`.
  std::map<uint16_t, std::string> clients ABSL_GUARDED_BY(mutex);
  std::unique_ptr<HttpServer> backend;
  size_t relays = 0;    // of `thread`
  asio::io_context io;  // its end is that of the relays, which need what stands above
  tcp::acceptor acceptor{io};
  asio::steady_timer retry{io};
  std::thread thread;
};

// One client. It lives as long as one of its operations is under way.
class HttpsServer::Relay : public std::enable_shared_from_this<Relay> {
 public:
  Relay(State* server, tcp::socket socket)
      : server_(*server),
        tls_(server->certificate->context()),
        client_(std::move(socket), *tls_),
        backend_(server->io),
        timeout_(server->io) {
    ++server_.relays;
  }
  ~Relay() {
    Close();
    --server_.relays;
  }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  void Start() {
    StartTimeout();
    client_.async_handshake(asio::ssl::stream_base::server,
                            [self = shared_from_this()](const std::error_code& error) {
                              self->timeout_.cancel();
                              if (!error) self->Connect();
                            });
  }

 private:
  using Buffer = std::array<char, size_t{16} << 10>;

  void Connect() {
    const tcp::endpoint backend(asio::ip::address_v4::loopback(), server_.backend->port());
    backend_.async_connect(backend, [self = shared_from_this()](const std::error_code& error) {
      if (error || !self->Register()) return;
      self->Forward(&self->client_, &self->backend_, &self->request_, /*is_timed=*/false);
      self->Forward(&self->backend_, &self->client_, &self->answer_, /*is_timed=*/true);
    });
  }

  // False if either side has gone.
  bool Register() {
    std::error_code error;
    const tcp::endpoint client = client_.next_layer().remote_endpoint(error);
    const uint16_t port = error ? 0 : backend_.local_endpoint(error).port();
    if (error) return false;
    client_.next_layer().set_option(tcp::no_delay(true), error);
    backend_.set_option(tcp::no_delay(true), error);
    const MutexLock lock(&server_.mutex);
    server_.clients[port] = client.address().to_string();
    port_ = port;
    return true;
  }

  template <typename From, typename To>
  void Forward(From* from, To* to, Buffer* buffer, bool is_timed) {
    const auto self = shared_from_this();
    const auto on_written = [=](const std::error_code& error, size_t /*size*/) {
      if (is_timed) self->timeout_.cancel();
      error ? self->Close() : self->Forward(from, to, buffer, is_timed);
    };
    from->async_read_some(asio::buffer(*buffer), [=](const std::error_code& error, size_t size) {
      if (error) return self->Close();
      if (is_timed) self->StartTimeout();
      asio::async_write(*to, asio::buffer(*buffer, size), on_written);
    });
  }

  void StartTimeout() {
    timeout_.expires_after(kClientTimeout);
    timeout_.async_wait([self = shared_from_this()](const std::error_code& cancelled) {
      if (!cancelled) self->Close();
    });
  }

  void Close() {
    {
      // Before another program can get the port.
      const MutexLock lock(&server_.mutex);
      server_.clients.erase(std::exchange(port_, 0));
    }
    std::error_code ignored;
    client_.next_layer().close(ignored);
    backend_.close(ignored);
  }

  State& server_;
  const std::shared_ptr<asio::ssl::context> tls_;
  asio::ssl::stream<tcp::socket> client_;
  tcp::socket backend_;
  asio::steady_timer timeout_;
  uint16_t port_ = 0;
  Buffer request_{};
  Buffer answer_{};
};

void HttpsServer::State::Accept() {
  acceptor.async_accept([this](const std::error_code& error, tcp::socket socket) {
    if (error) {
      retry.expires_after(kAfterFailedAccept);
      retry.async_wait([this](const std::error_code& /*cancelled*/) { Accept(); });
      return;
    }
    if (relays < kMostRelays) std::make_shared<Relay>(this, std::move(socket))->Start();
    Accept();
  });
}

HttpsServer::HttpsServer(std::unique_ptr<State> state) : state_(std::move(state)) {}

absl::StatusOr<std::unique_ptr<HttpsServer>> HttpsServer::Start(const std::string& listen,
                                                                const TlsCertificate* certificate,
                                                                HttpServer::Handler handler,
                                                                const HttpOptions& options) {
  assert(certificate != nullptr);
  auto state = std::make_unique<State>();
  State* const self = state.get();
  self->certificate = certificate;
  VARVE_ASSIGN_OR_RETURN(const tcp::endpoint endpoint, ParseListenAddress(listen));
  VARVE_ASSIGN_OR_RETURN(self->address, Listen(endpoint, options.flag, &self->acceptor));
  const auto answer = [self, handler = std::move(handler)](HttpRequest request) -> HttpResponse {
    const std::optional<std::string> client = self->ClientOf(request);
    if (!client.has_value()) return {.status = 403, .body = "this port is internal\n"};
    request.SetClient(*client);
    request.is_encrypted = true;
    return handler(request);
  };
  VARVE_ASSIGN_OR_RETURN(self->backend, HttpServer::Start("127.0.0.1:0", answer, options));
  self->Accept();
  self->thread = std::thread([self] { self->io.run(); });
  return std::unique_ptr<HttpsServer>(new HttpsServer(std::move(state)));
}

HttpsServer::~HttpsServer() {
  state_->io.stop();
  state_->thread.join();
}

const std::string& HttpsServer::address() const {
  return state_->address;
}

}  // namespace varve
