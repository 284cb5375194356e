#include "sql/query/query_planner.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/row_changes.h"
#include "sql/joins/join_query.h"
#include "sql/joins/pruned_scans.h"
#include "sql/limits/limits.h"
#include "sql/query/expression.h"
#include "sql/query/forwarded_names.h"
#include "sql/query/native_query.h"
#include "sql/query/row_streams.h"
#include "sql/query/union_query.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/rows_table.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

namespace {

// Some columns of another query: SELECT a, b FROM (SELECT …) AS x, which DuckDB's client writes
// around every query it is given.
class ProjectedQuery : public GeneralQuery {
 public:
  ProjectedQuery(std::unique_ptr<GeneralQuery> query, std::vector<size_t> places,
                 std::vector<ResultColumn> columns)
      : query_(std::move(query)), places_(std::move(places)), columns_(std::move(columns)) {}
  std::span<const ResultColumn> columns() const override { return columns_; }
  std::span<const Oid> parameters() const override { return query_->parameters(); }
  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const override {
    VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BatchReader> rows,
                           query_->Open(parameters, std::move(cancelled)));
    if (KeepsAllColumns()) return rows;
    std::vector<PhysicalType> types;
    for (const ResultColumn& column : columns_) types.push_back(PhysicalOf(column.type));
    return std::make_unique<Reader>(std::move(rows), places_, std::move(types));
  }
  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    return query_->Explain(parameters);
  }

 private:
  bool KeepsAllColumns() const {
    for (size_t i = 0; i < places_.size(); ++i) {
      if (places_[i] != i) return false;
    }
    return places_.size() == query_->columns().size();
  }

  class Reader : public BatchReader {
   public:
    Reader(std::unique_ptr<BatchReader> rows, std::vector<size_t> places,
           std::vector<PhysicalType> types)
        : rows_(std::move(rows)), places_(std::move(places)), types_(std::move(types)) {}
    absl::StatusOr<bool> Next(ColumnBatch* batch) override {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(&part_));
      batch->Reset(types_);
      if (!has_rows) return false;
      for (size_t i = 0; i < places_.size(); ++i) {
        PassColumn(part_, places_[i], batch, i);
      }
      batch->SetNumRows(part_.num_rows());
      return true;
    }

   private:
    std::unique_ptr<BatchReader> rows_;
    std::vector<size_t> places_;
    std::vector<PhysicalType> types_;
    ColumnBatch part_;
  };

  std::unique_ptr<GeneralQuery> query_;
  std::vector<size_t> places_;
  std::vector<ResultColumn> columns_;
};

// The transaction's base, if that has exactly the rows that the table shows.
const ReadView* DirectViewOf(const LakeTable& table) {
  const LakeTransaction& transaction = *table.transaction();
  const RelationId id = table.relation()->id;
  const RowChanges::OfRelation* const changes = transaction.rows.row_changes().Find(id);
  // SERIALIZABLE must note every row that is read.
  const bool is_same = transaction.reads == nullptr && (changes == nullptr || changes->empty()) &&
                       transaction.rows.base().relations().FindById(id) == table.relation();
  return is_same ? &transaction.rows.base() : nullptr;
}

absl::StatusOr<std::optional<JoinTable>> FindJoinTable(const PgQuery__RangeVar& name,
                                                       const QueryNames& names) {
  // Other tables are not worth finding twice.
  constexpr std::string_view kOfSystem[] = {"pg_attribute",   "pg_class",     "pg_constraint",
                                            "pg_description", "pg_namespace", "pg_type"};
  const bool is_of_system = std::ranges::count(kOfSystem, TextOf(name.relname)) > 0;
  if (!is_of_system && !TextOf(name.relname).starts_with("ducklake_")) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const TableRef found, names.FindTable(name));
  if (is_of_system && dynamic_cast<const RowsTable*>(found.get()) != nullptr) {
    return JoinTable{.rows = found};
  }
  const auto table = std::dynamic_pointer_cast<const LakeTable>(found);
  if (table == nullptr) return std::nullopt;
  return JoinTable{.rows = table,
                   .relation = table->relation(),
                   .at = table->at(),
                   .direct_view = [table] { return DirectViewOf(*table); },
                   .checks_table_ids = !table->transaction()->permitted.rights().reads_all()};
}

absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanIfNative(
    const PgQuery__SelectStmt& select, const StatementContext& context,
    std::span<const Oid> parameter_types, const std::shared_ptr<KeptJoin>& kept = nullptr);

JoinContext JoinContextOf(const StatementContext& context) {
  return {
      .tree = context.tree,
      .format = context.format,
      .find_table =
          [&](const PgQuery__RangeVar& name) { return FindJoinTable(name, *context.names); },
      .resolve_type = [&](const PgQuery__TypeName& name) { return ResolveType(name, context); },
      .evaluate =
          [&](const PgQuery__Node& node, const ParameterValues& parameters, PgType* type, Row* row,
              size_t place) { return Evaluate(node, context, parameters, type, row, place); },
      // A column of the outer query is an error here.
      .plan_subquery =
          [&](const PgQuery__SelectStmt& select, std::span<const Oid> types) {
            return PlanIfNative(select, context, types).value_or(nullptr);
          },
      .note_unpruned =
          [&](PruningObstacle obstacle) {
            if (context.note_unpruned != nullptr) context.note_unpruned(obstacle);
          }};
}

// A statement's names, with its pruned scans in place of their tables.
class PrunedNames : public ForwardedNames {
 public:
  PrunedNames(const QueryNames& names, const PrunedScans* scans)
      : ForwardedNames(&names), scans_(*scans) {}

  absl::StatusOr<TableRef> FindTable(const PgQuery__RangeVar& name) const override {
    VARVE_ASSIGN_OR_RETURN(TableRef table, ForwardedNames::FindTable(name));
    const auto pruned = scans_.files.find(&name);
    return pruned == scans_.files.end() ? table : RestrictTable(std::move(table), pruned->second);
  }

 private:
  const PrunedScans& scans_;
};

// Which plan answers a query is settled when it runs: parameters or rows may turn out to need the
// general engine, and the files that it scans depend on them.
class PlannedQuery : public GeneralQuery {
 public:
  // One of `native` and `general` is null.
  PlannedQuery(std::unique_ptr<GeneralQuery> native, std::unique_ptr<GeneralQuery> general,
               const PgQuery__SelectStmt& select, const StatementContext& context)
      : native_(std::move(native)),
        general_(std::move(general)),
        described_(native_ != nullptr ? *native_ : *general_),
        select_(select),
        context_(context) {}

  std::span<const ResultColumn> columns() const override { return described_.columns(); }
  std::span<const Oid> parameters() const override { return described_.parameters(); }

  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const override {
    if (native_ != nullptr) {
      absl::StatusOr<std::unique_ptr<BatchReader>> rows = native_->Open(parameters, cancelled);
      if (!absl::IsUnimplemented(rows.status())) return rows;
    }
    VARVE_ASSIGN_OR_RETURN(const PrunedScans scans, Prune(parameters));
    VARVE_ASSIGN_OR_RETURN(const GeneralQuery* const general, GeneralOver(scans));
    return general->Open(parameters, std::move(cancelled));
  }

  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    if (native_ != nullptr) {
      absl::StatusOr<std::vector<std::string>> lines = native_->Explain(parameters);
      if (!absl::IsUnimplemented(lines.status())) return lines;
    }
    VARVE_ASSIGN_OR_RETURN(const PrunedScans scans, Prune(parameters));
    VARVE_ASSIGN_OR_RETURN(const GeneralQuery* const general, GeneralOver(scans));
    VARVE_ASSIGN_OR_RETURN(std::vector<std::string> lines, general->Explain(parameters));
    for (const std::string& line : scans.explanation) lines.push_back("  " + line);
    return lines;
  }

 private:
  absl::StatusOr<PrunedScans> Prune(const Row& values) const {
    return PruneScans(select_, JoinContextOf(context_), parameters(), values);
  }

  absl::StatusOr<const GeneralQuery*> GeneralOver(const PrunedScans& scans) const {
    if (general_ != nullptr && scans.files.empty()) return general_.get();
    VARVE_ASSIGN_OR_RETURN(GeneralEngine* const engine, GeneralEngine::Get());
    VARVE_ASSIGN_OR_RETURN(
        of_last_run_, engine->Prepare(select_, PrunedNames(*context_.names, &scans), parameters()));
    return of_last_run_.get();
  }

  const std::unique_ptr<GeneralQuery> native_;
  const std::unique_ptr<GeneralQuery> general_;
  const GeneralQuery& described_;
  const PgQuery__SelectStmt& select_;
  const StatementContext& context_;
  mutable std::unique_ptr<GeneralQuery> of_last_run_;  // kept for its readers
};

// nullptr: only the general engine answers it.
absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanIfNative(const PgQuery__SelectStmt& select,
                                                           const StatementContext& context,
                                                           std::span<const Oid> parameter_types,
                                                           const std::shared_ptr<KeptJoin>& kept) {
  VARVE_RETURN_IF_ERROR(CheckStack());
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                         PlanNatively(select, context, parameter_types));
  if (query == nullptr) {
    VARVE_ASSIGN_OR_RETURN(query, PlanJoin(select, JoinContextOf(context), parameter_types, kept));
  }
  if (query == nullptr && std::ranges::count(parameter_types, kNoType) == 0) {
    VARVE_ASSIGN_OR_RETURN(query, PlanUnion(select, [&](const PgQuery__SelectStmt& arm) {
                             return PlanIfNative(arm, context, parameter_types);
                           }));
  }
  if (query == nullptr) return nullptr;
  return std::make_unique<PlannedQuery>(std::move(query), nullptr, select, context);
}

// The query that a SELECT of nothing but columns stands around; nullptr: it is another one.
const PgQuery__SelectStmt* WrappedQuery(const PgQuery__SelectStmt& select) {
  if (select.op != PG_QUERY__SET_OPERATION__SETOP_NONE || select.n_from_clause != 1 ||
      select.from_clause[0]->node_case != PG_QUERY__NODE__NODE_RANGE_SUBSELECT ||
      select.n_distinct_clause > 0 || select.into_clause != nullptr ||
      select.where_clause != nullptr || select.n_group_clause > 0 ||
      select.having_clause != nullptr || select.n_window_clause > 0 || select.n_sort_clause > 0 ||
      select.limit_count != nullptr || select.limit_offset != nullptr ||
      select.with_clause != nullptr) {
    return nullptr;
  }
  for (const PgQuery__Node* node : ListOf(select.n_target_list, select.target_list)) {
    const PgQuery__Node& value = *node->res_target->val;
    if (value.node_case != PG_QUERY__NODE__NODE_COLUMN_REF || value.column_ref->n_fields != 1) {
      return nullptr;
    }
  }
  const PgQuery__RangeSubselect& from = *select.from_clause[0]->range_subselect;
  const bool has_names = from.alias != nullptr && from.alias->n_colnames > 0;
  return has_names ? nullptr : from.subquery->select_stmt;
}

// Where the wrapped query has each target; nullopt: a target is something else.
std::optional<std::vector<size_t>> PlacesOf(const PgQuery__SelectStmt& select,
                                            std::span<const ResultColumn> columns) {
  std::vector<size_t> places;
  for (const PgQuery__Node* node : ListOf(select.n_target_list, select.target_list)) {
    const PgQuery__Node& value = *node->res_target->val;
    if (IsStar(*value.column_ref->fields[0])) {
      if (places.size() + columns.size() > kMaxListEntries) return std::nullopt;
      for (size_t i = 0; i < columns.size(); ++i) places.push_back(i);
      continue;
    }
    const std::string_view name = StringOf(value.column_ref->fields[0]);
    std::optional<size_t> place;
    for (size_t i = 0; i < columns.size(); ++i) {
      if (columns[i].name != name) continue;
      if (place.has_value()) return std::nullopt;  // ambiguous
      place = i;
    }
    if (!place.has_value()) return std::nullopt;
    places.push_back(*place);
  }
  return places;
}

}  // namespace

absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanQuery(const PgQuery__SelectStmt& select,
                                                        const StatementContext& context,
                                                        std::span<const Oid> parameter_types,
                                                        const std::shared_ptr<KeptJoin>& kept) {
  if (const PgQuery__SelectStmt* wrapped = WrappedQuery(select)) {
    VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                           PlanQuery(*wrapped, context, parameter_types, kept));
    std::optional<std::vector<size_t>> places = PlacesOf(select, query->columns());
    if (places.has_value()) {
      std::vector<ResultColumn> columns;
      for (size_t i = 0, target = 0; i < places->size(); ++i) {
        columns.push_back(query->columns()[(*places)[i]]);
        if (places->size() == select.n_target_list) {
          const std::string_view name = TextOf(select.target_list[target++]->res_target->name);
          if (!name.empty()) columns.back().name = name;
        }
      }
      return std::make_unique<ProjectedQuery>(std::move(query), *std::move(places),
                                              std::move(columns));
    }
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                         PlanIfNative(select, context, parameter_types, kept));
  if (query != nullptr) return query;
  VARVE_ASSIGN_OR_RETURN(GeneralEngine* const engine, GeneralEngine::Get());
  VARVE_ASSIGN_OR_RETURN(query, engine->Prepare(select, *context.names, parameter_types));
  return std::make_unique<PlannedQuery>(nullptr, std::move(query), select, context);
}

}  // namespace varve::sql
