#include "sql/ddl/table_constraints.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "relations/inlined_names.h"
#include "sql/ddl/index_statements.h"
#include "sql/dml/conflict_target.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/dump_session.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

bool BelongsToDuckLake(const RelationSchema& relation) {
  return !relation.dynamic || ParseInlinedName(relation.name).has_value();
}

absl::StatusOr<std::vector<Row>> ReadWholeTable(const LakeTable& table) {
  TableScan scan;
  for (size_t i = 0; i < table.columns().size(); ++i) scan.columns.push_back(i);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> reader, table.Scan(scan));
  std::vector<Row> rows;
  for (ColumnBatch batch;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, reader->Next(&batch));
    if (!has_rows) return rows;
    for (size_t r = 0; r < batch.num_rows(); ++r) {
      Row& row = rows.emplace_back(scan.columns.size());
      for (const size_t i : scan.columns) row.Set(i, batch.column(i).at(r));
    }
  }
}

absl::StatusOr<bool> NamesPrimaryKey(const LakeTransactionRef& lake, const RelationSchema& relation,
                                     std::string_view name) {
  if (DeclaredKeyOf(relation).empty()) return false;
  if (name == PrimaryKeyName(relation.name)) return true;
  VARVE_ASSIGN_OR_RETURN(const LakeDescription description, DescribeWithDefinitions(lake));
  const SystemSchemaRef schema = DescribeLake(*lake->rows.directory(), description);
  const SystemRelation* const shown = schema->Find(relation.name);
  return shown != nullptr && std::ranges::any_of(shown->keys, [&](const SystemKey& key) {
           return key.is_primary && key.name == name;
         });
}

}  // namespace

absl::StatusOr<RelationRef> RewriteWithKey(const LakeTransactionRef& lake,
                                           const RelationRef& relation,
                                           const std::vector<std::string>& key) {
  std::vector<ColumnSchema> columns = relation->columns.columns();
  for (const std::string& name : key) {
    const std::optional<size_t> column = relation->columns.Find(name);
    if (!column.has_value()) {
      return MakeError(sqlstate::kUndefinedColumn,
                       StrCat("column \"", name, "\" named in key does not exist"));
    }
    columns[*column].nullable = false;
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<Row> rows,
                         ReadWholeTable(LakeTable(lake, relation, std::nullopt)));
  VARVE_RETURN_IF_ERROR(lake->rows.DropRelation(relation));
  VARVE_ASSIGN_OR_RETURN(RelationRef rewritten,
                         lake->rows.CreateRelation(relation->name, std::move(columns), key));
  LakeTable table(lake, rewritten, std::nullopt);
  for (const Row& row : rows) VARVE_RETURN_IF_ERROR(table.Insert(row.values()));
  return rewritten;
}

absl::Status MultiplePrimaryKeys(std::string_view table) {
  return MakeError("42P16",
                   StrCat("multiple primary keys for table \"", table, "\" are not allowed"));
}

absl::StatusOr<RelationRef> AddPrimaryKey(const LakeTransactionRef& lake,
                                          const RelationRef& relation,
                                          const std::vector<std::string>& key) {
  const std::vector<std::string> existing = DeclaredKeyOf(*relation);
  if (existing == key) return relation;  // a dump adds the keys that DuckLake's tables start with
  if (!existing.empty()) return MultiplePrimaryKeys(relation->name);
  if (!BelongsToDuckLake(*relation)) return RewriteWithKey(lake, relation, key);
  constexpr auto kPrimaryKey = UniqueIndexDefinition::Kind::kPrimaryKey;
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  for (const UniqueIndexDefinition& index : definitions->indexes()) {
    if (index.kind == kPrimaryKey && index.table == relation->name) {
      return MultiplePrimaryKeys(relation->name);
    }
  }
  return AddUniqueIndex(lake, relation, {.kind = kPrimaryKey, .columns = key});
}

absl::StatusOr<RelationRef> DropConstraint(const LakeTransactionRef& lake,
                                           const RelationRef& relation,
                                           const PgQuery__AlterTableCmd& command,
                                           const DefinitionContext& context) {
  const std::string_view name = TextOf(command.name);
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  const UniqueIndexDefinition* const index = definitions->FindIndex(name);
  if (index != nullptr && index->table == relation->name && index->is_constraint()) {
    VARVE_RETURN_IF_ERROR(ForgetUniqueIndex(lake, name));
    return relation;
  }
  VARVE_ASSIGN_OR_RETURN(const bool is_primary_key, NamesPrimaryKey(lake, *relation, name));
  if (!is_primary_key) {
    const std::string message = NoSuchConstraint(name, relation->name);
    if (command.missing_ok == 0) {
      return MakeError(sqlstate::kUndefinedObject, message,
                       "A primary key is named TABLE_pkey, numbered if taken.");
    }
    context.Tell("00000", StrCat(message, ", skipping"));
    return relation;
  }
  if (BelongsToDuckLake(*relation) && context.names.is_dump_session()) {
    VARVE_RETURN_IF_ERROR(CheckMayReplaceLake(*lake));  // --clean drops the table next
    context.Tell("00000",
                 StrCat("the key of ", relation->name, " stays until the table is dropped"));
    return relation;
  }
  if (BelongsToDuckLake(*relation)) {
    return RefuseFeature("dropping the key of a DuckLake table",
                         "DuckLake's commits depend on it. DROP TABLE removes it with the table.");
  }
  return RewriteWithKey(lake, relation, {});
}

}  // namespace varve::sql
