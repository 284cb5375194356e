add_library(varve_test_main STATIC test_main.cc)
target_link_libraries(varve_test_main PUBLIC varve_options GTest::gtest gflags::gflags_shared)

add_executable(varve_with_switches lake/switches/switches.cc)
target_link_libraries(varve_with_switches PRIVATE varve_program $<TARGET_NAME_IF_EXISTS:varve_allocation_hooks>)

# What the tests of a room share with those of the rooms above: tests/<room>/support.
set(below)
foreach(room relations store catalog lake)
  file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/${room}/support/*.cc")
  add_library(varve_${room}_test_support STATIC ${sources})
  varve_unity(varve_${room}_test_support ${sources})
  target_link_libraries(varve_${room}_test_support
    PUBLIC varve_options ${below} varve_${room} GTest::gmock GTest::gtest)
  if(room MATCHES "catalog|lake")
    varve_compile_as_tests(varve_${room}_test_support)
  endif()
  set(below varve_${room}_test_support)
endforeach()

# One program for each room, which sees nothing above it; tools sees all.
varve_test(base_test "${CMAKE_CURRENT_SOURCE_DIR}/base" varve_base)
varve_test(mvcc_test "${CMAKE_CURRENT_SOURCE_DIR}/mvcc" varve_mvcc)
varve_test(columnar_test "${CMAKE_CURRENT_SOURCE_DIR}/columnar" varve_columnar)
varve_test(relations_test "${CMAKE_CURRENT_SOURCE_DIR}/relations" varve_relations_test_support)
varve_test(store_test "${CMAKE_CURRENT_SOURCE_DIR}/store" varve_store_test_support)
varve_test(catalog_test "${CMAKE_CURRENT_SOURCE_DIR}/catalog"
  PRECOMPILED varve_catalog_test_headers varve_catalog_test_support)
varve_test(lake_test "${CMAKE_CURRENT_SOURCE_DIR}/lake"
  PRECOMPILED varve_catalog_test_headers varve_lake_test_support)
varve_test(objects_test "${CMAKE_CURRENT_SOURCE_DIR}/objects" varve_objects)
find_library(civetweb_library civetweb REQUIRED)  # an imitation of S3
target_link_libraries(objects_test PRIVATE "${civetweb_library}")
varve_test(replication_test "${CMAKE_CURRENT_SOURCE_DIR}/replication"
  PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_replication)
varve_test(refs_test "${CMAKE_CURRENT_SOURCE_DIR}/refs"
  PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_refs)
varve_test(maintenance_test "${CMAKE_CURRENT_SOURCE_DIR}/maintenance"
  PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_maintenance
  SQL parquet_decoding_test.cc redate_test.cc thrift_value_test.cc)
varve_test(interchange_test "${CMAKE_CURRENT_SOURCE_DIR}/interchange"
  PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_interchange SQL duckdb_test.cc)
if(VARVE_SQL)
  # They compare with a PostgreSQL of their own.
  set(postgres "${CMAKE_CURRENT_SOURCE_DIR}/interchange/postgres_server.cc")
  varve_test(sql_test "${CMAKE_CURRENT_SOURCE_DIR}/sql"
    PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_sql)
  target_sources(sql_test PRIVATE ${postgres})
  varve_test(server_test "${CMAKE_CURRENT_SOURCE_DIR}/server"
    PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_server)
  target_sources(server_test PRIVATE ${postgres} server/replay/wire.cc)
  varve_test(web_test "${CMAKE_CURRENT_SOURCE_DIR}/web"
    PRECOMPILED varve_catalog_test_headers varve_lake_test_support varve_web)
  # Replays recorded sessions of clients to PostgreSQL and Varve (tests/server/replay/replay.cc).
  add_executable(varve_replay
    server/replay/answer.cc server/replay/recording.cc server/replay/replay.cc server/replay/wire.cc
    server/messages.cc interchange/postgres_server.cc)
  varve_compile_as_tests(varve_replay)
  target_compile_definitions(varve_replay PRIVATE VARVE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  target_link_libraries(varve_replay PRIVATE varve_options varve_server nlohmann_json::nlohmann_json
    PkgConfig::pc_zstd gflags::gflags_shared GTest::gmock GTest::gtest)
  foreach(session duckdb15-features duckdb15-small-catalog)
    add_test(NAME tests/server/replay/${session}
      COMMAND varve_replay "${CMAKE_CURRENT_SOURCE_DIR}/server/replay/postgres/${session}.jsonl.zst")
    add_test(NAME tests/server/replay/${session}/all_changes_large
      COMMAND varve_replay --all_changes_large "${CMAKE_CURRENT_SOURCE_DIR}/server/replay/postgres/${session}.jsonl.zst")
  endforeach()
  add_test(NAME tests/server/replay/duckdb20-types/all_changes_large
    COMMAND varve_replay --all_changes_large "${CMAKE_CURRENT_SOURCE_DIR}/server/replay/postgres/duckdb20-types.jsonl.zst")
  add_test(NAME tests/server/replay/default_server_test
    COMMAND /usr/bin/python3 -B -m unittest tests.server.replay.default_server_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(tests/server/replay/default_server_test PROPERTIES
    ENVIRONMENT "VARVE=$<TARGET_FILE:varve>;VARVE_REPLAY=$<TARGET_FILE:varve_replay>" TIMEOUT 900)
endif()
varve_test(tools_test "${CMAKE_CURRENT_SOURCE_DIR}/tools"
  PRECOMPILED varve_catalog_test_headers varve_interchange nlohmann_json::nlohmann_json
  SQL serve_command_test.cc served_catalog.cc served_commands_test.cc sql_command_test.cc store_catalog_test.cc
    sql_documentation_test.cc sql_prompt_test.cc)

# varve_client_test(<name> <argument of python3>... [ENVIRONMENT <NAME=value>...])
#
# A test that attaches $DUCKDB, or else the DuckDB that scripts/install_client.sh installs by default.
function(varve_client_test name)
  cmake_parse_arguments(ARG "" "" ENVIRONMENT ${ARGN})
  add_test(NAME ${name} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    COMMAND sh -c [[DUCKDB="${DUCKDB:-$0}" exec "$@"]] "${PROJECT_SOURCE_DIR}/build/third_party/client-1.5.5/duckdb"
      /usr/bin/python3 -B ${ARG_UNPARSED_ARGUMENTS})
  list(APPEND ARG_ENVIRONMENT "VARVE=$<TARGET_FILE:varve>")
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${ARG_ENVIRONMENT}" TIMEOUT 900)
endfunction()

if(VARVE_SQL)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS client/core.txt)
  file(STRINGS client/core.txt core REGEX "^[a-z]")
  if(VARVE_SANITIZE)  # the others would take too long
    list(FILTER core INCLUDE REGEX "^data_loss_test")
  else()
    varve_client_test(tests/python/wheel_test -m unittest tests.python.wheel_test)
  endif()
  foreach(line IN LISTS core)
    separate_arguments(settings UNIX_COMMAND "${line}")
    list(POP_FRONT settings name)
    varve_client_test(tests/client/${name} -m unittest ${name}
      ENVIRONMENT "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/client" ${settings})
  endforeach()
endif()

add_subdirectory(compat)

add_test(NAME tests/include_graph_test
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/include_graph_test.sh" "${PROJECT_SOURCE_DIR}")

add_test(NAME tests/overload_test
  COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/overload_test.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME tests/one_definition_test
  COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/one_definition_test.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME tests/replication/model_test
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/replication/model_test.sh" "${CMAKE_CURRENT_SOURCE_DIR}/replication")

if(VARVE_SQL)  # these start no program but varve, so they run under sanitizers too
  foreach(name config idle_lakes faults failover recovery store_outage early_reads iceberg_files iceberg_rest)
    add_test(NAME tests/admin/${name}_test COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/admin/${name}_test.py")
    set_tests_properties(tests/admin/${name}_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  endforeach()
  add_test(NAME tests/server/effects/every_function_test
    COMMAND /usr/bin/python3 -B -m unittest tests.server.effects.every_function_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(tests/server/effects/every_function_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 3600)
endif()

if(VARVE_SQL AND NOT VARVE_SANITIZE)  # other programs know nothing of sanitizers
  add_test(NAME tests/soak/soak_test
    COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/soak/soak.py" --varve=$<TARGET_FILE:varve> --minutes=0.3)
  varve_client_test(tests/soak/production -m tests.soak.production --minutes=2)
  add_test(NAME tests/replication/partition_test
    COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/replication/partition_test.py" $<TARGET_FILE:varve>)
  add_test(NAME tests/replication/ceph_test
    COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/replication/ceph_test.py" $<TARGET_FILE:varve> $<TARGET_FILE:objects_test>)
  set_tests_properties(tests/replication/partition_test tests/replication/ceph_test PROPERTIES SKIP_RETURN_CODE 77)
  foreach(name committers failed_logins remote_backup
      access commits_in_doubt copy_out guard_conflicts guard_invariants limits random_definitions requests
      ref_access ref_failover refs routes served_directory shared_lakes unix_users duckdb_file other_layout typed_input
      public_grants past statistics present_statistics revoke merge_checks inlined_versions inlined_shape restore retention maintenance fold_types foreign_files https row_ids buckets undrop_changes
      row_merge large_drop large_expiry large_table_guard pack_skipping pyiceberg)
    add_test(NAME tests/admin/${name}_test  # Debian installs psycopg2 for its own Python
      COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/admin/${name}_test.py")
    set_tests_properties(tests/admin/${name}_test PROPERTIES
      ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" SKIP_RETURN_CODE 77 TIMEOUT 900)
  endforeach()
  varve_client_test(tests/admin/demo_test "${CMAKE_CURRENT_SOURCE_DIR}/admin/demo_test.py")
  foreach(name s3_service s3_credentials store_settings relocate)
    add_test(NAME tests/objects/${name}_test
      COMMAND /usr/bin/python3 -B -m unittest tests.objects.${name}_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(tests/objects/${name}_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  endforeach()
  foreach(name other_objects csv_styles)
    add_test(NAME tests/interchange/${name}_test
      COMMAND /usr/bin/python3 -B -m unittest tests.interchange.${name}_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(tests/interchange/${name}_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  endforeach()
  add_test(NAME tests/web/page_test
    COMMAND python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/web/page_test.py" $<TARGET_FILE:varve>
      "${PROJECT_SOURCE_DIR}/golden/data/ducklake-small")
  set_tests_properties(tests/web/page_test PROPERTIES SKIP_RETURN_CODE 77)
  foreach(name grammar no_effect takes_effect unique_index serializable client_races joins dump dump_options
      library_sql pruning right_or_refused timeouts)
    add_test(NAME tests/server/effects/${name}_test
      COMMAND /usr/bin/python3 -B -m unittest tests.server.effects.${name}_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(tests/server/effects/${name}_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  endforeach()
  foreach(name activity databases drivers)
    add_test(NAME tests/server/drivers/${name}_test
      COMMAND /usr/bin/python3 -B -m unittest tests.server.drivers.${name}_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(tests/server/drivers/${name}_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  endforeach()
  foreach(name interleavings termination waits)
    add_test(NAME tests/server/locks/${name}_test
      COMMAND /usr/bin/python3 -B -m unittest tests.server.locks.${name}_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(tests/server/locks/${name}_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  endforeach()
  varve_client_test(tests/server/locks/lake_clients_test -m unittest tests.server.locks.lake_clients_test)
  varve_client_test(tests/server/effects/client_questions_test -m unittest tests.server.effects.client_questions_test)
  add_test(NAME tests/server/bulk_changes_test
    COMMAND /usr/bin/python3 -B -m unittest tests.server.bulk_changes_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(tests/server/bulk_changes_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  add_test(NAME tests/server/small_commits_test
    COMMAND /usr/bin/python3 -B -m unittest tests.server.small_commits_test WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(tests/server/small_commits_test PROPERTIES ENVIRONMENT "VARVE=$<TARGET_FILE:varve>" TIMEOUT 900)
  add_test(NAME tests/capi/install_test
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/capi/install_test.sh" "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}"
      "${PROJECT_SOURCE_DIR}/build/third_party/duckdb/libduckdb.so")
  # For `make test-slow`. With them, CI would exceed its hour on two slow cores.
  set_tests_properties(tests/admin/foreign_files_test tests/admin/large_drop_test tests/admin/maintenance_test
    tests/admin/row_merge_test tests/server/bulk_changes_test tests/server/effects/joins_test
    tests/server/effects/pruning_test PROPERTIES LABELS slow)
endif()

add_test(NAME tests/checks_test COMMAND python3 "${CMAKE_CURRENT_SOURCE_DIR}/checks_test.py")
set_tests_properties(tests/checks_test PROPERTIES ENVIRONMENT "BUILD=${PROJECT_BINARY_DIR}")
