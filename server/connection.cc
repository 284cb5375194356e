#include "server/connection.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/write.hpp>
#include <utility>

#include "base/log.h"
#include "base/log_scope.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/login_log.h"
#include "server/replies.h"
#include "server/server_metrics.h"
#include "sql/limits/machine_resources.h"

namespace varve {
namespace {

// Buffers above this are given back when the client pauses.
constexpr size_t kKeptOutput = size_t{64} << 10;
constexpr size_t kShownStatement = 1'000;
// A thread spins for a request only after this many in a row have come at once. DuckDB thinks for
// longer between most of its requests, and spinning for those is a fifth of the server's work.
constexpr int kPromptBeforeSpinning = 8;
constexpr std::chrono::microseconds kLooks(50);
constexpr std::chrono::microseconds kPrompt(100);  // with the time it takes to be woken
// How long a thread waits for the next request of its client. Each has a stack and a heap of its
// own, so only a few wait long.
constexpr std::chrono::milliseconds kShortWait(5);
constexpr std::chrono::milliseconds kLongWait(1'000);
constexpr size_t kMostLongWaits = 8;
constexpr std::chrono::milliseconds kBetweenLooks(100);  // while it waits for others that commit

void ReleaseLargeBuffer(std::string* sent) {
  if (sent->capacity() > kKeptOutput) {
    std::string().swap(*sent);
  }
}

int32_t RandomKey() {
  int32_t key = 0;
  RAND_bytes(reinterpret_cast<unsigned char*>(&key), sizeof(key));
  return key;
}

// The hash of the server's certificate, as clients compute it too (RFC 5929, section 4.1).
// Empty: none is defined, as for a signature by Ed25519.
std::string ChannelBinding(SSL* tls) {
  const X509* const certificate = SSL_get_certificate(tls);
  int digest = NID_undef;
  if (certificate == nullptr ||
      X509_get_signature_info(const_cast<X509*>(certificate), &digest, nullptr, nullptr, nullptr) !=
          1 ||
      digest == NID_undef) {
    return "";
  }
  if (digest == NID_md5 || digest == NID_sha1) {
    digest = NID_sha256;
  }
  std::string hash(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  X509_digest(certificate, EVP_get_digestbynid(digest),
              reinterpret_cast<unsigned char*>(hash.data()), &size);
  hash.resize(size);
  return hash;
}

ConversationOptions OptionsOf(const ConnectionContext& context, int32_t process, int32_t key) {
  return {
      .process = process, .key = key, .max_message = context.max_message, .memory = context.memory};
}

std::string StateName(const Activity::Moment& moment) {
  switch (moment.state) {
    case Activity::State::kWorking: return "active";
    case Activity::State::kIdleInTransaction: return "idle in transaction";
    case Activity::State::kIdleAfterError: return "idle in transaction (aborted)";
    default: return "idle";
  }
}

// Cuts CREATE USER and ALTER USER off before the password.
std::string WithoutPassword(const std::string& statement) {
  SqlLexer lexer(statement);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (token.IsWord("password")) return statement.substr(0, token.end);
  }
  return statement;
}

}  // namespace

Connection::Connection(Socket socket, const ConnectionContext& context)
    : context_(context), socket_(std::move(socket)), look_again_(socket_.executor()) {}

Connection::~Connection() {
  if (has_listened_) {
    context_.clients->RemoveListener();
  }
  if (process_ != 0) {
    context_.clients->Remove(process_);
  }
}

void Connection::Start(const ClientOrigin& origin) {
  origin_ = origin;
  process_ = context_.clients->NextProcess();
  key_ = RandomKey();
  protocol_.emplace(this, OptionsOf(context_, process_, key_), &activity_);
  context_.clients->Add(process_, key_, weak_from_this());
  // Nobody else holds the connection until it reads.
  asio::post(socket_.executor(), [self = shared_from_this()] { self->Read(); });
}

template <typename Work>
void Connection::Post(Work work) {
  ++posted_;
  asio::post(socket_.executor(), [weak = weak_from_this(), work = std::move(work)] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr) return;
    --self->posted_;
    if (!self->is_stopped_) work(self.get());
  });
  socket_.Interrupt();
}

// --- On the strand ---

void Connection::Read() {
  if (is_reading_) {
    return;
  }
  is_reading_ = true;
  const std::span<char> room = in_.Prepare();
  const auto buffer = asio::buffer(room.data(), room.size());
  auto handle = [self = shared_from_this()](const std::error_code& error, size_t size) {
    self->HandleRead(error, size);
  };
  if (tls_.has_value()) {
    tls_->async_read_some(buffer, std::move(handle));
  } else {
    socket_.watched().async_read_some(buffer, std::move(handle));
  }
}

void Connection::HandleRead(const std::error_code& error, size_t size) {
  is_reading_ = false;
  if (error || is_stopped_) {
    Stop();
    return;
  }
  in_.Add(size);
  const Threads::Work work(context_.threads);
  Advance();
  Drive();
}

void Connection::Resume() {
  if (next_ != ClientProtocol::Step::kWaits || is_stopped_) {
    return;
  }
  const Threads::Work work(context_.threads);
  Advance();
  Drive();
}

void Connection::Advance() {
  const LogScope scope(&login_.database, &login_.user);
  next_ = protocol_->Advance(&in_, &out_);
  conversation_ = protocol_->conversation();
}

bool Connection::ReadSoon() {
  // Who has not logged in, or sends half a message, holds no thread.
  if (is_reading_ || tls_.has_value() || conversation_ == nullptr || !in_.bytes().empty()) {
    return false;
  }
  Threads& threads = *context_.threads;
  // In this order: what is posted after the test of posted_ interrupts the wait.
  if (threads.working() >= threads.count() || !socket_.TakeOut() || posted_ > 0) return false;
  const auto start = std::chrono::steady_clock::now();
  const std::span<char> room = in_.Prepare();
  const auto read = [&] {
    const size_t size = socket_.ReadSome(room);
    in_.Add(size);
    return size > 0;
  };
  // To be woken takes longer than some clients think, so while a processor is free, this one looks.
  static const size_t processors = sql::AvailableProcessors();
  if (prompt_requests_ == kPromptBeforeSpinning &&
      threads.working() < processors + threads.idle()) {
    do {
      if (read()) {
        return true;
      }
    } while (std::chrono::steady_clock::now() - start < kLooks);
  }
  const Threads::Idle idle(&threads);
  const bool has_read =
      socket_.AwaitInput(threads.idle() <= kMostLongWaits ? kLongWait : kShortWait) && read();
  const bool was_prompt = has_read && std::chrono::steady_clock::now() - start < kPrompt;
  prompt_requests_ = was_prompt ? std::min(prompt_requests_ + 1, kPromptBeforeSpinning) : 0;
  return has_read;
}

void Connection::Drive() {
  while (!is_stopped_) {
    if (!SendAll()) {
      return;
    }
    switch (next_) {
      case ClientProtocol::Step::kNeedsInput:
        if (ends_when_idle_ &&
            (protocol_->conversation() == nullptr || protocol_->conversation()->is_idle())) {
          Close(protocol_state::kAdminShutdown, kTerminationMessage);
        }
        // A request that arrives after Close() must not overtake it.
        if (!ReadSoon() || is_closing_) {
          ReleaseLargeBuffer(&out_);
          ReleaseLargeBuffer(&sending_);
          Read();
          return;
        }
        Advance();
        break;
      case ClientProtocol::Step::kHasOutput: Advance(); break;
      case ClientProtocol::Step::kWaits:
        // It may have been cancelled, or who is before it may take too long.
        look_again_.expires_after(kBetweenLooks);
        look_again_.async_wait([self = shared_from_this()](const std::error_code& stopped) {
          if (!stopped) {
            self->Resume();
          }
        });
        return;
      case ClientProtocol::Step::kNeedsTls: BeginTls(); return;
      case ClientProtocol::Step::kEnds: Stop(); return;
    }
  }
}

bool Connection::SendAll() {
  if (is_sending_) {
    return false;
  }
  size_t sent = 0;
  while (!tls_.has_value() && sent < out_.size()) {  // most output needs no waiting
    const size_t size = socket_.WriteSome(std::string_view(out_).substr(sent));
    if (size == 0) {
      break;
    }
    sent += size;
  }
  if (sent == out_.size()) {
    out_.clear();
    return true;
  }
  is_sending_ = true;
  sending_.swap(out_);
  out_.clear();
  const auto rest = asio::buffer(sending_.data() + sent, sending_.size() - sent);
  auto handle = [self = shared_from_this()](const std::error_code& failure, size_t /*size*/) {
    self->is_sending_ = false;
    if (failure || self->is_stopped_) {
      self->Stop();
      return;
    }
    const Threads::Work work(self->context_.threads);
    self->Drive();
  };
  if (tls_.has_value()) {
    asio::async_write(*tls_, rest, std::move(handle));
  } else {
    asio::async_write(socket_.watched(), rest, std::move(handle));
  }
  return false;
}

void Connection::BeginTls() {
  tls_context_ = context_.tls->context();
  tls_.emplace(socket_.watched(), *tls_context_);
  tls_->async_handshake(
      asio::ssl::stream_base::server, [self = shared_from_this()](const std::error_code& error) {
        if (error || self->is_stopped_) {
          LogDebug(StrCat("client ", self->process_, ": TLS handshake failed: ", error.message()));
          self->Stop();
          return;
        }
        self->protocol_->NoteTls(ChannelBinding(self->tls_->native_handle()));
        self->Read();
      });
}

void Connection::Stop() {
  if (std::exchange(is_stopped_, true)) {
    return;
  }
  socket_.Close();
}

// --- Client ---

void Connection::Deliver(const Notification& notification) {
  if (!has_listened_) {
    return;
  }
  Post([notification](Connection* self) {
    if (!self->protocol_->conversation()->ListensTo(notification.channel) ||
        !self->context_.service->MayReceive(self->login_, notification)) {
      return;
    }
    if (notification.process == 0 && self->snapshots_ != nullptr &&
        !self->snapshots_->Covers(notification)) {
      return;
    }
    self->protocol_->conversation()->Deliver(notification, &self->out_);
    if (!self->out_.empty()) {
      self->SendAll();
    }
  });
}

void Connection::Cancel(Conversation::CancelReason reason) {
  if (Conversation* const conversation = conversation_; conversation != nullptr) {
    conversation->Cancel(reason);
    Post([](Connection* self) { self->Resume(); });
  }
}

void Connection::Close(std::string_view state, std::string_view message) {
  Post([state = std::string(state), message = std::string(message)](Connection* self) {
    ClientProtocol::SayGoodbye(state, message, &self->out_);
    self->next_ = ClientProtocol::Step::kEnds;
    self->Drive();
  });
  is_closing_ = true;
}

void Connection::Abort() {
  Post([](Connection* self) { self->Stop(); });
}

void Connection::CloseWhenIdle() {
  Post([](Connection* self) {
    self->ends_when_idle_ = true;
    if (self->is_reading_) {
      self->Drive();
    }
  });
}

Client::Timeouts Connection::timeouts() const {
  const Conversation* const conversation = conversation_;
  if (conversation == nullptr) {
    return {};
  }
  // A session of another Service may not know its limits.
  const auto within_limit = [&](absl::Duration own, const char* setting) {
    const absl::Duration limit = login_.timeout_limits.at(setting);
    const bool has_both = own > absl::ZeroDuration() && limit > absl::ZeroDuration();
    return has_both ? std::min(own, limit) : std::max(own, limit);
  };
  return {.statement = within_limit(conversation->statement_timeout(), kStatementTimeout),
          .idle_in_transaction =
              within_limit(conversation->idle_in_transaction_timeout(), kIdleInTransactionTimeout),
          .idle = within_limit(conversation->idle_timeout(), kIdleSessionTimeout)};
}

sql::SystemSession Connection::Describe() const {
  static constexpr sql::WaitEvent kClientRead = {"Client", "ClientRead"};
  const Activity::Moment moment = activity_.Get();
  const sql::WaitEvent* const wait =
      moment.state == Activity::State::kWorking ? activity_.wait() : &kClientRead;
  const std::optional<absl::Time> transaction_start = activity_.transaction_start();
  const std::lock_guard lock(mutex_);
  return {.pid = process_,
          .database = database_,
          .user = user_,
          .application_name = application_name_,
          .client_address = origin_.address,
          .client_port = origin_.port,
          .state = StateName(moment),
          .query = WithoutPassword(last_statement_),
          .started = started_,
          .transaction_started = transaction_start,
          .query_started = statement_started_,
          .state_changed = std::max(moment.since, statement_started_.value_or(started_)),
          .wait_event_type = wait == nullptr ? std::string_view() : wait->type,
          .wait_event = wait == nullptr ? std::string_view() : wait->name};
}

// --- Reception ---

absl::StatusOr<std::optional<ScramVerifier>> Connection::VerifierFor(const LoginRequest& request) {
  if (context_.clients->size() > context_.max_connections) {
    return sql::MakeError(protocol_state::kTooManyConnections, "sorry, too many clients already",
                          "Start the server with a larger --max-connections.");
  }
  if (origin_.lacks_descriptor) {
    return sql::MakeError(protocol_state::kTooManyConnections, "sorry, too many clients already",
                          "Raise the server's limit of open files (ulimit -n, LimitNOFILE).");
  }
  if (origin_.peer.has_value()) {
    return std::nullopt;  // the kernel has authenticated it; OpenSession decides on its rights
  }
  return context_.service->VerifierFor(request, origin_.is_local);
}

absl::StatusOr<std::unique_ptr<sql::Session>> Connection::OpenSession(const LoginRequest& request,
                                                                      sql::SessionEvents events) {
  events.wake = [weak = weak_from_this(), executor = socket_.executor()] {
    // When the server ends, connections go one after the other, and nobody resumes the next.
    auto& io = static_cast<asio::io_context&>(asio::query(executor, asio::execution::context));
    if (!io.stopped()) {
      asio::post(executor, [weak] {
        if (const std::shared_ptr<Connection> self = weak.lock()) {
          self->Resume();
        }
      });
    }
  };
  events.follow_ups = context_.follow_ups;
  events.unpruned = [this](sql::PruningObstacle obstacle) {
    NoteUnprunedFileList(obstacle);
    unpruned_ = obstacle;
  };
  login_ = request;
  login_.process = process_;
  login_.address = origin_.address;
  login_.is_local = origin_.is_local;
  login_.peer = origin_.peer;
  const Timeouts& limits = context_.clients->limits().timeouts;
  login_.timeout_limits = {{kStatementTimeout, limits.statement},
                           {kIdleInTransactionTimeout, limits.idle_in_transaction},
                           {kIdleSessionTimeout, limits.idle}};
  events.parameter_changed = [this, report = events.parameter_changed](std::string_view name,
                                                                       std::string_view value) {
    if (name == "application_name") {
      const std::lock_guard lock(mutex_);
      application_name_ = value;
    }
    report(name, value);
  };
  context_.service->Identify(&login_);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<sql::Session> session,
                         context_.service->OpenSession(login_, std::move(events)));
  const std::lock_guard lock(mutex_);
  user_ = request.user;
  database_ = request.database;
  application_name_ = session->Setting("application_name").value_or("");
  return session;
}

void Connection::Cancel(int32_t process, int32_t key) {
  context_.clients->Cancel(process, key);
}

void Connection::NoteRefusal(const LoginRequest& request, std::string_view cause) {
  LoginRequest refused = request;
  refused.address = origin_.address;
  refused.peer = origin_.peer;
  LogFailedLogin(refused, cause);
}

void Connection::NoteStatement(std::string_view text, absl::Duration took,
                               const absl::Status& outcome) {
  context_.log->Note(process_, text, took, outcome, std::exchange(unpruned_, std::nullopt));
  context_.follow_ups->NoteStatement(text);
  if (!outcome.ok()) context_.service->NoteFailure(login_, outcome);
  if (!outcome.ok() && *context_.is_stepping_down) {
    ends_when_idle_ = true;  // so that its retry finds the new writer
  }
}

void Connection::NoteStart(std::string_view text, absl::Time now) {
  text = Trimmed(text);
  size_t length = std::min(text.size(), kShownStatement);
  while (length > 0 && length < text.size() && (text[length] & 0xc0) == 0x80) {
    --length;  // not within a character
  }
  const std::lock_guard lock(mutex_);
  last_statement_.assign(text.substr(0, length));
  statement_started_ = now;
}

void Connection::Tell(const Notification& notification) {
  Notification sent = notification;
  sent.database = login_.database;
  context_.clients->Tell(sent);
}

void Connection::NoteListen() {
  if (!has_listened_.exchange(true)) context_.clients->AddListener();
}

void Connection::SubscribeToSnapshots(const std::string& search_path) {
  snapshots_ = context_.service->SubscribeToSnapshots(login_, search_path);
}

std::optional<absl::StatusOr<std::string>> Connection::RunStatement(std::string_view text) {
  return context_.service->RunStatement(login_, text);
}

absl::StatusOr<std::unique_ptr<sql::RunningStatement>> Connection::StartCommand(
    ProgramCommand command) {
  return context_.service->StartCommand(login_, std::move(command));
}

bool Connection::HasClientGone() {
  return socket_.HasClientGone();
}

}  // namespace varve
