// Reads the footers of a lake's data files in this process, which takes much less time than to
// start a worker.
//
// Thread-safety: a free function, which uses several threads.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/file_paths.h"

namespace varve {

// How long a commit, for which other writers wait, waits for its next footer.
inline constexpr absl::Duration kLongestWaitForFooter = absl::Seconds(5);

struct FooterPlace {
  // `row` is of ducklake_data_file, and `path` its full path.
  static FooterPlace Of(const VisitedRow& row, std::string path);

  std::string path;
  std::string encryption_key;
  int64_t file_bytes = 0;
  int64_t footer_bytes = 0;
};

// Calls `visit` with the index and the plain footer of each file below the data path that it can
// read, for one file at a time. It gives up once no footer has arrived for `patience`, so the
// number of files alone leaves none unread. `keep_turn` is called several times a second. Returns
// the first failure, also of `visit`.
absl::Status ReadFooters(const std::string& data_path, std::span<const FooterPlace> files,
                         absl::Duration patience, const std::function<void()>& keep_turn,
                         absl::FunctionRef<absl::Status(size_t, std::string_view)> visit);

// Returns the number of the file's leaf columns, or nullopt if its footer cannot be read.
std::optional<size_t> CountLeavesOfFile(const TableDirectories& directories,
                                        const FooterPlace& file);

}  // namespace varve
