#include "lake/client/unread_deletes.h"

#include <cstdint>

#include "base/status.h"
#include "base/strings.h"
#include "lake/guard/violation.h"
#include "relations/inlined_names.h"

namespace varve {

absl::Status CheckDeletesWereRead(const CommitView& commit, const std::set<std::string>& read) {
  using enum CommitView::Side;
  // Only a client that has listed files can have changed their rows.
  if (!read.contains("ducklake_data_file") || !read.contains("ducklake_delete_file")) {
    return absl::OkStatus();
  }
  const auto any = [](const VisitedRow&) { return true; };
  const auto check = [&](int64_t table, int64_t data_file) -> absl::Status {
    const RelationRef deletes = commit.relations(kBefore).FindByName(InlinedDeleteName(table));
    if (deletes == nullptr || read.contains(deletes->name)) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_deletes, commit.AnyRow(kBefore, deletes->id, {data_file},
                                                                 VersionSet::kLive, any));
    VARVE_ASSIGN_OR_RETURN(const bool keeps_table,
                           commit.AnyRow(kAfter, kTable, {table}, VersionSet::kLive, any));
    if (!has_deletes || !keeps_table) return absl::OkStatus();
    return InvalidCommit("unread-deletes",
                         StrCat("the client has not read the inlined deletes of data file ",
                                data_file, " of table ", table, ", as after a lost connection"),
                         "Attach the lake again, and repeat the transaction.");
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDeleteFile, [&](const VisitedRow& row) {
    return row.is_live() ? check(row.Key(0), row.Int("data_file_id")) : absl::OkStatus();
  }));
  return commit.ForEachChange(kDataFile, [&](const VisitedRow* before, const VisitedRow* after) {
    const bool ends =
        before != nullptr && before->is_live() && (after == nullptr || !after->is_live());
    return ends ? check(before->Key(0), before->Key(1)) : absl::OkStatus();
  });
}

}  // namespace varve
