#include "maintenance/message_stream.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>

#include "base/status.h"

namespace varve {
namespace {

constexpr int kPollMilliseconds = 100;
constexpr uint32_t kLongestMessage = 1U << 30;

absl::Status Transfer(int socket, bool sends, std::span<char> bytes,
                      absl::FunctionRef<absl::Status()> check) {
  while (!bytes.empty()) {
    VARVE_RETURN_IF_ERROR(check());
    pollfd ready = {.fd = socket, .events = static_cast<int16_t>(sends ? POLLOUT : POLLIN)};
    if (::poll(&ready, 1, kPollMilliseconds) <= 0) continue;
    const ssize_t count =
        sends ? ::send(socket, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL)
              : ::recv(socket, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (count > 0) {
      bytes = bytes.subspan(static_cast<size_t>(count));
    } else if (count == 0 || (errno != EAGAIN && errno != EINTR)) {
      return absl::UnavailableError("the other process has ended");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status SendMessage(int socket, const google::protobuf::MessageLite& message,
                         absl::FunctionRef<absl::Status()> check) {
  const size_t size = message.ByteSizeLong();
  if (size > kLongestMessage) return absl::ResourceExhaustedError("the job is larger than 1 GB");
  const auto length = static_cast<uint32_t>(size);
  std::string bytes(sizeof(length), '\0');
  std::memcpy(bytes.data(), &length, sizeof(length));
  message.AppendToString(&bytes);
  return Transfer(socket, /*sends=*/true, bytes, check);
}

absl::Status ReceiveMessage(int socket, google::protobuf::MessageLite* message,
                            absl::FunctionRef<absl::Status()> check) {
  uint32_t length = 0;
  std::string bytes(sizeof(length), '\0');
  VARVE_RETURN_IF_ERROR(Transfer(socket, /*sends=*/false, bytes, check));
  std::memcpy(&length, bytes.data(), sizeof(length));
  if (length <= kLongestMessage) {
    bytes.resize(length);
    VARVE_RETURN_IF_ERROR(Transfer(socket, /*sends=*/false, bytes, check));
    if (message->ParseFromString(bytes)) return absl::OkStatus();
  }
  return absl::InternalError("the other process has sent a malformed message");
}

}  // namespace varve
