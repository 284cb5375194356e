#include "lake/guard/file_actions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "base/status.h"
#include "catalog/change_feed.h"
#include "lake/guard/client_commit.h"
#include "relations/inlined_names.h"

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

// Sums up rows of ducklake_data_file, ducklake_delete_file and tables of inlined deletes.
class FileBalances {
 public:
  using Filter = absl::FunctionRef<bool(int64_t table, int64_t file)>;
  explicit FileBalances(Filter is_wanted) : is_wanted_(is_wanted) {}

  // `sign`: -1 for a row as it was, 1 for a row as it is afterwards.
  void Add(const RelationSchema& relation, int sign, absl::FunctionRef<Datum(size_t)> value_at) {
    const auto number = [&](std::string_view column) {
      const Datum value = value_at(*relation.columns.Find(column));
      return value.is_null() ? -1 : value.int64_value();
    };
    const bool is_inlined = relation.dynamic;
    if (!is_inlined && !value_at(*relation.end_column).is_null()) return;
    const int64_t table =
        is_inlined ? ParseInlinedName(relation.name)->table_id : number("table_id");
    const int64_t file = number(is_inlined ? "file_id" : "data_file_id");
    if (file < 0 || !is_wanted_(table, file)) return;
    FileBalance& balance = balances_[{table, file}];
    if (is_inlined) {
      balance.inlined_deletes += sign;
      balance.deleted_rows += static_cast<uint64_t>(sign);
    } else if (relation.id == kDeleteFile) {
      balance.changes_delete_file = true;
      balance.deleted_rows +=
          static_cast<uint64_t>(sign) * static_cast<uint64_t>(number("delete_count"));
    } else {
      balance.data_files += sign;
    }
  }

  std::vector<Action> Actions() const {
    std::map<std::pair<int64_t, Operation>, std::vector<int64_t>> files;
    for (const auto& [key, balance] : balances_) {
      if (const std::optional<Operation> operation = balance.operation()) {
        files[{key.first, *operation}].push_back(key.second);
      }
    }
    std::vector<Action> actions;
    actions.reserve(files.size());
    for (auto& [key, ids] : files) {
      actions.push_back({.operation = key.second, .id = key.first, .files = std::move(ids)});
    }
    return actions;
  }

 private:
  Filter is_wanted_;
  absl::btree_map<std::pair<int64_t, int64_t>, FileBalance> balances_;  // by table and file
};

bool ListsFilesOrDeletes(const RelationSchema& relation) {
  if (!relation.dynamic) return relation.id == kDataFile || relation.id == kDeleteFile;
  const std::optional<InlinedName> name = ParseInlinedName(relation.name);
  return name.has_value() && name->has_deletes() && relation.begin_column.has_value();
}

void AddFeedBatch(const ChangeBatch& batch, FileBalances* balances) {
  for (size_t row = 0; row < batch.num_rows(); ++row) {
    const auto add = [&](const ColumnBatch& image, int sign) {
      balances->Add(*batch.relation, sign, [&](size_t i) { return image.column(i).at(row); });
    };
    if (batch.kinds[row] != FeedKind::kInserted) add(batch.before, -1);
    if (batch.kinds[row] != FeedKind::kErased) add(batch.columns, 1);
  }
}

}  // namespace

absl::StatusOr<std::vector<Action>> FileActionsOf(const CommitView& commit) {
  VARVE_ASSIGN_OR_RETURN(const auto dropped, ListedObjects(commit, Operation::kDropTable));
  const auto is_wanted = [&](int64_t table, int64_t /*file*/) { return !dropped.contains(table); };
  FileBalances balances(is_wanted);
  const auto add = [&](const VisitedRow* row, int sign) {
    if (row == nullptr) return;
    balances.Add(row->relation(), sign, [&](size_t column) { return row->Value(column); });
  };
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!ListsFilesOrDeletes(*relation)) continue;
    VARVE_RETURN_IF_ERROR(
        commit.ForEachChange(relation->id, [&](const VisitedRow* before, const VisitedRow* after) {
          add(before, -1);
          if (before != nullptr || relation->id != kDataFile) add(after, 1);
          return absl::OkStatus();
        }));
  }
  return balances.Actions();
}

absl::StatusOr<std::vector<Action>> FileActionsBetween(const ReadView& view, SnapshotId after,
                                                       SnapshotId snapshot, const Action& wanted) {
  ChangeFeedOptions options = {.relations = {kDataFile, kDeleteFile}, .with_before = true};
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(wanted.id));
  if (inlined != nullptr && ListsFilesOrDeletes(*inlined)) options.relations.push_back(inlined->id);
  VARVE_ASSIGN_OR_RETURN(std::optional<Csn> from, LastCsnUpTo(view, after));
  if (!from.has_value()) {  // some writer commits rows before their snapshot
    VARVE_ASSIGN_OR_RETURN(from, CsnOfSnapshot(view, after));
  }
  VARVE_ASSIGN_OR_RETURN(const Csn to, CsnOfSnapshot(view, snapshot));
  VARVE_ASSIGN_OR_RETURN(const auto feed, Changes(view, *from, to, std::move(options)));
  const auto is_wanted = [&](int64_t table, int64_t file) {
    return table == wanted.id && std::ranges::binary_search(wanted.files, file);
  };
  FileBalances balances(is_wanted);
  ChangeBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, feed->Next(&batch));
    if (!has_rows) return balances.Actions();
    AddFeedBatch(batch, &balances);
  }
}

}  // namespace varve
