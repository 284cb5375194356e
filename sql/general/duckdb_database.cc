#include "sql/general/duckdb_database.h"

#include <algorithm>

#include "absl/cleanup/cleanup.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/general/allowed_functions.h"
#include "sql/general/bounded_functions.h"
#include "sql/general/called_functions.h"
#include "sql/general/duckdb_values.h"
#include "sql/general/scan_function.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"

namespace varve::sql {
namespace {

struct NamesInUse {
  const QueryNames* names = nullptr;
  RunContext* run = nullptr;
};
thread_local NamesInUse names_in_use;

// Called for a table that DuckDB does not know: "name" or "schema.name".
void FindTable(duckdb_replacement_scan_info info, const char* full_name, void* /*data*/) {
  const DuckDbLibrary& library = **DuckDbLibrary::Get();
  if (names_in_use.names == nullptr) {
    return;
  }
  const QueryGuard::Pause pause;
  std::string schema;
  std::string name = full_name;
  if (const size_t point = name.rfind('.'); point != std::string::npos) {
    schema = name.substr(0, point);
    name.erase(0, point + 1);
  }
  PgQuery__RangeVar relation;
  pg_query__range_var__init(&relation);
  relation.schemaname = schema.data();
  relation.relname = name.data();
  relation.location = -1;
  absl::StatusOr<TableRef> table = names_in_use.names->FindTable(relation);
  if (!table.ok()) {
    names_in_use.run->SetError(table.status());
    library.replacement_scan_set_error(info, std::string(MessageOf(table.status())).c_str());
    return;
  }
  library.replacement_scan_set_function_name(info, "varve_table");
  for (const int64_t number :
       {names_in_use.run->id(), static_cast<int64_t>(names_in_use.run->sources.size())}) {
    duckdb_value value = library.create_int64(number);
    library.replacement_scan_add_parameter(info, value);
    library.destroy_value(&value);
  }
  names_in_use.run->sources.push_back({.table = *std::move(table)});
}

}  // namespace

void GeneralEngine::LimitMemory(uint64_t bytes) {
  SetQueryMemoryLimit(bytes);
}

NamesForDuckDb::NamesForDuckDb(const QueryNames* names, RunContext* run) {
  names_in_use = {names, run};
}
NamesForDuckDb::~NamesForDuckDb() {
  names_in_use = {};
}

absl::StatusOr<DuckDbDatabase*> DuckDbDatabase::Get() {
  static const auto* const database = new absl::StatusOr<DuckDbDatabase*>(Open());
  return *database;
}

absl::StatusOr<DuckDbDatabase*> DuckDbDatabase::Open() {
  VARVE_ASSIGN_OR_RETURN(const DuckDbLibrary* const library, DuckDbLibrary::Get());
  auto* opened = new DuckDbDatabase(*library);  // for as long as the process lives
  duckdb_config config = nullptr;
  library->create_config(&config);
  const std::string memory = StrCat(std::max<uint64_t>(QueryMemoryLimit() >> 20, 1), "MiB");
  const std::string threads = std::to_string(TaskHelpers::Count() + 1);
  const std::pair<const char*, const char*> settings[] = {
      {"threads", threads.c_str()},
      {"external_threads", threads.c_str()},  // none of its own: see TaskHelpers
      {"memory_limit", memory.c_str()},
      {"temp_directory", ""},
      {"enable_external_access", "false"},
      {"autoinstall_known_extensions", "false"},
      {"autoload_known_extensions", "false"},
  };
  absl::Status status;
  for (const auto& [name, value] : settings) {
    if (library->set_config(config, name, value) == DuckDBError) {
      status.Update(absl::InternalError(StrCat("DuckDB does not take the setting ", name)));
    }
  }
  char* error = nullptr;
  if (status.ok() &&
      library->open_ext(nullptr, &opened->database_, config, &error) == DuckDBError) {
    status = absl::InternalError(StrCat("DuckDB does not start: ", error == nullptr ? "" : error));
    library->free(error);
  }
  library->destroy_config(&config);
  VARVE_RETURN_IF_ERROR(status);
  opened->helpers_ = std::make_unique<TaskHelpers>(*library, opened->database_);
  library->add_replacement_scan(opened->database_, FindTable, nullptr, nullptr);
  VARVE_ASSIGN_OR_RETURN(opened->connection_, opened->Connect());
  VARVE_RETURN_IF_ERROR(RegisterScanFunctions(*library, opened->connection_));
  VARVE_RETURN_IF_ERROR(RegisterCallers(*library, opened->connection_));
  VARVE_RETURN_IF_ERROR(RegisterBoundedFunctions(*library, opened->connection_));
  duckdb_result result;
  // Times with a zone are printed and cut in UTC; other zones are Varve's to work out.
  library->query(opened->connection_, "SET GLOBAL TimeZone = 'UTC'", &result);
  library->destroy_result(&result);
  library->query(opened->connection_, "SET lock_configuration = true", &result);
  library->destroy_result(&result);
  return opened;
}

absl::StatusOr<duckdb_connection> DuckDbDatabase::Connect() {
  duckdb_connection connection = nullptr;
  if (library_.connect(database_, &connection) == DuckDBError) {
    return absl::ResourceExhaustedError("DuckDB takes no more connections");
  }
  return connection;
}

std::optional<PgType> DuckDbDatabase::TypeOfQuery(const std::string& query) {
  duckdb_prepared_statement prepared = nullptr;
  const absl::Cleanup destroy = [&] { library_.destroy_prepare(&prepared); };
  if (library_.prepare(connection_, query.c_str(), &prepared) != DuckDBSuccess) return std::nullopt;
  duckdb_logical_type type = library_.prepared_statement_column_logical_type(prepared, 0);
  const PgType result = PgTypeOfDuckDb(library_, type);
  library_.destroy_logical_type(&type);
  return result;
}

std::optional<PgType> DuckDbDatabase::TypeOfCall(std::string_view name,
                                                 std::span<const Argument> arguments) {
  const QueryGuard::Pause pause;  // the connection is shared
  if (!IsAllowedFunction(name)) {
    return std::nullopt;
  }
  // DuckDB folds a call with a constant NULL, and then calls a generic result an integer. So
  // constants are used only for the functions that require them.
  std::vector<std::string> variables;
  std::vector<std::string> literals;
  std::vector<std::string> nulls;
  for (const Argument& argument : arguments) {
    nulls.push_back(StrCat("CAST(NULL AS ", argument.type, ")"));
    variables.push_back(StrCat("(SELECT ", nulls.back(), ")"));
    literals.push_back(argument.literal.value_or(variables.back()));
  }
  const auto call = [&](const std::vector<std::string>& texts) {
    return StrCat("SELECT \"", name, "\"(", StrJoin(texts, ", "), ")");
  };
  const std::lock_guard lock(mutex_);
  const auto [known, is_new] = types_of_calls_.try_emplace(call(variables));
  if (is_new) known->second = TypeOfQuery(known->first);
  std::optional<PgType> type = known->second;
  if (!type.has_value() && literals != variables) type = TypeOfQuery(call(literals));
  if (!type.has_value()) {
    type = TypeOfQuery(call(nulls));
    if (type.has_value() && type->oid == kInt4Oid) return std::nullopt;
  }
  return type.has_value() && type->oid != kNoType ? type : std::nullopt;
}

}  // namespace varve::sql
