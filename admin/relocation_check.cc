#include "admin/relocation_check.h"

#include <algorithm>
#include <cassert>
#include <string_view>
#include <utility>

#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/lake_storage.h"
#include "objects/file_probe.h"

namespace varve::admin {
namespace {

// Each costs a request, while commits wait.
constexpr size_t kMostRelocationProbes = 64;

struct SampledFile {
  std::string path;  // relative to the data path
  uint64_t size = 0;

  bool operator==(const SampledFile&) const = default;
};

// They are spread evenly over the lake, and include the newest file,
// which a copy that was made too early lacks.
absl::StatusOr<std::vector<SampledFile>> SampleOfFiles(const ReadView& view,
                                                       std::string_view data_path) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  std::vector<SampledFile> sample;
  uint64_t seen = 0;
  uint64_t stride = 1;
  int64_t newest_id = -1;
  SampledFile newest;
  const auto visit = [&](const RowReader& row, std::string_view path) {
    if (!path.starts_with(data_path)) return absl::OkStatus();
    const int64_t size = row.IntOrNull(kFirstMoreFileColumn).value_or(0);
    const SampledFile file = {.path = std::string(path.substr(data_path.size())),
                              .size = static_cast<uint64_t>(std::max<int64_t>(size, 0))};
    if (row.Int(0) > newest_id) {
      newest_id = row.Int(0);
      newest = file;
    }
    if (seen++ % stride == 0) sample.push_back(file);
    if (sample.size() == kMostRelocationProbes) {
      for (size_t i = 1; i < sample.size() / 2; ++i) sample[i] = std::move(sample[2 * i]);
      sample.resize(sample.size() / 2);
      stride *= 2;
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(ForEachFileRow(view, directories, visit, "file_size_bytes"));
  if (!newest.path.empty() && std::ranges::count(sample, newest) == 0) sample.push_back(newest);
  return sample;
}

absl::Status RefuseTarget(const Relocation& relocation, std::string_view cause) {
  return absl::FailedPreconditionError(
      StrCat("cannot relocate to ", relocation.to, ": ", cause,
             "; if only clients can see it, pass --skip-check (in SQL, skip_check => true)"));
}

}  // namespace

absl::Status CheckRelocationTarget(const ReadView& view, const Relocation& relocation) {
  assert(relocation.to.ends_with('/'));
  if (!IsAbsolutePath(WithoutFileScheme(relocation.to))) {
    return RefuseTarget(relocation,
                        "it is relative, so each client would take it for another folder");
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<SampledFile> sample,
                         SampleOfFiles(view, relocation.from));
  FileProbe probe;
  // A lake without files needs no directory, but it needs its bucket. Any name shows that.
  if (sample.empty()) {
    const absl::Status asked = probe.Exists(StrCat(relocation.to, "probe")).status();
    return asked.ok() ? asked : RefuseTarget(relocation, MessageOf(asked));
  }
  std::vector<std::string> missing;
  for (const SampledFile& file : sample) {
    const absl::StatusOr<bool> exists = probe.Exists(StrCat(relocation.to, file.path), file.size);
    if (!exists.ok()) return RefuseTarget(relocation, MessageOf(exists.status()));
    if (!*exists) missing.push_back(file.path);
  }
  if (missing.empty()) return absl::OkStatus();
  return RefuseTarget(relocation, StrCat(missing.size(), " of ", sample.size(),
                                         " sampled files are not there or are truncated, such as ",
                                         missing.front(), "; copy the files first"));
}

absl::StatusOr<std::optional<std::string>> CheckFilesLeftOutside(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  PathAliases aliases(directories.data_path());
  std::optional<std::string> warning;
  size_t probes = 0;
  const auto visit = [&](const RowReader& /*row*/, std::string_view path) {
    if (warning.has_value() || path.starts_with(directories.data_path())) return absl::OkStatus();
    if (!IsAbsolutePath(path) ||
        (++probes <= kMostRelocationProbes && aliases.IsLostOutside(path))) {
      warning = StrCat("the path ", path,
                       " is not relocated; if that file has moved, link to it from there");
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(ForEachFileRow(view, directories, visit));
  return warning;
}

}  // namespace varve::admin
