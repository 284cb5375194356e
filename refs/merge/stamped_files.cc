#include "refs/merge/stamped_files.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"

namespace varve {
namespace {

bool CanBeCopied(const ChangedRelation& files, const Row& row) {
  const std::string_view format = files.Text(row, "format");
  return files.Text(row, "encryption_key").empty() &&
         (format.empty() || EqualsIgnoreCase(format, "parquet"));
}

}  // namespace

std::vector<size_t> FindStampedFiles(const MergeSides& sides, const BranchChanges& changes,
                                     bool can_rewrite, ObjectChanges* objects) {
  std::vector<size_t> stamped;
  if (!sides.has_diverged() && sides.snapshot_shift() == 0) return stamped;
  const auto fork = static_cast<int64_t>(sides.fork.last_snapshot());
  std::set<std::optional<int64_t>> flushed;
  const ChangedRelation& data = changes.Of(kDataFile);
  for (const ChangedVersion& file : data.versions) {
    const std::optional<int64_t> newest = data.Int(file.row(), "partial_max");
    if (file.before.has_value() || !newest.has_value()) continue;
    BranchChange& table = (*objects)[data.OwnerOf(file.row()).value_or(-1)];
    if (table.branch.contains(Act::kFlush)) flushed.insert(data.Int(file.row(), "data_file_id"));
    if (*newest > fork) {
      table.MergeByRows(
          "main has moved, and a file that the branch has flushed or compacted holds the branch's "
          "snapshot numbers");
    }
  }
  const ChangedRelation& deletes = changes.Of(kDeleteFile);
  for (size_t i = 0; i < deletes.versions.size(); ++i) {
    const ChangedVersion& file = deletes.versions[i];
    const std::optional<int64_t> newest = deletes.Int(file.row(), "partial_max");
    // A flush of inlined rows gives its delete files no partial_max (lake/flushed_deletes.h).
    const bool is_stamped = newest.has_value()
                                ? *newest > fork
                                : flushed.contains(deletes.Int(file.row(), "data_file_id"));
    if (file.before.has_value() || !is_stamped) continue;
    stamped.push_back(i);
    if (can_rewrite && CanBeCopied(deletes, file.row())) continue;
    (*objects)[deletes.OwnerOf(file.row()).value_or(-1)].MergeByRows(
        "main has moved, and a delete file holds the branch's snapshot numbers");
  }
  return stamped;
}

bool HasStampedFiles(const MergeSides& sides, const BranchChanges& changes, ObjectChanges objects) {
  const bool has_deletes =
      !FindStampedFiles(sides, changes, /*can_rewrite=*/false, &objects).empty();
  return has_deletes || std::ranges::any_of(objects, [](const auto& entry) {
           return !entry.second.by_rows.empty();
         });
}

DeleteFileCopies::~DeleteFileCopies() {
  for (const std::string& copy : copies_) {
    if (const absl::Status status = rewriter_->Discard(copy); !status.ok()) {
      LogWarning(StrCat("a failed merge leaves the orphaned file ", copy, ": ", MessageOf(status)));
    }
  }
}

absl::Status DeleteFileCopies::Write(const MergeSides& sides, const std::vector<size_t>& stamped,
                                     ChangedRelation* files) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(sides.branch.state()));
  for (const size_t index : stamped) {
    VARVE_RETURN_IF_ERROR(WriteOne(sides, directories, *files, &*files->versions[index].after));
  }
  return absl::OkStatus();
}

absl::Status DeleteFileCopies::WriteOne(const MergeSides& sides,
                                        const TableDirectories& directories,
                                        const ChangedRelation& files, Row* row) {
  const Schema& columns = files.schema->columns;
  const std::string_view path = files.Text(*row, "path");
  const std::string copy =
      StrCat(path.substr(0, path.rfind('/') + 1), "ducklake-", RandomUuid(), "-delete.parquet");
  const bool is_relative = (*row)[*columns.Find("path_is_relative")] != Datum::Bool(false);
  const auto from = directories.Resolve(files.OwnerOf(*row), path, is_relative);
  const auto to = directories.Resolve(files.OwnerOf(*row), copy, is_relative);
  if (!from.has_value() || !to.has_value()) {
    return absl::FailedPreconditionError(StrCat("the delete file ", path, " has no table"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<DeleteFileRewriter::Written> written,
                         rewriter_->Rewrite({.from = *from,
                                             .to = *to,
                                             .fork = sides.fork.last_snapshot(),
                                             .shift = sides.snapshot_shift(),
                                             .data_path = directories.data_path()}));
  if (!written.has_value()) return absl::OkStatus();
  copies_.push_back(*to);
  row->SetBytes(*columns.Find("path"), copy);
  row->Set(*columns.Find("file_size_bytes"), Datum::Int64(written->bytes));
  row->Set(*columns.Find("footer_size"), Datum::Int64(written->footer_size));
  row->Set(*columns.Find("row_group_count"), Datum());  // unknown
  return absl::OkStatus();
}

}  // namespace varve
