#include "refs/merge/undone_comments.h"

#include <cassert>
#include <map>

#include "base/status.h"
#include "lake/definitions.h"

namespace varve {
namespace {

// DuckDB removes a comment by writing NULL.
NullableText TextOfComment(const RelationSchema& tags, const std::optional<Row>& row) {
  if (!row.has_value() || ColumnOf(tags, *row, "value").is_null()) return std::nullopt;
  return TextOf(tags, *row, "value");
}

}  // namespace

std::optional<std::vector<EarlierComment>> FindEarlierComments(const ObjectDefinition& before,
                                                               const ObjectDefinition& merged,
                                                               const ObjectDefinition& now) {
  assert(!now.exists() || now.relation == kTable);
  ObjectDefinition with_all = before;
  with_all.comments = merged.comments;
  if (with_all != merged || !now.exists()) return std::nullopt;
  with_all.comments.insert(before.comments.begin(), before.comments.end());
  const std::map<int64_t, Row> columns = now.Columns();
  std::vector<EarlierComment> earlier;
  for (const auto& [name, row] : with_all.comments) {
    const bool is_of_column = !name.starts_with(QuotePath(NamePath{""}));  // see KeyOfComment
    const RelationSchema& tags = *BuiltinRelationById(is_of_column ? kColumnTag : kTag);
    const NullableText was = TextOfComment(tags, before.Comment(name));
    const NullableText became = TextOfComment(tags, merged.Comment(name));
    const NullableText is = TextOfComment(tags, now.Comment(name));
    if (was == became || was == is) continue;
    if (is != became) return std::nullopt;
    EarlierComment& comment = earlier.emplace_back();
    comment = {.key = TextOf(tags, row, "key"), .value = was};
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
