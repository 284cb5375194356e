#include "sql/joins/source_loader.h"

#include <algorithm>
#include <cassert>
#include <deque>
#include <iterator>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/protect/keeper_rows.h"
#include "relations/relation_directory.h"
#include "sql/joins/aggregation.h"
#include "sql/joins/alternatives.h"
#include "sql/joins/join_result.h"

namespace varve::sql {
namespace {

// A first source with more rows passes no keys on, unless the others need them.
constexpr size_t kMostRowsReadAhead = 16'384;
// To list more files by their own columns takes longer than to test all.
constexpr size_t kMostCandidates = 65'536;
// Batches are appended together, so that their values are copied once.
constexpr size_t kMostPendingBytes = size_t{16} << 20;
constexpr size_t kMostReservedRounds = 10;

std::vector<int64_t> DistinctKeysOf(std::span<const ColumnVector* const> parts) {
  size_t count = 0;
  for (const ColumnVector* part : parts) count += part->size();
  std::vector<int64_t> values(count);
  count = 0;
  for (const ColumnVector* part : parts) {
    for (size_t row = 0; row < part->size(); ++row) {
      if (!part->is_null(row)) values[count++] = part->int64s()[row];
    }
  }
  values.resize(count);
  if (!std::ranges::is_sorted(values)) std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
  return values;
}

// Makes room for `likely_rows` at once: to grow a large column touches all its memory again.
void AppendBatches(std::span<const ColumnBatch> batches, size_t likely_rows, ColumnBatch* all) {
  size_t rows = 0;
  for (const ColumnBatch& batch : batches) rows += batch.num_rows();
  if (rows == 0) return;
  const size_t room = std::clamp(likely_rows, rows, rows * kMostReservedRounds);
  for (size_t i = 0; i < all->num_columns(); ++i) {
    size_t bytes = 0;  // if selected values are as long as the others
    for (const ColumnBatch& batch : batches) {
      const ColumnVector& from = batch.source_column(i);
      if (from.heap_size() > 0) bytes += (from.heap_size() / from.size() + 1) * batch.num_rows();
    }
    ColumnVector& to = all->mutable_column(i);
    to.Reserve(room, bytes * room / rows);
    for (const ColumnBatch& batch : batches) {
      batch.selection().empty() ? to.AppendRange(batch.column(i), 0, batch.num_rows())
                                : to.AppendSelected(batch.source_column(i), batch.selection());
    }
  }
  all->SetNumRows(all->num_rows() + rows);
}

void SortRowsBy(std::span<const JoinOrder> preference, SourceRows* rows) {
  Selection order = SelectAll(rows->batch.num_rows());
  for (size_t i = preference.size(); i-- > 0;)
    SortByKey(preference[i], rows->column(preference[i].expression.column.column), &order);
  for (size_t i = 0; i < rows->batch.num_columns() && !SelectsAll(order, order.size()); ++i) {
    auto sorted = std::make_shared<ColumnVector>(rows->batch.column(i).type());
    sorted->AppendSelected(rows->batch.column(i), order);
    rows->batch.ShareColumn(i, std::move(sorted));
  }
}

class SourceLoader {
 public:
  SourceLoader(JoinRun* run, std::vector<std::string>* explanation)
      : run_(*run),
        plan_(run->plan()),
        explanation_(explanation),
        file_id_(FindFileId(plan_)),
        is_loaded_(plan_.sources.size()),
        rows_(plan_.sources.size()) {}

  absl::StatusOr<LoadedSources> Run(const Row& parameters) && {
    for (size_t i = 0; i < rows_.size(); ++i)
      planned_.push_back(ScanOfSource(plan_, i, parameters, run_.constants()));
    ChooseColumns();
    for (size_t i = 0; i < rows_.size(); ++i) {
      if (MayShowKeeperRows(i)) return LeaveToGeneralEngine("it lists paths at all snapshots");
    }
    if (file_id_.has_value()) VARVE_RETURN_IF_ERROR(RuleOutFiles());
    for (std::optional<size_t> next = FirstSource(); next.has_value(); next = NextSource()) {
      const std::vector<WantedKeys> wanted = WantedKeysOf(*next);
      VARVE_RETURN_IF_ERROR(Load(*next, wanted).status());
      if (NeedsAllRows(*next, wanted)) VARVE_RETURN_IF_ERROR(Load(*next, {}).status());
    }
    return LoadedSources{std::move(rows_), std::move(first_source_), std::move(rest_of_first_),
                         std::move(merged_), std::move(pruning_)};
  }

 private:
  // --- What to scan ---

  void Need(JoinColumn place) {
    std::vector<size_t>& columns = planned_[place.source].scan.columns;
    if (std::ranges::count(columns, place.column) == 0) columns.push_back(place.column);
  }

  void Need(const JoinExpression& expression) {
    if (expression.kind == JoinExpression::Kind::kColumn) Need(expression.column);
    for (const JoinExpression& operand : expression.operands) Need(operand);
  }

  void ChooseColumns() {
    plan_.ForEachExpression([this](const JoinExpression& expression) { Need(expression); });
    for (size_t i = 0; i < plan_.sources.size(); ++i) {
      for (const JoinKey& key : plan_.sources[i].keys) {
        Need(JoinColumn{i, key.column});
        Need(key.outer);
      }
      for (const JoinExpression* filter : planned_[i].filters) Need(*filter);
    }
  }

  // Whether a scan shows keeper rows (lake/protect/keeper_rows.h) depends on the columns and terms
  // it has. They keep files from being deleted, so such queries have one planner only.
  bool MayShowKeeperRows(size_t source) const {
    const JoinTable& table = plan_.sources[source].table;
    const auto is_path = [&](const auto& reference) {
      return table.rows->columns()[reference.second].name == "path";
    };
    const auto reads_path = [&](size_t column) {
      return table.rows->columns()[column].name == "path";
    };
    const auto is_of_real_table = [&](const Term& term) {
      return table.rows->columns()[term.column].name == "table_id" &&
             !Predicate::TermMatches(term, Datum::Int64(kKeeperId));
    };
    return table.relation != nullptr && !table.relation->dynamic && !table.Is(kDataFile) &&
           std::ranges::none_of(planned_[source].scan.terms, is_of_real_table) &&
           !table.at.has_value() && !planned_[source].scan.visible_at.has_value() &&
           (std::ranges::any_of(planned_[source].scan.columns, reads_path) ||
            std::ranges::any_of(plan_.sources[source].references, is_path));
  }

  // --- Which files ---

  absl::Status RuleOutFiles() {
    const size_t files = file_id_->source;
    const std::vector<std::vector<Alternative>> choices = FindChoices();
    const bool has_statistics = FindFilteredFiles(plan_).has_value();
    if (!has_statistics && choices.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool are_few, Load(files, {}, kFewestPrunedFiles));
    if (are_few) return absl::OkStatus();
    Need(*file_id_);
    if (has_statistics) {
      VARVE_ASSIGN_OR_RETURN(
          pruning_, PruneJoinedFiles(plan_, run_.constants(), files, planned_[files].scan));
    }
    if (pruning_.has_value()) {
      Explain(pruning_->explanation);
      if (!pruning_->keeps_all) candidates_ = std::move(pruning_->files);
    }
    for (const std::vector<Alternative>& alternatives : choices) {
      if (candidates_.has_value() && candidates_->size() <= kMostListedKeys) break;
      VARVE_RETURN_IF_ERROR(KeepFilesOf(alternatives));
    }
    return absl::OkStatus();
  }

  // The alternatives of each condition that has any.
  std::vector<std::vector<Alternative>> FindChoices() const {
    std::vector<std::vector<Alternative>> choices;
    const JoinSource& files = plan_.sources[file_id_->source];
    if (files.role != JoinSource::Role::kInner || files.FiltersCanFail()) return choices;
    std::vector<const JoinExpression*> conditions = planned_[file_id_->source].filters;
    for (const JoinExpression& condition : plan_.conditions) conditions.push_back(&condition);
    for (const JoinExpression* condition : conditions) {
      std::vector<Alternative> found = FindAlternatives(run_, *condition, *file_id_);
      if (!found.empty()) choices.push_back(std::move(found));
    }
    return choices;
  }

  absl::Status KeepFilesOf(std::span<const Alternative> alternatives) {
    ColumnVector ids(PhysicalType::kInt64);
    std::vector<const ColumnVector*> parts = {&ids};
    for (const auto& [terms, member] : alternatives) {
      if (member.has_value()) {
        if (!is_loaded_[*member]) VARVE_RETURN_IF_ERROR(Load(*member, {}).status());
        parts.push_back(&rows_[*member].column(plan_.sources[*member].keys.front().column));
        continue;
      }
      TableScan scan = planned_[file_id_->source].scan;
      scan.columns = {file_id_->column};
      scan.terms.insert(scan.terms.end(), terms.begin(), terms.end());
      VARVE_ASSIGN_OR_RETURN(const auto reader,
                             plan_.sources[file_id_->source].table.rows->Scan(scan));
      for (ColumnBatch batch;; ids.AppendRange(batch.column(0), 0, batch.num_rows())) {
        if (ids.size() > kMostCandidates) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const bool has_rows, reader->Next(&batch));
        if (!has_rows) break;
      }
    }
    if (ids.HasNull()) return absl::OkStatus();
    std::vector<int64_t> found = DistinctKeysOf(parts);
    Explain({{StrCat("Candidates by ", alternatives.size(), " alternatives: ", found.size())}});
    if (candidates_.has_value())
      std::ranges::set_intersection(std::exchange(found, {}), *candidates_,
                                    std::back_inserter(found));
    candidates_ = std::move(found);
    return absl::OkStatus();
  }

  // --- In which order ---

  std::optional<size_t> FirstSource() const {
    if (pruning_.has_value() || candidates_.has_value()) return file_id_->source;
    if (std::ranges::count(is_loaded_, true) > 0) return NextSource();
    for (size_t i = 0; i < planned_.size(); ++i) {
      const JoinSource& source = plan_.sources[i];
      const bool is_inlined = source.table.relation != nullptr && source.table.relation->dynamic;
      if (source.role == JoinSource::Role::kInner &&
          (is_inlined ||
           std::ranges::count(planned_[i].scan.terms, Comparison::kEqual, &Term::op) > 0)) {
        return i;
      }
    }
    return NextSource();
  }

  std::optional<size_t> NextSource() const {
    std::optional<size_t> unlinked;
    for (size_t i = 0; i < planned_.size(); ++i) {
      if (is_loaded_[i]) continue;
      if (!LinksOf(i).empty()) return i;
      if (!unlinked.has_value()) unlinked = i;
    }
    return unlinked;
  }

  // Columns of the source whose values matter only if a loaded column has them.
  std::vector<JoinKey> LinksOf(size_t source) const {
    std::vector<JoinKey> links;
    for (const JoinKey& key : plan_.sources[source].keys) {
      if (is_loaded_[key.outer.source]) links.push_back(key);
    }
    if (plan_.sources[source].role != JoinSource::Role::kInner) return links;
    for (size_t later = source + 1; later < planned_.size(); ++later) {
      if (!is_loaded_[later] || plan_.sources[later].role != JoinSource::Role::kInner) {
        continue;
      }
      for (const JoinKey& key : plan_.sources[later].keys) {
        if (key.outer.source == source) links.push_back({key.outer.column, {later, key.column}});
      }
    }
    return links;
  }

  std::vector<const ColumnVector*> PartsOf(JoinColumn loaded) const {
    if (loaded.source != 0) return {&rows_[loaded.source].column(loaded.column)};
    std::vector<const ColumnVector*> parts;
    parts.reserve(first_source_.size());
    for (const ColumnBatch& batch : first_source_)
      parts.push_back(&batch.column(rows_.front().slot_of[loaded.column]));
    return parts;
  }

  // Whether only conditions read the source, and a file without a row in it stays.
  bool IsOnlyTested(size_t source) const {
    bool is_read = plan_.sources[source].role == JoinSource::Role::kInner;
    plan_.ForEachExpressionButConditions(
        [&](const JoinExpression& value) { is_read |= value.Reads(source); });
    for (const JoinSource& other : plan_.sources) {
      for (const JoinKey& key : other.keys) is_read |= key.outer.source == source;
    }
    return !is_read;
  }

  std::vector<WantedKeys> WantedKeysOf(size_t source) const {
    if (candidates_.has_value() && file_id_->source == source)
      return {{file_id_->column, *candidates_}};
    const bool is_judged =
        pruning_.has_value() && std::ranges::count(pruning_->statistics, source) > 0;
    // A filter fails for a row whether or not that has a partner.
    if (plan_.sources[source].FiltersCanFail() && !is_judged) return {};
    std::vector<WantedKeys> wanted;
    for (const JoinKey& link : LinksOf(source)) {
      if (!MayPassOn(source, link)) continue;
      if (link.outer == file_id_ && is_judged && IsOnlyTested(source)) {
        wanted.push_back({link.column, pruning_->undecided});
      } else if (IsWhole(link.outer.source)) {
        wanted.push_back({link.column, DistinctKeysOf(PartsOf(link.outer))});
      } else if (link.outer == file_id_ && candidates_.has_value()) {
        wanted.push_back({link.column, *candidates_});
      }
    }
    return wanted;
  }

  bool IsWhole(size_t loaded) const { return loaded != 0 || rest_of_first_ == nullptr; }

  // Whether the others hold little more than the rows of its table's files, also without its keys.
  bool MayStreamFirstSource() const {
    for (size_t source = 1; source < planned_.size(); ++source) {
      const auto names_table = [&](const Term& term) {
        return term.op == Comparison::kEqual &&
               plan_.ColumnAt({source, term.column}).name == "table_id";
      };
      if (!plan_.sources.front().table.Is(kDataFile) ||
          std::ranges::none_of(planned_[source].scan.terms, names_table)) {
        return false;
      }
    }
    return true;
  }

  bool MayPassOn(size_t source, const JoinKey& link) const {
    // The ids of all tables would rule out nothing, and each would cost a seek.
    if (plan_.sources[link.outer.source].table.Is(kTableStats) &&
        planned_[link.outer.source].scan.terms.empty()) {
      return false;
    }
    // A scan that names a table without SELECT is refused, so it gets only ids that the query
    // names.
    const auto names_ids = [&](const Term& term) {
      return term.column == link.outer.column &&
             (term.op == Comparison::kEqual || term.op == Comparison::kIn);
    };
    return !plan_.sources[source].table.checks_table_ids ||
           plan_.ColumnAt({source, link.column}).name != "table_id" ||
           std::ranges::any_of(planned_[link.outer.source].scan.terms, names_ids);
  }

  // For a value that is not among its rows, NOT IN depends on whether any row has NULL.
  bool NeedsAllRows(size_t source, std::span<const WantedKeys> wanted) const {
    if (!plan_.sources[source].tells_null || wanted.empty()) return false;
    const JoinKey& key = plan_.sources[source].keys.front();
    return plan_.sources[key.outer.source].role == JoinSource::Role::kLeft ||
           std::ranges::any_of(PartsOf(key.outer), &ColumnVector::HasNull) ||
           !std::ranges::includes(DistinctKeysOf(PartsOf({source, key.column})),
                                  wanted.front().values);
  }

  // --- Reading ---

  std::vector<TableScan> ScansOf(size_t source, std::span<const WantedKeys> wanted) const {
    std::vector<TableScan> scans;
    // Packs of data files are in the order of their ids.
    if (wanted.size() == 1 && JoinColumn{source, wanted.front().column} == file_id_) {
      for (const std::span<const int64_t> ids : SplitAtGaps(wanted.front().values))
        AddTermsOf(file_id_->column, ids, &scans.emplace_back(planned_[source].scan).terms);
      return scans;
    }
    TableScan& scan = scans.emplace_back(planned_[source].scan);
    for (const WantedKeys& keys : wanted) AddTermsOf(keys.column, keys.values, &scan.terms);
    return scans;
  }

  // false: the scan reaches the limit, and the source is not loaded.
  absl::StatusOr<bool> Load(size_t number, std::span<const WantedKeys> wanted,
                            std::optional<size_t> limit = std::nullopt) {
    const JoinSource& source = plan_.sources[number];
    const Table& table = *source.table.rows;
    const SourceScan& planned = planned_[number];
    std::vector<TableScan> parts = {planned.scan};
    std::unique_ptr<FilteredScan> scan;
    const bool merges = number == 1 && MayMerge();
    const auto has_none = [](const WantedKeys& keys) { return keys.values.empty(); };
    if (planned.is_empty || std::ranges::any_of(wanted, has_none)) {
      parts.front().limit = 0;
    } else {
      parts = ScansOf(number, wanted);
      std::deque<std::unique_ptr<BatchReader>> readers;
      for (TableScan& part : parts) {
        part.limit = limit;
        part.in_key_order = merges;
        VARVE_ASSIGN_OR_RETURN(readers.emplace_back(), table.Scan(part));
      }
      scan = std::make_unique<FilteredScan>(run_, number, planned, wanted, std::move(readers));
    }
    if (merges && scan != nullptr) Merge(std::exchange(scan, nullptr));
    bool has_rest = false;
    if (!source.aggregates.empty()) {
      VARVE_ASSIGN_OR_RETURN(rows_[number], ReadGroups(source, scan.get(), &run_));
    } else if (number == 0) {
      VARVE_ASSIGN_OR_RETURN(has_rest, ReadFirstSource(scan.get()));
    } else {
      VARVE_RETURN_IF_ERROR(
          ReadRows(number, scan.get(), wanted.empty() ? SIZE_MAX : wanted.front().values.size()));
    }
    if (scan != nullptr && limit.has_value() && scan->scanned_rows() >= *limit) return false;
    if (has_rest) rest_of_first_ = std::move(scan);
    if (explanation_ != nullptr) {
      for (const TableScan& part : parts) {
        VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, table.ExplainScan(part));
        Explain(lines);
      }
    }
    rows_[number].BuildIndex(source.keys);
    if (!source.preference.empty() &&
        (source.keys.empty() || rows_[number].index.most_partners() > 1)) {
      SortRowsBy(source.preference, &rows_[number]);
      rows_[number].BuildIndex(source.keys);
    }
    is_loaded_[number] = true;
    return true;
  }

  bool MayMerge() const {
    return is_loaded_.front() && IsWhole(0) && !first_source_.empty() && MergeInput::Suits(plan_) &&
           planned_.back().filters.empty() &&
           MergeInput::HasOrderedKeys(PartsOf(plan_.sources.back().keys.front().outer));
  }

  void Merge(std::unique_ptr<FilteredScan> second) {
    const std::vector<ColumnBatch> batches = std::exchange(first_source_, {});
    SourceRows first = EmptyRowsOf(0);
    AppendBatches(batches, /*likely_rows=*/0, &first.batch);
    merged_ = std::make_unique<MergeInput>(plan_, std::move(first), std::move(second));
    Explain({{"Merged with:"}});
  }

  // Returns whether it has left rows in the scan, which may be null.
  absl::StatusOr<bool> ReadFirstSource(FilteredScan* scan) {
    const size_t most = MayStreamFirstSource() ? kMostRowsReadAhead : SIZE_MAX;
    rows_.front().SetColumns(planned_.front().scan.columns);
    first_source_.clear();
    size_t count = 0;
    while (scan != nullptr && count < most) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next());
      if (!has_rows) break;
      // A copy has no spare capacity.
      const ColumnBatch& batch = first_source_.emplace_back(scan->current().batch);
      count += batch.num_rows();
      VARVE_RETURN_IF_ERROR(run_.Hold(BytesOfRows(batch)));
    }
    return count >= most;
  }

  SourceRows EmptyRowsOf(size_t source) const {
    const std::vector<size_t>& columns = planned_[source].scan.columns;
    std::vector<PhysicalType> types(columns.size());
    std::ranges::transform(columns, types.begin(), [&](size_t column) {
      return PhysicalOf(plan_.ColumnAt({source, column}).type);
    });
    SourceRows rows{.batch = ColumnBatch(types)};
    rows.SetColumns(columns);
    return rows;
  }

  absl::Status ReadRows(size_t source, FilteredScan* scan, size_t likely_rows) {
    rows_[source] = EmptyRowsOf(source);
    ColumnBatch& all = rows_[source].batch;
    size_t held = 0;
    for (bool has_rows = scan != nullptr; has_rows;) {
      std::vector<ColumnBatch> batches;
      for (size_t pending = 0; pending < kMostPendingBytes;) {
        VARVE_ASSIGN_OR_RETURN(has_rows, scan->Next());
        if (!has_rows) break;
        const ColumnBatch& batch = batches.emplace_back(scan->current().batch);
        pending += batch.num_rows();
        for (size_t i = 0; i < all.num_columns(); ++i)
          pending += BytesOfColumn(batch.source_column(i));
      }
      AppendBatches(batches, has_rows ? std::exchange(likely_rows, 0) : 0, &all);
      const size_t bytes = BytesOfRows(all) + all.num_rows() * KeyIndex::kMostBytesPerRow;
      VARVE_RETURN_IF_ERROR(run_.Hold(bytes - std::exchange(held, bytes)));
    }
    return absl::OkStatus();
  }

  void Explain(std::span<const std::string> lines) {
    if (explanation_ == nullptr) return;
    for (const std::string& line : lines) explanation_->push_back(StrCat("  ", line));
  }

  JoinRun& run_;
  const JoinPlan& plan_;
  std::vector<std::string>* explanation_;
  const std::optional<JoinColumn> file_id_;
  std::vector<SourceScan> planned_;  // these three by source
  std::vector<bool> is_loaded_;
  std::vector<SourceRows> rows_;
  std::vector<ColumnBatch> first_source_;
  std::unique_ptr<FilteredScan> rest_of_first_;
  std::unique_ptr<MergeInput> merged_;
  std::optional<FilePruning> pruning_;
  std::optional<std::vector<int64_t>> candidates_;  // the only files that can be in the result
};

}  // namespace

absl::StatusOr<LoadedSources> LoadSources(JoinRun* run, const Row& parameters,
                                          std::vector<std::string>* explanation) {
  assert(run->plan().is_complete);
  return SourceLoader(run, explanation).Run(parameters);
}

}  // namespace varve::sql
