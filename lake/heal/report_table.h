// What healing and undoing report, as a table: for commands and for SQL alike.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lake/heal/heal.h"
#include "lake/relocation.h"
#include "lake/retract/retraction.h"
#include "lake/undo.h"

namespace varve {

struct ReportTable {
  std::vector<std::string> columns;
  std::vector<std::vector<std::string>> rows;  // an empty text is NULL
  std::string conclusion;                      // one line
};

ReportTable TableOf(const HealingReport& report);
ReportTable TableOf(const UndoReport& report);
ReportTable TableOf(const RetractionReport& report);
ReportTable TableOf(const Relocation& relocation);

}  // namespace varve
