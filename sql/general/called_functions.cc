#include "sql/general/called_functions.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <shared_mutex>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/duckdb_values.h"
#include "sql/general/expression.h"
#include "sql/limits/query_guard.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

struct Functions {
  std::shared_mutex mutex;  // of what follows
  std::map<std::string, int64_t, std::less<>> numbers;
  std::deque<CalledFunction> functions;  // never moved
};

Functions& AllFunctions() {
  static Functions& functions = *new Functions;
  return functions;
}

// The same for all rows of a call.
int64_t NumberIn(duckdb_data_chunk input, idx_t column) {
  return *static_cast<const int64_t*>(
      Library().vector_get_data(Library().data_chunk_get_vector(input, column)));
}

absl::Status Call(duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbLibrary& library = Library();
  const size_t rows = library.data_chunk_get_size(input);
  if (rows == 0) {
    return absl::OkStatus();
  }
  RunContext* run = RunContext::Find(NumberIn(input, 0));
  if (run == nullptr) {
    return absl::InternalError("a plan is run without its session");
  }
  const RunContext::Visit visit(run);
  const CalledFunction& function = FunctionOfNumber(NumberIn(input, 1));
  const size_t count = library.data_chunk_get_column_count(input) - 2;
  std::vector<ColumnVector> columns;
  columns.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    const PgType type = function.arguments[std::min(i, function.arguments.size() - 1)];
    columns.emplace_back(PhysicalOf(type));
    VARVE_RETURN_IF_ERROR(CopyFromDuckDb(library, library.data_chunk_get_vector(input, i + 2), rows,
                                         type, &columns.back()));
  }
  ColumnVector result(PhysicalOf(function.result));
  std::vector<Datum> arguments(count);
  const std::lock_guard lock(run->session_mutex());
  for (size_t row = 0; row < rows; ++row) {
    bool has_null = false;
    for (size_t i = 0; i < count; ++i) {
      arguments[i] = columns[i].at(row);
      has_null = has_null || arguments[i].is_null();
    }
    if (has_null && function.is_strict) {
      result.AppendNull();
    } else {
      VARVE_RETURN_IF_ERROR(run->sequence_calls.Add(function.sequence_use, arguments, rows));
      const auto call = [&] { return function.call(*run, arguments, &result); };
      VARVE_RETURN_IF_ERROR(function.uses_storage ? Unguarded(call) : call());
    }
  }
  CopyToDuckDb(library, result, 0, rows, function.result.oid, LongTexts::kCopied, output);
  return absl::OkStatus();
}

void Callback(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  const absl::Status status = Call(input, output);
  if (!status.ok()) {
    if (RunContext* run = RunContext::Find(NumberIn(input, 0))) {
      run->SetError(status);
    }
    Library().scalar_function_set_error(info, std::string(MessageOf(status)).c_str());
  }
}

constexpr Oid kResults[] = {kBoolOid,        kInt2Oid,     kInt4Oid, kInt8Oid, kFloat4Oid,
                            kFloat8Oid,      kDateOid,     kTimeOid, kTextOid, kTimestampOid,
                            kTimestampTzOid, kIntervalOid, kUuidOid, kByteaOid};

}  // namespace

int64_t FunctionNumber(std::string_view key, const std::function<CalledFunction()>& make) {
  Functions& all = AllFunctions();
  {
    const std::shared_lock lock(all.mutex);
    const auto it = all.numbers.find(std::string(key));
    if (it != all.numbers.end()) {
      return it->second;
    }
  }
  const QueryGuard::Pause pause;  // the two containers must stay in step
  CalledFunction function = make();
  const std::lock_guard lock(all.mutex);
  const auto [it, is_new] = all.numbers.try_emplace(std::string(key), all.functions.size());
  if (is_new) {
    all.functions.push_back(std::move(function));
  }
  return it->second;
}

const CalledFunction& FunctionOfNumber(int64_t number) {
  Functions& all = AllFunctions();
  const std::shared_lock lock(all.mutex);
  return all.functions[static_cast<size_t>(number)];
}

bool AsksSystem(std::string_view sql) {
  for (size_t mark = sql.find(kRunMark); mark != std::string_view::npos;
       mark = sql.find(kRunMark, mark + 1)) {
    if (sql.substr(0, mark).ends_with("varve_scan(")) {
      continue;
    }
    // "\x01, 17, …"
    int64_t number = 0;
    for (size_t at = mark + 3; at < sql.size() && sql[at] >= '0' && sql[at] <= '9'; ++at) {
      number = number * 10 + (sql[at] - '0');
    }
    if (FunctionOfNumber(number).asks_system) {
      return true;
    }
  }
  return false;
}

std::string CallerOf(Oid result, bool each_time) {
  return StrCat(each_time ? "varve_now_" : "varve_", DuckDbTypeName(result));
}

absl::Status RegisterCallers(const DuckDbLibrary& library, duckdb_connection connection) {
  for (const Oid result : kResults) {
    for (const bool each_time : {false, true}) {
      duckdb_scalar_function function = library.create_scalar_function();
      library.scalar_function_set_name(function, CallerOf(result, each_time).c_str());
      duckdb_logical_type number = library.create_logical_type(DUCKDB_TYPE_BIGINT);
      library.scalar_function_add_parameter(function, number);
      library.scalar_function_add_parameter(function, number);
      library.destroy_logical_type(&number);
      duckdb_logical_type any = library.create_logical_type(DUCKDB_TYPE_ANY);
      library.scalar_function_set_varargs(function, any);
      library.destroy_logical_type(&any);
      duckdb_logical_type type = library.create_logical_type(DuckDbTypeOf(result));
      library.scalar_function_set_return_type(function, type);
      library.destroy_logical_type(&type);
      library.scalar_function_set_special_handling(function);
      if (each_time) {
        library.scalar_function_set_volatile(function);
      }
      library.scalar_function_set_function(function, Callback);
      const duckdb_state state = library.register_scalar_function(connection, function);
      library.destroy_scalar_function(&function);
      if (state == DuckDBError) {
        return absl::InternalError("DuckDB takes no scalar function");
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
