# Third-party libraries, all as imported targets (whose headers are system headers: they raise no warnings).

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(absl REQUIRED CONFIG)
find_package(fmt REQUIRED CONFIG)
find_package(spdlog REQUIRED CONFIG)
find_package(gflags REQUIRED CONFIG COMPONENTS shared)
find_package(nlohmann_json REQUIRED CONFIG)
find_package(RocksDB REQUIRED CONFIG)  # RocksDB::rocksdb is the static library, RocksDB::rocksdb-shared the shared one
if(RocksDB_VERSION VERSION_GREATER_EQUAL 11.1 AND RocksDB_VERSION VERSION_LESS 11.6)
  message(FATAL_ERROR "RocksDB ${RocksDB_VERSION} is unsafe for Varve: in 11.1 to 11.5, closing a read-only instance can "
    "delete a writer's live files, so a reading command could damage a served catalog. Use 11.0 or older, or 11.6 or newer.")
endif()
# RocksDB for the layers. A program with the property VARVE_STATIC_ROCKSDB gets the static library.
add_library(varve::rocksdb INTERFACE IMPORTED)
target_link_libraries(varve::rocksdb INTERFACE
  $<IF:$<BOOL:$<TARGET_PROPERTY:VARVE_STATIC_ROCKSDB>>,RocksDB::rocksdb,RocksDB::rocksdb-shared>)
find_package(Protobuf REQUIRED)
find_package(SQLite3 REQUIRED)
find_package(PostgreSQL REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CURL REQUIRED)
find_package(pugixml REQUIRED CONFIG)
find_package(GTest REQUIRED CONFIG)
if(VARVE_BUILD_BENCH)
  find_package(benchmark REQUIRED CONFIG)
endif()
# The prefix keeps these out of the cache variables of RocksDB's own Findzstd module.
pkg_check_modules(pc_zstd REQUIRED IMPORTED_TARGET GLOBAL libzstd)
pkg_check_modules(pc_xxhash REQUIRED IMPORTED_TARGET GLOBAL libxxhash)
if(VARVE_SQL)
  pkg_check_modules(pc_libedit REQUIRED IMPORTED_TARGET GLOBAL libedit)
endif()
# Its CMake package also wants what its HTTP parts need, which are not used.
pkg_check_modules(pc_prometheus REQUIRED IMPORTED_TARGET GLOBAL prometheus-cpp-core)
