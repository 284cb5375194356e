#include "sql/joins/pruned_scans.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "sql/joins/file_pruning.h"
#include "sql/joins/join_planner.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

class RestrictedTable : public Table {
 public:
  RestrictedTable(TableRef table, WantedKeys keys)
      : Table(table->columns()), table_(std::move(table)), keys_(std::move(keys)) {}

  bool is_versioned() const override { return table_->is_versioned(); }
  absl::StatusOr<std::unique_ptr<BatchReader>> Scan(const TableScan& scan) const override {
    if (keys_.values.empty()) return ReadBatch(ColumnBatch(TypesOf(scan)));
    return table_->Scan(Restricted(scan));
  }
  absl::StatusOr<std::vector<std::unique_ptr<BatchReader>>> ScanInParts(
      const TableScan& scan, size_t most) const override {
    return keys_.values.empty() ? Table::ScanInParts(scan, most)
                                : table_->ScanInParts(Restricted(scan), most);
  }
  absl::StatusOr<std::vector<std::string>> ExplainScan(const TableScan& scan) const override {
    return table_->ExplainScan(Restricted(scan));
  }

 private:
  TableScan Restricted(TableScan scan) const {
    if (keys_.values.empty()) {
      scan.limit = 0;
    } else {
      AddTermsOf(keys_.column, keys_.values, &scan.terms);
    }
    return scan;
  }

  const TableRef table_;
  const WantedKeys keys_;
};

absl::StatusOr<bool> HasManyFiles(const Table& files, TableScan scan) {
  scan.limit = kFewestPrunedFiles;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> reader, files.Scan(scan));
  size_t count = 0;
  for (ColumnBatch batch; count < kFewestPrunedFiles; count += batch.num_rows()) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, reader->Next(&batch));
    if (!has_rows) return false;
  }
  return true;
}

class ScanPruner {
 public:
  ScanPruner(const PgQuery__SelectStmt& statement, JoinContext context,
             std::span<const Oid> parameter_types, const Row& parameters)
      : statement_(statement),
        context_(std::move(context)),
        note_unpruned_(std::exchange(context_.note_unpruned,
                                     [this](PruningObstacle why) { obstacles_.push_back(why); })),
        parameter_types_(parameter_types),
        parameters_(parameters) {}

  absl::StatusOr<PrunedScans> Run() && {
    WalkMessages(statement_.base, [&](const ProtobufCMessage& message) {
      if (message.descriptor == &pg_query__range_var__descriptor) {
        ++uses_[TextOf(reinterpret_cast<const PgQuery__RangeVar&>(message).relname)];
      }
      return true;
    });
    if (!uses_.contains("ducklake_data_file") || !uses_.contains("ducklake_file_column_stats")) {
      return PrunedScans();
    }
    VARVE_RETURN_IF_ERROR(Visit(statement_));
    // A selection is planned with the query around it and alone, and one of them is enough.
    if (!obstacles_.empty() && result_.files.empty()) note_unpruned_(obstacles_.front());
    return std::move(result_);
  }

 private:
  absl::Status Visit(const PgQuery__SelectStmt& select) {
    const PgQuery__WithClause* const with = select.with_clause;
    if (with != nullptr) withs_.push_back(with);
    absl::Status status;
    if (select.op == PG_QUERY__SET_OPERATION__SETOP_NONE) status = Prune(select);
    WalkMessages(select.base, [&](const ProtobufCMessage& message) {
      if (!status.ok()) return false;
      if (with != nullptr && &message == &with->base) {
        status = VisitCtes(*with);
      } else if (message.descriptor == &pg_query__select_stmt__descriptor &&
                 &message != &select.base) {
        status = Visit(reinterpret_cast<const PgQuery__SelectStmt&>(message));
      } else {
        return true;
      }
      return false;
    });
    if (with != nullptr) withs_.pop_back();
    return status;
  }

  // Without RECURSIVE, a CTE sees only those before it.
  absl::Status VisitCtes(const PgQuery__WithClause& with) {
    PgQuery__WithClause visible = with;
    withs_.back() = &visible;
    absl::Status status;
    for (size_t i = 0; i < with.n_ctes && status.ok(); ++i) {
      visible.n_ctes = with.recursive ? with.n_ctes : i;
      const PgQuery__Node& query = *with.ctes[i]->common_table_expr->ctequery;
      if (query.node_case == PG_QUERY__NODE__NODE_SELECT_STMT) status = Visit(*query.select_stmt);
    }
    withs_.back() = &with;
    return status;
  }

  // Whether its rows can also reach the result by a way that the plan does not know.
  bool IsShared(const JoinSource& source) const {
    return std::ranges::any_of(source.ctes,
                               [&](std::string_view cte) { return uses_.at(cte) > 1; });
  }

  absl::Status Prune(const PgQuery__SelectStmt& select) {
    VARVE_ASSIGN_OR_RETURN(const JoinPlan plan,
                           MakePartialPlan(select, withs_, context_, parameter_types_));
    const std::optional<size_t> files = FindFilteredFiles(plan);
    if (!files.has_value() || result_.files.contains(plan.sources[*files].name)) {
      return absl::OkStatus();
    }
    const absl::StatusOr<Row> constants = EvaluateConstants(plan, &parameters_);
    if (absl::IsUnimplemented(constants.status())) return absl::OkStatus();
    VARVE_RETURN_IF_ERROR(constants.status());
    const SourceScan scan = ScanOfSource(plan, *files, parameters_, *constants);
    if (scan.is_empty) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_many,
                           HasManyFiles(*plan.sources[*files].table.rows, scan.scan));
    if (!has_many) return absl::OkStatus();
    if (IsShared(plan.sources[*files])) {
      obstacles_.push_back(PruningObstacle::kJoin);
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<FilePruning> pruning,
                           PruneJoinedFiles(plan, *constants, *files, scan.scan));
    if (pruning.has_value()) Restrict(plan, *pruning);
    return absl::OkStatus();
  }

  void Restrict(const JoinPlan& plan, const FilePruning& pruning) {
    const auto restrict = [&](JoinColumn id) {
      const JoinSource& source = plan.sources[id.source];
      // NOT IN depends on all rows of its subquery.
      if (source.tells_null || IsShared(source)) return;
      result_.files.try_emplace(source.name, WantedKeys{id.column, pruning.files});
    };
    restrict(pruning.file_id);
    for (size_t source = 0; source < plan.sources.size(); ++source) {
      for (const JoinKey& key : plan.sources[source].keys) {
        if (key.outer == pruning.file_id) restrict({source, key.column});
        if (JoinColumn{source, key.column} == pruning.file_id &&
            plan.sources[key.outer.source].role == JoinSource::Role::kInner) {
          restrict(key.outer);
        }
      }
    }
    result_.explanation.insert(result_.explanation.end(), pruning.explanation.begin(),
                               pruning.explanation.end());
  }

  const PgQuery__SelectStmt& statement_;
  JoinContext context_;  // collects the obstacles
  const std::function<void(PruningObstacle)> note_unpruned_;
  const std::span<const Oid> parameter_types_;
  const Row& parameters_;
  std::map<std::string_view, size_t> uses_;        // of each table name
  std::vector<const PgQuery__WithClause*> withs_;  // around the current query
  std::vector<PruningObstacle> obstacles_;
  PrunedScans result_;
};

}  // namespace

absl::StatusOr<PrunedScans> PruneScans(const PgQuery__SelectStmt& select,
                                       const JoinContext& context,
                                       std::span<const Oid> parameter_types,
                                       const Row& parameters) {
  return ScanPruner(select, context, parameter_types, parameters).Run();
}

TableRef RestrictTable(TableRef table, WantedKeys keys) {
  return std::make_shared<RestrictedTable>(std::move(table), std::move(keys));
}

}  // namespace varve::sql
