#include "sql/values/sql_error.h"

#include <array>
#include <utility>

#include "absl/strings/cord.h"
#include "base/coding.h"
#include "base/io_error.h"
#include "base/strings.h"

namespace varve::sql {
namespace {

constexpr absl::string_view kPayload = "varve.sql_error";

// The texts of an error that travel in the payload, in its order.
constexpr auto kPayloadTexts = std::to_array(
    {&SqlError::state, &SqlError::detail, &SqlError::hint, &SqlError::context, &SqlError::schema,
     &SqlError::table, &SqlError::column, &SqlError::constraint, &SqlError::routine});

bool DecodePayload(std::string_view bytes, SqlError* error) {
  uint64_t position = 0;
  if (!GetVarint64(&bytes, &position)) {
    return false;
  }
  error->position = static_cast<int32_t>(position);
  for (const auto text : kPayloadTexts) {
    uint64_t size = 0;
    if (!GetVarint64(&bytes, &size) || size > bytes.size()) {
      return false;
    }
    error->*text = bytes.substr(0, size);
    bytes.remove_prefix(size);
  }
  return bytes.empty();
}

// What an error of the layers below SQL is to a client.
std::string_view StateOf(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kDeadlineExceeded: return sqlstate::kQueryCanceled;
    case absl::StatusCode::kInvalidArgument: return sqlstate::kInvalidParameterValue;
    case absl::StatusCode::kOutOfRange: return sqlstate::kNumericValueOutOfRange;
    case absl::StatusCode::kNotFound: return sqlstate::kUndefinedObject;
    case absl::StatusCode::kAlreadyExists: return sqlstate::kUniqueViolation;
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kUnauthenticated: return sqlstate::kInsufficientPrivilege;
    case absl::StatusCode::kResourceExhausted: return sqlstate::kDiskFull;
    case absl::StatusCode::kFailedPrecondition: return sqlstate::kObjectNotInPrerequisiteState;
    case absl::StatusCode::kAborted: return sqlstate::kSerializationFailure;
    case absl::StatusCode::kUnimplemented: return sqlstate::kFeatureNotSupported;
    case absl::StatusCode::kUnavailable: return sqlstate::kIoError;
    case absl::StatusCode::kDataLoss: return sqlstate::kDataCorrupted;
    default: return sqlstate::kInternalError;
  }
}

// The code for callers that look at codes alone. States not named go by their class, the first two
// characters.
absl::StatusCode CodeOf(std::string_view state) {
  struct StateCode {
    std::string_view state;
    absl::StatusCode code;
  };
  static constexpr auto kCodes = std::to_array<StateCode>({
      {sqlstate::kUniqueViolation, absl::StatusCode::kAlreadyExists},
      {sqlstate::kDuplicateObject, absl::StatusCode::kAlreadyExists},
      {sqlstate::kDuplicateSchema, absl::StatusCode::kAlreadyExists},
      {sqlstate::kDuplicateTable, absl::StatusCode::kAlreadyExists},
      {sqlstate::kDuplicateColumn, absl::StatusCode::kAlreadyExists},
      {sqlstate::kUndefinedTable, absl::StatusCode::kNotFound},
      {sqlstate::kUndefinedColumn, absl::StatusCode::kNotFound},
      {sqlstate::kUndefinedObject, absl::StatusCode::kNotFound},
      {sqlstate::kUndefinedFunction, absl::StatusCode::kNotFound},
      {sqlstate::kInvalidSchemaName, absl::StatusCode::kNotFound},
      {sqlstate::kInsufficientPrivilege, absl::StatusCode::kPermissionDenied},
      {sqlstate::kQueryCanceled, absl::StatusCode::kCancelled},
      {sqlstate::kDataCorrupted, absl::StatusCode::kDataLoss},
      {"0A", absl::StatusCode::kUnimplemented},
      {"25", absl::StatusCode::kFailedPrecondition},
      {"2B", absl::StatusCode::kFailedPrecondition},
      {"40", absl::StatusCode::kAborted},
      {"53", absl::StatusCode::kResourceExhausted},
      {"54", absl::StatusCode::kResourceExhausted},
      {"55", absl::StatusCode::kFailedPrecondition},
      {"58", absl::StatusCode::kUnavailable},
      {"XX", absl::StatusCode::kInternal},
  });
  for (const StateCode& entry : kCodes) {
    if (state.starts_with(entry.state)) {
      return entry.code;
    }
  }
  return absl::StatusCode::kInvalidArgument;
}

}  // namespace

absl::Status SqlError::ToStatus() const {
  std::string payload;
  PutVarint64(&payload, static_cast<uint64_t>(position));
  for (const auto text : kPayloadTexts) {
    const std::string& value = this->*text;
    PutVarint64(&payload, value.size());
    payload.append(value);
  }
  absl::Status status(CodeOf(state), ToAbsl(message));
  status.SetPayload(kPayload, absl::Cord(payload));
  return status;
}

absl::Status MakeError(std::string_view state, std::string message, std::string hint) {
  return MakeErrorAt(0, state, std::move(message), std::move(hint));
}

absl::Status MakeErrorAt(int32_t position, std::string_view state, std::string message,
                         std::string hint) {
  return SqlError{.state = std::string(state),
                  .message = std::move(message),
                  .hint = std::move(hint),
                  .position = position}
      .ToStatus();
}

SqlError SqlErrorOf(const absl::Status& status) {
  SqlError error;
  const auto payload = status.GetPayload(kPayload);
  if (!payload.has_value() || !DecodePayload(std::string(*payload), &error)) {
    error = {.state = std::string(IsIoError(status) ? sqlstate::kIoError : StateOf(status.code()))};
  }
  error.message = MessageOf(status);
  return error;
}

}  // namespace varve::sql
