#include "admin/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <vector>

#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr std::string_view kPlain = "SCRAM-SHA-256";
constexpr std::string_view kBound = "SCRAM-SHA-256-PLUS";
constexpr std::string_view kBindingHeader = "p=tls-server-end-point,,";
constexpr int kIterations = 4096;  // what RFC 7677 asks for, and PostgreSQL uses
constexpr int kMaxIterations = 10'000'000;
constexpr size_t kSaltBytes = 16;
constexpr size_t kNonceBytes = 18;
constexpr size_t kMaxPassword = 1'000;

const unsigned char* Bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string Random(size_t size) {
  std::string bytes(size, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(size)) != 1) {
    std::abort();  // no randomness, no secrets: OpenSSL documents it as not happening
  }
  return bytes;
}

std::string Hmac(std::string_view key, std::string_view text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), Bytes(text), text.size(),
       reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

std::string Sha256(std::string_view text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(Bytes(text), text.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

std::string Base64(std::string_view bytes) {
  return absl::Base64Escape(ToAbsl(bytes));
}

std::optional<std::string> FromBase64(std::string_view text) {
  std::string bytes;
  if (!absl::Base64Unescape(ToAbsl(text), &bytes)) {
    return std::nullopt;
  }
  return bytes;
}

ScramVerifier VerifierOf(std::string_view password, std::string salt, int iterations) {
  std::string salted(SHA256_DIGEST_LENGTH, '\0');
  PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), Bytes(salt),
                    static_cast<int>(salt.size()), iterations, EVP_sha256(),
                    static_cast<int>(salted.size()),
                    reinterpret_cast<unsigned char*>(salted.data()));
  return {.iterations = iterations,
          .salt = std::move(salt),
          .stored_key = Sha256(Hmac(salted, "Client Key")),
          .server_key = Hmac(salted, "Server Key")};
}

absl::Status Malformed() {
  return absl::InvalidArgumentError("malformed SCRAM message");
}

// Takes "x=value" and its comma from the front; nullopt when the next attribute is another one.
std::optional<std::string_view> TakeAttribute(char name, std::string_view* message) {
  if (message->size() < 2 || (*message)[0] != name || (*message)[1] != '=') {
    return std::nullopt;
  }
  const size_t end = std::min(message->find(','), message->size());
  const std::string_view value = message->substr(2, end - 2);
  message->remove_prefix(std::min(end + 1, message->size()));
  return value;
}

}  // namespace

std::string ScramVerifier::ToText() const {
  return StrCat(kPlain, "$", iterations, ":", Base64(salt), "$", Base64(stored_key), ":",
                Base64(server_key));
}

absl::StatusOr<ScramVerifier> ScramVerifier::Parse(std::string_view text) {
  std::array<std::string_view, 5> parts;
  const std::string_view separators = "$:$:";
  for (size_t i = 0; i < separators.size(); ++i) {
    const size_t end = text.find(separators[i]);
    if (end == std::string_view::npos) {
      return absl::InvalidArgumentError("a password is not kept in the form of SCRAM-SHA-256");
    }
    parts[i] = text.substr(0, end);
    text.remove_prefix(end + 1);
  }
  parts[4] = text;
  const std::optional<int> iterations = ParseNumber<int>(parts[1]);
  std::optional<std::string> salt = FromBase64(parts[2]);
  std::optional<std::string> stored_key = FromBase64(parts[3]);
  std::optional<std::string> server_key = FromBase64(parts[4]);
  if (parts[0] != kPlain || !iterations.has_value() || *iterations < 1 ||
      *iterations > kMaxIterations || !salt.has_value() || salt->empty() ||
      !stored_key.has_value() || stored_key->size() != SHA256_DIGEST_LENGTH ||
      !server_key.has_value() || server_key->size() != SHA256_DIGEST_LENGTH) {
    return absl::InvalidArgumentError("a password is not kept in the form of SCRAM-SHA-256");
  }
  return ScramVerifier{.iterations = *iterations,
                       .salt = *std::move(salt),
                       .stored_key = *std::move(stored_key),
                       .server_key = *std::move(server_key)};
}

absl::StatusOr<ScramVerifier> ToScramVerifier(std::string_view password) {
  return password.starts_with("SCRAM-SHA-256$") ? ScramVerifier::Parse(password)
                                                : MakeScramVerifier(password);
}

bool IsPassword(const ScramVerifier& verifier, std::string_view password) {
  const ScramVerifier given = VerifierOf(password, verifier.salt, verifier.iterations);
  return given.stored_key.size() == verifier.stored_key.size() &&
         CRYPTO_memcmp(given.stored_key.data(), verifier.stored_key.data(),
                       verifier.stored_key.size()) == 0;
}

absl::StatusOr<ScramVerifier> MakeScramVerifier(std::string_view password) {
  if (password.empty() || password.size() > kMaxPassword) {
    return absl::InvalidArgumentError(StrCat("a password has 1 to ", kMaxPassword,
                                             " characters; this one has ", password.size()));
  }
  if (!std::all_of(password.begin(), password.end(), [](char c) { return c >= ' ' && c <= '~'; })) {
    return absl::InvalidArgumentError(
        "a password consists of printable ASCII characters: clients disagree about others");
  }
  return VerifierOf(password, Random(kSaltBytes), kIterations);
}

ScramVerifier VerifierOfNobody(std::string_view name) {
  static const std::string secret = Random(SHA256_DIGEST_LENGTH);
  ScramVerifier verifier{.iterations = kIterations,
                         .salt = Hmac(secret, name).substr(0, kSaltBytes),
                         .stored_key = Random(SHA256_DIGEST_LENGTH),
                         .server_key = Random(SHA256_DIGEST_LENGTH)};
  return verifier;
}

std::vector<std::string_view> ScramExchange::mechanisms() const {
  if (channel_binding_.empty()) {
    return {kPlain};
  }
  return {kBound, kPlain};
}

absl::StatusOr<std::string> ScramExchange::Begin(std::string_view mechanism,
                                                 std::string_view message) {
  const bool is_bound = mechanism == kBound && !channel_binding_.empty();
  if (!is_bound && mechanism != kPlain) {
    return absl::InvalidArgumentError("client selected an invalid SASL authentication mechanism");
  }
  // The header: "n,,", "y,," or "p=…,,". A client that says "y" could bind the channel and believes
  // that the server cannot: someone between them took that from the list.
  const std::string_view header = is_bound ? kBindingHeader : message.substr(0, 3);
  if (!message.starts_with(header) || (!is_bound && header != "n,," && header != "y,,")) {
    return Malformed();
  }
  if (header == "y,," && !channel_binding_.empty()) {
    return absl::InvalidArgumentError(
        "the client could bind the channel and was not told that the server can");
  }
  expected_binding_ = StrCat(header, is_bound ? std::string_view(channel_binding_) : "");
  message.remove_prefix(header.size());
  client_first_ = std::string(message);
  const std::optional<std::string_view> name = TakeAttribute('n', &message);
  const std::optional<std::string_view> nonce = TakeAttribute('r', &message);
  if (!name.has_value() || !nonce.has_value() || nonce->empty()) {
    return Malformed();
  }
  nonce_ = StrCat(*nonce, Base64(Random(kNonceBytes)));
  server_first_ = StrCat("r=", nonce_, ",s=", Base64(verifier_.salt), ",i=", verifier_.iterations);
  return server_first_;
}

absl::StatusOr<std::string> ScramExchange::Finish(std::string_view message) {
  const size_t proof_at = message.rfind(",p=");
  if (proof_at == std::string_view::npos) {
    return Malformed();
  }
  const std::string_view without_proof = message.substr(0, proof_at);
  const std::optional<std::string> proof = FromBase64(message.substr(proof_at + 3));
  const std::optional<std::string_view> encoded_binding = TakeAttribute('c', &message);
  const std::optional<std::string_view> nonce = TakeAttribute('r', &message);
  if (!encoded_binding.has_value() || nonce != nonce_ || !proof.has_value() ||
      proof->size() != SHA256_DIGEST_LENGTH) {
    return Malformed();
  }
  if (FromBase64(*encoded_binding) != expected_binding_) {
    return absl::UnauthenticatedError("SCRAM channel binding check failed");
  }
  const std::string signed_text = StrCat(client_first_, ",", server_first_, ",", without_proof);
  std::string client_key = Hmac(verifier_.stored_key, signed_text);
  for (size_t i = 0; i < client_key.size(); ++i) {
    client_key[i] = static_cast<char>(client_key[i] ^ (*proof)[i]);
  }
  const std::string stored_key = Sha256(client_key);
  if (CRYPTO_memcmp(stored_key.data(), verifier_.stored_key.data(), stored_key.size()) != 0) {
    return absl::UnauthenticatedError("wrong password");
  }
  return StrCat("v=", Base64(Hmac(verifier_.server_key, signed_text)));
}

}  // namespace varve
