#include "catalog/relation_edits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "relations/ducklake_version.h"

namespace varve {
namespace {

// What the edits drop or describe is unchanged in `base`, and the names they give are free.
absl::Status CheckEditsApply(const RelationEdits& edits, const RelationDirectory& base) {
  std::vector<RelationRef> leaving = edits.dropped;
  std::vector<RelationRef> coming = edits.created;
  for (const auto& [before, after] : edits.described) {
    leaving.push_back(before);
    coming.push_back(after);
  }
  for (const RelationRef& relation : leaving) {
    if (base.FindById(relation->id) != relation) {
      return absl::AbortedError(StrCat("could not serialize access due to concurrent update: ",
                                       relation->name, " was altered by another transaction"));
    }
  }
  for (const RelationRef& relation : coming) {
    const RelationRef holder = base.FindByName(relation->name);
    if (holder != nullptr && std::find(leaving.begin(), leaving.end(), holder) == leaving.end()) {
      return DuplicateRelationError(relation->name);
    }
  }
  return absl::OkStatus();
}

}  // namespace

bool IsStructural(const RelationSchema& relation, size_t column) {
  return relation.IsHandleColumn(column) || relation.begin_column == column ||
         relation.end_column == column;
}

absl::StatusOr<std::shared_ptr<const RelationDirectory>> RelationEdits::Apply(
    const std::shared_ptr<const RelationDirectory>& base) const {
  if (empty()) {
    return base;
  }
  VARVE_RETURN_IF_ERROR(CheckEditsApply(*this, *base));
  std::vector<RelationRef> put = created;
  for (const Description& description : described) put.push_back(description.after);
  std::vector<RelationId> removed;
  for (const RelationRef& relation : dropped) removed.push_back(relation->id);
  return base->With(put, removed);
}

void RelationEdits::Replace(const std::shared_ptr<const RelationDirectory>& base,
                            const RelationRef& before, RelationRef after) {
  if (before == nullptr) {
    created.push_back(std::move(after));
    return;
  }
  gives_up_lake |= before->id == kSnapshot && after->absent;
  const auto is_it = [&](const RelationRef& relation) { return relation->id == before->id; };
  if (const auto own = std::find_if(created.begin(), created.end(), is_it); own != created.end()) {
    if (after == nullptr) {
      created.erase(own);
    } else {
      *own = std::move(after);
    }
    return;
  }
  if (after == nullptr) {
    std::erase_if(described, [&](const Description& d) { return is_it(d.before); });
    dropped.push_back(base->FindById(before->id));
    return;
  }
  const auto described_before = std::find_if(described.begin(), described.end(),
                                             [&](const Description& d) { return is_it(d.before); });
  if (described_before != described.end()) {
    described_before->after = std::move(after);
  } else {
    described.push_back({.before = base->FindById(before->id), .after = std::move(after)});
  }
}

absl::StatusOr<RelationSchema> DeclaredBuiltin(const RelationSchema& builtin,
                                               std::vector<ColumnSchema> columns) {
  RelationSchema relation = builtin;
  relation.absent = false;
  relation.absent_columns.assign(builtin.columns.num_columns(), true);
  std::vector<ColumnSchema> extra;
  for (ColumnSchema& column : columns) {
    const std::optional<size_t> place = builtin.columns.Find(column.name);
    if (!place.has_value()) {
      extra.push_back(std::move(column));
      continue;
    }
    const ColumnSchema& known = builtin.columns.column(*place);
    if (known.type.physical() != column.type.physical()) {
      return absl::InvalidArgumentError(StrCat("column \"", column.name, "\" of ", builtin.name,
                                               " is declared as ", column.SqlType(),
                                               ", DuckLake has ", known.SqlType(), " there"));
    }
    relation.absent_columns[*place] = false;
  }
  for (size_t i = 0; i < builtin.columns.num_columns(); ++i) {
    // Without a scope, as in early versions of DuckLake, every row is the whole lake's.
    const ColumnSchema& column = builtin.columns.column(i);
    const bool is_scope = (builtin.id == kMetadata && column.nullable) ||
                          (builtin.id == kSchemaVersions && column.name == "table_id");
    if (relation.absent_columns[i] && IsStructural(builtin, i) && !is_scope) {
      return absl::InvalidArgumentError(
          StrCat("table ", builtin.name, " is one of DuckLake's and needs a column \"",
                 builtin.columns.column(i).name, "\"; ", kLaterDuckLakeAdvice));
    }
  }
  if (std::none_of(relation.absent_columns.begin(), relation.absent_columns.end(),
                   [](bool absent) { return absent; })) {
    relation.absent_columns.clear();
  }
  return extra.empty() ? relation : WithExtraColumns(relation, std::move(extra));
}

}  // namespace varve
