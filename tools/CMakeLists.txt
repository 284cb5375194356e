file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
# These commands stand on rooms that may be left out (VARVE_SQL).
set(sql_commands config_command.cc serve_command.cc serve_config.cc serve_data_path.cc serve_flags.cc server_log.cc
  client_copy.cc command_process.cc file_output.cc line_editor.cc pager.cc parquet_writer.cc served_session.cc sql_command.cc
  sql_completion.cc sql_connection.cc sql_error_text.cc sql_shell.cc
  sql_shell_commands.cc statement_runner.cc statement_splitter.cc)
if(NOT TARGET varve_server)
  list(TRANSFORM sql_commands PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
  list(REMOVE_ITEM sources ${sql_commands})
endif()
list(REMOVE_ITEM sources "${CMAKE_CURRENT_SOURCE_DIR}/allocation_hooks.cc" "${CMAKE_CURRENT_SOURCE_DIR}/checksum_hook.cc")
if(TARGET varve_sql)
  add_library(varve_allocation_hooks OBJECT allocation_hooks.cc)
  target_link_libraries(varve_allocation_hooks PRIVATE varve_options varve_sql)
  target_include_directories(varve_allocation_hooks SYSTEM PRIVATE "${PROJECT_SOURCE_DIR}/build/third_party/duckdb")
  target_compile_options(varve_allocation_hooks PRIVATE -O2 -ftls-model=initial-exec)  # every allocation passes here
  target_link_options(varve_allocation_hooks INTERFACE "LINKER:--export-dynamic-symbol=_ZN6duckdb*")
  if(VARVE_SANITIZE MATCHES "thread")  # its operator new cannot be replaced
    target_compile_definitions(varve_allocation_hooks PRIVATE VARVE_KEEP_OPERATOR_NEW)
  endif()
endif()
if(sources)
  add_library(varve_program OBJECT ${sources})
  varve_unity(varve_program ${sources})
  target_precompile_headers(varve_program REUSE_FROM varve_lake_headers)
  target_link_libraries(varve_program PUBLIC
    varve_options varve_interchange varve_admin gflags::gflags_shared nlohmann_json::nlohmann_json PkgConfig::pc_zstd)
  if(TARGET varve_server)
    target_link_libraries(varve_program PUBLIC varve_web PkgConfig::pc_libedit)
    target_compile_definitions(varve_program PRIVATE VARVE_HAS_SQL)
    # Only its headers are used, so the program needs no further library.
    find_path(toml_headers toml++/toml.h REQUIRED)
    target_include_directories(varve_program SYSTEM PRIVATE "${toml_headers}")
  endif()
  # Abseil's 35 shared libraries double the time that a command or a worker takes to start. Its archives come first,
  # so that the linker drops those. Later versions stay shared, because the systems that have them link RE2 with them.
  if(absl_VERSION VERSION_LESS 20230000 AND NOT VARVE_SANITIZE)
    file(GLOB abseil "${absl_DIR}/../../libabsl_*.a")
    list(FILTER abseil EXCLUDE REGEX "libabsl_(flags|random)[^/]*$")
    target_link_options(varve_program INTERFACE "LINKER:--as-needed,--whole-archive" ${abseil} LINKER:--no-whole-archive)
  endif()
  # tests/ links the same objects once more, with its switches.
  add_executable(varve)
  target_link_libraries(varve PRIVATE varve_program $<TARGET_NAME_IF_EXISTS:varve_allocation_hooks>)
  # Calls within the shared library are slower. The sanitizers' suppressions name it, though.
  if(TARGET RocksDB::rocksdb AND NOT VARVE_SANITIZE)
    set_property(TARGET varve PROPERTY VARVE_STATIC_ROCKSDB ON)
    set(crc_symbol _ZN7rocksdb6crc32c6ExtendEjPKcm)
    target_sources(varve PRIVATE checksum_hook.cc)
    target_compile_definitions(varve PRIVATE VARVE_CRC_SYMBOL="${crc_symbol}")
    target_link_options(varve PRIVATE "LINKER:--wrap=${crc_symbol}")
  endif()
endif()
