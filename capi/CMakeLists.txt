# libvarve.so, with the functions of varve.h and nothing else to be seen.
add_library(varve_shared SHARED arrow_stream.cc varve.cc)
target_precompile_headers(varve_shared REUSE_FROM varve_catalog_headers)
target_link_libraries(varve_shared PRIVATE varve_options varve_lake)
set(symbols "${CMAKE_CURRENT_SOURCE_DIR}/varve.map")
target_link_options(varve_shared PRIVATE "LINKER:--version-script=${symbols}" LINKER:--exclude-libs,ALL)
set_target_properties(varve_shared PROPERTIES
  OUTPUT_NAME varve VERSION ${PROJECT_VERSION} SOVERSION 0 LINK_DEPENDS "${symbols}"
  LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/lib")
