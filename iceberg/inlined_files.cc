#include "iceberg/inlined_files.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "iceberg/file_copies.h"
#include "iceberg/refusal.h"
#include "maintenance/fold_inputs.h"

namespace varve::iceberg {
namespace {

// About what the worker's input takes, well within the limits of DescribeInlinedRows.
constexpr size_t kBytesPerPart = size_t{16} << 20;
constexpr size_t kBytesPerValue = 100;
constexpr int64_t kMostSmallParts = 100;
constexpr std::string_view kFlush = "call ducklake_flush_inlined_data";

absl::Status ForEachVersion(const ReadView& view, const InlinedRows& inlined,
                            CommitView::Visitor visit) {
  return CommitView(view.state())
      .ForEachRow(CommitView::Side::kBefore, inlined.relation->id, {}, VersionSet::kBoth, visit);
}

// The worker first writes the rows as DuckDB would, which rounds these to doubles.
void KeepHugeIntegersExact(ColumnTree* columns) {
  for (proto::FoldColumn& column : *columns) {
    if (column.type().ends_with("int128")) column.set_type("decimal(38,0)");
    KeepHugeIntegersExact(column.mutable_fields());
  }
}

// The rows that a step shows, of those that have begun before it or in it.
class InlinedParts {
 public:
  InlinedParts(const TableLoad* load, const InlinedRows* inlined, const TableStep* step,
               bool are_new)
      : load_(*load), inlined_(*inlined), step_(*step), are_new_(are_new) {}

  void Add(const VisitedRow& row) {
    if (!Has(row)) return;
    if (parts_.empty() || parts_.back().bytes >= kBytesPerPart) parts_.push_back({.first = rows_});
    Part& part = parts_.back();
    const StoredVersion& version = row.version();
    part.key.Add(version.handle).Add(row.begin()).Add(version.payload);
    part.origin +=
        FileKey("").Add(version.handle).Add(version.payload).Add(step_.schema.form).Number();
    part.bytes += version.payload.size() + kBytesPerValue * row.relation().columns.num_columns();
    part.end = ++rows_;
  }

  bool AreServedBy(std::span<const EntryRef> entries) const {
    uint64_t difference = 0;
    for (const Part& part : parts_) difference += part.origin;
    for (const EntryRef& entry : entries) difference -= entry->origin();
    return difference == 0 && CountLiveRows(entries) == rows_ &&
           std::ssize(entries) <= std::ssize(parts_) + kMostSmallParts;
  }

  absl::StatusOr<std::vector<EntryRef>> Ensure() && {
    std::vector<EntryRef> entries;
    for (Part& part : parts_) {
      if (inlined_.columns.empty()) {
        return Refusal(StrCat("the columns of ", inlined_.relation->name, " are unknown"), kFlush);
      }
      for (const ShapeColumn& column : inlined_.columns)
        part.key.Add(column.id).Add(column.parent).Add(column.type);
      AddSchemaToKey(step_.schema, &part.key);
      Entry entry;
      entry.set_kind(Entry::ROWS);
      entry.set_relation(inlined_.relation->name);
      entry.set_origin(part.origin);
      VARVE_RETURN_IF_ERROR(load_.Ensure(
          part.key, [&] { return Write(part); }, &entry));
      entries.push_back(step_.served.Intern(std::move(entry)));
    }
    return entries;
  }

 private:
  struct Part {
    int64_t first = 0;  // the numbers of its rows
    int64_t end = 0;
    FileKey key{".rows"};
    uint64_t origin = 0;
    size_t bytes = 0;
  };

  bool Has(const VisitedRow& row) const {
    return IsVisible(row.begin(), row.end(), step_.to) && (row.begin() > step_.from) == are_new_;
  }

  absl::StatusOr<NewFile> Write(const Part& part) const {
    int64_t seen = 0;
    const auto is_in_part = [&](const VisitedRow& row) {
      return Has(row) && ++seen > part.first && seen <= part.end;
    };
    proto::IcebergCopy copy;
    std::vector<InlinedVersion> versions;
    VARVE_RETURN_IF_ERROR(
        DescribeInlinedRows(load_.view, inlined_, is_in_part, copy.mutable_input(), &versions)
            .status());
    if (copy.input().rows() != part.end - part.first) {
      return Refusal(StrCat("the rows of ", inlined_.relation->name, " are too large"), kFlush);
    }
    KeepHugeIntegersExact(copy.mutable_input()->mutable_columns());
    *copy.mutable_columns() = step_.schema.columns;
    return load_.worker.WriteCopy(std::move(copy));
  }

  const TableLoad& load_;
  const InlinedRows& inlined_;
  const TableStep& step_;
  const bool are_new_;
  std::vector<Part> parts_;
  int64_t rows_ = 0;
};

}  // namespace

absl::Status AddInlinedEvents(const ReadView& view, const InlinedRows& inlined,
                              EventsBySnapshot* events) {
  return ForEachVersion(view, inlined, [&](const VisitedRow& row) {
    (*events)[row.begin()].begins_rows = true;
    if (!row.is_live()) (*events)[row.end()].ends_rows = true;
    return absl::OkStatus();
  });
}

absl::Status AddInlinedRows(const TableLoad& load, const InlinedRows& inlined, TableStep* step) {
  InlinedParts earlier(&load, &inlined, step, /*are_new=*/false);
  InlinedParts later(&load, &inlined, step, /*are_new=*/true);
  VARVE_RETURN_IF_ERROR(ForEachVersion(load.view, inlined, [&](const VisitedRow& row) {
    earlier.Add(row);
    later.Add(row);
    return absl::OkStatus();
  }));
  const std::span<const EntryRef> served = step->served.FindRows(inlined.relation->name);
  std::vector<EntryRef> kept(served.begin(), served.end());
  if (!earlier.AreServedBy(served)) {
    VARVE_ASSIGN_OR_RETURN(kept, std::move(earlier).Ensure());
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<EntryRef> added, std::move(later).Ensure());
  step->goal.insert(step->goal.end(), kept.begin(), kept.end());
  step->goal.insert(step->goal.end(), added.begin(), added.end());
  step->appended.insert(step->appended.end(), added.begin(), added.end());
  return absl::OkStatus();
}

}  // namespace varve::iceberg
