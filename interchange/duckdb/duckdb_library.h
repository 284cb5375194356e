// DuckDB's C API, found at run time: a table of the functions used, under their own names.
//
// Nothing links to the library. It is looked for once: VARVE_DUCKDB_LIBRARY, beside this program,
// in ../lib/varve of it, in the build folder, where the system keeps libraries.
//
// Thread-safety: any thread. Ownership: the library stays loaded until the process ends.
#pragma once

#include <duckdb.h>

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace varve {

// clang-format off
#define VARVE_DUCKDB_FUNCTIONS(F)                                                                  \
  F(library_version) F(open_ext) F(close) F(connect) F(disconnect) F(interrupt) F(free)            \
  F(create_config) F(set_config) F(destroy_config)                                                 \
  F(query) F(destroy_result) F(result_error)                                                       \
  F(column_name)                                                                                   \
  F(prepare) F(destroy_prepare) F(prepare_error) F(prepared_statement_type)                        \
  F(prepared_statement_column_count) F(prepared_statement_column_name)                             \
  F(prepared_statement_column_logical_type)                                                        \
  F(bind_null) F(bind_boolean) F(bind_int64) F(bind_double) F(bind_varchar_length) F(bind_blob)    \
  F(bind_value)                                                                                    \
  F(pending_prepared_streaming) F(pending_execute_task) F(pending_error)                           \
  F(pending_execution_is_finished) F(execute_pending) F(destroy_pending)                           \
  F(fetch_chunk) F(nparams)                                                                        \
  F(destroy_data_chunk) F(data_chunk_get_column_count) F(data_chunk_get_vector)                    \
  F(data_chunk_get_size) F(data_chunk_set_size)                                                    \
  F(vector_get_column_type) F(vector_get_data) F(vector_get_validity)                              \
  F(vector_ensure_validity_writable) F(vector_assign_string_element_len)                           \
  F(list_vector_get_child) F(list_vector_get_size)                                                 \
  F(vector_size)                                                                                   \
  F(create_logical_type) F(destroy_logical_type)                                                   \
  F(get_type_id) F(decimal_scale) F(decimal_internal_type)                                         \
  F(list_type_child_type)                                                                          \
  F(create_table_function) F(destroy_table_function) F(table_function_set_name)                    \
  F(table_function_add_parameter) F(table_function_set_bind) F(table_function_set_init)            \
  F(table_function_set_local_init) F(table_function_set_function)                                  \
  F(table_function_supports_projection_pushdown)                                                   \
  F(register_table_function)                                                                       \
  F(bind_add_result_column) F(bind_get_parameter) F(bind_set_bind_data)                            \
  F(bind_set_error)                                                                                \
  F(init_get_bind_data) F(init_set_init_data) F(init_get_column_count) F(init_get_column_index)    \
  F(init_set_max_threads) F(init_set_error)                                                        \
  F(function_get_init_data) F(function_get_local_init_data)                                        \
  F(function_set_error) F(execute_tasks)                                                           \
  F(create_scalar_function) F(destroy_scalar_function) F(scalar_function_set_name)                 \
  F(scalar_function_add_parameter) F(scalar_function_set_return_type)                              \
  F(scalar_function_set_varargs) F(scalar_function_set_special_handling)                           \
  F(scalar_function_set_volatile)                                                                  \
  F(scalar_function_set_function) F(scalar_function_set_error)                                     \
  F(register_scalar_function)                                                                      \
  F(create_int64) F(get_int64) F(destroy_value)                                                    \
  F(create_interval)                                                                               \
  F(add_replacement_scan) F(replacement_scan_set_function_name)                                    \
  F(replacement_scan_add_parameter) F(replacement_scan_set_error)                                  \
  F(create_data_chunk) F(data_chunk_reset)                                                         \
  F(appender_create_ext) F(append_data_chunk) F(appender_flush) F(appender_destroy)                \
  F(appender_error)
// clang-format on

// DuckDB 2.0, beside the library of 1.5.
inline constexpr char kNewerDuckDb[] = "libduckdb-2.so";

struct DuckDbLibrary {
#define VARVE_DUCKDB_MEMBER(name) decltype(&::duckdb_##name) name = nullptr;
  VARVE_DUCKDB_FUNCTIONS(VARVE_DUCKDB_MEMBER)
#undef VARVE_DUCKDB_MEMBER

  std::string path;  // of the library

  enum class Release : uint8_t { kUsual, kNewer };  // the newer one only where it is installed

  // The first call of a process chooses the release.
  // Errors: FailedPrecondition, which says what to install, or what the library lacks.
  static absl::StatusOr<const DuckDbLibrary*> Get(Release release = Release::kUsual);
};

}  // namespace varve
