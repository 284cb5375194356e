#include "tools/tier_output.h"

#include <cstdio>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"

namespace varve {

void PrintColumnsMade(const absl::StatusOr<CompactionSummary>& columns) {
  std::string line;
  if (!columns.ok()) {
    line = StrCat("cannot build the columnar files, so scans are slower: ",
                  MessageOf(columns.status()), "; 'varve compact' builds them\n");
  } else if (columns->relations > 0) {
    line = StrCat("built columnar files for ", WithThousands(columns->rows_written), " rows, ",
                  HumanSize(static_cast<int64_t>(columns->bytes_written)), "\n");
  }
  std::fputs(line.c_str(), stderr);
}

}  // namespace varve
