// What a running statement gives, on its way to the client: rows or COPY data, a piece at a time.
//
// Nothing is taken from the statement before there is room for it, so a result needs the memory of
// one batch and one piece of output, however large it is and however slowly it is read.
//
// Thread-safety: none. Ownership: owns the running statement, whose session outlives it.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "sql/session.h"
#include "sql/values/row_encoder.h"

namespace varve {

class ResultStream {
 public:
  static constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

  // `formats`: none (all text), one for all columns, or one a column.
  ResultStream(std::unique_ptr<sql::RunningStatement> running,
               std::span<const sql::WireFormat> formats, const sql::FormatSettings& settings);
  // A client may stop at its row limit, and the statement has succeeded all the same.
  ~ResultStream();

  sql::RunningStatement& running() { return *running_; }
  // The stream is of no use afterwards.
  sql::BoundPortals::Rest TakeRest() {
    return {.running = std::move(running_), .batch = std::move(batch_), .next_row = next_row_};
  }

  enum class Pause : uint8_t {
    kFull,   // `out` has `enough` bytes
    kLimit,  // as many rows were sent as asked for; there may be more
    kEnd,
  };
  // Appends messages until one of these. `limit` counts down by the rows sent; COPY data know no
  // limit.
  absl::StatusOr<Pause> Send(size_t enough, uint64_t* limit, std::string* out);

 private:
  absl::StatusOr<Pause> SendRows(size_t enough, uint64_t* limit, std::string* out);
  absl::StatusOr<Pause> SendCopyData(size_t enough, std::string* out);
  // Appends as many rows of the batch as `limit` allows.
  void AppendRows(uint64_t* limit, std::string* out);

  std::unique_ptr<sql::RunningStatement> running_;
  bool is_copy_framed_;
  sql::RowEncoder encoder_;
  ColumnBatch batch_;
  size_t next_row_ = 0;  // of the batch
  bool is_at_limit_ = false;
  std::string copy_data_;
  std::vector<size_t> copy_ends_;
};

}  // namespace varve
