// Passwords as SCRAM-SHA-256 has them (RFC 5802, RFC 7677), without either side telling the other.
//
// What is kept of a password tells whether a client knows it, and does not let anyone log in with
// it. With TLS a client may also prove that it speaks to the server whose certificate it sees
// (RFC 5929, tls-server-end-point), which keeps out whoever sits between the two.
//
// Thread-safety: values and free functions; an exchange belongs to one thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace varve {

struct ScramVerifier {
  int iterations = 0;
  std::string salt;
  std::string stored_key;
  std::string server_key;

  // "SCRAM-SHA-256$4096:salt$stored key:server key", as PostgreSQL's pg_authid.rolpassword has it.
  std::string ToText() const;
  // InvalidArgument: it is not of this form. The message does not repeat the text.
  static absl::StatusOr<ScramVerifier> Parse(std::string_view text);
};

// Errors: InvalidArgument for a password that is empty, longer than 1,000 bytes, or not printable
// ASCII: clients prepare others in different ways (RFC 4013).
absl::StatusOr<ScramVerifier> MakeScramVerifier(std::string_view password);
// The same, but the text of a verifier is taken as that verifier, as in PostgreSQL.
absl::StatusOr<ScramVerifier> ToScramVerifier(std::string_view password);

// Whether it is that password, for clients that send it as it is. Takes milliseconds.
bool IsPassword(const ScramVerifier& verifier, std::string_view password);

// One that no password fits, the same each time for the same name in one process: a client does not
// learn from the exchange which users there are.
ScramVerifier VerifierOfNobody(std::string_view name);

// The server's side of one login.
class ScramExchange {
 public:
  // `channel_binding`: the hash of the server's certificate; empty without TLS, and then not
  // offered.
  ScramExchange(ScramVerifier verifier, std::string channel_binding)
      : verifier_(std::move(verifier)), channel_binding_(std::move(channel_binding)) {}

  // The names of the mechanisms a client may choose from, best first.
  std::vector<std::string_view> mechanisms() const;

  // Takes the client's first message and returns the server's. Errors: InvalidArgument (malformed,
  // or an unknown mechanism).
  absl::StatusOr<std::string> Begin(std::string_view mechanism, std::string_view message);
  // Takes the client's proof and returns the server's. Errors: InvalidArgument (malformed),
  // Unauthenticated (not the password).
  absl::StatusOr<std::string> Finish(std::string_view message);

 private:
  ScramVerifier verifier_;
  std::string channel_binding_;
  std::string expected_binding_;  // what the client's last message must begin with, decoded
  std::string nonce_;
  std::string client_first_;  // without its header
  std::string server_first_;
};

}  // namespace varve
