# Not by pkg-config, whose compiler flags would not match the precompiled headers.
find_library(re2_library re2 REQUIRED)
find_library(gmp_library gmp REQUIRED)
find_library(mpfr_library mpfr REQUIRED)
varve_layer(sql PRECOMPILED varve_sql_headers
  LAYERS base mvcc columnar relations store tiers catalog lake interchange admin
  LIBRARIES pg_query "${re2_library}" "${mpfr_library}" "${gmp_library}" nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})

# The header of DuckDB's C API, fetched by scripts/install_duckdb.sh; the library is loaded at run time.
set(duckdb "${PROJECT_SOURCE_DIR}/build/third_party/duckdb")
if(NOT EXISTS "${duckdb}/duckdb.h")
  message(FATAL_ERROR "${duckdb}/duckdb.h is missing: run scripts/install_duckdb.sh, or configure with -DVARVE_SQL=OFF")
endif()
target_include_directories(varve_sql SYSTEM PRIVATE "${duckdb}")
