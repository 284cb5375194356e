// The first part of a conversation: from the first byte to a client that is let in.
//
//   SSLRequest, GSSENCRequest ─► CancelRequest, or StartupMessage ─► SCRAM, if asked for ─► let in
//
// Until then nobody is known, so every message is short (kMaxLoginMessage), whatever it announces,
// and the server sets a time for all of it.
//
// Thread-safety: none. Ownership: the gate outlives it.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "admin/scram.h"
#include "admin/timeout_limits.h"
#include "server/input_buffer.h"
#include "sql/values/sql_error.h"

namespace varve {

// PostgreSQL's own limit (MAX_STARTUP_PACKET_LENGTH).
inline constexpr size_t kMaxLoginMessage = 10'000;

// Varve's own request code, sent like an SSLRequest by another server (failsafe.h). The answer is
// one byte, and ends the connection.
inline constexpr int32_t kRoleRequest = 80877200;
inline constexpr char kStandbyAnswer = 'F';
inline constexpr char kWriterAnswer = 'W';

struct LoginRequest {
  std::string user;
  std::string database;
  // What a session begins with, by name: application_name, client_encoding, search_path …
  std::map<std::string, std::string, std::less<>> settings;
  // Whether the client knew the user's password; else none was asked for.
  bool is_proven = false;
  int32_t process = 0;   // what others know the client by; 0: it has no connection
  std::string address;   // of its machine, if it has one
  bool is_local = true;  // that is the server's own machine
  // The client process, if it came through the Unix socket (admin/served_directory.h).
  std::optional<ucred> peer;
  // Set by Service::Identify. A user with another creation time only has the same name.
  std::optional<absl::Time> user_created;
  // The server's, until Service::Identify replaces those that the user has of its own.
  TimeoutLimits timeout_limits = {};
};

// Who is let in, and how.
class Gate {
 public:
  virtual ~Gate() = default;
  // Whether clients may go over to TLS, and whether they must.
  virtual bool offers_tls() const = 0;
  virtual bool requires_tls() const = 0;
  // What the client has to know; nullopt: nothing. Errors are told to the client.
  virtual absl::StatusOr<std::optional<ScramVerifier>> VerifierFor(const LoginRequest& request) = 0;
  // A client that says it is `process` with this `key` wants its statement stopped.
  virtual void Cancel(int32_t process, int32_t key) = 0;
  // The client is not let in. `cause` may say more than the client is told.
  virtual void NoteRefusal(const LoginRequest& /*request*/, std::string_view /*cause*/) {}
  // Whether this server follows a shared log whose last writer is another.
  virtual bool is_follower() const { return false; }
};

class Login {
 public:
  enum class Step : uint8_t {
    kNeedsInput,
    kNeedsTls,  // after the output is sent: a handshake, then NoteTls
    kLetIn,     // request() is who it is; what follows in the input belongs to the session
    kEnds,
  };

  explicit Login(Gate* gate) : gate_(gate) {}

  Step Advance(InputBuffer* in, std::string* out);
  // The connection is encrypted from here on. `channel_binding`: see ScramExchange.
  void NoteTls(std::string channel_binding);

  const LoginRequest& request() const { return request_; }

 private:
  Step TakeFirstMessage(std::string_view body, std::string* out);
  Step TakeStartup(int32_t version, std::string_view body, std::string* out);
  Step TakeAnswer(std::string_view body, std::string* out);
  Step Refuse(std::string_view state, std::string message, std::string* out);
  // `reason` is withheld from the client, which must not learn which users there are.
  Step RefusePassword(std::string_view reason, std::string* out);
  // Settings in the text of the parameter "options": "-c name=value --other=value".
  absl::Status TakeOptions(std::string_view options);
  Step AskForProof(ScramVerifier verifier, std::string* out);

  Gate* const gate_;
  LoginRequest request_;
  bool is_encrypted_ = false;
  bool asked_for_tls_ = false;
  bool asked_for_gss_ = false;
  std::string channel_binding_;
  std::optional<ScramExchange> scram_;
  bool may_user_log_in_ = false;
  bool scram_begun_ = false;
};

}  // namespace varve
