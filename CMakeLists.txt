cmake_minimum_required(VERSION 3.25)
project(Varve VERSION 0.6.0 LANGUAGES C CXX
        DESCRIPTION "A versioned catalog for lakehouses")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)  # the shared library is made of the same objects
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")
list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")

if(NOT CMAKE_BUILD_TYPE)
  message(FATAL_ERROR "CMAKE_BUILD_TYPE is not set: configure with a preset, e.g. cmake --preset release")
endif()

set(VARVE_SANITIZE "" CACHE STRING "Value of -fsanitize=, e.g. address,undefined; empty for none")
set(VARVE_UNITY 0 CACHE STRING "How many files of a room the compiler is given at once; 0 and 1: each by itself")
option(VARVE_BUILD_BENCH "Build bench/*.cc into varve_bench" OFF)
option(VARVE_SQL "SQL over the catalog, and the server: sql/, server/ and web/" ON)
option(VARVE_BUILD_FUZZERS "Build the libFuzzer targets of fuzz/; needs clang" OFF)

include(VarveDependencies)
include(VarveTargets)

# A header and not a compiler flag, so that a new version recompiles only the files that print it. It is placed with the
# generated protobuf headers, which are on the include path of every layer from relations/ up.
configure_file(base/version.h.in generated/base/version.h @ONLY)

enable_testing()

# Lowest layer first: a layer may use the ones above it in this list.
add_subdirectory(base)
add_subdirectory(mvcc)
add_subdirectory(columnar)
add_subdirectory(relations)
add_subdirectory(store)
add_subdirectory(tiers)
add_subdirectory(catalog)
add_subdirectory(objects)
add_subdirectory(lake)
add_subdirectory(interchange)
add_subdirectory(compat)
add_subdirectory(replication)
add_subdirectory(refs)
add_subdirectory(maintenance)
add_subdirectory(iceberg)
add_subdirectory(admin)
add_subdirectory(capi)
if(VARVE_SQL)
  add_subdirectory(sql)
  add_subdirectory(server)
  add_subdirectory(web)
endif()

# Programs are compiled as libraries are: CMake's way for them (-fPIE) does not fit the precompiled headers.
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
add_compile_options(-fPIC)
add_subdirectory(tools)
add_subdirectory(examples)

add_subdirectory(tests)
add_subdirectory(golden)
if(VARVE_BUILD_BENCH)
  add_subdirectory(bench)
endif()
if(VARVE_BUILD_FUZZERS)
  add_subdirectory(fuzz)
endif()
