#include "refs/merge/undone_comments.h"

#include <cassert>
#include <map>

#include "base/status.h"
#include "lake/definitions.h"

namespace varve {

std::optional<std::vector<EarlierComment>> FindEarlierComments(const ObjectDefinition& before,
                                                               const ObjectDefinition& merged,
                                                               const ObjectDefinition& now) {
  assert(!now.exists() || now.relation == kTable);
  ObjectDefinition with_all = before;
  with_all.comments = merged.comments;
  if (with_all != merged || !now.exists()) return std::nullopt;
  with_all.comments.insert(before.comments.begin(), before.comments.end());
  const RelationSchema& of_tables = *BuiltinRelationById(kTag);
  const std::map<int64_t, Row> columns = now.Columns();
  std::vector<EarlierComment> earlier;
  for (const auto& [name, row] : with_all.comments) {
    const std::optional<Row> was = before.Comment(name);
    if (was == merged.Comment(name) || was == now.Comment(name)) continue;
    if (now.Comment(name) != merged.Comment(name)) return std::nullopt;
    const bool is_of_column = !name.starts_with(QuotePath(NamePath{""}));
    const RelationSchema& tags = is_of_column ? *BuiltinRelationById(kColumnTag) : of_tables;
    EarlierComment& comment = earlier.emplace_back();
    comment.key = TextOf(tags, row, "key");
    if (was.has_value()) comment.value = TextOf(tags, *was, "value");
    if (!is_of_column) continue;
    comment.column = IdOf(tags, row, "column_id");
    if (!columns.contains(comment.column.value_or(-1))) return std::nullopt;
  }
  return earlier;
}

absl::Status SetComments(int64_t table, std::span<const EarlierComment> comments,
                         Transaction* lake) {
  for (const auto& [column, key, value] : comments) {
    VARVE_RETURN_IF_ERROR(column.has_value() ? lake->SetColumnTag(table, *column, key, value)
                                             : lake->SetTag(table, key, value));
  }
  return absl::OkStatus();
}

}  // namespace varve
