#include "lake/guard/commit_effects.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "base/debug_assert.h"
#include "base/status.h"
#include "catalog/change_feed.h"
#include "catalog/read_view.h"
#include "lake/access/row_delta.h"
#include "lake/guard/client_commit.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// The net change of one data file's live rows in the catalog.
struct FileBalance {
  int64_t data_files = 0;
  int64_t inlined_deletes = 0;
  uint64_t deleted_rows = 0;  // modulo 2^64, because clients choose the counts
  bool changes_delete_file = false;

  std::optional<Operation> operation() const {
    if (data_files < 0) return Operation::kCompactTable;
    if (changes_delete_file) {
      return inlined_deletes < 0 && deleted_rows == 0 ? Operation::kFlushInlined
                                                      : Operation::kDelete;
    }
    return inlined_deletes != 0 ? std::optional(Operation::kInlinedDelete) : std::nullopt;
  }
};

// A row before or after a change, whether it comes from a transaction or from the change feed.
struct RowImage {
  const RelationSchema& relation;
  absl::FunctionRef<Datum(size_t)> value_at;
  bool is_after = false;
  bool has_counterpart = false;  // the row was updated, and not inserted or erased

  // NULL is -1.
  int64_t Int(size_t column) const {
    const Datum value = value_at(column);
    return value.is_null() ? -1 : value.int64_value();
  }
  // Requires: a built-in relation. The names in inlined tables depend on DuckLake's version.
  int64_t Int(std::string_view column) const {
    assert(!relation.dynamic);
    return Int(*relation.columns.Find(column));
  }
  bool is_live() const {
    return !relation.end_column.has_value() || value_at(*relation.end_column).is_null();
  }
  int sign() const { return is_after ? 1 : -1; }
};

// Statistics and other rows without a lifetime only follow from the rows of these relations.
bool ShowsEffects(const RelationSchema& relation) {
  return relation.dynamic ? IsLakeRelation(relation) && relation.begin_column.has_value()
                          : relation.versioning == Versioning::kInterval;
}

class EffectCollector {
 public:
  // `previous`: the last snapshot before the commit. `data_files`: null stands for all.
  EffectCollector(SnapshotId previous, const std::vector<int64_t>* data_files)
      : previous_(static_cast<int64_t>(previous)), data_files_(data_files) {}

  void Add(const RowImage& row) {
    VARVE_DEBUG_ASSERT(ShowsEffects(row.relation));
    if (row.relation.dynamic) {
      AddInlined(row);
    } else if (row.relation.id == kDataFile) {
      AddDataFile(row);
    } else if (row.relation.id == kDeleteFile) {
      AddDeleteFile(row);
    } else {
      AddDefinition(row);
    }
  }

  CommitEffects Finish(SnapshotId snapshot) && {
    std::map<std::pair<int64_t, Operation>, std::vector<int64_t>> files;
    for (const auto& [key, balance] : balances_) {
      if (const std::optional<Operation> operation = balance.operation()) {
        files[{key.first, *operation}].push_back(key.second);
      }
    }
    for (auto& [key, ids] : files) {
      effects_.file_actions.push_back(
          {.operation = key.second, .id = key.first, .files = std::move(ids)});
    }
    effects_.snapshot = snapshot;
    return std::move(effects_);
  }

 private:
  // Null if the file is not wanted.
  FileBalance* BalanceOf(int64_t table, int64_t file) {
    const bool is_wanted =
        file >= 0 && (data_files_ == nullptr || std::ranges::binary_search(*data_files_, file));
    return is_wanted ? &balances_[{table, file}] : nullptr;
  }

  void AddInlined(const RowImage& row) {
    if (std::exchange(last_inlined_, row.relation.id) != row.relation.id)
      last_name_ = *ParseInlinedName(row.relation.name);
    const InlinedName& name = last_name_;
    if (name.has_deletes()) {
      if (FileBalance* const balance =
              BalanceOf(name.table_id, row.Int(row.relation.handle.front()))) {
        balance->inlined_deletes += row.sign();
        balance->deleted_rows += static_cast<uint64_t>(row.sign());
      }
    } else if (!row.is_after) {
      bool& loses_rows = effects_.objects[name.table_id].loses_inlined_rows;
      loses_rows = loses_rows || row.is_live();  // which decodes the row
    } else if (row.Int(*row.relation.begin_column) > previous_) {
      effects_.objects[name.table_id].gains_rows = true;
      effects_.only_deletes = false;
    }
  }

  void AddDataFile(const RowImage& row) {
    const int64_t table = row.Int("table_id");
    if (!row.has_counterpart && (row.is_after || row.is_live())) {
      effects_.only_deletes = false;
      ObjectEffect& effect = effects_.objects[table];
      if (row.is_after) {
        const int64_t begin = row.Int("begin_snapshot");
        effect.gains_backdated_file |= begin <= previous_;
        effect.gains_rows |= std::max(begin, row.Int("partial_max")) > previous_;
      } else {
        effect.erases_file = true;
      }
    }
    if (!row.is_live()) return;
    if (FileBalance* const balance = BalanceOf(table, row.Int("data_file_id"))) {
      balance->data_files += row.sign();
    }
  }

  void AddDeleteFile(const RowImage& row) {
    if (!row.is_live()) return;
    if (FileBalance* const balance = BalanceOf(row.Int("table_id"), row.Int("data_file_id"))) {
      balance->changes_delete_file = true;
      balance->deleted_rows +=
          static_cast<uint64_t>(row.sign()) * static_cast<uint64_t>(row.Int("delete_count"));
    }
  }

  void AddDefinition(const RowImage& row) {
    if (!row.is_live()) return;  // an expiry erases such rows
    effects_.only_deletes = false;
    const bool is_part = IsPartOfDefinition(row.relation);
    if (!is_part && row.relation.id != kTable && row.relation.id != kView) return;
    ObjectEffect& object = effects_.objects[row.Int(OwnershipOf(row.relation.id).column)];
    if (is_part) {
      object.is_altered = true;
    } else {
      (row.is_after ? object.gains_name : object.loses_name) = true;
    }
  }

  int64_t previous_;
  const std::vector<int64_t>* data_files_;
  std::optional<RelationId> last_inlined_;
  InlinedName last_name_;
  CommitEffects effects_;
  absl::btree_map<std::pair<int64_t, int64_t>, FileBalance> balances_;  // by table and file
};

void AddFeedBatch(const ChangeBatch& batch, EffectCollector* collector) {
  for (size_t row = 0; row < batch.num_rows(); ++row) {
    const FeedKind kind = batch.kinds[row];
    const bool is_update = kind == FeedKind::kEnded || kind == FeedKind::kUpdated;
    const auto add = [&](const ColumnBatch& image, bool is_after) {
      const auto value_at = [&](size_t column) { return image.column(column).at(row); };
      collector->Add({*batch.relation, value_at, is_after, is_update});
    };
    if (is_update || kind == FeedKind::kErased) add(batch.before, /*is_after=*/false);
    if (is_update || kind == FeedKind::kInserted) add(batch.columns, /*is_after=*/true);
  }
}

absl::StatusOr<std::unique_ptr<ChangeReader>> ChangesAfter(const ReadView& view, SnapshotId base) {
  ChangeFeedOptions options = {.relations = {kSnapshot}, .with_before = true, .with_ranges = false};
  for (const RelationRef& relation : view.relations().relations()) {
    if (ShowsEffects(*relation)) options.relations.push_back(relation->id);
  }
  VARVE_ASSIGN_OR_RETURN(std::optional<Csn> from, LastCsnUpTo(view, base));
  if (!from.has_value()) {  // some writer commits rows before their snapshot
    VARVE_ASSIGN_OR_RETURN(from, CsnOfSnapshot(view, base));
  }
  return Changes(view, *from, view.csn(), std::move(options));
}

}  // namespace

ObjectEffect CommitEffects::Of(int64_t object) const {
  const auto found = objects.find(object);
  return found == objects.end() ? ObjectEffect() : found->second;
}

bool CommitEffects::Removes(int64_t data_file) const {
  return std::ranges::any_of(file_actions, [&](const Action& action) {
    return action.operation == Operation::kCompactTable &&
           std::ranges::binary_search(action.files, data_file);
  });
}

absl::StatusOr<CommitEffects> EffectsOf(const CommitView& commit) {
  EffectCollector collector(commit.last_snapshot(CommitView::Side::kBefore), nullptr);
  const auto add_change = [&](const VisitedRow* before, const VisitedRow* after) {
    const bool is_update = before != nullptr && after != nullptr;
    const auto add = [&](const VisitedRow* row, bool is_after) {
      if (row == nullptr) return;
      const auto value_at = [&](size_t column) { return row->Value(column); };
      collector.Add({row->relation(), value_at, is_after, is_update});
    };
    add(before, /*is_after=*/false);
    add(after, /*is_after=*/true);
    return absl::OkStatus();
  };
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (ShowsEffects(*relation)) {
      VARVE_RETURN_IF_ERROR(commit.ForEachChange(relation->id, add_change));
    }
  }
  CommitEffects effects =
      std::move(collector).Finish(commit.last_snapshot(CommitView::Side::kAfter));
  std::erase_if(effects.file_actions,
                [&](const Action& action) { return effects.Of(action.id).is_dropped(); });
  return effects;
}

absl::StatusOr<std::vector<CommitEffects>> EffectsOfRivals(const CommitView& commit,
                                                           const std::vector<int64_t>& data_files) {
  assert(std::ranges::is_sorted(data_files));
  const SnapshotId base = ClientBase(commit);
  const ReadView latest(commit.before(), commit.before()->last_snapshot);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ChangeReader> feed, ChangesAfter(latest, base));
  std::vector<CommitEffects> rivals;
  // The rows of a commit without a snapshot count towards the next snapshot.
  EffectCollector collector(base, &data_files);
  SnapshotId last = base;
  std::optional<Csn> csn_of_last;  // set while the commit that added `last` is being read
  ChangeBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, feed->Next(&batch));
    if (csn_of_last.has_value() && (!has_rows || batch.csn != *csn_of_last)) {
      rivals.push_back(std::exchange(collector, {last, &data_files}).Finish(last));
      csn_of_last.reset();
    }
    if (!has_rows) return rivals;
    if (batch.relation->id != kSnapshot) {
      AddFeedBatch(batch, &collector);
    } else if (const SnapshotId newest = std::ranges::max(batch.begins); newest > last) {
      last = newest;
      csn_of_last = batch.csn;
    }
  }
}

bool IsMissingFromFeed(const absl::Status& status) {
  return absl::IsOutOfRange(status) || absl::IsNotFound(status);
}

bool WasDeletedWhole(const std::vector<CommitEffects>& rivals, int64_t data_file) {
  return std::ranges::any_of(rivals, [&](const CommitEffects& rival) {
    return rival.only_deletes && rival.Removes(data_file);
  });
}

std::vector<int64_t> DataFilesOf(const CommitEffects& effects, std::vector<int64_t> others) {
  for (const Action& action : effects.file_actions) {
    others.insert(others.end(), action.files.begin(), action.files.end());
  }
  std::ranges::sort(others);
  return others;
}

}  // namespace varve
