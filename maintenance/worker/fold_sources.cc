#include "maintenance/worker/fold_sources.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <system_error>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/row_digests.h"

namespace varve {
namespace {

constexpr std::string_view kHasNoColumn = "it has none of the table's columns";
// DuckDB holds so many rows at once, however long they are.
constexpr int64_t kRowsOfVector = 2'048;

absl::Status CheckIsDownloaded(const std::string& file) {
  std::error_code error;
  return std::filesystem::exists(file, error)
             ? absl::OkStatus()
             : absl::FailedPreconditionError("it is not in storage");
}

bool HaveSameNames(const google::protobuf::RepeatedPtrField<proto::FoldColumn>& columns,
                   const std::vector<ParquetField>& fields) {
  return std::ranges::all_of(columns, [&](const proto::FoldColumn& column) {
    const auto field = std::ranges::find(fields, column.id(), &ParquetField::id);
    return field != fields.end() && field->name == column.name() &&
           HaveSameNames(column.fields(), field->fields);
  });
}

void KeepOnlyFields(const google::protobuf::RepeatedField<int64_t>& ids,
                    std::vector<ParquetField>* fields) {
  std::erase_if(*fields,
                [&](const ParquetField& field) { return std::ranges::count(ids, field.id) == 0; });
  for (ParquetField& field : *fields) {
    // Parquet has no struct without fields, and one is needed to tell where the struct is NULL.
    std::vector<ParquetField> kept = field.fields;
    KeepOnlyFields(ids, &kept);
    if (!kept.empty()) field.fields = std::move(kept);
  }
}

}  // namespace

void FoldSources::Reject(int32_t input, std::string_view reason) {
  result_.mutable_rejected()->insert({input, std::string(reason)});
  layouts_.erase(input);
}

void FoldSources::Defer(int32_t input) {
  result_.add_deferred(input);
  layouts_.erase(input);
}

std::set<int32_t> FoldSources::inputs() const {
  std::set<int32_t> inputs;
  for (const auto& [input, layout] : layouts_) inputs.insert(input);
  return inputs;
}

bool FoldSources::is_sorted() const {
  return !job_.sort_keys().empty() && !skips_sort_ &&
         HaveSameNames(job_.sorted_columns(), columns());
}

CopyOptions FoldSources::SafeCopyOptions() const {
  CopyOptions options(job_.copy_options().begin(), job_.copy_options().end());
  // Version 2 would have deltas of 33 bits, which Arrow refuses.
  if (has_large_int32_) options.erase("parquet_version");
  return options;
}

absl::StatusOr<ParquetLayout> FoldSources::ReadLayout(const proto::FoldInput& input) const {
  if (input.columns().empty()) VARVE_RETURN_IF_ERROR(CheckIsDownloaded(input.file()));
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadInputLayout(duckdb_, input));
  if (!job_.only_columns().empty()) KeepOnlyFields(job_.only_columns(), &layout.columns);
  if (layout.columns.empty() && job_.fillable_columns().empty()) {
    return absl::FailedPreconditionError(ToAbsl(kHasNoColumn));
  }
  VARVE_RETURN_IF_ERROR(AssignExactTypes(input.file(), &layout.columns));
  return layout;
}

const proto::FoldDeletes* FoldSources::DeletesOf(int32_t input) const {
  const auto found = std::ranges::find(job_.deletes(), input, &proto::FoldDeletes::input);
  return found == job_.deletes().end() ? nullptr : &*found;
}

absl::StatusOr<ChecksummedFile> FoldSources::ReadRows(int32_t input) const {
  const proto::FoldInput& stated = job_.inputs(input);
  RowLifetimes lifetimes{.begin = std::max(stated.begin(), job_.least_begin()),
                         .partial_max = stated.partial_max(),
                         .versions = versions_,
                         .oldest_snapshot = job_.oldest_snapshot()};
  for (const proto::SnapshotGap& gap : job_.gaps()) lifetimes.gaps[gap.begin()] = gap.end();
  if (stated.has_row_id_start()) lifetimes.row_id_start = stated.row_id_start();
  if (const proto::FoldDeletes* const deletes = DeletesOf(input)) {
    lifetimes.deletes = StrCat("(SELECT pos, snapshot FROM ends WHERE input = ", input, ")");
    if (deletes->has_end()) lifetimes.end = deletes->end();
  }
  const ParquetLayout& layout = layouts_.at(input);
  VARVE_ASSIGN_OR_RETURN(ChecksummedFile file,
                         ChecksumRows(duckdb_, stated.file(), layout, lifetimes,
                                      columns_.DigestOfMissing(input, layout)));
  if (versions_.empty() && file.census.rows != stated.rows()) {
    return absl::FailedPreconditionError(
        StrCat("it has ", file.census.rows, " rows, but the catalog says ", stated.rows()));
  }
  return file;
}

// Rows that are not sorted only pass through. A sort spills, but not the vectors that it works on.
int64_t FoldSources::MostPlainBytes(const FileCensus& census) const {
  if (!is_sorted()) return INT64_MAX;
  const int64_t of_vector = census.plain_bytes / std::max<int64_t>(census.rows, 1) * kRowsOfVector;
  return of_vector > job_.most_bytes_in_memory() ? job_.most_bytes_in_memory()
                                                 : job_.most_sorted_bytes();
}

// Whether rewriting it alone would gain nothing.
bool FoldSources::OnlyJoinsOthers(int32_t input) const {
  return job_.inputs_size() > 1 && !job_.rewrites_all() && job_.inputs(input).columns().empty() &&
         DeletesOf(input) == nullptr;
}

void FoldSources::TakeWhatFits() {
  int64_t taken = 0;
  int64_t most = INT64_MAX;
  bool is_full = false;
  for (const int32_t input : inputs()) {
    if (is_full) {
      Defer(input);
      continue;
    }
    const absl::StatusOr<ChecksummedFile> file = ReadRows(input);
    if (!file.ok()) {
      Reject(input, MessageOf(file.status()));
      continue;
    }
    const int64_t bytes = file->census.plain_bytes;
    if (bytes > MostPlainBytes(file->census) / 2 && OnlyJoinsOthers(input)) {
      result_.add_complete(input);
      layouts_.erase(input);
      continue;
    }
    most = std::min(most, MostPlainBytes(file->census));
    is_full = taken > 0 && taken + bytes > most;
    if (is_full) {
      Defer(input);
      continue;
    }
    taken += bytes;
    has_large_int32_ |= file->census.has_large_int32;
    checksum_ += file->checksum;
  }
}

absl::Status FoldSources::Choose() {
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    if (result_.rejected().contains(i)) continue;
    absl::StatusOr<ParquetLayout> layout = ReadLayout(job_.inputs(i));
    const absl::Status status = layout.ok() ? columns_.ReadPathColumns(i) : layout.status();
    if (status.ok()) {
      layouts_[i] = *std::move(layout);
    } else {
      Reject(i, MessageOf(status));
    }
  }
  if (layouts_.empty()) return absl::OkStatus();
  for (const int32_t input : columns_.Choose(layouts_)) Defer(input);
  if (columns().empty()) {
    for (const int32_t input : inputs()) Reject(input, kHasNoColumn);
  }
  TakeWhatFits();
  if (layouts_.size() == 1 && OnlyJoinsOthers(layouts_.begin()->first)) {
    result_.add_complete(layouts_.begin()->first);
    layouts_.clear();
  }
  return layouts_.empty() ? absl::OkStatus() : LoadInputs();
}

absl::Status FoldSources::LoadInputs() const {
  std::vector<std::string> values;
  for (const auto& [i, layout] : layouts_) {
    const proto::FoldInput& input = job_.inputs(i);
    const proto::FoldDeletes* const deletes = DeletesOf(i);
    values.push_back(
        StrCat("(", i, ", ", std::max(input.begin(), job_.least_begin()), ", ",
               std::max(input.begin(), input.partial_max()), ", ",
               input.has_row_id_start() ? StrCat(input.row_id_start()) : "NULL", ", ",
               deletes != nullptr && deletes->has_end() ? StrCat(deletes->end()) : "NULL", ")"));
  }
  return duckdb_->Execute(
      StrCat("CREATE OR REPLACE TABLE inputs (_varve_input BIGINT, _varve_first BIGINT, "
             "_varve_last BIGINT, "
             "_varve_start BIGINT, _varve_file_end BIGINT); INSERT INTO inputs VALUES ",
             StrJoin(values, ", ")));
}

// Readers filter a file by its rows' snapshots only between its begin and its partial_max.
// Tables are joined as subqueries, because their own `rowid` would hide a column of that name.
std::string FoldSources::RowsOf(const std::set<int32_t>& inputs) const {
  assert(!inputs.empty());
  // DuckDB reads a list of files with the columns of the first.
  std::map<std::pair<std::string, size_t>, std::vector<int32_t>> alike;
  for (const int32_t i : inputs) {
    const ParquetLayout& layout = layouts_.at(i);
    alike[{columns_.SelectList(i, layout), layout.schema_hash}].push_back(i);
  }
  std::vector<std::string> scans;
  for (const auto& [key, members] : alike) {
    const ParquetLayout& layout = layouts_.at(members.front());
    std::vector<std::string> files;
    for (const int32_t i : members) files.push_back(job_.inputs(i).file());
    scans.push_back(StrCat("SELECT ", key.first, ", ",
                           layout.has_row_ids ? kRowIdColumn : "NULL::BIGINT", " AS _varve_id, ",
                           layout.has_snapshots ? kSnapshotColumn : "0::BIGINT",
                           " AS _varve_stamp, [", StrJoin(members, ", "),
                           "][file_index::BIGINT + 1]::BIGINT AS _varve_input, "
                           "file_row_number AS _varve_pos FROM ",
                           ReadParquet(files)));
  }
  if (!versions_.empty()) {
    return StrCat("(SELECT ", ColumnList(columns()), ", ", kRowIdColumn, ", ", kSnapshotColumn,
                  ", _varve_input, _varve_pos, _varve_end FROM (", scans.front(), ") JOIN (FROM ",
                  versions_, ") USING (_varve_pos))");
  }
  return StrCat("(SELECT ", ColumnList(columns()),
                ", coalesce(_varve_id, _varve_start + _varve_pos) AS ", kRowIdColumn,
                ", greatest(_varve_first, least(_varve_stamp, _varve_last)) AS ", kSnapshotColumn,
                ", _varve_input, _varve_pos, least(_varve_deleted, _varve_file_end) AS _varve_end "
                "FROM (",
                StrJoin(scans, " UNION ALL "),
                ") JOIN (FROM inputs) USING (_varve_input) LEFT JOIN (FROM ends) "
                "AS ends(_varve_input, _varve_pos, _varve_deleted) "
                "USING (_varve_input, _varve_pos))");
}

}  // namespace varve
