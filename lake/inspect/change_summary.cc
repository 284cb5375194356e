#include "lake/inspect/change_summary.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/name_index.h"
#include "lake/inspect/diff.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// What came and went of something that is only counted.
struct Turnover {
  int64_t added = 0;
  int64_t added_rows = 0;
  int64_t removed = 0;
  int64_t removed_rows = 0;

  void Note(const RowDiff& diff, int64_t rows_before, int64_t rows_after) {
    if (diff.before.has_value()) {
      ++removed;
      removed_rows += rows_before;
    }
    if (diff.after.has_value()) {
      ++added;
      added_rows += rows_after;
    }
  }
};

// What is known of one schema, table, view or macro. Their ids come from one domain.
struct Object {
  std::optional<RowDiff> definition;  // its own row
  std::vector<std::string> parts;     // columns and the like, in words
  int64_t new_columns = 0;
  Turnover files;
  Turnover deletes;
  Turnover inlined_rows;
  Turnover inlined_deletes;
  bool has_other_layout = false;
  bool has_other_remarks = false;
};

std::string Counted(int64_t n, std::string_view what) {
  return StrCat(n, " ", what, n == 1 ? "" : "s");
}

std::string_view TextIn(const RelationSchema& relation, const Row& row, std::string_view column) {
  const std::optional<size_t> i = relation.columns.Find(column);
  return i.has_value() && !row[*i].is_null() ? row[*i].bytes() : std::string_view();
}
int64_t IntIn(const RelationSchema& relation, const Row& row, std::string_view column) {
  const std::optional<size_t> i = relation.columns.Find(column);
  return i.has_value() && !row[*i].is_null() ? row[*i].int64_value() : 0;
}
const Row& LastRow(const RowDiff& diff) {
  return diff.after.has_value() ? *diff.after : *diff.before;
}

// `column "price": type int32 is int64 now`
std::string ColumnChange(const RelationSchema& relation, const RowDiff& diff) {
  std::vector<std::string> changes;
  const std::string name = QuoteSqlName(TextIn(relation, *diff.before, "column_name"));
  for (const size_t i : diff.changed_columns) {
    const ColumnSchema& column = relation.columns.column(i);
    const auto shown = [&](const Row& row) {
      return row[i].is_null() ? std::string("none")
                              : Shown(ToText(column.type, row[i]), /*most=*/80).text;
    };
    if (column.name == "column_name") {
      changes.push_back(
          StrCat("renamed to ", QuoteSqlName(TextIn(relation, *diff.after, "column_name"))));
    } else if (column.name == "column_type") {
      changes.push_back(StrCat("type ", shown(*diff.before), " is ", shown(*diff.after), " now"));
    } else if (column.name == "nulls_allowed") {
      changes.emplace_back((*diff.after)[i].is_null() || (*diff.after)[i].bool_value()
                               ? "takes NULL now"
                               : "takes no NULL any more");
    } else if (column.name == "default_value") {
      changes.push_back(
          StrCat("default ", shown(*diff.before), " is ", shown(*diff.after), " now"));
    }
  }
  return changes.empty() ? "" : StrCat("column ", name, ": ", StrJoin(changes, ", "));
}

class Summary {
 public:
  Summary(const ReadView& from, const ReadView& to) : from_(from), to_(to) {}

  absl::Status Collect();
  absl::StatusOr<std::vector<ObjectChange>> Tell() const;

 private:
  absl::Status Note(const RelationSchema& relation, const RowDiff& diff);
  void NoteColumn(const RelationSchema& relation, const RowDiff& diff);
  std::vector<std::string> ChangesOf(const Object& object, const RelationSchema* relation) const;

  const ReadView& from_;
  const ReadView& to_;
  std::map<int64_t, Object> objects_;
};

absl::Status Summary::Collect() {
  std::vector<RelationRef> relations;
  for (const RelationRef& relation : to_.relations().relations()) {
    const bool is_summarized = relation->dynamic ? ParseInlinedName(relation->name).has_value()
                                                 : relation->versioning == Versioning::kInterval ||
                                                       relation->id == kMacroImpl;
    if (is_summarized) relations.push_back(relation);
  }
  return DiffRelations(
      from_, to_, relations, {},
      [&](const RelationRef& relation, const RowDiff& diff) { return Note(*relation, diff); });
}

absl::Status Summary::Note(const RelationSchema& relation, const RowDiff& diff) {
  const auto owner = [&]() -> Object& {
    return objects_[IntIn(relation, LastRow(diff), OwnershipOf(relation.id).column)];
  };
  const auto count = [&](std::string_view column, Turnover* turnover) {
    turnover->Note(diff, diff.before.has_value() ? IntIn(relation, *diff.before, column) : 0,
                   diff.after.has_value() ? IntIn(relation, *diff.after, column) : 0);
  };
  switch (relation.id) {
    case kSchema:
    case kTable:
    case kView:
    case kMacro: owner().definition = diff; break;
    case kMacroImpl: owner().parts.emplace_back("definition changed"); break;
    case kColumn: NoteColumn(relation, diff); break;
    case kDataFile: count("record_count", &owner().files); break;
    case kDeleteFile: count("delete_count", &owner().deletes); break;
    case kPartitionInfo:
    case kSortInfo: owner().has_other_layout = true; break;
    case kTag:
    case kViewColumnTag:
    case kColumnTag: owner().has_other_remarks = true; break;
    default:
      if (const std::optional<InlinedName> name = ParseInlinedName(relation.name)) {
        Object& table = objects_[name->table_id];
        count("", name->has_deletes() ? &table.inlined_deletes : &table.inlined_rows);
      }
  }
  return absl::OkStatus();
}

void Summary::NoteColumn(const RelationSchema& relation, const RowDiff& diff) {
  Object& table = objects_[IntIn(relation, LastRow(diff), "table_id")];
  if (diff.kind == DiffKind::kChanged) {
    if (std::string change = ColumnChange(relation, diff); !change.empty()) {
      table.parts.push_back(std::move(change));
    }
    return;
  }
  table.new_columns += diff.kind == DiffKind::kAdded ? 1 : 0;
  table.parts.push_back(StrCat("column ",
                               QuoteSqlName(TextIn(relation, LastRow(diff), "column_name")),
                               diff.kind == DiffKind::kAdded ? " added" : " dropped"));
}

std::vector<std::string> Summary::ChangesOf(const Object& object,
                                            const RelationSchema* relation) const {
  std::vector<std::string> changes;
  const DiffKind kind =
      object.definition.has_value() ? object.definition->kind : DiffKind::kChanged;
  if (kind == DiffKind::kRemoved) {
    return {"dropped"};
  }
  if (kind == DiffKind::kAdded) {
    changes.push_back(object.new_columns > 0
                          ? StrCat("created, with ", Counted(object.new_columns, "column"))
                          : "created");
  } else {
    if (object.definition.has_value()) {
      const NamedRelation& named = NamedRelationOf(relation->id);
      for (const size_t i : object.definition->changed_columns) {
        const std::string& column = relation->columns.column(i).name;
        if (column == named.name_column) {
          changes.push_back(
              StrCat("renamed, was ",
                     QuoteSqlName(TextIn(*relation, *object.definition->before, column))));
        } else if (column == named.schema_column) {
          changes.emplace_back("moved to another schema");
        } else if (column == "sql" || column == "column_aliases") {
          changes.emplace_back("definition changed");
        }
      }
    }
    changes.insert(changes.end(), object.parts.begin(), object.parts.end());
  }
  const auto tell = [&](int64_t n, std::string_view what, int64_t rows, std::string_view became) {
    if (n > 0) {
      changes.push_back(StrCat(Counted(n, what),
                               rows > 0 ? StrCat(" with ", Counted(rows, "row")) : std::string(),
                               " ", became));
    }
  };
  tell(object.files.added, "file", object.files.added_rows, "added");
  tell(object.files.removed, "file", object.files.removed_rows, "removed");
  tell(object.inlined_rows.added, "row", 0, "inserted into the catalog");
  tell(object.inlined_rows.removed, "row", 0, "gone from the catalog");
  // A delete file that another one replaces holds its deletes as well.
  tell(object.deletes.added_rows - object.deletes.removed_rows + object.inlined_deletes.added -
           object.inlined_deletes.removed,
       "row", 0, "deleted");
  if (object.has_other_layout && kind != DiffKind::kAdded) {
    changes.emplace_back("partitioning or order changed");
  }
  if (object.has_other_remarks && kind != DiffKind::kAdded) {
    changes.emplace_back("remarks changed");
  }
  // Several implementations of a macro say the same.
  changes.erase(std::unique(changes.begin(), changes.end()), changes.end());
  return changes;
}

absl::StatusOr<std::vector<ObjectChange>> Summary::Tell() const {
  std::vector<ObjectChange> told;
  if (objects_.empty()) {
    return told;
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(to_));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> old_names, NameIndex::Load(from_));
  for (const auto& [id, object] : objects_) {
    const Datum key = Datum::Int64(id);
    for (const NamedRelation& named : kNamedRelations) {
      const RelationRef relation = to_.relations().FindById(named.relation);
      const NameIndex* index = names.get();
      VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row, to_.Get(*relation, {&key, 1}));
      if (!row.has_value()) {
        index = old_names.get();
        VARVE_ASSIGN_OR_RETURN(row, from_.Get(*relation, {&key, 1}));
      }
      if (!row.has_value()) {
        continue;
      }
      std::vector<std::string> changes = ChangesOf(object, relation.get());
      if (!changes.empty()) {
        const std::optional<size_t> schema = relation->columns.Find(named.schema_column);
        const NamePath lies_in = schema.has_value() && !row->values[*schema].is_null()
                                     ? index->PathOf(row->values[*schema].int64_value())
                                     : NamePath();
        told.push_back(
            {.kind = std::string(std::string_view(relation->name).substr(sizeof("ducklake_") - 1)),
             .name = PathText(Within(lies_in, TextIn(*relation, row->values, named.name_column))),
             .changes = std::move(changes)});
      }
      break;
    }
  }
  std::sort(told.begin(), told.end(), [](const ObjectChange& a, const ObjectChange& b) {
    return std::tie(a.kind, a.name) < std::tie(b.kind, b.name);
  });
  return told;
}

}  // namespace

absl::StatusOr<std::vector<ObjectChange>> SummarizeChanges(const ReadView& from,
                                                           const ReadView& to) {
  Summary summary(from, to);
  VARVE_RETURN_IF_ERROR(summary.Collect());
  return summary.Tell();
}

}  // namespace varve
