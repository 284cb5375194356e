// Splits a client's bytes into messages, refuses those that are too large, and dispatches the rest.

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/strings.h"
#include "server/conversation.h"
#include "server/message_reader.h"
#include "server/replies.h"

namespace varve {
namespace {

// Messages above it take their share of the memory for all of them.
constexpr size_t kSmallMessage = size_t{1} << 20;
// Of messages that hold a name at most (PostgreSQL: PQ_SMALL_MESSAGE_LIMIT).
constexpr size_t kMaxSmallMessage = 10'000;
constexpr size_t kHeader = 5;  // type and length

bool IsExtended(char type) {
  return std::string_view("PBDECHS").find(type) != std::string_view::npos;
}

}  // namespace

Conversation::Step Conversation::LoseSynchronization(std::string message) {
  AppendError(
      "FATAL",
      {.state = std::string(protocol_state::kProtocolViolation), .message = std::move(message)},
      out_);
  return Step::kEnds;
}

std::optional<Conversation::Step> Conversation::TakeMessage(InputBuffer* in) {
  if (skip_left_ > 0) {
    return SkipRest(in);
  }
  if (copy_left_ > 0) {
    return TakeCopyData(in);
  }
  const std::string_view bytes = in->bytes();
  if (bytes.size() < kHeader) {
    if (in_extended_ && stream_ == nullptr) {
      activity_->Set(Activity::State::kIdleInTransaction);
    }
    return Step::kNeedsInput;
  }
  const char type = bytes[0];
  if (std::string_view("QPBFdDECHSXcf").find(type) == std::string_view::npos) {
    return LoseSynchronization(
        StrCat("invalid frontend message type ", static_cast<int>(static_cast<uint8_t>(type))));
  }
  const bool takes_copy = stream_ != nullptr;
  if (takes_copy && std::string_view("dcfHS").find(type) == std::string_view::npos) {
    Fail(sql::MakeError(protocol_state::kProtocolViolation,
                        absl::StrFormat("unexpected message type 0x%02X during COPY from stdin",
                                        static_cast<uint8_t>(type))));
    return LoseSynchronization("terminating connection because protocol synchronization was lost");
  }
  const auto length = LoadBigEndian<uint32_t>(bytes.data() + 1);
  if (length < 4 || length > (uint32_t{1} << 30)) {
    return Step::kEnds;  // no client of this protocol: nothing it would understand
  }
  const size_t size = length - 4;
  if (type == 'd') {  // taken as it comes: rows of any size need no more memory than others
    in->Consume(kHeader);
    copy_left_ = size;
    return std::nullopt;
  }
  if (!memory_ && !Admit(type, size)) {
    in->Consume(kHeader);
    skip_left_ = size;
    return std::nullopt;
  }
  if (bytes.size() < kHeader + size) {
    return Step::kNeedsInput;
  }
  if (!takes_copy) {
    activity_->Set(Activity::State::kWorking);
  }
  const std::optional<Step> step = Handle(type, bytes.substr(kHeader, size));
  in->Consume(kHeader + size);
  memory_.Return();
  return step;
}

bool Conversation::Admit(char type, size_t size) {
  const bool may_be_large = std::string_view("QPBF").find(type) != std::string_view::npos;
  const size_t most = may_be_large ? options_.max_message : kMaxSmallMessage;
  if (size <= std::min(most, kSmallMessage)) {
    return true;
  }
  if (skips_to_sync_) {
    return false;
  }
  in_extended_ = in_extended_ || IsExtended(type);
  if (size > most) {
    Fail(sql::MakeError(
        sql::sqlstate::kProgramLimitExceeded,
        StrCat("a message of ", size, " bytes is more than this server takes (", most, ")"),
        may_be_large ? "Send the rows by COPY, or start the server with a larger "
                       "--max-message."
                     : ""));
    return false;
  }
  if (options_.memory != nullptr) {
    memory_ = options_.memory->Take(size);
    if (!memory_) {
      Fail(sql::MakeError(sql::sqlstate::kOutOfMemory,
                          StrCat("there is no memory for a message of ", size,
                                 " bytes beside those of other clients"),
                          "Try again, or send the rows by COPY."));
      return false;
    }
  }
  return true;
}

std::optional<Conversation::Step> Conversation::SkipRest(InputBuffer* in) {
  const size_t size = std::min(skip_left_, in->bytes().size());
  if (size == 0) {
    return Step::kNeedsInput;
  }
  in->Consume(size);
  skip_left_ -= size;
  if (skip_left_ == 0 && !skips_to_sync_) {
    EndMessage();
  }
  return std::nullopt;
}

std::optional<Conversation::Step> Conversation::TakeCopyData(InputBuffer* in) {
  const std::string_view piece = in->bytes().substr(0, copy_left_);
  if (piece.empty()) {
    return Step::kNeedsInput;
  }
  // Without a COPY they are what a client sent before it read of an error.
  if (stream_ != nullptr) {
    WriteCopyData(piece);
  }
  copy_left_ -= piece.size();
  in->Consume(piece.size());
  return std::nullopt;
}

void Conversation::WriteCopyData(std::string_view bytes) {
  if (const absl::Status status = stream_->running().Write(bytes); !status.ok()) {
    RepeatOrFail(status, [this] { WriteCopyData(""); });
  }
}

std::optional<Conversation::Step> Conversation::Handle(char type, std::string_view body) {
  if (type == 'X') {
    session_->NoteTerminate();
    return Step::kEnds;
  }
  if (stream_ != nullptr) {
    HandleInCopy(type, body);
    return std::nullopt;
  }
  if (skips_to_sync_ && type != 'S') {
    return std::nullopt;
  }
  switch (type) {
    case 'Q': HandleQuery(body); break;
    case 'F':
      Fail(sql::MakeError(sql::sqlstate::kFeatureNotSupported,
                          "functions are not called by message here; use SELECT"));
      EndMessage();
      break;
    case 'c':
    case 'f': break;  // the end of a COPY that failed before the client knew
    default: HandleExtended(type, body);
  }
  return std::nullopt;
}

void Conversation::HandleInCopy(char type, std::string_view body) {
  if (type == 'c') {
    FinishStatement(/*is_paused=*/false);
  } else if (type == 'f') {
    MessageReader reader(body);
    Fail(sql::MakeError(sql::sqlstate::kQueryCanceled,
                        StrCat("COPY from stdin failed: ", reader.Text())));
  }
  // Flush and Sync mean nothing within a COPY.
}

void Conversation::HandleQuery(std::string_view body) {
  MessageReader reader(body);
  const std::string_view text = reader.Text();
  portals_.CloseStatement("");
  portals_.ClosePortal("");
  in_extended_ = false;  // it also ends what Parse or Execute have begun
  in_query_ = true;
  query_.clear();
  next_of_query_ = 0;
  if (const absl::Status status = reader.AtEnd() ? CheckEncoding(text) : InvalidMessage(reader);
      !status.ok()) {
    Fail(status);
    return;
  }
  NoteStart(text);
  absl::StatusOr<std::vector<sql::StatementRef>> statements = session_->Parse(text);
  if (!statements.ok()) {
    surroundings_->NoteStatement(text, absl::Now() - started_, statements.status());
    Fail(statements.status());
    return;
  }
  query_ = *std::move(statements);
  if (query_.empty()) {
    AppendBare('I', out_);
  }
}

}  // namespace varve
