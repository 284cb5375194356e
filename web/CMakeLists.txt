# The files of the page become a source of their own: the program is all there is to install.
set(page_files)
foreach(file index.html page.css page.js charts.js dialog.js dropped.js health.js maintenance.js refs.js retention.js search.js icon.svg)
  set(path "${CMAKE_CURRENT_SOURCE_DIR}/page/${file}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${path}")
  file(READ "${path}" text)
  string(LENGTH "${text}" length)
  string(APPEND page_files "    {\"${file}\",\n")
  set(begin 0)
  while(begin LESS length)  # compilers need not take longer literals than 64 kB
    string(SUBSTRING "${text}" ${begin} 32000 piece)
    string(APPEND page_files "     R\"page(${piece})page\"\n")
    math(EXPR begin "${begin} + 32000")
  endwhile()
  string(APPEND page_files "    },\n")
endforeach()
set(page_source "${PROJECT_BINARY_DIR}/generated/web/page_files.cc")
file(CONFIGURE OUTPUT "${page_source}" @ONLY CONTENT [[
#include "web/page_files.h"

namespace varve {

std::span<const PageFile> PageFiles() {
  static constexpr PageFile kFiles[] = {
@page_files@  };
  return kFiles;
}

}  // namespace varve
]])

find_library(civetweb_library civetweb REQUIRED)
varve_layer(web PRECOMPILED varve_sql_headers
  LAYERS server
  LIBRARIES "${civetweb_library}" nlohmann_json::nlohmann_json)
target_sources(varve_web PRIVATE "${page_source}")
varve_check_thread_safety(varve_web)
