# Programs that show the library at work; each is also run as a test.
add_executable(write_catalog write_catalog.cc)
target_link_libraries(write_catalog PRIVATE varve_options varve_lake)
target_precompile_headers(write_catalog REUSE_FROM varve_lake_headers)
add_test(NAME examples/write_catalog
         COMMAND sh -c "rm -rf example.varve && '$<TARGET_FILE:write_catalog>' example.varve")
set_tests_properties(examples/write_catalog PROPERTIES
  PASS_REGULAR_EXPRESSION "data files at snapshot 2:.*events-2.parquet  rows from 2000.*data files at snapshot 1:.*snapshots 1 and 2 made; rows were deleted from file 0"
  WORKING_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}")
