#include "sql/joins/file_pruning.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/file_verdicts.h"
#include "lake/pruning/statistics_condition.h"
#include "relations/relation_directory.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/restated_condition.h"
#include "sql/limits/cancellation.h"

namespace varve::sql {
namespace {

JoinColumn IdOfFiles(const JoinPlan& plan, size_t files) {
  const std::vector<ResultColumn>& columns = plan.sources[files].table.rows->columns();
  const auto id = std::ranges::find(columns, "data_file_id", &ResultColumn::name);
  return {files, static_cast<size_t>(id - columns.begin())};
}

class FilePruner {
 public:
  FilePruner(const JoinPlan& plan, const Row& constants, size_t files)
      : plan_(plan),
        constants_(constants),
        files_(files),
        table_(plan.sources[files].table),
        evaluator_(plan, constants, {}) {}

  absl::StatusOr<std::optional<FilePruning>> Run(TableScan scan) {
    const std::optional<int64_t> table_id = ConstantOf(files_, "table_id");
    if (!table_id.has_value() || plan_.sources[files_].role != JoinSource::Role::kInner) {
      return Without(PruningObstacle::kJoin);
    }
    const ReadView* const view = table_.direct_view();
    FilePruning pruning{.file_id = IdOfFiles(plan_, files_)};
    std::set<int64_t> column_ids;
    for (size_t source = 0; source < plan_.sources.size(); ++source) {
      std::optional<DescribedColumn> described = Describe(source, *table_id);
      if (!described.has_value()) continue;
      if (view == nullptr || plan_.sources[source].table.direct_view() != view) {
        return Without(PruningObstacle::kTransaction);
      }
      column_ids.insert(described->column_id);
      pruning.statistics.push_back(source);
      described_[source] = *std::move(described);
    }
    if (column_ids.empty()) return Without(PruningObstacle::kJoin);
    scan.columns = {pruning.file_id.column};
    scan.in_key_order = true;
    FileVerdicts verdicts;
    VARVE_RETURN_IF_ERROR(ReadFileIds(scan, &verdicts));
    const uint64_t all_files = verdicts.num_files();
    bool has_unknown_part = false;
    for (const int64_t column_id : column_ids) {
      VARVE_RETURN_IF_ERROR(CheckCancellation());
      const RestatedCondition condition(&plan_, &constants_, &described_, column_id);
      has_unknown_part |= condition.has_unknown_part();
      bool may_fail = false;
      verdicts.Start();
      const std::optional<JudgedStatistics> judged =
          JudgeStatistics(*view, *table_id, column_id, condition.get(), &verdicts, &may_fail);
      if (!judged.has_value() && !may_fail) return Without(PruningObstacle::kStorage);
      if (!judged.has_value()) {
        return Without(has_unknown_part ? PruningObstacle::kCondition : PruningObstacle::kBound);
      }
      pruning.files = verdicts.Remaining();
      Explain(column_id, verdicts.num_files(), *judged, &pruning);
      const std::vector<int64_t> undecided = verdicts.Undecided();
      std::vector<int64_t> earlier;
      std::ranges::set_intersection(std::exchange(pruning.undecided, {}), pruning.files,
                                    std::back_inserter(earlier));
      std::ranges::set_union(earlier, undecided, std::back_inserter(pruning.undecided));
      if (column_id == *column_ids.rbegin()) break;
      verdicts.ClearFiles();
      verdicts.AddFiles(pruning.files);
    }
    pruning.keeps_all = pruning.files.size() == all_files;
    if (has_unknown_part && pruning.keeps_all) return Without(PruningObstacle::kCondition);
    pruning.explanation.push_back(StrCat("  undecided: ", pruning.undecided.size()));
    return pruning;
  }

 private:
  std::optional<FilePruning> Without(PruningObstacle obstacle) const {
    plan_.context.note_unpruned(obstacle);
    return std::nullopt;
  }

  absl::Status ReadFileIds(const TableScan& scan, FileVerdicts* verdicts) const {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> reader, table_.rows->Scan(scan));
    for (ColumnBatch batch;;) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, reader->Next(&batch));
      if (!has_rows) return absl::OkStatus();
      if (batch.shared_column(0) != nullptr) {
        verdicts->AddFiles(batch.shared_column(0));
      } else {
        const std::span<const int64_t> ids = batch.column(0).int64s();
        verdicts->AddFiles(std::vector(ids.begin(), ids.end()));
      }
    }
  }

  static void Explain(int64_t column_id, size_t files, const JudgedStatistics& judged,
                      FilePruning* pruning) {
    std::vector<std::string>& lines = pruning->explanation;
    lines.push_back(StrCat("Pruning by the statistics of column ", column_id));
    lines.push_back(StrCat("  files: ", pruning->files.size(), " of ", files));
    lines.push_back(
        StrCat("  packs: ", judged.packs_read, " read, ", judged.packs_skipped, " skipped"));
    lines.push_back(StrCat("  bounds read as text: ", judged.rows_by_text));
  }

  // --- Which statistics a source reads ---

  std::optional<int64_t> ConstantOf(size_t source, std::string_view name) {
    for (const JoinSource::Filter& filter : plan_.sources[source].filters) {
      if (const auto constant = evaluator_.EquatedBy(filter.expression, name)) return constant;
    }
    return std::nullopt;
  }

  // Whether a key equates the columns of this name in the source and in the files.
  bool IsJoinedOn(size_t source, std::string_view name) const {
    const size_t later = std::max(source, files_);
    return std::ranges::any_of(plan_.sources[later].keys, [&](const JoinKey& key) {
      return key.outer.source == std::min(source, files_) &&
             plan_.ColumnAt(key.outer).name == name &&
             plan_.ColumnAt({later, key.column}).name == name;
    });
  }

  // nullopt unless the source has, for each file, its row of statistics of one column.
  std::optional<DescribedColumn> Describe(size_t source, int64_t table_id) {
    const JoinSource& statistics = plan_.sources[source];
    const JoinTable& table = statistics.table;
    if (!table.Is(kFileColumnStats) || statistics.role == JoinSource::Role::kUnknown ||
        !statistics.aggregates.empty() || !statistics.preference.empty() ||
        (table.at.has_value() && table.at != table_.at)) {
      return std::nullopt;
    }
    const bool has_table_key = IsJoinedOn(source, "table_id");
    const std::optional<int64_t> own_table = ConstantOf(source, "table_id");
    const std::optional<int64_t> column_id = ConstantOf(source, "column_id");
    if (!column_id.has_value() || !IsJoinedOn(source, "data_file_id") ||
        (own_table.has_value() ? *own_table != table_id : !has_table_key)) {
      return std::nullopt;
    }
    DescribedColumn described{.column_id = *column_id};
    for (const JoinSource::Filter& filter : statistics.filters) {
      if (evaluator_.EquatedBy(filter.expression, "table_id") != table_id &&
          evaluator_.EquatedBy(filter.expression, "column_id") != column_id) {
        described.filters.push_back(&filter.expression);
      }
    }
    // Unless the join is an inner one, a file that fails further conditions stays.
    if (statistics.role != JoinSource::Role::kInner &&
        (source < files_ || statistics.keys.size() != (has_table_key ? 2 : 1))) {
      return std::nullopt;
    }
    if (statistics.role == JoinSource::Role::kLeft &&
        (!statistics.on.empty() || !described.filters.empty())) {
      return std::nullopt;
    }
    return described;
  }

  const JoinPlan& plan_;
  const Row& constants_;
  const size_t files_;  // the source
  const JoinTable& table_;
  JoinEvaluator evaluator_;
  DescribedColumns described_;
};

bool MayFilterByStatistics(const JoinPlan& plan) {
  const auto tests_statistics = [&](const JoinExpression& condition) {
    return condition.Has([&](const JoinExpression& part) {
      return part.kind == JoinExpression::Kind::kOpaque ||
             (part.kind == JoinExpression::Kind::kColumn &&
              plan.sources[part.source()].table.Is(kFileColumnStats) &&
              !plan.ColumnAt(part.column).name.ends_with("_id"));
    });
  };
  return std::ranges::any_of(plan.conditions, tests_statistics) ||
         std::ranges::any_of(plan.sources, [&](const JoinSource& source) {
           return std::ranges::any_of(source.filters, tests_statistics,
                                      &JoinSource::Filter::expression);
         });
}

}  // namespace

std::optional<JoinColumn> FindFileId(const JoinPlan& plan) {
  std::optional<size_t> files;
  for (size_t i = plan.sources.size(); i-- > 0;) {
    const JoinSource& source = plan.sources[i];
    if (source.table.Is(kDataFile) &&
        (!files.has_value() || source.role == JoinSource::Role::kInner)) {
      files = i;
    }
  }
  return files.has_value() ? std::optional(IdOfFiles(plan, *files)) : std::nullopt;
}

std::optional<size_t> FindFilteredFiles(const JoinPlan& plan) {
  const std::optional<JoinColumn> id = FindFileId(plan);
  return id.has_value() && MayFilterByStatistics(plan) ? std::optional(id->source) : std::nullopt;
}

absl::StatusOr<std::optional<FilePruning>> PruneJoinedFiles(const JoinPlan& plan,
                                                            const Row& constants, size_t files,
                                                            TableScan scan) {
  assert(plan.sources[files].table.Is(kDataFile));
  return FilePruner(plan, constants, files).Run(std::move(scan));
}

}  // namespace varve::sql
