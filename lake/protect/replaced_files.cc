#include "lake/protect/replaced_files.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/time/clock.h"
#include "base/coding.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/removed_versions.h"
#include "catalog/replacements.h"
#include "lake/files/lake_storage.h"
#include "lake/protect/erased_rows.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

proto::FileName NameOfFile(const VisitedRow& file) {
  proto::FileName name;
  name.set_relation(file.relation().id);
  name.set_id(file.Key(1));
  name.set_begin(file.begin());
  name.set_path(std::string(file.Text("path")));
  name.set_is_relative(file.Value("path_is_relative") != Datum::Bool(false));
  return name;
}

// A proto::ErasedRows of serialized relations, in the buffer of the largest.
std::string JoinErasedRelations(std::map<RelationId, std::string> relations, bool is_compressed) {
  constexpr int kLengthDelimited = 2;
  std::string joined(is_compressed ? 1 : 0, kCompressedRowsMark);
  for (auto& [id, relation] : relations) {
    PutVarint64(&joined, proto::ErasedRows::kRelationsFieldNumber << 3 | kLengthDelimited);
    PutVarint64(&joined, relation.size());
    joined = std::move(joined) + std::move(relation);
  }
  return joined;
}

struct ReplacementDraft {
  static constexpr size_t kMostReservedPerRow = 256;

  proto::Replacement replacement;
  // Serialized row by row, since a flush may have millions. Concatenated messages merge.
  std::map<RelationId, std::string> erased;
  // Rows of the replacing data files less the erased ones; modulo 2^64, as clients choose them.
  uint64_t surplus = 0;
  bool has_reusable_name = false;  // an added file may be another one by the time it is needed
  bool is_compressed = false;

  std::string& Of(const RelationSchema& relation) {
    std::string& rows = erased[relation.id];
    if (rows.empty()) rows = DescribeErased(relation).SerializeAsString();
    return rows;
  }
  // `expected`: about so many rows of the relation will come.
  void Add(const VisitedRow& row, size_t expected = 1) {
    const RelationSchema& relation = row.relation();
    const bool is_first = !erased.contains(relation.id);
    std::string& rows = Of(relation);
    const size_t start = rows.size();
    AppendErasedVersion(row.version(), &rows);
    if (is_first) rows.reserve(expected * std::min(2 * (rows.size() - start), kMostReservedPerRow));
    has_reusable_name |= relation.id == kDataFile && !row.Value("mapping_id").is_null() &&
                         HasReusableName(row.Text("path"));
    if (relation.dynamic) replacement.set_has_inlined_rows(true);
    if (relation.id == kDataFile || relation.id == kDeleteFile) {
      *replacement.add_replaced() = NameOfFile(row);
    }
  }
  // All erased rows of an inlined table.
  void AddCompressed(const RelationSchema& relation, std::string versions, size_t count) {
    std::string& rows = Of(relation);
    rows = std::move(versions.append(rows));
    replacement.set_has_inlined_rows(true);
    surplus -= count;
    is_compressed = true;
  }
};

using FinishedReplacements = std::vector<std::pair<proto::Replacement, std::string>>;

class ReplacementFinder {
 public:
  explicit ReplacementFinder(const RowTransaction* rows)
      : commit_(rows), last_(rows->base().last_snapshot()) {}

  absl::StatusOr<FinishedReplacements> Run() {
    for (const RelationId relation : {kDataFile, kDeleteFile}) {
      VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(relation, [&](const VisitedRow& file) {
        NoteWritten(file);
        return absl::OkStatus();
      }));
    }
    FinishedReplacements finished;
    if (of_rows_.empty() && of_deletes_.empty()) return finished;
    // Relations come by id, so data files precede what belongs to them.
    for (const RelationRef& relation : commit_.ChangedRelations()) {
      VARVE_RETURN_IF_ERROR(ReadErased(*relation));
    }
    for (auto& [table, draft] : of_rows_) {
      if (!HoldsAllRows(draft) || draft.has_reusable_name) continue;
      if (draft.replacement.has_inlined_rows()) VARVE_RETURN_IF_ERROR(AddListings(table, &draft));
      Finish(table, &draft, &finished);
    }
    for (auto& [table, draft] : of_deletes_) Finish(table, &draft, &finished);
    return finished;
  }

 private:
  void NoteWritten(const VisitedRow& file) {
    const RelationSchema& relation = file.relation();
    if (file.begin() > last_) return;
    const bool is_update =
        commit_.transaction()
            .row_changes()
            .Find(relation.id)
            ->Removes(HandleWithoutOrdinal(relation, file.version().handle), file.begin());
    if (is_update) return;
    if (relation.id == kDataFile) {
      replacing_files_.insert(file.Key(1));
      ReplacementDraft& draft = of_rows_[file.Key(0)];
      *draft.replacement.add_replacing() = NameOfFile(file);
      draft.surplus += static_cast<uint64_t>(file.Int("record_count"));
    } else if (!replacing_files_.contains(file.Int("data_file_id"))) {
      files_with_new_deletes_.insert(file.Int("data_file_id"));
      *of_deletes_[file.Key(0)].replacement.add_replacing() = NameOfFile(file);
    }
  }

  absl::Status ReadErased(const RelationSchema& relation) {
    const auto for_each = [&](absl::FunctionRef<void(const VisitedRow&)> visit) {
      return ForEachErasedRow(commit_, relation.id, visit);
    };
    if (relation.id == kDataFile) {
      return for_each([&](const VisitedRow& file) {
        if (AddRows(file.Key(0), file, file.Int("record_count"))) erased_files_.insert(file.Key(1));
      });
    }
    if (relation.id == kDeleteFile || relation.parent == kDataFile) {
      return for_each(
          [&](const VisitedRow& row) { AddPart(row.Key(0), row.Int("data_file_id"), row); });
    }
    const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
    if (!inlined.has_value() || !relation.begin_column.has_value()) return absl::OkStatus();
    const RowChanges::OfRelation& changes = *commit_.transaction().row_changes().Find(relation.id);
    const size_t expected = changes.removed.size();
    const auto draft = of_rows_.find(inlined->table_id);
    if (!inlined->has_deletes() && changes.added.empty() && draft != of_rows_.end()) {
      VARVE_ASSIGN_OR_RETURN(
          std::string compressed,
          commit_.transaction().removed_versions().TakeCompressed(*commit_.before(), changes));
      if (!compressed.empty()) {
        draft->second.AddCompressed(relation, std::move(compressed), expected);
        return absl::OkStatus();
      }
    }
    return for_each([&](const VisitedRow& row) {
      if (inlined->has_deletes()) {
        AddPart(inlined->table_id, row.Key(0), row);
      } else {
        AddRows(inlined->table_id, row, 1, expected);
      }
    });
  }

  // Of a data file or an inlined row. False: nothing replaces it.
  bool AddRows(int64_t table, const VisitedRow& row, int64_t count, size_t expected = 1) {
    const auto draft = of_rows_.find(table);
    if (draft == of_rows_.end()) return false;
    draft->second.Add(row, expected);
    draft->second.surplus -= static_cast<uint64_t>(count);
    return true;
  }

  // Of a row that belongs to a data file.
  void AddPart(int64_t table, int64_t data_file, const VisitedRow& row) {
    const bool is_delete = row.relation().versioning != Versioning::kViaParent;
    if (erased_files_.contains(data_file)) {
      of_rows_[table].Add(row);
    } else if (is_delete && files_with_new_deletes_.contains(data_file)) {
      of_deletes_[table].Add(row);
    }
  }

  // If not, putting the erased rows back would give another table. The files of a merged branch
  // also hold rows of its own snapshots.
  bool HoldsAllRows(const ReplacementDraft& draft) const {
    const bool has_several_snapshots = commit_.last_snapshot(CommitView::Side::kAfter) > last_ + 1;
    return draft.surplus == 0 || (has_several_snapshots && static_cast<int64_t>(draft.surplus) > 0);
  }

  // After a flush, DuckDB drops all but the newest of a table's inlined tables. A reader needs
  // those with rows, and a writer the newest of its time.
  absl::Status AddListings(int64_t table, ReplacementDraft* draft) const {
    const RelationDirectory& relations = commit_.relations(CommitView::Side::kBefore);
    return commit_.ForEachRow(
        CommitView::Side::kBefore, kInlinedDataTables, {table}, VersionSet::kLive,
        [&](const VisitedRow& listing) {
          if (const auto listed = relations.FindByName(listing.Text("table_name"))) {
            draft->Add(listing);
            draft->Of(*listed);
          }
          return absl::OkStatus();
        });
  }

  void Finish(int64_t table, ReplacementDraft* draft, FinishedReplacements* finished) const {
    proto::Replacement& replacement = draft->replacement;
    if (draft->erased.empty() || replacement.replacing().empty()) return;
    replacement.set_table_id(table);
    replacement.set_first_snapshot(
        std::ranges::min_element(replacement.replacing(), {}, &proto::FileName::begin)->begin());
    replacement.set_last_snapshot(last_);
    replacement.set_time(absl::ToUnixMicros(absl::Now()));
    finished->emplace_back(std::move(replacement),
                           JoinErasedRelations(std::move(draft->erased), draft->is_compressed));
  }

  const CommitView commit_;
  const SnapshotId last_;  // before the commit
  // By table.
  std::map<int64_t, ReplacementDraft> of_rows_;
  std::map<int64_t, ReplacementDraft> of_deletes_;
  // Ids of data files.
  absl::flat_hash_set<int64_t> replacing_files_;
  absl::flat_hash_set<int64_t> erased_files_;
  absl::flat_hash_set<int64_t> files_with_new_deletes_;
};

bool MayEraseContents(const RowChanges& changes) {
  return std::ranges::any_of(changes.relations(), [](const auto& entry) {
    const auto& [id, rows] = entry;
    return (id == kDataFile || id == kDeleteFile || rows.relation->dynamic) &&
           (!rows.removed.empty() || rows.emptied != RowChanges::kNever);
  });
}

// The kept rows fit neither another lake nor another version of DuckLake.
bool OutdatesReplacements(const RelationEdits& edits) {
  return edits.gives_up_lake ||
         std::ranges::any_of(edits.described, [](const RelationEdits::Description& edit) {
           return !edit.before->dynamic && !edit.before->absent;
         });
}

}  // namespace

absl::Status KeepReplacedFiles(RowTransaction* rows, Commit* commit) {
  const auto write = [&](auto step) {
    if (commit != nullptr) return step(*commit);
    rows->AddCommitStep(std::move(step));
    return absl::OkStatus();
  };
  if (OutdatesReplacements(rows->relation_edits())) {
    return write([](Commit& to) { return DropAllReplacements(&to); });
  }
  if (!MayEraseContents(rows->row_changes()) || !KeepsItsLake(*rows)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(FinishedReplacements found, ReplacementFinder(rows).Run());
  if (found.empty()) return absl::OkStatus();
  return write([found = std::move(found)](Commit& to) mutable {
    for (auto& [replacement, erased] : found) PutReplacement(&to, replacement, std::move(erased));
    return absl::OkStatus();
  });
}

}  // namespace varve
