find_library(roaring_library roaring REQUIRED)
find_library(z_library z REQUIRED)
pkg_check_modules(pc_parquet_codecs REQUIRED IMPORTED_TARGET GLOBAL libbrotlidec liblz4 snappy)
varve_layer(maintenance PRECOMPILED varve_lake_headers
  LAYERS refs
  LIBRARIES "${roaring_library}" "${z_library}" nlohmann_json::nlohmann_json OpenSSL::Crypto
    PkgConfig::pc_parquet_codecs PkgConfig::pc_zstd PkgConfig::pc_xxhash)
varve_check_thread_safety(varve_maintenance)
if(NOT VARVE_SQL)  # the worker needs DuckDB
  file(GLOB worker_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/worker/*.cc")
  # Footers are also read outside the worker, and without DuckDB.
  list(FILTER worker_sources EXCLUDE REGEX "/(parquet_cipher|parquet_footer|thrift_value)\\.cc$")
  set_source_files_properties(${worker_sources} PROPERTIES HEADER_FILE_ONLY ON)
endif()
