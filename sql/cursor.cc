#include "sql/cursor.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "sql/settings/no_effect.h"
#include "sql/transaction/batch_bytes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr size_t kMaxCursorBytes = size_t{64} << 20;

int64_t SignedRowCount(const ColumnBatch& batch) {
  return static_cast<int64_t>(batch.num_rows());
}

void AppendCursorRows(const ColumnBatch& from, int64_t first, int64_t count, ColumnBatch* to) {
  const size_t total = to->num_rows() + static_cast<size_t>(count);
  for (size_t i = 0; i < to->num_columns(); ++i) {
    to->mutable_column(i).AppendRange(from.column(i), static_cast<size_t>(first),
                                      static_cast<size_t>(count));
  }
  to->SetNumRows(total);
}

}  // namespace

Cursor::Cursor(StatementRef statement, std::span<const ResultColumn> columns, absl::Time created)
    : statement_(std::move(statement)),
      created_(created),
      columns_(columns.begin(), columns.end()) {
  for (const ResultColumn& column : columns_) types_.push_back(PhysicalOf(column.type));
}

Cursor Cursor::Resume(StatementRef statement, BoundPortals::Rest rest, absl::Time created) {
  const std::span<const ResultColumn> columns = statement->columns();
  Cursor cursor(std::move(statement), columns, created);
  cursor.query_ = std::move(rest.running);
  cursor.batch_ = std::move(rest.batch);
  cursor.position_ = static_cast<int64_t>(rest.next_row);
  return cursor;
}

SystemCursor Cursor::Describe(std::string name) const {
  return {.name = std::move(name),
          .statement = std::string(statement_->text()),
          .is_holdable = is_held(),
          .is_scrollable = (options_ & kScroll) != 0,
          .created = created_};
}

absl::StatusOr<Cursor> Cursor::Open(StatementRef statement, std::unique_ptr<RunningStatement> query,
                                    int32_t options) {
  if ((options & kBinary) != 0) {
    return RefuseFeature("DECLARE BINARY", "Request binary results when you bind the FETCH.");
  }
  Cursor cursor(std::move(statement), query->columns(), absl::Now());
  cursor.query_ = std::move(query);
  cursor.options_ = options;
  if ((options & (kScroll | kHold)) != 0) VARVE_RETURN_IF_ERROR(cursor.Materialize());
  return cursor;
}

absl::Status Cursor::Materialize() {
  constexpr int64_t kRowsPerStep = 256;
  ColumnBatch all(types_);
  while (query_ != nullptr) {
    VARVE_RETURN_IF_ERROR(Stream(kRowsPerStep, &all));
    if (BytesOfBatch(all) > kMaxCursorBytes) {
      return MakeError(sqlstate::kOutOfMemory,
                       "the rows of a SCROLL or WITH HOLD cursor exceed 64 MiB",
                       "A cursor without these options has no limit.");
    }
  }
  batch_ = std::move(all);
  position_ = 0;
  return absl::OkStatus();
}

absl::Status Cursor::Stream(int64_t count, ColumnBatch* rows) {
  while (count > 0) {
    if (const int64_t taken = std::min(count, SignedRowCount(batch_) - position_); taken > 0) {
      AppendCursorRows(batch_, position_, taken, rows);
      position_ += taken;
      count -= taken;
      continue;
    }
    if (query_ == nullptr) break;
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, query_->Next(&batch_));
    position_ = has_rows ? 0 : SignedRowCount(batch_);
    if (!has_rows) VARVE_RETURN_IF_ERROR(std::exchange(query_, nullptr)->Finish().status());
  }
  return absl::OkStatus();
}

void Cursor::Scroll(const PgQuery__FetchStmt& fetch, ColumnBatch* rows) {
  const int64_t end = SignedRowCount(batch_) + 1;
  const auto go_to = [&](int64_t position) {
    position_ = std::clamp<int64_t>(position, 0, end);
    if (position_ > 0 && position_ < end) AppendCursorRows(batch_, position_ - 1, 1, rows);
  };
  const int64_t count = std::clamp<int64_t>(fetch.how_many, -end, end);
  if (fetch.direction == PG_QUERY__FETCH_DIRECTION__FETCH_ABSOLUTE) {
    go_to(count < 0 ? end + count : count);
  } else if (fetch.direction == PG_QUERY__FETCH_DIRECTION__FETCH_RELATIVE || count == 0) {
    go_to(position_ + count);
  } else {
    const bool is_forward =
        (fetch.direction == PG_QUERY__FETCH_DIRECTION__FETCH_FORWARD) == (count > 0);
    for (int64_t i = 0; i < std::abs(count); ++i) go_to(position_ + (is_forward ? 1 : -1));
  }
}

absl::StatusOr<ColumnBatch> Cursor::Fetch(const PgQuery__FetchStmt& fetch) {
  ColumnBatch rows;
  if (fetch.ismove == 0) rows.Reset(types_);
  if ((options_ & kScroll) != 0) {
    Scroll(fetch, &rows);
    return rows;
  }
  const bool rereads = fetch.how_many == 0 && fetch.ismove == 0 && position_ > 0;
  if (fetch.direction != PG_QUERY__FETCH_DIRECTION__FETCH_FORWARD || fetch.how_many < 0 ||
      rereads) {
    return MakeError(sqlstate::kObjectNotInPrerequisiteState, "cursor can only scan forward",
                     "Declare it with SCROLL option to enable backward scan.");
  }
  VARVE_RETURN_IF_ERROR(Stream(fetch.how_many, &rows));
  return rows;
}

}  // namespace varve::sql
