#include "lake/retract/dependents.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/audit_actions.h"
#include "catalog/name_index.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/column_rules.h"
#include "lake/definitions.h"
#include "relations/inlined_names.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

// What two commits can have in common, as texts.
using Subjects = std::vector<std::string>;

std::string FileSubject(int64_t id) {
  return StrCat("file ", id);
}
std::string ObjectSubject(int64_t id) {
  return StrCat("object ", id);
}
std::string NullsSubject(int64_t table_id) {
  return StrCat("nulls of ", table_id);
}
std::string LifeSubject(int64_t id) {
  return StrCat("life of ", id);
}

const NamedRelation* FindNamed(RelationId relation) {
  const auto* const found =
      std::find_if(kNamedRelations.begin(), kNamedRelations.end(),
                   [&](const NamedRelation& named) { return named.relation == relation; });
  return found == kNamedRelations.end() ? nullptr : found;
}

// Those that count alike on both sides.
Subjects SubjectsOf(const RowEdit& edit) {
  const RelationSchema& relation = *edit.relation;
  if (const std::optional<InlinedName> inlined = ParseInlinedName(relation.name)) {
    return {inlined->has_deletes() ? FileSubject(IdOf(relation, edit.row(), "file_id").value_or(-1))
                                   : StrCat("row ", inlined->table_id, " ", edit.handle)};
  }
  Subjects subjects = {StrCat(relation.name, " ", edit.handle)};
  for (const std::string_view column : {"data_file_id", "delete_file_id"}) {
    if (const std::optional<int64_t> id = edit.Id(column)) {
      subjects.push_back(FileSubject(*id));
    }
  }
  if (relation.id == kDataFile || relation.id == kDeleteFile) {
    subjects.push_back(
        StrCat("path ", edit.Object().value_or(-1), " ", TextOf(relation, edit.row(), "path")));
  }
  if (const NamedRelation* const named = FindNamed(relation.id)) {
    subjects.push_back(StrCat("name ", static_cast<int>(named->space), " ",
                              edit.Id(named->schema_column).value_or(kTopLevel), " ",
                              AsciiStrToLower(TextOf(relation, edit.row(), named->name_column))));
  }
  return subjects;
}

// Where the version ends, before the edit or after it; else where it begins.
int64_t TurnOfLife(const RowEdit& edit) {
  const std::optional<int64_t> end_before =
      edit.before.has_value() ? IdOf(*edit.relation, *edit.before, "end_snapshot") : std::nullopt;
  return edit.Id("end_snapshot")
      .value_or(end_before.value_or(edit.Id("begin_snapshot").value_or(0)));
}

// The schema that a named object lies in.
std::optional<int64_t> SchemaAround(const RowEdit& edit) {
  const NamedRelation* const named = FindNamed(edit.relation->id);
  return named == nullptr ? std::nullopt : edit.Id(named->schema_column);
}

Subjects GuardedBy(const RowEdit& edit) {
  Subjects subjects = SubjectsOf(edit);
  const std::optional<int64_t> object = edit.Object();
  if (object.has_value() && RoleOf(*edit.relation) == RowRole::kDefinition) {
    subjects.push_back(ObjectSubject(*object));
  }
  if (object.has_value() &&
      (HoldsDeletes(*edit.relation) || (edit.before.has_value() && edit.after.has_value()))) {
    subjects.push_back(NullsSubject(*object));
  }
  for (const std::optional<int64_t> owner : {object, SchemaAround(edit)}) {
    if (owner.has_value() && edit.before.has_value()) {
      subjects.push_back(LifeSubject(*owner));
    }
  }
  return subjects;
}

Subjects TouchedBy(const RowEdit& edit) {
  Subjects subjects = SubjectsOf(edit);
  const std::optional<int64_t> object = edit.Object();
  for (const std::optional<int64_t> owner : {object, SchemaAround(edit)}) {
    if (owner.has_value()) {
      subjects.push_back(ObjectSubject(*owner));
    }
  }
  if (object.has_value() && edit.relation->id == kColumn) {
    const Datum& allows = edit.row()[*edit.relation->columns.Find("nulls_allowed")];
    if (!allows.is_null() && !allows.bool_value()) {
      subjects.push_back(NullsSubject(*object));
    }
  }
  return subjects;
}

bool ErasesWholePath(const RowEdit& edit) {
  const std::optional<size_t> column = edit.relation->columns.Find("path_is_relative");
  return column.has_value() && !edit.relation->dynamic && edit.has_row() &&
         !edit.after.has_value() && edit.row()[*column] == Datum::Bool(false);
}

absl::StatusOr<std::string> WholeVersion(const RowEdit& edit, const Row& version) {
  const RelationSchema& relation = *edit.relation;
  EncodedRow encoded;
  VARVE_RETURN_IF_ERROR(EncodeRow(relation, version.values(), &encoded));
  return StrCat(relation.name, " ", encoded.interval.begin, " ", encoded.interval.end, " ",
                edit.handle, encoded.payload);
}

bool HoldsRows(const RelationSchema& relation) {
  const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
  return inlined.has_value() ? !inlined->has_deletes() : relation.id == kDataFile;
}

}  // namespace

absl::Status Dependents::ReadAuditLog(const CatalogState& state) {
  return ReadAudit(state, [this](const AuditEntry& entry) {
    if (entry.action == kMergeAction) merges_.insert(entry.csn);
    if (entry.action == kRetractAction) retractions_.insert(entry.csn);
    if (IsUndoAction(entry.action)) undos_.insert(entry.csn);
    return absl::OkStatus();
  });
}

bool Dependents::ReliesOnDeletes(const RowEdit& later) {
  if (!guarded_.contains(NullsSubject(later.Object().value_or(-1)))) return false;
  if (undos_.contains(later.csn)) return true;
  if (!merges_.contains(later.csn)) return false;
  if (later.relation->id == kColumn) return NarrowsType(later);
  return later.relation->id == kDataFile && !later.before.has_value() &&
         !later.Id("row_id_start").has_value();
}

// Among the versions that merges have ended or begun so far.
bool Dependents::NarrowsType(const RowEdit& column) {
  std::map<int64_t, std::string>& types =
      merged_types_[StrCat(column.Object().value_or(-1), " ", column.Id("column_id").value_or(-1))];
  types[column.Id("begin_snapshot").value_or(0)] =
      TextOf(*column.relation, column.row(), "column_type");
  return std::ranges::adjacent_find(types, [](const auto& earlier, const auto& later) {
           return earlier.second != later.second &&
                  !CheckPromotion("", earlier.second, later.second).ok();
         }) != types.end();
}

bool Dependents::RelocatesErasedPath(const RowEdit& later) const {
  if (later.relation->id != kMetadata ||
      TextOf(*later.relation, later.row(), "key") != "data_path") {
    return false;
  }
  const auto contains_one = [&](const std::optional<Row>& setting) {
    if (!setting.has_value()) return false;
    const std::string data_path(TextOf(*later.relation, *setting, "value"));
    PathAliases aliases(data_path);
    return std::ranges::any_of(erased_paths_, [&](const std::string& path) {
      return aliases.AsListed(path).starts_with(data_path);
    });
  };
  return contains_one(later.before) || contains_one(later.after);
}

void Dependents::Guard(std::span<const RowEdit> retracted) {
  // Erased rows come back too, unless the commit has only moved them to other files.
  absl::flat_hash_set<int64_t> with_erased_rows;
  absl::flat_hash_set<int64_t> with_new_files;
  for (const RowEdit& edit : retracted) {
    const Subjects subjects = GuardedBy(edit);
    guarded_.insert(subjects.begin(), subjects.end());
    if (ErasesWholePath(edit))
      erased_paths_.emplace_back(TextOf(*edit.relation, edit.row(), "path"));
    if (!edit.has_row() ||
        (edit.relation->id != kDataFile && !ParseInlinedName(edit.relation->name).has_value())) {
      continue;
    }
    if (!edit.after.has_value()) with_erased_rows.insert(edit.Object().value_or(-1));
    if (!edit.before.has_value()) with_new_files.insert(edit.Object().value_or(-1));
  }
  for (const int64_t table : with_erased_rows) {
    if (!with_new_files.contains(table)) guarded_.insert(NullsSubject(table));
  }
}

absl::Status Dependents::Add(const RowEdit& later) {
  if (!later.has_row() || RoleOf(*later.relation) == RowRole::kStatistics) {
    return absl::OkStatus();
  }
  if (FindNamed(later.relation->id) != nullptr) {  // a rename ends a version and begins one
    if (const std::string life = LifeSubject(later.Object().value_or(-1));
        guarded_.contains(life)) {
      Book(StrCat(life, " at ", TurnOfLife(later)), later, LivesGained(later));
    }
  }
  if (later.csn != open_.csn) open_ = {.csn = later.csn};
  const int64_t table = later.Object().value_or(-1);
  const bool is_new_file = later.relation->id == kDataFile && !later.before.has_value();
  // Its row is guarded from now on, so that a retraction of this edit cancels it.
  if (ReliesOnDeletes(later) || (is_new_file && open_.tables_with_moved_rows.contains(table))) {
    guarded_.insert(SubjectsOf(later).front());
  }
  const Subjects subjects = TouchedBy(later);
  if (!RelocatesErasedPath(later) &&
      std::none_of(subjects.begin(), subjects.end(),
                   [&](const std::string& subject) { return guarded_.contains(subject); })) {
    if (is_new_file && !changed_.empty()) open_.other_new_files[table].push_back(later);
    return absl::OkStatus();
  }
  if (later.before.has_value()) {
    VARVE_ASSIGN_OR_RETURN(std::string version, WholeVersion(later, *later.before));
    if (!later.after.has_value() && HoldsRows(*later.relation) && changed_.contains(version) &&
        !retractions_.contains(later.csn)) {
      // What has ended the file outlasts its expiry.
      if (later.Id("end_snapshot").has_value()) return absl::OkStatus();
      VARVE_RETURN_IF_ERROR(FollowMovedRows(table));
    }
    Book(std::move(version), later, -1);
  }
  if (later.after.has_value()) {
    VARVE_ASSIGN_OR_RETURN(std::string version, WholeVersion(later, *later.after));
    Book(std::move(version), later, 1);
  }
  return absl::OkStatus();
}

absl::Status Dependents::FollowMovedRows(int64_t table) {
  open_.tables_with_moved_rows.insert(table);
  for (const RowEdit& file : std::exchange(open_.other_new_files[table], {})) {
    VARVE_RETURN_IF_ERROR(Add(file));
  }
  return absl::OkStatus();
}

void Dependents::Book(std::string what, const RowEdit& edit, int change) {
  const RelationSchema& relation = *edit.relation;
  const auto [entry, is_new] = changed_.try_emplace(std::move(what));
  if (is_new) {
    entry->second.first = {.csn = edit.csn,
                           .row = StrCat(relation.name, " ", HandleToText(relation, edit.handle))};
  }
  entry->second.count += change;
  if (entry->second.count == 0) {
    changed_.erase(entry);
  }
}

std::set<Csn> Dependents::Commits() const {
  std::set<Csn> commits;
  for (const auto& [version, balance] : changed_) commits.insert(balance.first.csn);
  return commits;
}

std::optional<Dependents::Dependent> Dependents::Newest() const {
  std::optional<Dependent> newest;
  for (const auto& [version, balance] : changed_) {
    const Dependent& one = balance.first;
    if (!newest.has_value() || one.csn > newest->csn ||
        (one.csn == newest->csn && one.row < newest->row)) {
      newest = one;
    }
  }
  return newest;
}

}  // namespace varve
