#include "capi/varve.h"

#include <array>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "base/version.h"
#include "capi/arrow_stream.h"
#include "catalog/bootstrap.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"
#include "catalog/name_index.h"
#include "lake/inspect/listing.h"
#include "lake/transaction.h"
#include "relations/relation_directory.h"

// What the handles of the interface stand for.
struct varve_catalog {
  std::shared_ptr<varve::Catalog> catalog;
};
struct varve_snapshot {
  std::shared_ptr<varve::Catalog> catalog;  // stays open with it
  varve::ReadView view;
};
struct varve_transaction {
  std::shared_ptr<varve::Catalog> catalog;
  varve::Transaction transaction;
};

namespace varve {
namespace {

std::string& Error() {
  static thread_local std::string error;
  return error;
}

varve_status CodeOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk: return VARVE_OK;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange: return VARVE_INVALID;
    case absl::StatusCode::kNotFound: return VARVE_NOT_FOUND;
    case absl::StatusCode::kAlreadyExists: return VARVE_EXISTS;
    case absl::StatusCode::kUnavailable: return VARVE_BUSY;
    case absl::StatusCode::kAborted: return VARVE_CONFLICT;
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kPermissionDenied: return VARVE_REFUSED;
    case absl::StatusCode::kDataLoss: return VARVE_DAMAGED;
    default: return VARVE_FAILED;
  }
}

// Runs what may fail or throw, for callers that know codes only.
template <typename Work>
varve_status Guarded(const Work& work) {
  try {
    const absl::Status status = work();
    Error() = MessageOf(status);
    return CodeOf(status);
  } catch (const std::exception& error) {  // out of memory, from the standard library
    Error() = error.what();
    return VARVE_FAILED;
  }
}

absl::Status CheckGiven(std::initializer_list<const void*> arguments) {
  for (const void* argument : arguments) {
    if (argument == nullptr) {
      return absl::InvalidArgumentError("an argument that is needed is a null pointer");
    }
  }
  return absl::OkStatus();
}

absl::Status Publish(std::shared_ptr<Catalog> catalog, absl::StatusOr<ReadView> view,
                     varve_snapshot** snapshot) {
  VARVE_RETURN_IF_ERROR(view.status());
  *snapshot = new varve_snapshot{.catalog = std::move(catalog), .view = *std::move(view)};
  return absl::OkStatus();
}

// --- Scans ---

absl::StatusOr<std::vector<size_t>> ChosenColumns(const RelationSchema& relation,
                                                  const char* const* names) {
  std::vector<size_t> columns;
  if (names == nullptr) {
    for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
      columns.push_back(i);
    }
    return columns;
  }
  for (; *names != nullptr; ++names) {
    const std::optional<size_t> column = relation.columns.Find(*names);
    if (!column.has_value()) {
      return absl::NotFoundError(StrCat(relation.name, " has no column '", *names, "'"));
    }
    columns.push_back(*column);
  }
  return columns;
}

absl::Status StreamRows(const varve_snapshot& snapshot, const char* name, const char* const* names,
                        ArrowArrayStream* stream) {
  const RelationRef relation = snapshot.view.relations().FindByName(name);
  if (relation == nullptr) {
    return absl::NotFoundError(StrCat("there is no relation '", name, "'"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<size_t> chosen, ChosenColumns(*relation, names));
  std::vector<StreamColumn> columns;
  for (const size_t i : chosen) {
    const ColumnSchema& column = relation->columns.column(i);
    columns.push_back({.name = column.name, .type = column.type});
  }
  VARVE_ASSIGN_OR_RETURN(
      std::unique_ptr<RowScan> scan,
      snapshot.view.Scan(relation, {.columns = chosen, .with_intervals = false}));
  // The view keeps what the scan reads from.
  ExportStream(
      std::move(columns),
      [catalog = snapshot.catalog, view = snapshot.view,
       scan = std::shared_ptr<RowScan>(std::move(scan))](ColumnBatch* out) -> absl::StatusOr<bool> {
        ScanBatch batch;
        VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
        *out = std::move(batch.columns);
        return has_rows;
      },
      stream);
  return absl::OkStatus();
}

// --- Files ---

constexpr size_t kFilesInBatch = 10'000;

const std::vector<StreamColumn>& FileColumns() {
  static const auto& columns = *new std::vector<StreamColumn>{
      {"data_file_id", TypeKind::kInt64},    {"path", TypeKind::kVarchar},
      {"record_count", TypeKind::kInt64},    {"file_size_bytes", TypeKind::kInt64},
      {"rows_up_to", TypeKind::kInt64},      {"delete_file", TypeKind::kVarchar},
      {"delete_format", TypeKind::kVarchar}, {"deletes_up_to", TypeKind::kInt64}};
  return columns;
}

void AppendFile(const FileToRead& file, ColumnBatch* batch) {
  const auto snapshot = [](const std::optional<SnapshotId>& id) {
    return id.has_value() ? Datum::Int64(static_cast<int64_t>(*id)) : Datum();
  };
  const auto text = [](const std::string& value) {
    return value.empty() ? Datum() : Datum::Bytes(value);
  };
  const std::array<Datum, 8> values = {Datum::Int64(file.data_file_id),
                                       Datum::Bytes(file.path),
                                       Datum::Int64(file.record_count),
                                       Datum::Int64(file.file_size_bytes),
                                       snapshot(file.rows_up_to),
                                       text(file.delete_file),
                                       text(file.delete_file.empty() ? "" : file.delete_format),
                                       snapshot(file.deletes_up_to)};
  for (size_t i = 0; i < values.size(); ++i) {
    batch->mutable_column(i).Append(values[i]);
  }
}

absl::Status StreamFiles(const varve_snapshot& snapshot, const char* name,
                         ArrowArrayStream* stream) {
  VARVE_RETURN_IF_ERROR(CheckHasLake(*snapshot.view.state()));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names,
                         NameIndex::Load(snapshot.view));
  VARVE_ASSIGN_OR_RETURN(const TableName table, names->FindTable(name));
  std::vector<PhysicalType> types;
  for (const StreamColumn& column : FileColumns()) {
    types.push_back(column.type.physical());
  }
  auto batches = std::make_shared<std::vector<ColumnBatch>>();
  VARVE_RETURN_IF_ERROR(ListFilesToRead(snapshot.view, table, [&](const FileToRead& file) {
    if (batches->empty() || batches->back().column(0).size() == kFilesInBatch) {
      batches->emplace_back(types);
    }
    AppendFile(file, &batches->back());
    return absl::OkStatus();
  }));
  for (ColumnBatch& batch : *batches) {
    batch.SetNumRows(batch.column(0).size());
  }
  ExportStream(
      FileColumns(),
      [batches, next = size_t{0}](ColumnBatch* batch) mutable -> absl::StatusOr<bool> {
        if (next == batches->size()) {
          return false;
        }
        *batch = std::move((*batches)[next++]);
        return true;
      },
      stream);
  return absl::OkStatus();
}

// --- Transactions ---

absl::StatusOr<int64_t> FindTable(const Transaction& transaction, const char* schema,
                                  const char* table) {
  VARVE_ASSIGN_OR_RETURN(const int64_t schema_id, transaction.FindSchema(schema));
  return transaction.FindTable(schema_id, table);
}

std::optional<int64_t> KnownCount(int64_t count) {
  return count < 0 ? std::nullopt : std::optional(count);
}
NullableText TextOf(const char* text) {
  return text == nullptr ? std::nullopt : NullableText(text);
}

absl::Status AddFile(Transaction* transaction, int64_t table, const varve_data_file& given) {
  DataFile file = {.path = given.path,
                   .record_count = given.record_count,
                   .file_size_bytes = given.file_size_bytes,
                   .footer_size = given.footer_size};
  for (size_t i = 0; i < given.num_columns; ++i) {
    const varve_column_statistics& column = given.columns[i];
    VARVE_RETURN_IF_ERROR(CheckGiven({column.column}));
    const std::array<std::string, 1> path = {column.column};
    VARVE_ASSIGN_OR_RETURN(const int64_t id, transaction->FindColumn(table, path));
    file.columns.push_back({.column_id = id,
                            .value_count = KnownCount(column.value_count),
                            .null_count = KnownCount(column.null_count),
                            .min_value = TextOf(column.min_value),
                            .max_value = TextOf(column.max_value)});
  }
  return transaction->RegisterDataFiles(table, {&file, 1}).status();
}

}  // namespace
}  // namespace varve

extern "C" {

const char* varve_error(void) {
  return varve::Error().c_str();
}
const char* varve_version(void) {
  return varve::kVarveVersion;
}

varve_status varve_open(const char* path, int flags, varve_catalog** catalog) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({path, catalog}));
    const bool is_read_only = (flags & VARVE_READ_ONLY) != 0;
    absl::StatusOr<std::unique_ptr<varve::Catalog>> opened =
        varve::Catalog::Open(path, {.read_only = is_read_only});
    if (absl::IsNotFound(opened.status()) && (flags & VARVE_CREATE) != 0) {
      VARVE_RETURN_IF_ERROR(varve::CreateCatalog(path, {.data_path = varve::DataPathBeside(path)}));
      opened = varve::Catalog::Open(path, {.read_only = is_read_only});
    }
    VARVE_RETURN_IF_ERROR(opened.status());
    *catalog = new varve_catalog{.catalog = *std::move(opened)};
    return absl::OkStatus();
  });
}
void varve_close(varve_catalog* catalog) {
  delete catalog;
}

varve_status varve_latest(const varve_catalog* catalog, varve_snapshot** snapshot) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({catalog, snapshot}));
    return varve::Publish(catalog->catalog, catalog->catalog->Current(), snapshot);
  });
}
varve_status varve_at(const varve_catalog* catalog, uint64_t number, varve_snapshot** snapshot) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({catalog, snapshot}));
    return varve::Publish(catalog->catalog, catalog->catalog->At(number), snapshot);
  });
}
varve_status varve_at_time(const varve_catalog* catalog, int64_t time, varve_snapshot** snapshot) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({catalog, snapshot}));
    return varve::Publish(catalog->catalog, catalog->catalog->AtTime(absl::FromUnixMicros(time)),
                          snapshot);
  });
}
uint64_t varve_snapshot_number(const varve_snapshot* snapshot) {
  return snapshot->view.snapshot();
}
void varve_release(varve_snapshot* snapshot) {
  delete snapshot;
}

varve_status varve_scan(const varve_snapshot* snapshot, const char* relation,
                        const char* const* columns, struct ArrowArrayStream* stream) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({snapshot, relation, stream}));
    return varve::StreamRows(*snapshot, relation, columns, stream);
  });
}
varve_status varve_table_files(const varve_snapshot* snapshot, const char* table,
                               struct ArrowArrayStream* stream) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({snapshot, table, stream}));
    return varve::StreamFiles(*snapshot, table, stream);
  });
}

varve_status varve_begin(varve_catalog* catalog, varve_transaction** transaction) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({catalog, transaction}));
    VARVE_ASSIGN_OR_RETURN(varve::Transaction begun,
                           varve::BeginTransaction(catalog->catalog.get()));
    *transaction =
        new varve_transaction{.catalog = catalog->catalog, .transaction = std::move(begun)};
    return absl::OkStatus();
  });
}
varve_status varve_commit(varve_transaction* transaction, const char* author, const char* message,
                          uint64_t* snapshot) {
  const std::unique_ptr<varve_transaction> ends(transaction);
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({transaction}));
    VARVE_ASSIGN_OR_RETURN(const varve::CommitResult result,
                           transaction->transaction.Commit({.author = varve::TextOf(author),
                                                            .message = varve::TextOf(message)}));
    if (snapshot != nullptr) {
      *snapshot = result.snapshot;
    }
    return absl::OkStatus();
  });
}
void varve_rollback(varve_transaction* transaction) {
  delete transaction;
}

varve_status varve_create_table(varve_transaction* transaction, const char* schema,
                                const char* name, const varve_column* columns, size_t num_columns) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({transaction, schema, name, columns}));
    std::vector<varve::ColumnDefinition> definitions;
    for (size_t i = 0; i < num_columns; ++i) {
      VARVE_RETURN_IF_ERROR(varve::CheckGiven({columns[i].name, columns[i].type}));
      definitions.push_back(
          {.name = columns[i].name, .type = columns[i].type, .nullable = columns[i].nullable != 0});
    }
    VARVE_ASSIGN_OR_RETURN(const int64_t schema_id, transaction->transaction.FindSchema(schema));
    return transaction->transaction.CreateTable(schema_id, name, definitions).status();
  });
}
varve_status varve_drop_table(varve_transaction* transaction, const char* schema,
                              const char* name) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({transaction, schema, name}));
    VARVE_ASSIGN_OR_RETURN(const int64_t table,
                           varve::FindTable(transaction->transaction, schema, name));
    return transaction->transaction.DropTable(table);
  });
}
varve_status varve_add_file(varve_transaction* transaction, const char* schema, const char* table,
                            const varve_data_file* file) {
  return varve::Guarded([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({transaction, schema, table, file}));
    VARVE_RETURN_IF_ERROR(varve::CheckGiven({file->path}));
    VARVE_ASSIGN_OR_RETURN(const int64_t table_id,
                           varve::FindTable(transaction->transaction, schema, table));
    return varve::AddFile(&transaction->transaction, table_id, *file);
  });
}

}  // extern "C"
