#include "refs/merge/merge_states.h"

#include <set>
#include <utility>

#include "base/status.h"
#include "catalog/write_notes.h"
#include "lake/step_switch.h"
#include "refs/merge/object_changes.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

absl::StatusOr<const NameIndex*> LoadNamesOnce(const ReadView& view,
                                               std::shared_ptr<const NameIndex>* names) {
  if (*names == nullptr) {
    VARVE_ASSIGN_OR_RETURN(*names, NameIndex::Load(view));
  }
  return names->get();
}

absl::StatusOr<std::set<int64_t>> ListObjects(const ReadView& view) {
  std::set<int64_t> objects;
  for (const ObjectColumns& of : ObjectRelations()) {
    VARVE_RETURN_IF_ERROR(ForEachRow(view, of.relation, {of.id}, {},
                                     [&](const RowReader& row) { objects.insert(row.Int(0)); }));
  }
  return objects;
}

}  // namespace

absl::StatusOr<ObjectStates*> MergeStates::Of(int64_t object, const Acts& acts) {
  if (const auto known = states_.find(object); known != states_.end()) return &known->second;
  const TableState base{sides_.BaseOf(object), object};
  const TableState main{sides_.main, sides_.IdOnMain(object).value_or(-1)};
  VARVE_ASSIGN_OR_RETURN(std::optional<Acts> noted, NotedActs(object));
  ObjectStates states{.rows_of_branch = RowDifference(base, {sides_.branch, object}, acts, merger_),
                      .rows_of_main = RowDifference(base, main, std::move(noted), merger_)};
  VARVE_ASSIGN_OR_RETURN(states.base, ReadDefinition(base.view, object));
  VARVE_ASSIGN_OR_RETURN(states.branch, ReadDefinition(sides_.branch, object));
  VARVE_ASSIGN_OR_RETURN(states.main, ReadDefinition(main.view, main.table));
  return &states_.emplace(object, std::move(states)).first->second;
}

// Earlier releases took no notes for a tag, from which a branch can start.
absl::StatusOr<std::optional<Acts>> MergeStates::NotedActs(int64_t object) const {
  const Ref& ref = *sides_.ref;
  if (ref.base != ref.fork || ref.keeps_base || sides_.published.contains(object) ||
      sides_.IdOnMain(object) != object || IsSwitchedOff("merge-notes")) {
    return std::nullopt;
  }
  return ActsSince(*sides_.lake, object, ref.base);
}

absl::StatusOr<bool> MergeStates::MayHaveChangedOnMain(int64_t object) const {
  if (!sides_.IdOnMain(object).has_value()) return sides_.published.contains(object);
  VARVE_ASSIGN_OR_RETURN(const std::optional<Acts> noted, NotedActs(object));
  if (noted != Acts()) return true;
  // changes_made lists a rename or an undrop as a creation, without the id.
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> then, LastNaming(sides_.fork, object));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now, LastNaming(sides_.main, object));
  return then.has_value() &&
         (!now.has_value() || now->begin != then->begin || now->is_live != then->is_live);
}

absl::StatusOr<const NameIndex*> MergeStates::NamesOfMain() {
  return LoadNamesOnce(sides_.main, &names_of_main_);
}

absl::StatusOr<const NameIndex*> MergeStates::NamesOfBranch() {
  return LoadNamesOnce(sides_.branch, &names_of_branch_);
}

// Counts the object in `shown` if the base has it.
absl::StatusOr<bool> MergeStates::HasMainChanged(int64_t object, const NameIndex& names,
                                                 size_t* shown) {
  VARVE_ASSIGN_OR_RETURN(const bool may_have_changed, MayHaveChangedOnMain(object));
  if (!may_have_changed) {
    ++*shown;
    return false;
  }
  const ReadView view = sides_.BaseOf(object);
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition base, ReadDefinition(view, object));
  if (!base.exists()) return false;
  ++*shown;
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition main, ReadNamesake(sides_.main, names, base));
  if (main != base || base.relation != kTable) return main != base;
  const int64_t table = names.FindByPath(NameSpace::kTableOrView, base.path)->id;
  if (table != sides_.IdOnMain(object)) return true;
  VARVE_ASSIGN_OR_RETURN(std::optional<Acts> noted, NotedActs(object));
  return RowDifference({view, object}, {sides_.main, table}, std::move(noted), merger_)
      .ChangesRows();
}

absl::StatusOr<bool> MergeStates::HasMainChanged() {
  if (!sides_.has_diverged()) return false;
  VARVE_ASSIGN_OR_RETURN(const NameIndex* const names, NamesOfMain());
  VARVE_ASSIGN_OR_RETURN(std::set<int64_t> objects, ListObjects(sides_.fork));
  for (const auto& [object, snapshot] : sides_.published) objects.insert(object);
  size_t shown = 0;
  for (const int64_t object : objects) {
    VARVE_ASSIGN_OR_RETURN(const bool has_changed, HasMainChanged(object, *names, &shown));
    if (has_changed) return true;
  }
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> of_main, ListObjects(sides_.main));
  return of_main.size() != shown;
}

}  // namespace varve
