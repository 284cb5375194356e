// Schemas, tables, views and macros: where they lie, how they are named.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/verify/checks.h"
#include "lake/verify/name_clashes.h"
#include "lake/verify/object_lifetimes.h"
#include "lake/verify/predicates.h"
#include "relations/relative_path.h"

namespace varve {
namespace {

// An id lives once: its versions follow each other without a gap. A gap in which a snapshot exists
// means that the id was given to another object, or that the object was dropped and restored: then
// what no operation changes of it (`mark`) is what it was. (Expiry may delete versions in the
// middle, but only those no snapshot shows.)
class ReuseCheck {
 public:
  void Visit(VerifyRun* run, const RowReader& row, int64_t id,
             std::optional<std::string_view> mark) {
    if (id != id_) {
      marks_.clear();
    }
    std::string text(mark.value_or(""));
    const bool is_known = std::find(marks_.begin(), marks_.end(), text) != marks_.end();
    if (id == id_ && row.begin() > end_ && !is_known) {
      if (const auto snapshot = run->axis().FirstIn({end_, row.begin()}); snapshot.has_value()) {
        run->Report(Rule::kIdReused, row.relation().name, row.Key(),
                    StrCat("a version begins at ", row.begin(), ", the one before ended at ", end_,
                           "; ids must not be reused"));
      }
    }
    end_ = id == id_ ? std::max(end_, row.end()) : row.end();
    id_ = id;
    if (!is_known) {
      marks_.push_back(std::move(text));
    }
  }

 private:
  std::optional<int64_t> id_;
  SnapshotId end_ = 0;
  std::vector<std::string> marks_;  // of the versions of this id so far
};

void CheckDirectoryPath(VerifyRun* run, const RowReader& row, std::optional<std::string_view> path,
                        bool is_relative) {
  if (is_relative && IsUrl(path.value_or(""))) {
    run->Report(
        Rule::kPathNotADirectory, row.relation().name, row.Key(),
        StrCat("the URL '", *path, "' is marked as relative, so DuckDB does not find its files"));
  }
  if (path.has_value() && !IsDirectoryPath(*path)) {
    run->Report(Rule::kPathNotADirectory, row.relation().name, row.Key(),
                StrCat("path '", *path, "' does not end in '/'"));
  }
}

// macro_id to "scalar" or "table": the two kinds of macros have names of their own.
absl::StatusOr<absl::flat_hash_map<int64_t, std::string>> ReadMacroTypes(const VerifyRun& run) {
  absl::flat_hash_map<int64_t, std::string> types;
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(run, kMacroImpl, {"macro_id", "type"}));
  while (rows.valid()) {
    if (rows.IntOrNull(0).has_value()) {
      types.emplace(*rows.IntOrNull(0), std::string(rows.TextOrNull(1).value_or("")));
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return types;
}

// What schemas lie in, when.
class ParentsOfSchemas {
 public:
  void Add(int64_t id, std::optional<int64_t> parent, Lifetime lifetime) {
    versions_[id].push_back({.parent = parent, .lifetime = lifetime});
  }
  // Whether the schema lies in itself at a snapshot, by way of others.
  bool LeadToItself(int64_t id, SnapshotId at) const {
    absl::flat_hash_set<int64_t> walked;
    for (std::optional<int64_t> parent = Of(id, at); parent.has_value(); parent = Of(*parent, at)) {
      if (*parent == id) {
        return true;
      }
      if (!walked.insert(*parent).second) {
        return false;  // it leads to others that do
      }
    }
    return false;
  }

 private:
  struct Version {
    std::optional<int64_t> parent;
    Lifetime lifetime;
  };
  std::optional<int64_t> Of(int64_t id, SnapshotId at) const {
    const auto found = versions_.find(id);
    if (found != versions_.end()) {
      for (const Version& version : found->second) {
        if (IsVisible(version.lifetime.begin, version.lifetime.end, at)) {
          return version.parent;
        }
      }
    }
    return std::nullopt;
  }

  absl::flat_hash_map<int64_t, std::vector<Version>> versions_;
};

absl::Status CheckSchemas(VerifyRun* run, ObjectLifetimes* schemas) {
  const auto open = [&] {
    return OpenBuiltin(
        *run, kSchema,
        {"schema_id", "schema_name", "path", "parent_schema_id", "path_is_relative"});
  };
  VARVE_ASSIGN_OR_RETURN(RowReader rows, open());
  NameClashes names;
  ParentsOfSchemas parents;
  while (rows.valid()) {
    const int64_t id = *rows.IntOrNull(0);
    const std::optional<int64_t> parent = rows.IntOrNull(3);
    schemas->Add(id, LifetimeOf(rows));
    parents.Add(id, parent, LifetimeOf(rows));
    CheckDirectoryPath(run, rows, rows.TextOrNull(2), rows.Bool(4, true));
    names.Add(parent.has_value() ? StrCat(*parent) : "", rows.TextOrNull(1), id, rows);
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  schemas->Normalize();
  names.Report(run, Rule::kNameRepeated);
  VARVE_ASSIGN_OR_RETURN(rows, open());
  while (rows.valid()) {
    CheckInsideParent(run, rows, "schema", rows.IntOrNull(3), *schemas);
    // Of those that lie in each other one is the last to begin: they all do when it is there first.
    const std::optional<SnapshotId> at = run->axis().FirstIn(LifetimeOf(rows));
    if (at.has_value() && parents.LeadToItself(*rows.IntOrNull(0), *at)) {
      run->Report(Rule::kSchemaInItself, rows.relation().name, rows.Key(),
                  StrCat("at snapshot ", *at, " it lies in schema ", *rows.IntOrNull(3),
                         ", which lies in it; clients refuse the lake"));
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckObjects(VerifyRun* run) {
  ObjectLifetimes schemas;
  VARVE_RETURN_IF_ERROR(CheckSchemas(run, &schemas));

  // Tables and views share the names of a schema.
  NameClashes names;
  VARVE_ASSIGN_OR_RETURN(RowReader tables, OpenBuiltin(*run, kTable,
                                                       {"table_id", "schema_id", "table_name",
                                                        "path", "table_uuid", "path_is_relative"}));
  ReuseCheck table_ids;
  while (tables.valid()) {
    const Datum uuid = tables.value(4);
    table_ids.Visit(run, tables, *tables.IntOrNull(0),
                    uuid.is_null() ? std::string(tables.TextOrNull(3).value_or(""))
                                   : ToText(TypeKind::kUuid, uuid));
    CheckInsideParent(run, tables, "schema", tables.IntOrNull(1), schemas);
    CheckDirectoryPath(run, tables, tables.TextOrNull(3), tables.Bool(5, true));
    names.Add(StrCat(tables.IntOrNull(1).value_or(-1)), tables.TextOrNull(2), *tables.IntOrNull(0),
              tables);
    VARVE_RETURN_IF_ERROR(tables.Next());
  }
  VARVE_ASSIGN_OR_RETURN(RowReader views,
                         OpenBuiltin(*run, kView, {"view_id", "schema_id", "view_name", "sql"}));
  ReuseCheck view_ids;
  while (views.valid()) {
    view_ids.Visit(run, views, *views.IntOrNull(0), views.TextOrNull(3));
    CheckInsideParent(run, views, "schema", views.IntOrNull(1), schemas);
    names.Add(StrCat(views.IntOrNull(1).value_or(-1)), views.TextOrNull(2), *views.IntOrNull(0),
              views);
    VARVE_RETURN_IF_ERROR(views.Next());
  }
  names.Report(run, Rule::kNameRepeated);

  VARVE_ASSIGN_OR_RETURN(const auto macro_types, ReadMacroTypes(*run));
  VARVE_ASSIGN_OR_RETURN(RowReader macros,
                         OpenBuiltin(*run, kMacro, {"macro_id", "schema_id", "macro_name"}));
  NameClashes macro_names;
  ReuseCheck macro_ids;
  while (macros.valid()) {
    const int64_t id = *macros.IntOrNull(0);
    macro_ids.Visit(run, macros, id, macros.TextOrNull(2));
    CheckInsideParent(run, macros, "schema", macros.IntOrNull(1), schemas);
    const auto type = macro_types.find(id);
    macro_names.Add(StrCat(macros.IntOrNull(1).value_or(-1), " ",
                           type == macro_types.end() ? "" : type->second),
                    macros.TextOrNull(2), id, macros);
    VARVE_RETURN_IF_ERROR(macros.Next());
  }
  macro_names.Report(run, Rule::kNameRepeated);
  return absl::OkStatus();
}

}  // namespace varve
