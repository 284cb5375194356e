# Both compatibility promises (docs/upgrading.md), for each release.

# Programs written against d0b0062, linked as they were then. Do not edit them to make them compile.
add_executable(d0b0062_write_catalog d0b0062/write_catalog.cc)
target_link_libraries(d0b0062_write_catalog PRIVATE varve_options varve_catalog)
target_compile_options(d0b0062_write_catalog PRIVATE -O0)
varve_test(compat_test "${CMAKE_CURRENT_SOURCE_DIR}/d0b0062/interface" PRECOMPILED varve_catalog_test_headers varve_catalog)

if(VARVE_SQL)
  foreach(test programs_test stored_test)
    add_test(NAME tests/compat/${test} COMMAND python3 -m tests.compat.${test} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(tests/compat/${test} PROPERTIES
      ENVIRONMENT "VARVE=$<TARGET_FILE:varve>;WRITE_CATALOG=$<TARGET_FILE:d0b0062_write_catalog>")
  endforeach()
  varve_client_test(tests/compat/maintained_test -m tests.compat.maintained_test)
  varve_client_test(tests/compat/served_test -m tests.compat.served_test)
endif()
