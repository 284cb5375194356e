#include "tests/server/replay/wire.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <map>
#include <memory>
#include <utility>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/client_protocol.h"
#include "sql/transaction/database.h"
#include "tests/server/messages.h"

namespace varve {
namespace {

// What a server sends, until an answer is complete.
class ReceivedBytes {
 public:
  std::string* bytes() { return &bytes_; }
  // Whether the first answer has ended. Goes on where it stopped: answers may be long.
  bool HasAnswer() {
    while (!has_answer_ && bytes_.size() >= next_ + 5) {
      const size_t end = next_ + 1 + LoadBigEndian<uint32_t>(bytes_.data() + next_ + 1);
      if (end > bytes_.size()) {
        break;
      }
      has_answer_ = bytes_[next_] == 'Z' || bytes_[next_] == 'G';
      next_ = end;
    }
    return has_answer_;
  }
  // Requires: HasAnswer().
  std::string TakeAnswer() {
    std::string answer = bytes_.substr(0, next_);
    bytes_.erase(0, next_);
    next_ = 0;
    has_answer_ = false;
    return answer;
  }

 private:
  std::string bytes_;
  size_t next_ = 0;  // the first message that was not looked at
  bool has_answer_ = false;
};

absl::Status Ended(std::string_view last_words) {
  return absl::UnavailableError(
      StrCat("the server ended the connection: ", StrJoin(Told(last_words), ", ")));
}

class SocketWire : public Wire {
 public:
  explicit SocketWire(int socket) : socket_(socket) {}
  ~SocketWire() override { ::close(socket_); }

  absl::Status Send(std::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) {
        return absl::ErrnoToStatus(errno, "sending");
      }
      bytes.remove_prefix(static_cast<size_t>(sent));
    }
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Receive() override {
    while (!received_.HasAnswer()) {
      char buffer[1 << 16];
      const ssize_t size = ::recv(socket_, buffer, sizeof(buffer), 0);
      if (size <= 0) {
        return Ended(*received_.bytes());
      }
      received_.bytes()->append(buffer, static_cast<size_t>(size));
    }
    return received_.TakeAnswer();
  }

 private:
  const int socket_;
  ReceivedBytes received_;
};

class SocketServer : public Target {
 public:
  explicit SocketServer(std::string address) : address_(std::move(address)) {}

  absl::StatusOr<std::unique_ptr<Wire>> Connect() override {
    const bool is_path = address_.starts_with('/');
    const int connection = ::socket(is_path ? AF_UNIX : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_un path{.sun_family = AF_UNIX};
    sockaddr_in internet{.sin_family = AF_INET};
    if (is_path) {
      address_.copy(path.sun_path, sizeof(path.sun_path) - 1);
    } else {
      const size_t colon = address_.rfind(':');
      internet.sin_port = htons(ParseNumber<uint16_t>(address_.substr(colon + 1)).value_or(0));
      ::inet_pton(AF_INET, address_.substr(0, colon).c_str(), &internet.sin_addr);
    }
    const timeval patience{.tv_sec = 60};
    ::setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    const auto* const address =
        is_path ? reinterpret_cast<const sockaddr*>(&path) : reinterpret_cast<sockaddr*>(&internet);
    if (::connect(connection, address, is_path ? sizeof(path) : sizeof(internet)) != 0) {
      const absl::Status error = absl::ErrnoToStatus(errno, StrCat("connecting to ", address_));
      ::close(connection);
      return error;
    }
    return std::make_unique<SocketWire>(connection);
  }

 private:
  const std::string address_;
};

// The lakes of this process by the names of their databases.
class Databases {
 public:
  explicit Databases(std::string directory) : directory_(std::move(directory)) {}
  absl::StatusOr<std::shared_ptr<sql::Database>> Find(const std::string& name) {
    std::shared_ptr<sql::Database>& database = opened_[name];
    if (database == nullptr) {
      VARVE_ASSIGN_OR_RETURN(database, sql::Database::Open(StrCat(directory_, "/", name),
                                                           {.catalog = {.sync = SyncMode::kOff},
                                                            .create_if_missing = true}));
    }
    return database;
  }

 private:
  const std::string directory_;
  std::map<std::string, std::shared_ptr<sql::Database>> opened_;
};

// A session of the library behind the protocol's messages.
class LibraryWire : public Wire, private Reception {
 public:
  explicit LibraryWire(Databases* databases)
      : databases_(databases), protocol_(this, {.process = 1}, &activity_) {}

  absl::Status Send(std::string_view bytes) override {
    in_.Add(bytes);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Receive() override {
    while (!received_.HasAnswer()) {
      // It goes on only when what it has said was taken.
      std::string out;
      const ClientProtocol::Step step = protocol_.Advance(&in_, &out);
      received_.bytes()->append(out);
      if (step != ClientProtocol::Step::kHasOutput && !received_.HasAnswer()) {
        return Ended(*received_.bytes());
      }
    }
    return received_.TakeAnswer();
  }

 private:
  bool offers_tls() const override { return false; }
  bool requires_tls() const override { return false; }
  absl::StatusOr<std::optional<ScramVerifier>> VerifierFor(const LoginRequest&) override {
    return std::nullopt;
  }
  absl::StatusOr<std::unique_ptr<sql::Session>> OpenSession(const LoginRequest& request,
                                                            sql::SessionEvents events) override {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<sql::Database> database,
                           databases_->Find(request.database));
    const auto name = request.settings.find("application_name");
    return sql::Session::Open(
        std::move(database),
        {.user = request.user,
         .database = request.database,
         .application_name = name == request.settings.end() ? "" : name->second,
         .events = std::move(events)});
  }
  void Cancel(int32_t, int32_t) override {}
  void NoteStatement(std::string_view, absl::Duration, const absl::Status&) override {}
  void Tell(const Notification&) override {}

  Databases* const databases_;
  Activity activity_;
  InputBuffer in_;
  ReceivedBytes received_;
  ClientProtocol protocol_;
};

class Library : public Target {
 public:
  explicit Library(const std::string& directory) : databases_(directory) {}
  absl::StatusOr<std::unique_ptr<Wire>> Connect() override {
    return std::make_unique<LibraryWire>(&databases_);
  }

 private:
  Databases databases_;
};

}  // namespace

std::unique_ptr<Target> SocketTarget(const std::string& address) {
  return std::make_unique<SocketServer>(address);
}

std::unique_ptr<Target> LibraryTarget(const std::string& directory) {
  return std::make_unique<Library>(directory);
}

}  // namespace varve
