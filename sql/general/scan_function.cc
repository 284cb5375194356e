#include "sql/general/scan_function.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/duckdb_database.h"
#include "sql/general/duckdb_values.h"
#include "sql/general/run_context.h"
#include "sql/limits/query_guard.h"
#include "sql/tables/scan_conditions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// What a call was bound to.
struct Bound {
  int64_t run = 0;
  size_t source = 0;
};

// A column that DuckDB asks for.
struct ScannedColumn {
  Oid type = 0;
  size_t place = 0;  // in the batch
  // The same value for all rows, which the batch has not.
  const ColumnVector* constant = nullptr;
};

// Texts beyond that are copied, so that a long scan needs no more memory than that.
constexpr uint64_t kMostLentBytes = uint64_t{64} << 20;

// A scan under way, of which each thread reads a part after the other.
class Scan {
 public:
  RunContext* run = nullptr;
  std::vector<std::unique_ptr<BatchReader>> parts;  // none: no row can match
  std::vector<ScannedColumn> columns;

  // The next part that no thread has read; nullptr: there is none.
  BatchReader* TakePart() {
    const size_t part = next_part_++;
    return part < parts.size() ? parts[part].get() : nullptr;
  }
  // Whether long texts are lent to DuckDB, not copied. Their batches are kept until it is done with
  // the query.
  bool lends() const { return lent_bytes_ <= kMostLentBytes; }
  void KeepLent(ColumnBatch batch, uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    lent_.push_back(std::move(batch));
    lent_bytes_ += bytes;
  }

 private:
  std::atomic<size_t> next_part_ = 0;
  std::atomic<uint64_t> lent_bytes_ = 0;
  std::mutex mutex_;  // of what follows
  std::vector<ColumnBatch> lent_;
};

// What one thread reads of a scan.
struct PartScan {
  BatchReader* reader = nullptr;
  ColumnBatch batch;
  size_t next_row = 0;
  bool lends = false;  // texts of the batch are lent

  // The next rows, if there are any.
  absl::StatusOr<bool> ReadBatch(Scan* scan) {
    if (lends) {
      uint64_t bytes = 0;
      for (size_t i = 0; i < batch.num_columns(); ++i) {
        bytes += batch.column(i).heap_size();
      }
      if (bytes > 0) {
        scan->KeepLent(std::exchange(batch, {}), bytes);
      }
    }
    next_row = 0;
    lends = scan->lends();
    while (reader != nullptr || (reader = scan->TakePart()) != nullptr) {
      absl::StatusOr<bool> has_rows = reader->Next(&batch);
      if (!has_rows.ok() || *has_rows) {
        return has_rows;
      }
      reader = nullptr;
    }
    batch.Clear();
    return false;
  }
};

template <typename T>
void Delete(void* value) {
  const QueryGuard::Pause pause;
  delete static_cast<T*>(value);
}

int64_t ParameterOf(duckdb_bind_info info, idx_t place) {
  duckdb_value value = Library().bind_get_parameter(info, place);
  const int64_t number = Library().get_int64(value);
  Library().destroy_value(&value);
  return number;
}

template <bool kOwnNames>
void Bind(duckdb_bind_info info) {
  const DuckDbLibrary& library = Library();
  const int64_t id = ParameterOf(info, 0);
  const auto source = static_cast<size_t>(ParameterOf(info, 1));
  const RunContext* run = RunContext::Find(id);
  if (run == nullptr || source >= run->sources.size()) {
    library.bind_set_error(info, "varve_scan is for queries that Varve makes itself");
    return;
  }
  const std::vector<ResultColumn>& columns = run->sources[source].table->columns();
  const auto add = [&](const std::string& name, Oid type) {
    duckdb_logical_type logical = library.create_logical_type(DuckDbTypeOf(type));
    library.bind_add_result_column(info, name.c_str(), logical);
    library.destroy_logical_type(&logical);
  };
  for (size_t i = 0; i < columns.size(); ++i) {
    add(kOwnNames ? columns[i].name : StrCat("c", i), columns[i].type.oid);
  }
  if (!kOwnNames) {
    if (const auto lifetime = LifetimeColumnsOf(*run->sources[source].table)) {
      add(StrCat("c", columns.size()), columns[lifetime->begin].type.oid);
      add(StrCat("c", columns.size() + 1), columns[lifetime->end].type.oid);
    }
    add("ctid", kTidOid);
  }
  library.bind_set_bind_data(info, new Bound{id, source}, Delete<Bound>);
}

// A begin or an end for conditions that say "visible at S" of a scan of just that: a version that
// begins at 0 and has no end is visible at every S.
const ColumnVector* AlwaysVisible(bool is_begin) {
  const auto repeat = [](const Datum& value) {
    auto* column = new ColumnVector(PhysicalType::kInt64);
    for (idx_t i = 0; i < Library().vector_size(); ++i) {
      column->Append(value);
    }
    return column;
  };
  static const ColumnVector* const begins = repeat(Datum::Int64(0));
  static const ColumnVector* const ends = repeat(Datum());
  return is_begin ? begins : ends;
}

absl::StatusOr<std::unique_ptr<Scan>> Open(duckdb_init_info info, RunContext* run,
                                           const Bound& bound) {
  const DuckDbLibrary& library = Library();
  auto scan = std::make_unique<Scan>();
  scan->run = run;
  const ScanSource& source = scan->run->sources[bound.source];
  TableScan request{.terms = source.terms, .visible_at = source.visible_at};
  const std::vector<ResultColumn>& columns = source.table->columns();
  const std::optional<LifetimeColumns> lifetime = LifetimeColumnsOf(*source.table);
  const size_t ctid = columns.size() + (lifetime.has_value() ? 2 : 0);
  for (idx_t i = 0; i < library.init_get_column_count(info); ++i) {
    size_t column = library.init_get_column_index(info, i);
    if (column > ctid) {
      continue;  // stands for nothing but the number of rows
    }
    if (column >= columns.size() && column < ctid) {
      const bool is_begin = column == columns.size();
      column = is_begin ? lifetime->begin : lifetime->end;
      if (source.is_lifetime_settled) {
        scan->columns.push_back(
            {.type = columns[column].type.oid, .constant = AlwaysVisible(is_begin)});
        continue;
      }
    }
    // Once, though conditions have another name for it.
    const size_t asked = column == ctid ? kCtidColumn : column;
    const auto place = std::find(request.columns.begin(), request.columns.end(), asked);
    scan->columns.push_back({.type = column == ctid ? Oid{kTidOid} : columns[column].type.oid,
                             .place = static_cast<size_t>(place - request.columns.begin())});
    if (place == request.columns.end()) {
      request.columns.push_back(asked);
    }
  }
  if (scan->run->is_explained && !source.is_empty) {
    absl::StatusOr<std::vector<std::string>> lines = source.table->ExplainScan(request);
    if (!lines.ok()) {
      return lines.status();
    }
    scan->run->AddExplanation(bound.source, *std::move(lines));
  }
  if (!source.is_empty) {
    VARVE_ASSIGN_OR_RETURN(scan->parts,
                           source.table->ScanInParts(request, TaskHelpers::Count() + 1));
  }
  return scan;
}

void Init(duckdb_init_info info) {
  const QueryGuard::Pause pause;
  const auto& bound = *static_cast<const Bound*>(Library().init_get_bind_data(info));
  RunContext* const run = RunContext::Find(bound.run);
  if (run == nullptr || bound.source >= run->sources.size()) {
    Library().init_set_error(info, "a plan is run without its tables");
    return;
  }
  const RunContext::Visit visit(run);
  const std::lock_guard lock(run->session_mutex());
  absl::StatusOr<std::unique_ptr<Scan>> scan = Open(info, run, bound);
  if (!scan.ok()) {
    run->SetError(scan.status());
    Library().init_set_error(info, std::string(MessageOf(scan.status())).c_str());
    return;
  }
  const size_t threads = std::max<size_t>((*scan)->parts.size(), 1);
  if (threads > 1) {
    run->BeginHelp([] { return (*DuckDbDatabase::Get())->helpers().Help(); });
  }
  Library().init_set_max_threads(info, threads);
  Library().init_set_init_data(info, scan->release(), Delete<Scan>);
}

void InitThread(duckdb_init_info info) {
  Library().init_set_init_data(info, new PartScan, Delete<PartScan>);
}

absl::Status Fill(Scan* scan, PartScan* part, duckdb_data_chunk chunk) {
  const DuckDbLibrary& library = Library();
  while (part->next_row == part->batch.num_rows()) {
    if (scan->run->is_cancelled()) {
      return MakeError(sqlstate::kQueryCanceled, "canceling statement due to user request");
    }
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, part->ReadBatch(scan));
    if (!has_rows) {
      library.data_chunk_set_size(chunk, 0);
      return absl::OkStatus();
    }
  }
  const size_t count =
      std::min<size_t>(part->batch.num_rows() - part->next_row, library.vector_size());
  for (size_t i = 0; i < scan->columns.size(); ++i) {
    const ScannedColumn& column = scan->columns[i];
    const bool is_constant = column.constant != nullptr;
    CopyToDuckDb(library, is_constant ? *column.constant : part->batch.column(column.place),
                 is_constant ? 0 : part->next_row, count, column.type,
                 part->lends ? LongTexts::kLent : LongTexts::kCopied,
                 library.data_chunk_get_vector(chunk, i));
  }
  part->next_row += count;
  library.data_chunk_set_size(chunk, count);
  return absl::OkStatus();
}

void Run(duckdb_function_info info, duckdb_data_chunk chunk) {
  auto* scan = static_cast<Scan*>(Library().function_get_init_data(info));
  auto* part = static_cast<PartScan*>(Library().function_get_local_init_data(info));
  const QueryGuard::Pause pause;
  const RunContext::Visit visit(scan->run);
  const absl::Status status = Fill(scan, part, chunk);
  if (!status.ok()) {
    scan->run->SetError(status);
    Library().function_set_error(info, std::string(MessageOf(status)).c_str());
  }
}

}  // namespace

absl::Status RegisterScanFunctions(const DuckDbLibrary& library, duckdb_connection connection) {
  for (const bool own_names : {false, true}) {
    duckdb_table_function function = library.create_table_function();
    library.table_function_set_name(function, own_names ? "varve_table" : "varve_scan");
    duckdb_logical_type number = library.create_logical_type(DUCKDB_TYPE_BIGINT);
    library.table_function_add_parameter(function, number);
    library.table_function_add_parameter(function, number);
    library.destroy_logical_type(&number);
    library.table_function_set_bind(function, own_names ? Bind<true> : Bind<false>);
    library.table_function_set_init(function, Init);
    library.table_function_set_local_init(function, InitThread);
    library.table_function_set_function(function, Run);
    library.table_function_supports_projection_pushdown(function, true);
    const duckdb_state state = library.register_table_function(connection, function);
    library.destroy_table_function(&function);
    if (state == DuckDBError) {
      return absl::InternalError("DuckDB takes no table function");
    }
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
