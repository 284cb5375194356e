#include "server/result_stream.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/status.h"
#include "server/replies.h"

namespace varve {
namespace {

std::vector<sql::EncodedColumn> EncodedColumns(std::span<const sql::ResultColumn> columns,
                                               std::span<const sql::WireFormat> formats) {
  std::vector<sql::EncodedColumn> encoded;
  encoded.reserve(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    encoded.push_back({.type = columns[i].type, .format = FormatOf(formats, i)});
  }
  return encoded;
}

// A message CopyData for each row: clients rely on that.
void AppendCopyMessages(std::string_view rows, std::span<const size_t> ends, std::string* out) {
  if (ends.empty()) {
    return;
  }
  const size_t old_size = out->size();
  out->resize(old_size + ends.back() + ends.size() * (1 + sizeof(uint32_t)));
  char* to = out->data() + old_size;
  size_t begin = 0;
  for (const size_t end : ends) {
    const uint32_t length = htonl(static_cast<uint32_t>(sizeof(uint32_t) + end - begin));
    *to++ = 'd';
    std::memcpy(to, &length, sizeof(length));
    to = std::copy_n(rows.data() + begin, end - begin, to + sizeof(length));
    begin = end;
  }
}

}  // namespace

ResultStream::ResultStream(std::unique_ptr<sql::RunningStatement> running,
                           std::span<const sql::WireFormat> formats,
                           const sql::FormatSettings& settings)
    : running_(std::move(running)),
      is_copy_framed_(running_->FrameCopyData()),
      encoder_(EncodedColumns(running_->columns(), formats), sql::RowFrame::kDataRow, settings) {}

ResultStream::~ResultStream() {
  // Only a portal has a limit, and its end commits nothing, so this cannot fail.
  if (is_at_limit_ && running_ != nullptr) running_->Finish().IgnoreError();
}

absl::StatusOr<ResultStream::Pause> ResultStream::Send(size_t enough, uint64_t* limit,
                                                       std::string* out) {
  switch (running_->delivery()) {
    case sql::Delivery::kRows: return SendRows(enough, limit, out);
    case sql::Delivery::kCopyOut: return SendCopyData(enough, out);
    case sql::Delivery::kNothing:
    case sql::Delivery::kCopyIn: return Pause::kEnd;
  }
  return Pause::kEnd;
}

absl::StatusOr<ResultStream::Pause> ResultStream::SendRows(size_t enough, uint64_t* limit,
                                                           std::string* out) {
  while (true) {
    is_at_limit_ = *limit == 0;
    if (is_at_limit_) {
      return Pause::kLimit;
    }
    if (out->size() >= enough) {
      return Pause::kFull;
    }
    if (next_row_ < batch_.num_rows()) {
      AppendRows(limit, out);
      continue;
    }
    next_row_ = 0;
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, running_->Next(&batch_));
    if (!has_rows) {
      batch_.Clear();
      return Pause::kEnd;
    }
  }
}

void ResultStream::AppendRows(uint64_t* limit, std::string* out) {
  const size_t rows = std::min<uint64_t>(*limit, batch_.num_rows() - next_row_);
  *limit -= rows;
  if (rows == batch_.num_rows()) {
    encoder_.Append(batch_, out);
    next_row_ = rows;
    return;
  }
  std::vector<PhysicalType> types;
  for (size_t i = 0; i < batch_.num_columns(); ++i) {
    types.push_back(batch_.column(i).type());
  }
  ColumnBatch part(types);
  for (size_t i = 0; i < batch_.num_columns(); ++i) {
    part.mutable_column(i).AppendRange(batch_.column(i), next_row_, rows);
  }
  part.SetNumRows(rows);
  encoder_.Append(part, out);
  next_row_ += rows;
}

absl::StatusOr<ResultStream::Pause> ResultStream::SendCopyData(size_t enough, std::string* out) {
  while (out->size() < enough) {
    copy_data_.clear();
    copy_ends_.clear();
    VARVE_ASSIGN_OR_RETURN(
        const bool has_rows,
        running_->NextCopyData(is_copy_framed_ ? out : &copy_data_, &copy_ends_));
    if (!is_copy_framed_) AppendCopyMessages(copy_data_, copy_ends_, out);
    if (!has_rows) {
      return Pause::kEnd;
    }
  }
  return Pause::kFull;
}

}  // namespace varve
