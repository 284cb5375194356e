#include "maintenance/worker/row_ends.h"

#include <array>
#include <cassert>
#include <fstream>
#include <memory>
#include <span>
#include <sstream>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/deletion_vectors.h"
#include "maintenance/worker/parquet_cipher.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {
namespace {

// A position counts from its own snapshot on, but only while the file's row is visible.
absl::Status AddSpans(DuckDbConnection* duckdb, int32_t input, const proto::FoldDeletes::File& file,
                      std::string_view positions_and_snapshots) {
  return duckdb->Execute(StrCat("INSERT INTO spans SELECT ", input, ", #1, greatest(", file.begin(),
                                ", #2), ", file.has_end() ? file.end() : kNeverEnds,
                                ", false FROM (", positions_and_snapshots, ")"));
}

absl::Status AddDeletionVectors(DuckDbConnection* duckdb, int32_t input,
                                const proto::FoldDeletes::File& file) {
  std::ostringstream bytes;
  bytes << std::ifstream(file.file(), std::ios::binary).rdbuf();
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DuckDbRows> rows,
                         DuckDbRows::Create(duckdb, std::vector(2, DuckDbRows::Column::kInteger)));
  VARVE_RETURN_IF_ERROR(ForEachDeletedPosition(bytes.str(), [&](int64_t position, int64_t since) {
    rows->SetInteger(0, position);
    rows->SetInteger(1, since);
    return rows->EndRow();
  }));
  VARVE_RETURN_IF_ERROR(rows->Flush());
  return AddSpans(duckdb, input, file, "SELECT c0, min(c1) FROM varve_rows GROUP BY c0");
}

absl::Status AddDeleteFile(DuckDbConnection* duckdb, int32_t input,
                           const proto::FoldDeletes::File& file) {
  std::array<char, 8> start = {};
  std::ifstream(file.file(), std::ios::binary).read(start.data(), start.size());
  if (HoldsDeletionVectors({start.data(), start.size()})) {
    return AddDeletionVectors(duckdb, input, file);
  }
  VARVE_RETURN_IF_ERROR(DecryptParquet(file.file(), file.encryption_key()));
  VARVE_ASSIGN_OR_RETURN(const ParquetLayout layout, ReadParquetLayout(duckdb, file.file()));
  const bool is_stamped = layout.has_snapshots ||
                          (layout.columns.size() > 2 && layout.columns[2].name == kSnapshotColumn);
  if (layout.columns.size() < 2 || layout.columns[1].type != "BIGINT") {
    return absl::FailedPreconditionError("it does not have the columns of a delete file");
  }
  return AddSpans(duckdb, input, file,
                  StrCat("SELECT #2, ", is_stamped ? kSnapshotColumn : "0", " FROM ",
                         ReadParquet({file.file()})));
}

absl::Status AddInlinedDeletes(
    DuckDbConnection* duckdb,
    const google::protobuf::RepeatedPtrField<proto::FoldDeletes>& deletes) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DuckDbRows> rows,
                         DuckDbRows::Create(duckdb, std::vector(3, DuckDbRows::Column::kInteger)));
  for (const proto::FoldDeletes& of_input : deletes) {
    assert(of_input.positions_size() == of_input.snapshots_size());
    for (int i = 0; i < of_input.positions_size(); ++i) {
      rows->SetInteger(0, of_input.input());
      rows->SetInteger(1, of_input.positions(i));
      rows->SetInteger(2, of_input.snapshots(i));
      VARVE_RETURN_IF_ERROR(rows->EndRow());
    }
  }
  VARVE_RETURN_IF_ERROR(rows->Flush());
  return duckdb->Execute(
      StrCat("INSERT INTO spans SELECT *, ", kNeverEnds, ", true FROM varve_rows"));
}

}  // namespace

absl::StatusOr<RejectedInputs> LoadDeleteSpans(
    DuckDbConnection* duckdb,
    const google::protobuf::RepeatedPtrField<proto::FoldDeletes>& deletes) {
  VARVE_RETURN_IF_ERROR(duckdb->Execute(
      "CREATE OR REPLACE TABLE spans "
      "(input BIGINT, pos BIGINT, since BIGINT, until BIGINT, is_inlined BOOLEAN)"));
  VARVE_RETURN_IF_ERROR(AddInlinedDeletes(duckdb, deletes));
  RejectedInputs rejected;
  for (const proto::FoldDeletes& of_input : deletes) {
    for (proto::FoldDeletes::File file : of_input.files()) {
      if (of_input.has_end() && file.end() >= of_input.end()) file.clear_end();
      const absl::Status added = AddDeleteFile(duckdb, of_input.input(), file);
      if (!added.ok()) {
        rejected[of_input.input()] = StrCat("cannot read its delete file: ", MessageOf(added));
      }
    }
  }
  VARVE_RETURN_IF_ERROR(duckdb->Execute("DELETE FROM spans WHERE since >= until"));
  return rejected;
}

absl::StatusOr<RejectedInputs> LoadRowEnds(
    DuckDbConnection* duckdb, const google::protobuf::RepeatedPtrField<proto::FoldDeletes>& deletes,
    int64_t oldest, std::string_view table) {
  VARVE_ASSIGN_OR_RETURN(RejectedInputs rejected, LoadDeleteSpans(duckdb, deletes));
  VARVE_RETURN_IF_ERROR(duckdb->Execute(
      StrCat("DELETE FROM spans WHERE until <= ", oldest, "; CREATE OR REPLACE TABLE ", table,
             " AS SELECT input, pos, min(since) AS snapshot FROM spans GROUP BY ALL")));
  VARVE_RETURN_IF_ERROR(duckdb->Query(
      StrCat("SELECT DISTINCT input FROM (FROM spans WHERE until < ", kNeverEnds,
             ") a ANTI JOIN spans b ON a.input = b.input AND a.pos = b.pos "
             "AND b.since <= a.until AND b.until > a.until"),
      [&](std::span<const SourceValue> row) {
        rejected.emplace(row[0].integer, "a retained snapshot has brought deleted rows back");
        return absl::OkStatus();
      }));
  return rejected;
}

absl::StatusOr<proto::FoldDeletes> ListDeletes(DuckDbConnection* duckdb,
                                               const proto::ListDeletesJob& job) {
  assert(job.deletes_size() == 1);
  VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected,
                         LoadRowEnds(duckdb, job.deletes(), /*oldest=*/0, "ends"));
  if (!rejected.empty()) return absl::FailedPreconditionError(rejected.begin()->second);
  proto::FoldDeletes listed;
  VARVE_RETURN_IF_ERROR(duckdb->Query("SELECT pos, snapshot FROM ends ORDER BY pos",
                                      [&](std::span<const SourceValue> row) {
                                        listed.add_positions(row[0].integer);
                                        listed.add_snapshots(row[1].integer);
                                        return absl::OkStatus();
                                      }));
  return listed;
}

}  // namespace varve
