// All that a client's bytes cause, from the first to the last, without sockets: login, then
// conversation.
//
// Thread-safety: one thread at a time, but for what the conversation lets others call. Ownership:
// the reception and the activity outlive it.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/conversation.h"
#include "server/login.h"

namespace varve {

// Where clients come in: it decides who may, and gives them their sessions.
class Reception : public Gate, public Surroundings {
 public:
  virtual absl::StatusOr<std::unique_ptr<sql::Session>> OpenSession(const LoginRequest& request,
                                                                    sql::SessionEvents events) = 0;
};

class ClientProtocol {
 public:
  enum class Step : uint8_t {
    kNeedsInput,
    kHasOutput,  // to be sent before there is more; then call again
    kWaits,      // as Conversation has it
    kNeedsTls,   // the output is to be sent, then a handshake; then NoteTls
    kEnds,       // the output is to be sent, then the connection closed
  };

  ClientProtocol(Reception* reception, ConversationOptions options, Activity* activity);

  // Uses what is in `in` and appends answers to `out`, whatever it returns.
  Step Advance(InputBuffer* in, std::string* out);
  void NoteTls(std::string channel_binding) { login_.NoteTls(std::move(channel_binding)); }

  // null until the client is let in.
  Conversation* conversation() { return conversation_.get(); }

  // Tells the client that the connection is closed by the server's will.
  static void SayGoodbye(std::string_view state, std::string_view message, std::string* out);

 private:
  absl::Status Begin(std::string* out);

  Reception* const reception_;
  const ConversationOptions options_;
  Activity* const activity_;
  Login login_;
  std::unique_ptr<Conversation> conversation_;
};

}  // namespace varve
