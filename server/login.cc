#include "server/login.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "server/message_reader.h"
#include "server/message_writer.h"
#include "server/replies.h"

namespace varve {
namespace {

// PostgreSQL 15 manual, "Message Formats".
constexpr int32_t kCancelRequest = 80877102;
constexpr int32_t kSslRequest = 80877103;
constexpr int32_t kGssRequest = 80877104;
constexpr int32_t kMajorVersion = 3;

constexpr int32_t kAuthenticationOk = 0;
constexpr int32_t kAuthenticationSasl = 10;
constexpr int32_t kAuthenticationSaslContinue = 11;
constexpr int32_t kAuthenticationSaslFinal = 12;

// Words between blanks; a backslash takes away the meaning of what follows.
std::vector<std::string> SplitOptions(std::string_view text) {
  std::vector<std::string> words;
  bool in_word = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ' ' || text[i] == '\t' || text[i] == '\n') {
      in_word = false;
      continue;
    }
    if (!in_word) {
      words.emplace_back();
      in_word = true;
    }
    if (text[i] == '\\' && i + 1 < text.size()) {
      ++i;
    }
    words.back().push_back(text[i]);
  }
  return words;
}

}  // namespace

void Login::NoteTls(std::string channel_binding) {
  is_encrypted_ = true;
  channel_binding_ = std::move(channel_binding);
}

Login::Step Login::Refuse(std::string_view state, std::string message, std::string* out) {
  gate_->NoteRefusal(request_, message);
  AppendError("FATAL", {.state = std::string(state), .message = std::move(message)}, out);
  return Step::kEnds;
}

Login::Step Login::RefusePassword(std::string_view reason, std::string* out) {
  constexpr std::string_view kFailed = "password authentication failed";
  gate_->NoteRefusal(
      request_, StrCat(kFailed, ": ",
                       may_user_log_in_ ? reason : "the user does not exist or may not log in"));
  AppendError("FATAL",
              {.state = std::string(protocol_state::kInvalidPassword),
               .message = StrCat(kFailed, " for user \"", request_.user, "\"")},
              out);
  return Step::kEnds;
}

Login::Step Login::Advance(InputBuffer* in, std::string* out) {
  while (true) {
    std::string_view bytes = in->bytes();
    const bool has_type = scram_.has_value();
    const size_t header = has_type ? 5 : 4;
    if (bytes.size() < header) {
      return Step::kNeedsInput;
    }
    constexpr std::string_view kTlsHandshake = "\x16\x03";
    if (!has_type && bytes.starts_with(kTlsHandshake)) {
      gate_->NoteRefusal(request_, "direct TLS is not supported; use sslnegotiation=postgres");
      // All that such a client understands is TLS's fatal alert handshake_failure.
      out->append("\x15\x03\x03\x00\x02\x02\x28", 7);
      return Step::kEnds;
    }
    if (has_type && bytes[0] != 'p') {
      return Refuse(protocol_state::kProtocolViolation,
                    StrCat("expected SASL response, got message type ",
                           static_cast<int>(static_cast<uint8_t>(bytes[0]))),
                    out);
    }
    const auto length = LoadBigEndian<uint32_t>(bytes.data() + (has_type ? 1 : 0));
    if (length < (has_type ? 4 : 8) || length > kMaxLoginMessage) {
      return Step::kEnds;  // no client of this protocol: nothing it would understand
    }
    const size_t size = (has_type ? 1 : 0) + length;
    if (bytes.size() < size) {
      return Step::kNeedsInput;
    }
    const std::string body(bytes.substr(header, size - header));
    in->Consume(size);
    const Step step = has_type ? TakeAnswer(body, out) : TakeFirstMessage(body, out);
    if (step != Step::kNeedsInput) {
      return step;
    }
  }
}

Login::Step Login::TakeFirstMessage(std::string_view body, std::string* out) {
  MessageReader reader(body);
  const int32_t code = reader.Int32();
  switch (code) {
    case kCancelRequest: {
      const int32_t process = reader.Int32();
      const int32_t key = reader.Int32();
      if (reader.AtEnd()) {
        gate_->Cancel(process, key);
      }
      return Step::kEnds;  // no answer, whether or not there was something to cancel
    }
    case kRoleRequest:
      out->push_back(gate_->is_follower() ? kStandbyAnswer : kWriterAnswer);
      return Step::kEnds;
    case kSslRequest:
      if (std::exchange(asked_for_tls_, true)) {
        return Step::kEnds;
      }
      if (gate_->offers_tls() && !is_encrypted_) {
        out->push_back('S');
        return Step::kNeedsTls;
      }
      out->push_back('N');
      return Step::kNeedsInput;
    case kGssRequest:
      if (std::exchange(asked_for_gss_, true)) {
        return Step::kEnds;
      }
      out->push_back('N');
      return Step::kNeedsInput;
    default: return TakeStartup(code, reader.rest(), out);
  }
}

Login::Step Login::TakeStartup(int32_t version, std::string_view body, std::string* out) {
  const int32_t major = version >> 16;
  const int32_t minor = version & 0xffff;
  if (major != kMajorVersion) {
    return Refuse(
        sql::sqlstate::kFeatureNotSupported,
        StrCat("unsupported frontend protocol ", major, ".", minor, ": server supports 3.0 to 3.0"),
        out);
  }
  std::vector<std::string> unknown_options;
  MessageReader reader(body);
  for (std::string_view name = reader.Text(); !name.empty(); name = reader.Text()) {
    const std::string_view value = reader.Text();
    if (name == "user") {
      request_.user = value;
    } else if (name == "database") {
      request_.database = value;
    } else if (name == "options") {
      if (const absl::Status status = TakeOptions(value); !status.ok()) {
        return Refuse(sql::SqlErrorOf(status).state, std::string(MessageOf(status)), out);
      }
    } else if (name == "replication") {
      if (value != "false" && value != "off" && value != "no" && value != "0") {
        return Refuse(sql::sqlstate::kFeatureNotSupported, "there is no replication protocol here",
                      out);
      }
    } else if (name.starts_with("_pq_.")) {
      unknown_options.emplace_back(name);
    } else {
      request_.settings.insert_or_assign(std::string(name), std::string(value));
    }
  }
  if (!reader.AtEnd()) {
    return Refuse(protocol_state::kProtocolViolation,
                  "invalid startup packet layout: expected terminator as last byte", out);
  }
  if (request_.user.empty()) {
    return Refuse(protocol_state::kInvalidAuthorization,
                  "no PostgreSQL user name specified in startup packet", out);
  }
  if (request_.database.empty()) {
    request_.database = request_.user;
  }
  if (minor > 0 || !unknown_options.empty()) {  // NegotiateProtocolVersion
    MessageWriter message(out);
    // The manual says "minor version", but servers send the whole one, and libpq reads it so.
    message.Begin('v').Int32(kMajorVersion << 16);
    message.Int32(static_cast<int32_t>(unknown_options.size()));
    for (const std::string& option : unknown_options) {
      message.Text(option);
    }
    message.End();
  }
  if (gate_->requires_tls() && !is_encrypted_) {
    return Refuse(protocol_state::kInvalidAuthorization,
                  "this server takes encrypted connections only: connect with sslmode=require",
                  out);
  }
  absl::StatusOr<std::optional<ScramVerifier>> verifier = gate_->VerifierFor(request_);
  if (!verifier.ok()) {
    gate_->NoteRefusal(request_, MessageOf(verifier.status()));
    AppendError("FATAL", sql::SqlErrorOf(verifier.status()), out);
    return Step::kEnds;
  }
  if (verifier->has_value()) {
    return AskForProof(**std::move(verifier), out);
  }
  MessageWriter(out).Begin('R').Int32(kAuthenticationOk).End();
  return Step::kLetIn;
}

absl::Status Login::TakeOptions(std::string_view options) {
  const std::vector<std::string> words = SplitOptions(options);
  for (size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    if (word == "-c" && i + 1 < words.size()) {
      word = words[++i];
    } else if (word.starts_with("-c") || word.starts_with("--")) {
      word.remove_prefix(2);
    } else {
      return sql::MakeError(sql::sqlstate::kSyntaxError,
                            StrCat("invalid command-line argument for server process: ", word));
    }
    const size_t equals = word.find('=');
    if (equals == std::string_view::npos) {
      return sql::MakeError(sql::sqlstate::kSyntaxError, StrCat("-c ", word, " requires a value"));
    }
    std::string name(word.substr(0, equals));
    std::replace(name.begin(), name.end(), '-', '_');
    request_.settings.insert_or_assign(std::move(name), std::string(word.substr(equals + 1)));
  }
  return absl::OkStatus();
}

Login::Step Login::AskForProof(ScramVerifier verifier, std::string* out) {
  may_user_log_in_ = verifier.salt != VerifierOfNobody(request_.user).salt;
  scram_.emplace(std::move(verifier), channel_binding_);
  MessageWriter message(out);
  message.Begin('R').Int32(kAuthenticationSasl);
  for (const std::string_view mechanism : scram_->mechanisms()) {
    message.Text(mechanism);
  }
  message.Byte('\0').End();
  return Step::kNeedsInput;
}

Login::Step Login::TakeAnswer(std::string_view body, std::string* out) {
  absl::StatusOr<std::string> answer;
  if (!scram_begun_) {
    MessageReader reader(body);
    const std::string_view mechanism = reader.Text();
    const int32_t size = reader.Int32();
    const std::string_view message = reader.Bytes(size < 0 ? 0 : static_cast<size_t>(size));
    answer = reader.AtEnd() ? scram_->Begin(mechanism, message)
                            : absl::InvalidArgumentError("malformed SCRAM message");
  } else {
    answer = scram_->Finish(body);
  }
  if (absl::IsUnauthenticated(answer.status())) {
    return RefusePassword(MessageOf(answer.status()), out);
  }
  if (!answer.ok()) {
    return Refuse(protocol_state::kProtocolViolation, std::string(MessageOf(answer.status())), out);
  }
  const bool is_done = std::exchange(scram_begun_, true);
  MessageWriter(out)
      .Begin('R')
      .Int32(is_done ? kAuthenticationSaslFinal : kAuthenticationSaslContinue)
      .Bytes(*answer)
      .End();
  if (!is_done) {
    return Step::kNeedsInput;
  }
  request_.is_proven = true;
  MessageWriter(out).Begin('R').Int32(kAuthenticationOk).End();
  return Step::kLetIn;
}

}  // namespace varve
