// The messages that the server answers with.
//
// Layouts are those of the PostgreSQL 15 manual, "Message Formats" and "Error and Notice Message
// Fields".
//
// Thread-safety: free functions. Each appends one message to `out`.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "server/message_reader.h"
#include "server/message_writer.h"
#include "sql/session.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"

namespace varve {

// SQLSTATEs of the conversation itself (PostgreSQL 15, appendix A); those of statements are in
// sql/values/sql_error.h.
namespace protocol_state {
inline constexpr std::string_view kSuccessfulCompletion = "00000";
inline constexpr std::string_view kProtocolViolation = "08P01";
inline constexpr std::string_view kIdleInTransactionTimeout = "25P03";
inline constexpr std::string_view kInvalidAuthorization = "28000";
inline constexpr std::string_view kInvalidPassword = "28P01";
inline constexpr std::string_view kUndefinedDatabase = "3D000";
inline constexpr std::string_view kInvalidName = "42602";
inline constexpr std::string_view kDuplicateCursor = "42P03";
inline constexpr std::string_view kDuplicateDatabase = "42P04";
inline constexpr std::string_view kDuplicatePreparedStatement = "42P05";
inline constexpr std::string_view kTooManyConnections = "53300";
inline constexpr std::string_view kObjectInUse = "55006";
inline constexpr std::string_view kAdminShutdown = "57P01";
inline constexpr std::string_view kCannotConnectNow = "57P03";
inline constexpr std::string_view kIdleSessionTimeout = "57P05";
}  // namespace protocol_state

inline constexpr std::string_view kTerminationMessage =
    "terminating connection due to administrator command";

// The error after which the server closes the connection is "FATAL", any other "ERROR".
void AppendError(std::string_view severity, const sql::SqlError& error, std::string* out);
void AppendNotice(std::string_view severity, std::string_view state, std::string_view text,
                  std::string* out);

void AppendParameterStatus(std::string_view name, std::string_view value, std::string* out);
void AppendReadyForQuery(sql::TransactionStatus status, std::string* out);
void AppendCommandComplete(std::string_view tag, std::string* out);
void AppendNotification(int32_t process, std::string_view channel, std::string_view payload,
                        std::string* out);

// `formats`: none (all text), one for all columns, or one a column.
void AppendRowDescription(std::span<const sql::ResultColumn> columns,
                          std::span<const sql::WireFormat> formats, std::string* out);
void AppendParameterDescription(std::span<const sql::Oid> types, std::string* out);
// CopyInResponse ('G') or CopyOutResponse ('H').
void AppendCopyResponse(char type, bool is_binary, size_t columns, std::string* out);

// A message that is its type alone: '1' ParseComplete, '2' BindComplete, '3' CloseComplete,
// 'I' EmptyQueryResponse, 'n' NoData, 's' PortalSuspended, 'c' CopyDone.
inline void AppendBare(char type, std::string* out) {
  MessageWriter(out).Begin(type).End();
}

// The error of a message that is not as it should be (08P01).
inline absl::Status InvalidMessage(const MessageReader& reader) {
  return sql::MakeError(protocol_state::kProtocolViolation, std::string(reader.problem()));
}
// Whether a text of a client is UTF-8. Errors: 22021, with the bytes at fault.
absl::Status CheckEncoding(std::string_view text);

// The format of a column, by the rule above.
sql::WireFormat FormatOf(std::span<const sql::WireFormat> formats, size_t column);

}  // namespace varve
