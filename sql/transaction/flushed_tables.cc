#include "sql/transaction/flushed_tables.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/dropped_relations.h"
#include "relations/inlined_names.h"
#include "sql/transaction/temporary_table.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

class FlushedTable : public TemporaryTable {
 public:
  using TemporaryTable::TemporaryTable;
  absl::Status Insert(std::span<const Datum> /*row*/) override {
    return MakeError(sqlstate::kUndefinedTable, StrCat("relation \"", name(), "\" does not exist"));
  }
};

absl::StatusOr<RelationRef> FindFlushedRelation(const LakeTransaction& lake,
                                                std::string_view name) {
  const std::optional<InlinedName> wanted = ParseInlinedName(name);
  if (!wanted.has_value() || wanted->has_deletes() || lake.is_dropped ||
      lake.rows.FindRelation(name) != nullptr) {
    return nullptr;
  }
  const std::string_view of_table = name.substr(0, name.rfind('_') + 1);
  const bool is_superseded = std::ranges::any_of(
      lake.rows.directory()->FindByPrefix(of_table), [&](const RelationRef& relation) {
        const std::optional<InlinedName> other = ParseInlinedName(relation->name);
        return other.has_value() && other->table_id == wanted->table_id &&
               other->schema_version > wanted->schema_version;
      });
  if (!is_superseded) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const auto dropped, LoadDroppedRelations(*lake.rows.base().state()));
  for (const auto& [id, relation] : dropped) {
    if (relation->name == name && lake.permitted.Shows(*relation)) return relation;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<TableRef> FindFlushedTable(const LakeTransactionRef& lake, std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const RelationRef relation, FindFlushedRelation(*lake, name));
  if (relation == nullptr) return nullptr;
  return std::make_shared<FlushedTable>(TemporaryTable::Definition{
      .name = relation->name, .columns = LakeTable(lake, relation, std::nullopt).columns()});
}

RelationRef FlushedTableAskedFor(const LakeTransactionRef& lake, const SyntaxTree& query) {
  if (query.statements().empty()) return nullptr;
  const std::string_view text = query.TextOf(*query.statements().back());
  constexpr std::string_view kCondition = "AND relname='";
  const size_t condition = text.find(kCondition);
  if (condition == std::string_view::npos ||
      text.find("pg_namespace.oid AS namespace_id") == std::string_view::npos) {
    return nullptr;
  }
  const std::string_view rest = text.substr(condition + kCondition.size());
  return FindFlushedRelation(*lake, rest.substr(0, rest.find('\''))).value_or(nullptr);
}

}  // namespace varve::sql
