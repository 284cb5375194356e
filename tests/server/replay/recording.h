// A recorded conversation of real clients with PostgreSQL: what they sent, in order, and when each
// was answered.
//
// A file has a JSON object a line, compressed by zstd: "c" connection, "d" direction ("F" client,
// "B" server), "m" type of the message, and its fields by name, or its bodies in "hex". A statement
// that reads the clock has the time "t". record.py writes such files.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace varve {

struct RecordedEvent {
  enum class Kind : uint8_t {
    kConnect,
    kSend,    // `bytes` were sent, which are no whole request yet
    kAnswer,  // the server was done with what was sent before, or asked for COPY data
    kClose,
  };
  Kind kind;
  int connection;
  int line;              // of the file, for messages
  std::string bytes;     // kSend: messages; kConnect: settings, as StartupMessage takes them
  std::string sql;       // kSend: the statement, if it has one
  std::string database;  // kConnect
};

// The clock is stopped in statements: NOW() and clock_timestamp() are replaced by the time at which
// they were recorded, so that two servers write the same rows. Errors: NotFound, DataLoss.
absl::StatusOr<std::vector<RecordedEvent>> ReadRecording(const std::string& path);

}  // namespace varve
