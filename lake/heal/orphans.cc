// What says something of an object, a file or a column that is not there; and references to what
// is not there.
#include <algorithm>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/heal/healing.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

absl::Status RemoveFaulty(Healing* healing, Rule rule, const RelationRef& relation,
                          std::string_view why) {
  if (relation == nullptr || !healing->faults().Has(rule, *relation)) {
    return absl::OkStatus();
  }
  return healing->ForEach(relation, {}, [&](const RowReader& row) {
    return healing->faults().Has(rule, *relation, row.handle())
               ? healing->Remove(rule, FaultyRow::Of(relation, row), std::string(why))
               : absl::OkStatus();
  });
}

// Files are read without a partitioning; without their mapping they are not.
absl::Status ForgetPartitionings(Healing* healing) {
  const RelationRef relation = healing->Find(kDataFile);
  if (!healing->faults().Has(Rule::kDanglingReference, *relation)) {
    return absl::OkStatus();
  }
  absl::flat_hash_set<std::pair<int64_t, int64_t>> partitionings;  // and their tables
  VARVE_RETURN_IF_ERROR(healing->ForEach(
      healing->Find(kPartitionInfo), {"partition_id", "table_id"},
      [&](const RowReader& row) { partitionings.emplace(row.Int(0, -1), row.Int(1, -1)); }));
  return healing->ForEach(
      relation, {"partition_id", "table_id"}, [&](const RowReader& row) -> absl::Status {
        if (row.IsNull(0) || partitionings.contains({row.Int(0), row.Int(1, -1)})) {
          return absl::OkStatus();
        }
        return healing->Change(
            Rule::kDanglingReference, FaultyRow::Of(relation, row), {{"partition_id", Datum()}},
            "its table has no such partitioning; the file is read as unpartitioned");
      });
}

// The row ids that data files have for certain.
class RowIds {
 public:
  void Add(int64_t first, int64_t count) {
    if (count > 0) {
      ranges_.emplace_back(first, first + count);
    }
  }
  bool HasAllBelow(int64_t next) {
    std::sort(ranges_.begin(), ranges_.end());
    int64_t reach = 0;
    for (const auto& [first, end] : ranges_) {
      if (first > reach) {
        break;
      }
      reach = std::max(reach, end);
    }
    return reach >= next;
  }

 private:
  std::vector<std::pair<int64_t, int64_t>> ranges_;
};

// Whether every row that a table ever had is in a data file: then a lost inlined table had none
// that is missing.
absl::StatusOr<bool> HasAllRowsInFiles(const Healing& healing, int64_t table) {
  RowIds ids;
  VARVE_RETURN_IF_ERROR(
      healing.ForEachOf(healing.Find(kDataFile), {Datum::Int64(table)},
                        {"row_id_start", "record_count", "partial_max"}, [&](const RowReader& row) {
                          if (!row.IsNull(0) && row.IsNull(2)) {  // else it holds ids of its own
                            ids.Add(row.Int(0), row.Int(1));
                          }
                        }));
  int64_t next = 0;
  VARVE_RETURN_IF_ERROR(
      healing.ForEachOf(healing.Find(kTableStats), {Datum::Int64(table)}, {"next_row_id"},
                        [&](const RowReader& row) { next = std::max(next, row.Int(0)); }));
  return ids.HasAllBelow(next);
}

absl::Status ForgetLostInlinedTables(Healing* healing) {
  const RelationRef relation = healing->Find(kInlinedDataTables);
  return healing->ForEach(
      relation, {"table_id", "schema_version", "table_name"},
      [&](const RowReader& row) -> absl::Status {
        if (!healing->faults().Has(Rule::kInlinedTableMissing, *relation, row.handle())) {
          return absl::OkStatus();
        }
        const FaultyRow faulty = FaultyRow::Of(relation, row);
        VARVE_ASSIGN_OR_RETURN(const bool is_whole, HasAllRowsInFiles(*healing, row.Int(0, -1)));
        if (is_whole) {
          return healing->Remove(Rule::kInlinedTableMissing, faulty,
                                 StrCat(row.Text(2), " is gone, and every row id of table ",
                                        row.Int(0, -1), " is in a data file"));
        }
        const std::optional<std::string> answer = healing->Ask(
            {.name = StrCat("inlined:", row.Int(0, -1), ".", row.Int(1, -1)),
             .rule = Rule::kInlinedTableMissing,
             .what = StrCat(row.Text(2), " is gone, and rows of table ", row.Int(0, -1),
                            " may have been in it that are in no data file"),
             .choices = {{"give-up", "clients read the table without them"}}});
        return answer.has_value() ? healing->Remove(Rule::kInlinedTableMissing, faulty,
                                                    "its rows are discarded, as chosen")
                                  : absl::OkStatus();
      });
}

}  // namespace

absl::Status RemoveOrphans(Healing* healing) {
  const std::vector<RelationRef> relations = healing->directory().relations();
  for (const RelationRef& relation : relations) {
    if (healing->KeepsOrphansOf(relation->id)) {
      continue;
    }
    VARVE_RETURN_IF_ERROR(
        RemoveFaulty(healing, Rule::kOrphan, relation, "its parent does not exist"));
  }
  VARVE_RETURN_IF_ERROR(RemoveFaulty(healing, Rule::kScheduledFileInUse,
                                     healing->Find(kFilesScheduledForDeletion),
                                     "a row still references the file: it must not be deleted"));
  return ForgetPartitionings(healing);
}

absl::Status SettleInlinedTables(Healing* healing) {
  absl::flat_hash_set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(
      healing->ForEach(healing->Find(kTable), {"table_id"},
                       [&](const RowReader& row) { tables.insert(row.Int(0, -1)); }));
  const std::vector<RelationRef> relations = healing->directory().relations();
  for (const RelationRef& relation : relations) {
    const std::optional<InlinedName> name =
        relation->dynamic ? ParseInlinedName(relation->name) : std::nullopt;
    if (name.has_value() && !tables.contains(name->table_id)) {
      VARVE_RETURN_IF_ERROR(healing->Drop(Rule::kOrphan, relation,
                                          StrCat("table ", name->table_id, " does not exist")));
    }
  }
  return healing->faults().Has(Rule::kInlinedTableMissing) ? ForgetLostInlinedTables(healing)
                                                           : absl::OkStatus();
}

}  // namespace varve
