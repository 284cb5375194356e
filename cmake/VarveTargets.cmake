# How the targets of Varve are made. Sources are globbed, so a new file in a layer's folder is picked up by
# the next build without editing CMake.

# --- Options of every target -------------------------------------------------------------------------------

# Compiler and linker flags that do not concern warnings; generated code gets these too.
add_library(varve_build_flags INTERFACE)
if(VARVE_SANITIZE)
  set(sanitize -fsanitize=${VARVE_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_compile_options(varve_build_flags INTERFACE ${sanitize})
  target_link_options(varve_build_flags INTERFACE ${sanitize})
endif()

# What every target of our own code is compiled with.
add_library(varve_options INTERFACE)
target_link_libraries(varve_options INTERFACE varve_build_flags)
target_include_directories(varve_options INTERFACE "${PROJECT_SOURCE_DIR}")
# Warnings are errors with the compilers of CI only: the new warnings of a later one must not stop a user's build.
if("${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(Clang 14|GNU 12)\\.")
  set(warnings_are_errors -Werror)
endif()
# Not -Wpedantic: __int128 is used.
target_compile_options(varve_options INTERFACE -Wall -Wextra -Wshadow ${warnings_are_errors}
  # Designated initialisers leave out fields on purpose.
  -Wno-missing-field-initializers
  # Loops over columns combine conditions without branches.
  -Wno-bitwise-instead-of-logical)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  # False alarms on std::string operations, depending on what is inlined: GCC bug 105651.
  target_compile_options(varve_options INTERFACE -Wno-restrict)
endif()
if(VARVE_SANITIZE AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC documents that instrumentation makes this warning unreliable.
  target_compile_options(varve_options INTERFACE -Wno-maybe-uninitialized)
endif()

# The assertions of inner loops (base/debug_assert.h).
target_compile_definitions(varve_options INTERFACE $<$<CONFIG:Debug>:VARVE_DEBUG_ASSERTIONS>)

# ccache, where it is installed. It accepts precompiled headers only with this sloppiness.
find_program(VARVE_CCACHE ccache)
if(VARVE_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros "${VARVE_CCACHE}")
endif()

# Builds all generated sources, for tools that read the code without compiling it (clang-tidy).
add_custom_target(varve_generated)

# --- Precompiled headers -----------------------------------------------------------------------------------

# Clang parses headers that many files include once, not for every file, and instantiates their templates with
# them: that was nine tenths of a build. Files include what they use all the same; GCC's builds have none of this.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
endif()

# varve_precompiled(<name> [PROTOS <layer>...] [HEADERS <header>...])
#
# For target_precompile_headers(<target> REUSE_FROM <name>): the headers of other libraries that most files include,
# and HEADERS, written as for #include <...>. PROTOS are the layers whose generated headers they include.
function(varve_precompiled name)
  cmake_parse_arguments(ARG "" "" "PROTOS;HEADERS" ${ARGN})
  file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/${name}.cc" CONTENT "")
  add_library(${name} OBJECT "${PROJECT_BINARY_DIR}/${name}.cc")
  target_link_libraries(${name} PRIVATE
    varve_options absl::flat_hash_map absl::statusor absl::strings absl::time RocksDB::rocksdb-shared GTest::gmock
    protobuf::libprotobuf)
  foreach(layer IN LISTS ARG_PROTOS)
    target_link_libraries(${name} PRIVATE varve_${layer}_proto)
  endforeach()
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # Times in it would make each one new to ccache.
    target_compile_options(${name} PRIVATE "SHELL:-Xclang -fno-pch-timestamp" -fpch-instantiate-templates)
  endif()
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <atomic> <charconv> <filesystem> <fstream> <functional> <map> <memory> <mutex>
    <optional> <random> <set> <span> <string> <string_view> <thread> <utility> <variant> <vector>
    <absl/container/btree_map.h> <absl/container/btree_set.h>
    <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h> <absl/status/statusor.h>
    <absl/strings/ascii.h> <absl/strings/escaping.h> <absl/strings/match.h> <absl/strings/str_cat.h>
    <absl/time/time.h> <google/protobuf/generated_message_reflection.h> <google/protobuf/message.h>
    <google/protobuf/repeated_field.h> <rocksdb/db.h> ${ARG_HEADERS})
  add_dependencies(varve_generated ${name})
endfunction()

set(catalog_headers
  <base/column_batch.h> <base/status.h> <base/strings.h> <base/text.h> <catalog/catalog.h> <catalog/catalog_state.h>
  <relations/row_reader.h> <store/row_store.h>)
set(lake_headers ${catalog_headers} <lake/files.h>)
set(catalog_protos relations tiers catalog)
varve_precompiled(varve_headers)
varve_precompiled(varve_catalog_headers PROTOS ${catalog_protos} HEADERS ${catalog_headers})
varve_precompiled(varve_lake_headers PROTOS ${catalog_protos} HEADERS ${lake_headers})
if(VARVE_SQL)
  varve_precompiled(varve_sql_headers PROTOS ${catalog_protos}
    HEADERS ${lake_headers} <sql/transaction/database.h> <sql/syntax/syntax_tree.h> <sql/tables/table.h>)
endif()
varve_precompiled(varve_test_headers HEADERS <gmock/gmock.h> <gtest/gtest.h>)
varve_precompiled(varve_catalog_test_headers PROTOS ${catalog_protos}
  HEADERS ${catalog_headers} <gmock/gmock.h> <gtest/gtest.h>)
# Tests from catalog/ upwards spend their time in the libraries; to optimise them as well would double what they
# take to compile. (Those below test templates, which are compiled with them.)
target_compile_options(varve_catalog_test_headers PRIVATE -O0)
function(varve_compile_as_tests target)
  target_precompile_headers(${target} REUSE_FROM varve_catalog_test_headers)
  target_compile_options(${target} PRIVATE -O0)
endfunction()

# These have a name that another file of their folder uses too.
set(varve_compiled_alone
  bench/read_bench.cc columnar/encoding/frames.cc lake/lost_ids.cc tests/catalog/changes_made_test.cc
  tests/columnar/pack_damage_test.cc tests/lake/heal_random_test.cc tests/lake/transaction_inlined_test.cc
  tests/tools/program.cc tests/tools/tier_commands_test.cc)

# varve_unity(<target> <source>...): compiles the files of a folder in groups of VARVE_UNITY. What files instantiate and
# inline from the same headers is half of what is left of a build, and a group pays for it once. So names in unnamed
# namespaces are unique in their folder, which also shows what stands there twice.
function(varve_unity target)
  if(NOT VARVE_UNITY GREATER 1)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  foreach(source IN LISTS ARGN)
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${source}")
    cmake_path(GET path PARENT_PATH folder)
    string(MAKE_C_IDENTIFIER "${folder}" folder)
    list(APPEND sources_of_${folder} "${source}")
    list(LENGTH sources_of_${folder} count)
    math(EXPR group "(${count} - 1) / ${VARVE_UNITY}")
    if(NOT path IN_LIST varve_compiled_alone)
      set_source_files_properties("${source}" PROPERTIES UNITY_GROUP "${folder}_${group}")
    endif()
  endforeach()
endfunction()

# --- Layers ------------------------------------------------------------------------------------------------

# varve_layer(<name> [PRECOMPILED <headers>] [LAYERS <layer>...] [LIBRARIES <target>...])
#
# Makes the library varve_<name> of all *.cc under the current folder (header-only if there are none), and
# varve_<name>_proto of all *.proto in it, whose generated header is included as "<name>/<file>.pb.h". Layers
# in LAYERS that have no sources yet are left out, and so is this one if it has none. PRECOMPILED names what
# varve_precompiled made; varve_headers if not given.
function(varve_layer name)
  cmake_parse_arguments(ARG "" "PRECOMPILED" "LAYERS;LIBRARIES" ${ARGN})
  if(NOT ARG_PRECOMPILED)
    set(ARG_PRECOMPILED varve_headers)
  endif()
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
  file(GLOB_RECURSE headers CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.h")
  file(GLOB protos CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.proto")
  if(NOT sources AND NOT headers AND NOT protos)
    return()
  endif()

  if(sources)
    add_library(varve_${name} STATIC ${sources})
    varve_unity(varve_${name} ${sources})
    target_precompile_headers(varve_${name} REUSE_FROM ${ARG_PRECOMPILED})
    set(scope PUBLIC)
  else()
    add_library(varve_${name} INTERFACE)
    set(scope INTERFACE)
  endif()
  target_link_libraries(varve_${name} ${scope} varve_options ${ARG_LIBRARIES})
  foreach(layer IN LISTS ARG_LAYERS)
    if(TARGET varve_${layer})
      target_link_libraries(varve_${name} ${scope} varve_${layer})
    endif()
  endforeach()
  if(protos)
    varve_proto_library(varve_${name}_proto ${protos})
    target_link_libraries(varve_${name} ${scope} varve_${name}_proto)
  endif()
endfunction()

# varve_proto_library(<target> <file.proto>...): files import each other by their path from the repository root.
function(varve_proto_library target)
  set(out "${PROJECT_BINARY_DIR}/generated")
  set(generated)
  foreach(proto IN LISTS ARGN)
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${proto}")
    string(REGEX REPLACE "\\.proto$" "" stem "${out}/${path}")
    add_custom_command(
      OUTPUT "${stem}.pb.cc" "${stem}.pb.h"
      COMMAND "${CMAKE_COMMAND}" -E make_directory "${out}"
      COMMAND protobuf::protoc --cpp_out "${out}" -I "${PROJECT_SOURCE_DIR}" "${path}"
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
      DEPENDS ${ARGN}
      COMMENT "protoc ${path}"
      VERBATIM)
    list(APPEND generated "${stem}.pb.cc" "${stem}.pb.h")
  endforeach()
  add_library(${target} STATIC ${generated})
  target_compile_options(${target} PRIVATE -w)
  target_include_directories(${target} SYSTEM PUBLIC "${out}")
  target_link_libraries(${target} PUBLIC varve_build_flags protobuf::libprotobuf)
  add_custom_target(${target}_generated DEPENDS ${generated})
  add_dependencies(varve_generated ${target}_generated)
endfunction()

# --- Tests -------------------------------------------------------------------------------------------------

# varve_link_optimised_first(<program> <target>...)
#
# Of an inline function that several files have compiled, the linker takes the first. The libraries stand before the
# files of the tests, which are not optimised; else their code would run in place of the libraries' own.
function(varve_link_optimised_first program)
  set(libraries)
  set(open ${ARGN})
  while(open)
    list(POP_FRONT open target)
    if(NOT TARGET ${target} OR NOT target MATCHES "^varve_" OR target IN_LIST libraries)
      continue()
    endif()
    get_target_property(type ${target} TYPE)
    if(type STREQUAL "STATIC_LIBRARY" AND NOT target MATCHES "_(proto|test_support)$")
      list(APPEND libraries ${target})
    endif()
    get_target_property(next ${target} INTERFACE_LINK_LIBRARIES)
    if(next)
      list(APPEND open ${next})
    endif()
  endwhile()
  list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>")
  target_link_options(${program} PRIVATE
    "$<$<CONFIG:Release>:LINKER:--whole-archive;${libraries};LINKER:--no-whole-archive>")
endfunction()

# varve_test(<name> <folder> [PRECOMPILED <headers>] <target>...)
#
# Makes one test program <name> of all *.cc in the folder, linked with the targets that exist, and registers
# each *_test.cc as a test of its own (tests/test_main.cc picks the cases of one file). SQL: files that are left
# out of a build without it (VARVE_SQL).
function(varve_test name folder)
  cmake_parse_arguments(ARG "" "PRECOMPILED" "SQL" ${ARGN})
  if(NOT ARG_PRECOMPILED)
    set(ARG_PRECOMPILED varve_test_headers)
  endif()
  file(GLOB sources CONFIGURE_DEPENDS "${folder}/*.cc")
  file(GLOB tests CONFIGURE_DEPENDS "${folder}/*_test.cc")
  if(NOT VARVE_SQL)
    list(TRANSFORM ARG_SQL PREPEND "${folder}/")
    list(REMOVE_ITEM sources ${ARG_SQL})
    list(REMOVE_ITEM tests ${ARG_SQL})
  endif()
  if(NOT tests)
    return()
  endif()
  add_executable(${name} ${sources})
  varve_unity(${name} ${sources})
  target_link_libraries(${name} PRIVATE varve_options)
  if(ARG_PRECOMPILED STREQUAL "varve_catalog_test_headers")
    varve_compile_as_tests(${name})
    varve_link_optimised_first(${name} ${ARG_UNPARSED_ARGUMENTS})
  else()
    target_precompile_headers(${name} REUSE_FROM ${ARG_PRECOMPILED})
  endif()
  # Of tests alone: a path in every compile line would keep compiler caches from serving two checkouts.
  target_compile_definitions(${name} PRIVATE VARVE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  foreach(target IN LISTS ARG_UNPARSED_ARGUMENTS)
    if(TARGET ${target})
      target_link_libraries(${name} PRIVATE ${target})
    endif()
  endforeach()
  target_link_libraries(${name} PRIVATE varve_test_main GTest::gmock GTest::gtest)
  # The tests of one room link that room and run nothing else.
  if(TARGET varve AND name STREQUAL "tools_test")
    add_dependencies(${name} varve varve_with_switches)
    target_compile_definitions(${name} PRIVATE VARVE_BINARY_PATH="$<TARGET_FILE:varve>")
  endif()
  foreach(test IN LISTS tests)
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${test}")
    string(REGEX REPLACE "\\.cc$" "" entry "${path}")
    add_test(NAME ${entry} COMMAND ${name} --test_file=${path})
    if(VARVE_SANITIZE)
      set_tests_properties(${entry} PROPERTIES TIMEOUT 3600)
    else()
      set_tests_properties(${entry} PROPERTIES TIMEOUT 900)
    endif()
    if(entry MATCHES "(crash|golden|matrix|power_cut|stress|tier_commands|tiers|tiers_fault)_test$")
      set_tests_properties(${entry} PROPERTIES COST 10)  # these take longest: they begin first
    endif()
  endforeach()
endfunction()

# Checks the annotations of base/mutex.h.
function(varve_check_thread_safety target)
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
endfunction()
