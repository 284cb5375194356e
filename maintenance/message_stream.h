// Protobuf messages over a socket, each after its length.
//
// Thread-safety: free functions.
#pragma once

#include <google/protobuf/message_lite.h>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace varve {

// Both ask `check` now and then while they wait, and end with its error. Unavailable: the other
// side has gone.
absl::Status SendMessage(int socket, const google::protobuf::MessageLite& message,
                         absl::FunctionRef<absl::Status()> check);
absl::Status ReceiveMessage(int socket, google::protobuf::MessageLite* message,
                            absl::FunctionRef<absl::Status()> check);

}  // namespace varve
