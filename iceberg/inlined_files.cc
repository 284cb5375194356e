#include "iceberg/inlined_files.h"

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "iceberg/file_columns.h"
#include "iceberg/refusal.h"
#include "maintenance/fold_inputs.h"

namespace varve::iceberg {
namespace {

// About what the worker's input takes, well within the limits of DescribeInlinedRows.
constexpr size_t kBytesPerPart = size_t{16} << 20;
constexpr size_t kBytesPerValue = 100;
constexpr std::string_view kFlush = "call ducklake_flush_inlined_data";

// Writes the visible rows in parts, so that an insert changes only the last.
class InlinedParts {
 public:
  InlinedParts(const InlinedRows* inlined, const TableSchema* schema, TableLoad* load,
               TableContents* contents)
      : inlined_(*inlined), schema_(*schema), load_(*load), contents_(*contents) {}

  absl::Status Add(const VisitedRow& row) {
    if (!contents_.NoteVersion(row.begin(), row.end())) return absl::OkStatus();
    key_.Add(row.version().handle).Add(row.begin()).Add(row.version().payload);
    ++end_;
    bytes_ += row.version().payload.size() + kBytesPerValue * row.relation().columns.num_columns();
    return bytes_ < kBytesPerPart ? absl::OkStatus() : FinishPart();
  }

  absl::Status FinishPart() {
    if (first_ == end_) return absl::OkStatus();
    if (inlined_.columns.empty()) {
      return Refusal(StrCat("the columns of ", inlined_.relation->name, " are unknown"), kFlush);
    }
    FileColumns columns;
    for (const ShapeColumn& column : inlined_.columns) {
      columns.stored[column.id] = ToIcebergType(column.type);
      key_.Add(column.id).Add(column.parent).Add(column.name).Add(column.type);
    }
    VARVE_ASSIGN_OR_RETURN(Constants constants,
                           FindConstants(schema_, columns, inlined_.relation->name));
    VARVE_ASSIGN_OR_RETURN(const DerivedFile file, load_.Ensure(key_, [&] { return WritePart(); }));
    contents_.entries.push_back({.location = LocationOf(file.path),
                                 .rows = file.rows,
                                 .bytes = file.bytes,
                                 .sequence = file.snapshot,
                                 .constants = std::move(constants)});
    key_ = FileKey(key_.suffix());
    first_ = end_;
    bytes_ = 0;
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<NewFile> WritePart() const {
    int64_t seen = 0;
    const auto is_in_part = [&](const VisitedRow& row) {
      return IsVisible(row.begin(), row.end(), contents_.at) && ++seen > first_ && seen <= end_;
    };
    proto::FoldInput input;
    std::vector<InlinedVersion> versions;
    VARVE_RETURN_IF_ERROR(
        DescribeInlinedRows(load_.view, inlined_, is_in_part, &input, &versions).status());
    if (input.rows() != end_ - first_) {
      return Refusal(StrCat("the rows of ", inlined_.relation->name, " are too large"), kFlush);
    }
    for (const proto::FoldInlinedRow& row : input.inlined_rows()) {
      for (int i = 0; i < row.values_size(); ++i) {
        VARVE_RETURN_IF_ERROR(CheckValue(input.columns(i), row.values(i).text()));
      }
    }
    return load_.worker.WriteRows(std::move(input));
  }

  // The text of a nested value counts for each of its fields.
  absl::Status CheckValue(const proto::FoldColumn& column, std::string_view text) const {
    const auto field = schema_.fields.find(column.id());
    if (field == schema_.fields.end()) return absl::OkStatus();
    for (const proto::FoldColumn& inner : column.fields()) {
      VARVE_RETURN_IF_ERROR(CheckValue(inner, text));
    }
    return CheckInRange(schema_, field->second, text, inlined_.relation->name);
  }

  const InlinedRows& inlined_;
  const TableSchema& schema_;
  TableLoad& load_;
  TableContents& contents_;
  // The open part has the visible rows from number `first_` to before `end_`.
  FileKey key_{".rows"};
  int64_t first_ = 0;
  int64_t end_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

absl::Status AddInlinedRows(const InlinedRows& inlined, const TableSchema& schema, TableLoad* load,
                            TableContents* contents) {
  InlinedParts parts(&inlined, &schema, load, contents);
  VARVE_RETURN_IF_ERROR(CommitView(load->view.state())
                            .ForEachRow(CommitView::Side::kBefore, inlined.relation->id, {},
                                        VersionSet::kBoth,
                                        [&](const VisitedRow& row) { return parts.Add(row); }));
  return parts.FinishPart();
}

}  // namespace varve::iceberg
