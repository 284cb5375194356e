# Keeps programs that were written against an earlier release compiling (docs/upgrading.md).
varve_layer(compat PRECOMPILED varve_lake_headers LAYERS catalog lake interchange)

# Such programs link varve_catalog, which then contained transactions, import, export and checkpoints.
target_link_libraries(varve_catalog INTERFACE $<LINK_ONLY:varve_compat>)

# One forwarding header per moved header, next to the generated protobuf headers, which are on every include path.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS moved_headers.txt)
file(STRINGS moved_headers.txt moves REGEX "^[a-z]")
if(NOT VARVE_SQL)
  list(FILTER moves EXCLUDE REGEX "^sql/")
endif()
set(all_moved "")
foreach(move IN LISTS moves)
  separate_arguments(headers UNIX_COMMAND "${move} compat/aliases.h")
  list(POP_FRONT headers old)
  list(TRANSFORM headers REPLACE "(.+)" "#include \"\\1\"\n")
  string(JOIN "" text "#pragma once\n" ${headers})
  file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/generated/${old}" CONTENT "${text}")
  string(APPEND all_moved "#include \"${old}\"\n")
endforeach()
# Compiled by a test, so that a later move cannot leave a forward dangling.
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/generated/all_moved_headers.h" CONTENT "${all_moved}")
