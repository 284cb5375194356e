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
    line = StrCat("it has no columnar files, which make scans fast: ", MessageOf(columns.status()),
                  "; 'varve compact' makes them\n");
  } else if (columns->relations > 0) {
    line = StrCat("made columnar files of ", WithThousands(columns->rows_written), " rows, ",
                  HumanSize(static_cast<int64_t>(columns->bytes_written)), "\n");
  }
  std::fputs(line.c_str(), stderr);
}

}  // namespace varve
