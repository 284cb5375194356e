// How pg_catalog shows the definitions of a lake.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/tables/system/definition_text.h"
#include "sql/transaction/lake_definitions.h"

namespace varve::sql {
namespace {

void DescribeIndex(const UniqueIndexDefinition& index, uint32_t lake, SystemRelation* table) {
  SystemKey key{.oid = OidOfView(lake, index.id),
                .name = index.name,
                .is_primary = index.kind == UniqueIndexDefinition::Kind::kPrimaryKey,
                .is_unique = index.kind != UniqueIndexDefinition::Kind::kNotUnique,
                .is_constraint = index.is_constraint(),
                .condition = index.condition.empty() ? "" : StrCat("(", index.condition, ")"),
                .options = index.options};
  key.nulls_are_distinct = index.nulls_are_distinct || key.is_primary;
  for (const std::string& name : index.columns) {
    const auto column = std::ranges::find(table->columns, name, &SystemColumn::name);
    if (column == table->columns.end()) return;
    column->not_null |= key.is_primary;
    key.columns.push_back(static_cast<int16_t>(column - table->columns.begin() + 1));
  }
  table->keys.push_back(std::move(key));
}

// Earlier releases recorded only the table that owns a sequence.
bool IsOfColumn(const SequenceDefinition& sequence, const SystemColumn& column) {
  return sequence.owner_column.empty()
             ? sequence.name == StrCat(sequence.owner, "_", column.name, "_seq")
             : sequence.owner_column == column.name;
}

}  // namespace

absl::StatusOr<LakeDescription> DescribeWithDefinitions(const LakeTransactionRef& transaction) {
  LakeDescription description = DescriptionOf(transaction);
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(transaction));
  if (definitions->text().empty()) return description;
  description.hidden_relation = kDefinitionsTable;
  description.definitions = definitions->text();
  description.columns_of = [stored = std::move(description.columns_of),
                            definitions](const RelationSchema& relation) {
    std::vector<SystemColumn> columns = stored(relation);
    for (SystemColumn& column : columns) {
      column.default_expression = definitions->DefaultOf(relation.name, column.name);
      if (const SequenceDefinition* identity =
              definitions->IdentityOf(relation.name, column.name)) {
        column.default_expression = identity->is_always ? kAlwaysIdentity : kDefaultIdentity;
      }
      column.comment = definitions->CommentOf(relation.name, column.name);
      for (const SequenceDefinition& sequence : definitions->sequences()) {
        if (sequence.owner == relation.name && IsOfColumn(sequence, column))
          column.owned_sequence = sequence.name;
      }
    }
    return columns;
  };
  for (const ViewDefinition& view : definitions->views()) {
    SystemRelation& shown =
        description.views.emplace_back(SystemRelation{.oid = OidOfView(description.number, view.id),
                                                      .name = view.name,
                                                      .kind = SystemRelationKind::kView,
                                                      .definition = StrCat(" ", view.query, ";")});
    for (const ResultColumn& column : view.columns) {
      shown.columns.push_back({.name = column.name,
                               .type = column.type,
                               .comment = definitions->CommentOf(view.name, column.name)});
    }
  }
  for (const SequenceDefinition& sequence : definitions->sequences()) {
    description.views.push_back({.oid = OidOfView(description.number, sequence.id),
                                 .name = sequence.name,
                                 .kind = SystemRelationKind::kSequence,
                                 .columns = {{.name = "last_value", .type = {kInt8Oid}},
                                             {.name = "log_cnt", .type = {kInt8Oid}},
                                             {.name = "is_called", .type = {kBoolOid}}},
                                 .sequence = sequence});
  }
  for (const RelationRef& relation : transaction->rows.directory()->relations()) {
    const bool has_index = std::ranges::count(definitions->indexes(), relation->name,
                                              &UniqueIndexDefinition::table) > 0;
    if (relation->absent || (!has_index && definitions->CommentOf(relation->name, "").empty())) {
      continue;
    }
    SystemRelation table = DescribeRelation(*relation, description);
    for (const UniqueIndexDefinition& index : definitions->indexes()) {
      if (index.table == table.name) DescribeIndex(index, description.number, &table);
    }
    description.views.push_back(std::move(table));
  }
  for (SystemRelation& shown : description.views) {
    shown.comment = definitions->CommentOf(shown.name, "");
  }
  description.comment = definitions->CommentOf("", "");
  return description;
}

}  // namespace varve::sql
