#include "interchange/duckdb/duckdb_connection.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "interchange/duckdb/duckdb_library.h"

namespace varve {
namespace {

constexpr char kRowsTable[] = "varve_rows";

// What DuckDB writes beside a message is of no use to others.
absl::Status DuckDbError(const char* message) {
  std::string_view text = message == nullptr ? "DuckDB gives no reason" : message;
  text = text.substr(0, text.find('\n'));
  return absl::InternalError(ToAbsl(text));
}

std::string_view BytesOf(const duckdb_string_t& text) {
  constexpr uint32_t kMostInlined = 12;
  return text.value.inlined.length <= kMostInlined
             ? std::string_view(text.value.inlined.inlined, text.value.inlined.length)
             : std::string_view(text.value.pointer.ptr, text.value.pointer.length);
}

bool IsValid(const uint64_t* validity, size_t row) {
  return validity == nullptr || (validity[row / 64] >> (row % 64) & 1) != 0;
}

// The columns of RETURN_STATS are file name, rows, bytes, footer bytes and statistics.
DuckDbCopy CopyOf(const DuckDbLibrary& library, duckdb_data_chunk chunk) {
  const auto number = [&](idx_t column) {
    return *static_cast<const uint64_t*>(
        library.vector_get_data(library.data_chunk_get_vector(chunk, column)));
  };
  return {.rows = number(1), .bytes = number(2), .footer_bytes = number(3)};
}

}  // namespace

struct DuckDbConnection::State {
  const DuckDbLibrary* library = nullptr;
  duckdb_database database = nullptr;
  duckdb_connection connection = nullptr;
  std::string version;

  ~State() {
    if (connection != nullptr) {
      library->disconnect(&connection);
    }
    if (database != nullptr) {
      library->close(&database);
    }
  }
};

DuckDbConnection::DuckDbConnection(std::unique_ptr<State> state) : state_(std::move(state)) {}
DuckDbConnection::~DuckDbConnection() = default;

std::string_view DuckDbConnection::version() const {
  return state_->version;
}

absl::StatusOr<std::unique_ptr<DuckDbConnection>> DuckDbConnection::Open() {
  auto state = std::make_unique<State>();
  VARVE_ASSIGN_OR_RETURN(state->library, DuckDbLibrary::Get());
  const DuckDbLibrary& library = *state->library;
  state->version = library.library_version();
  if (state->version.starts_with('v')) {
    state->version.erase(0, 1);
  }
  std::error_code error;
  const std::string temporary = std::filesystem::temp_directory_path(error) / "varve-duckdb";
  const std::pair<const char*, const char*> settings[] = {
      {"temp_directory", temporary.c_str()},
      // Nothing is fetched from the network.
      {"autoinstall_known_extensions", "false"},
      {"autoload_known_extensions", "false"},
  };
  duckdb_config config = nullptr;
  library.create_config(&config);
  for (const auto& [name, value] : settings) {
    library.set_config(config, name, value);
  }
  char* message = nullptr;
  const duckdb_state opened = library.open_ext(nullptr, &state->database, config, &message);
  library.destroy_config(&config);
  if (opened == DuckDBError) {
    const absl::Status status = DuckDbError(message);
    library.free(message);
    return status;
  }
  if (library.connect(state->database, &state->connection) == DuckDBError) {
    return absl::InternalError("DuckDB takes no connection");
  }
  std::unique_ptr<DuckDbConnection> connection(new DuckDbConnection(std::move(state)));
  // Texts of times with a zone depend on it.
  VARVE_RETURN_IF_ERROR(connection->Execute("SET TimeZone = 'UTC'"));
  return connection;
}

absl::Status DuckDbConnection::PreferNewerRelease() {
  return DuckDbLibrary::Get(DuckDbLibrary::Release::kNewer).status();
}

absl::Status DuckDbConnection::Execute(const std::string& sql) {
  duckdb_result result;
  absl::Status status;
  if (state_->library->query(state_->connection, sql.c_str(), &result) == DuckDBError) {
    status = DuckDbError(state_->library->result_error(&result));
  }
  state_->library->destroy_result(&result);
  return status;
}

absl::Status DuckDbConnection::Query(
    const std::string& sql,
    absl::FunctionRef<absl::Status(std::span<const SourceValue> row)> visitor) {
  const DuckDbLibrary& library = *state_->library;
  duckdb_prepared_statement prepared = nullptr;
  duckdb_pending_result pending = nullptr;
  duckdb_result result{};
  absl::Status status;
  if (library.prepare(state_->connection, sql.c_str(), &prepared) == DuckDBError) {
    status = DuckDbError(library.prepare_error(prepared));
  } else if (library.pending_prepared_streaming(prepared, &pending) == DuckDBError) {
    status = DuckDbError(library.pending_error(pending));
  } else if (library.execute_pending(pending, &result) == DuckDBError) {
    status = DuckDbError(library.result_error(&result));
  }
  std::vector<SourceValue> row;
  while (status.ok()) {
    duckdb_data_chunk chunk = library.fetch_chunk(result);
    if (chunk == nullptr) {
      // The end, or an error on the way.
      const char* message = library.result_error(&result);
      if (message != nullptr && *message != '\0') {
        status = DuckDbError(message);
      }
      break;
    }
    struct Vector {
      duckdb_type type = DUCKDB_TYPE_INVALID;
      const void* data = nullptr;
      const uint64_t* validity = nullptr;
    };
    std::vector<Vector> vectors(library.data_chunk_get_column_count(chunk));
    for (size_t i = 0; i < vectors.size(); ++i) {
      duckdb_vector vector = library.data_chunk_get_vector(chunk, i);
      duckdb_logical_type type = library.vector_get_column_type(vector);
      vectors[i] = {.type = library.get_type_id(type),
                    .data = library.vector_get_data(vector),
                    .validity = library.vector_get_validity(vector)};
      library.destroy_logical_type(&type);
    }
    const size_t rows = library.data_chunk_get_size(chunk);
    for (size_t r = 0; r < rows && status.ok(); ++r) {
      row.assign(vectors.size(), SourceValue());
      for (size_t i = 0; i < vectors.size(); ++i) {
        const Vector& vector = vectors[i];
        if (!IsValid(vector.validity, r)) {
          continue;
        }
        if (vector.type == DUCKDB_TYPE_BIGINT) {
          row[i] = {.kind = SourceValue::Kind::kInteger,
                    .integer = static_cast<const int64_t*>(vector.data)[r]};
        } else {
          row[i] = {.kind = vector.type == DUCKDB_TYPE_BLOB ? SourceValue::Kind::kBytes
                                                            : SourceValue::Kind::kText,
                    .text = BytesOf(static_cast<const duckdb_string_t*>(vector.data)[r])};
        }
      }
      status = visitor(row);
    }
    library.destroy_data_chunk(&chunk);
  }
  library.destroy_result(&result);
  library.destroy_pending(&pending);
  library.destroy_prepare(&prepared);
  return status;
}

absl::StatusOr<DuckDbCopy> DuckDbConnection::Copy(const std::string& query, const std::string& file,
                                                  const std::string& options) {
  const DuckDbLibrary& library = *state_->library;
  const std::string sql = StrCat("COPY (", query, ") TO ", QuoteSqlString(file), " (", options,
                                 ", USE_TMP_FILE false, RETURN_STATS)");
  duckdb_result result;
  absl::StatusOr<DuckDbCopy> copy = DuckDbCopy();
  if (library.query(state_->connection, sql.c_str(), &result) == DuckDBError) {
    copy = DuckDbError(library.result_error(&result));
  } else if (duckdb_data_chunk chunk = library.fetch_chunk(result); chunk != nullptr) {
    copy = CopyOf(library, chunk);
    library.destroy_data_chunk(&chunk);
  }
  library.destroy_result(&result);
  return copy;
}

struct DuckDbRows::State {
  DuckDbConnection* connection = nullptr;
  const DuckDbLibrary* library = nullptr;
  std::vector<Column> columns;
  duckdb_appender appender = nullptr;
  duckdb_data_chunk chunk = nullptr;
  std::vector<duckdb_vector> vectors;
  std::vector<void*> data;
  std::vector<uint64_t*> validity;
  std::vector<bool> is_set;  // of the next row
  size_t rows = 0;           // in the chunk

  ~State() {
    if (chunk != nullptr) {
      library->destroy_data_chunk(&chunk);
    }
    if (appender != nullptr) {
      library->appender_destroy(&appender);
    }
  }

  // A chunk that was sent is empty again, and may lie elsewhere.
  void LookAtChunk() {
    for (size_t i = 0; i < columns.size(); ++i) {
      vectors[i] = library->data_chunk_get_vector(chunk, i);
      library->vector_ensure_validity_writable(vectors[i]);
      data[i] = library->vector_get_data(vectors[i]);
      validity[i] = library->vector_get_validity(vectors[i]);
    }
    rows = 0;
  }
};

DuckDbRows::DuckDbRows(std::unique_ptr<State> state) : state_(std::move(state)) {}
DuckDbRows::~DuckDbRows() = default;

absl::StatusOr<std::unique_ptr<DuckDbRows>> DuckDbRows::Create(DuckDbConnection* connection,
                                                               std::vector<Column> columns) {
  auto state = std::make_unique<State>();
  state->connection = connection;
  state->library = connection->state_->library;
  const DuckDbLibrary& library = *state->library;
  std::vector<std::string> definitions;
  std::vector<duckdb_logical_type> types;
  for (const Column column : columns) {
    definitions.push_back(StrCat("c", definitions.size(),
                                 column == Column::kInteger ? " BIGINT"
                                 : column == Column::kText  ? " VARCHAR"
                                                            : " BLOB"));
    types.push_back(library.create_logical_type(column == Column::kInteger ? DUCKDB_TYPE_BIGINT
                                                : column == Column::kText  ? DUCKDB_TYPE_VARCHAR
                                                                           : DUCKDB_TYPE_BLOB));
  }
  const size_t count = columns.size();
  state->columns = std::move(columns);
  state->chunk = library.create_data_chunk(types.data(), count);
  for (duckdb_logical_type& type : types) {
    library.destroy_logical_type(&type);
  }
  state->vectors.resize(count);
  state->data.resize(count);
  state->validity.resize(count);
  state->is_set.resize(count);
  state->LookAtChunk();
  VARVE_RETURN_IF_ERROR(connection->Execute(
      StrCat("CREATE OR REPLACE TEMP TABLE ", kRowsTable, " (", StrJoin(definitions, ", "), ")")));
  if (library.appender_create_ext(connection->state_->connection, "temp", "main", kRowsTable,
                                  &state->appender) == DuckDBError) {
    return DuckDbError(library.appender_error(state->appender));
  }
  return std::unique_ptr<DuckDbRows>(new DuckDbRows(std::move(state)));
}

void DuckDbRows::SetInteger(size_t column, int64_t value) {
  static_cast<int64_t*>(state_->data[column])[state_->rows] = value;
  state_->is_set[column] = true;
}

void DuckDbRows::SetBytes(size_t column, std::string_view bytes) {
  // A null pointer would be a mistake to DuckDB.
  state_->library->vector_assign_string_element_len(state_->vectors[column], state_->rows,
                                                    bytes.data() == nullptr ? "" : bytes.data(),
                                                    bytes.size());
  state_->is_set[column] = true;
}

absl::Status DuckDbRows::EndRow() {
  State& state = *state_;
  for (size_t i = 0; i < state.columns.size(); ++i) {
    if (!state.is_set[i]) {
      state.validity[i][state.rows / 64] &= ~(uint64_t{1} << (state.rows % 64));
    }
    state.is_set[i] = false;
  }
  ++size_;
  return ++state.rows < state.library->vector_size() ? absl::OkStatus() : SendChunk();
}

absl::Status DuckDbRows::SendChunk() {
  State& state = *state_;
  if (state.rows == 0) {
    return absl::OkStatus();
  }
  state.library->data_chunk_set_size(state.chunk, state.rows);
  if (state.library->append_data_chunk(state.appender, state.chunk) == DuckDBError) {
    return DuckDbError(state.library->appender_error(state.appender));
  }
  state.library->data_chunk_reset(state.chunk);
  state.LookAtChunk();
  return absl::OkStatus();
}

absl::Status DuckDbRows::Flush() {
  VARVE_RETURN_IF_ERROR(SendChunk());
  return state_->library->appender_flush(state_->appender) == DuckDBError
             ? DuckDbError(state_->library->appender_error(state_->appender))
             : absl::OkStatus();
}

absl::Status DuckDbRows::Clear() {
  size_ = 0;
  return state_->connection->Execute(StrCat("TRUNCATE ", kRowsTable));
}

}  // namespace varve
