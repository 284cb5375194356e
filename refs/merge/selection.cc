#include "refs/merge/selection.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "base/name_path.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/name_index.h"
#include "refs/merge/left_out.h"
#include "refs/merge/object_definition.h"

namespace varve {
namespace {

class NameList {
 public:
  explicit NameList(std::string_view list) {
    if (list.empty()) return;
    bool is_quoted = false;
    std::string name;
    for (const char c : StrCat(list, ",")) {
      is_quoted ^= c == '"';
      if (c == ',' && !is_quoted) {
        names_.emplace_back(Trimmed(name));
        name.clear();
      } else {
        name += c;
      }
    }
    if (is_quoted) names_.push_back(name);  // it will match nothing
  }

  bool empty() const { return names_.empty(); }

  absl::Status Resolve(const std::vector<NamePath>& objects, const std::vector<NamePath>& schemas) {
    constexpr std::string_view kWholeSchema = ".*";
    for (const std::string& name : names_) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<NamePath> object,
                             ChoosePath("object", name, objects));
      const std::string stem =
          name.ends_with(kWholeSchema) ? name.substr(0, name.size() - kWholeSchema.size()) : name;
      VARVE_ASSIGN_OR_RETURN(const std::optional<NamePath> schema,
                             ChoosePath("schema", stem, schemas));
      if (object.has_value() && schema.has_value() && !MeanTheSame(*object, *schema, objects)) {
        return absl::InvalidArgumentError(
            StrCat("'", name, "' may mean an object or a schema; write ", PathText(*object), " or ",
                   PathText(*schema), kWholeSchema));
      }
      if (object.has_value()) {
        objects_[name] = *object;
      } else if (schema.has_value()) {
        schemas_[name] = *schema;
      }
    }
    return absl::OkStatus();
  }

  // Whether a name means the path, or a schema around it.
  bool Covers(const NamePath& path) {
    bool is_covered = false;
    for (const std::string& name : names_) {
      if ((objects_.contains(name) && SamePath(path, objects_.at(name))) ||
          (schemas_.contains(name) && StartsWithPath(path, schemas_.at(name)))) {
        matched_.insert(name);
        is_covered = true;
      }
    }
    return is_covered;
  }

  // For the list of --only.
  absl::Status CheckNotExcluded(const NameList& excluded) const {
    for (const std::string& name : names_) {
      const bool is_object = objects_.contains(name);
      if (!is_object && !schemas_.contains(name)) continue;
      const NamePath& path = (is_object ? objects_ : schemas_).at(name);
      const auto is_same = [&](const auto& entry) { return SamePath(entry.second, path); };
      const auto is_around = [&](const auto& entry) { return StartsWithPath(path, entry.second); };
      if ((is_object && std::ranges::any_of(excluded.objects_, is_same)) ||
          std::ranges::any_of(excluded.schemas_, is_around)) {
        return absl::InvalidArgumentError(
            StrCat("--only names '", name, "', which --exclude leaves out"));
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckAllMatched(const Ref& branch) const {
    for (const std::string& name : names_) {
      if (matched_.contains(name)) continue;
      return absl::NotFoundError(StrCat(branch.Label(), " has changed nothing that is called '",
                                        name, "'; see 'varve branch diff'"));
    }
    return absl::OkStatus();
  }

 private:
  static bool MeanTheSame(const NamePath& object, const NamePath& schema,
                          const std::vector<NamePath>& objects) {
    return std::ranges::all_of(objects, [&](const NamePath& one) {
      return SamePath(one, object) == StartsWithPath(one, schema);
    });
  }

  std::vector<std::string> names_;
  // What they mean.
  std::map<std::string, NamePath> objects_;
  std::map<std::string, NamePath> schemas_;
  std::set<std::string> matched_;
};

class Selector {
 public:
  Selector(const MergeSides* sides, const MergeSelection& selection)
      : sides_(*sides), only_(selection.only), exclude_(selection.exclude) {}

  absl::Status ResolveNames(const BranchChanges& changes, const ObjectChanges& objects) {
    std::set<int64_t> changed;
    std::vector<NamePath> named;
    std::vector<NamePath> schemas;
    for (const auto& [id, object] : objects) changed.insert(id);
    const ChangedRelation& options = changes.Of(kMetadata);
    for (const ChangedVersion& option : options.versions) {
      changed.insert(options.OwnerOf(option.row()).value_or(-1));
      named.push_back({std::string(options.Text(option.row(), "key"))});
    }
    for (const std::string& table : changes.foreign) named.push_back({table});
    for (const int64_t id : changed) {
      VARVE_ASSIGN_OR_RETURN(const auto schema, LastVersion(sides_.branch, kSchema, id));
      VARVE_ASSIGN_OR_RETURN(std::vector<NamePath> paths, PathsOf(id));
      for (NamePath& path : paths) {
        (schema.has_value() ? schemas : named).push_back(path);
        for (path.pop_back(); !path.empty(); path.pop_back()) schemas.push_back(path);
      }
    }
    VARVE_RETURN_IF_ERROR(only_.Resolve(named, schemas));
    VARVE_RETURN_IF_ERROR(exclude_.Resolve(named, schemas));
    return only_.CheckNotExcluded(exclude_);
  }

  absl::StatusOr<std::set<int64_t>> FindOthers(const ObjectChanges& objects) {
    std::set<int64_t> others;
    for (const auto& [id, object] : objects) {
      VARVE_ASSIGN_OR_RETURN(const std::vector<NamePath> paths, PathsOf(id));
      if (!IsChosen(paths)) others.insert(id);
    }
    // A chosen object needs its new schema, and one that stays as it is needs its old one.
    for (const auto& [id, object] : objects) {
      if (object.kind == "schema") continue;
      const bool is_chosen = !others.contains(id);
      VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> schemas,
                             SchemasAround(is_chosen ? sides_.branch : sides_.BaseOf(id), id));
      for (const int64_t schema : schemas) {
        if (!objects.contains(schema)) continue;
        const Acts& acts = objects.at(schema).branch;
        if (is_chosen && acts.contains(Act::kCreate)) others.erase(schema);
        if (!is_chosen && acts.contains(Act::kDrop)) others.insert(schema);
      }
    }
    return others;
  }

  // An object that was renamed and then rebuilt answers to its old name, but its successor does
  // not.
  absl::Status CheckRebuildsAreWhole(const ObjectChanges& objects,
                                     const std::set<int64_t>& others) const {
    VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(sides_.branch));
    for (const auto& [id, object] : objects) {
      if (others.contains(id) || !object.branch.contains(Act::kDrop)) continue;
      VARVE_ASSIGN_OR_RETURN(const std::vector<NamePath> paths, PathsOf(id));
      VARVE_ASSIGN_OR_RETURN(const ObjectDefinition base, ReadDefinition(sides_.BaseOf(id), id));
      if (!base.exists() || names->FindByPath(base.space, base.path).has_value()) continue;
      const std::optional<NamedObject> successor = names->FindByPath(base.space, paths.back());
      if (!successor.has_value() || !others.contains(successor->id)) continue;
      return absl::FailedPreconditionError(
          StrCat(sides_.ref->Label(), " has renamed ", PathText(base.path), " to ", object.name,
                 " and replaced it there, so only its drop would be merged; choose ", object.name,
                 " too"));
    }
    return absl::OkStatus();
  }

  // An option of an object follows that, unless its key is excluded.
  absl::StatusOr<bool> IsChosen(const ChangedRelation& options, const Row& row) {
    VARVE_ASSIGN_OR_RETURN(std::vector<NamePath> paths, PathsOf(options.OwnerOf(row).value_or(-1)));
    paths.push_back({std::string(options.Text(row, "key"))});
    return IsChosen(paths);
  }

  absl::Status CheckAllMatched() const {
    VARVE_RETURN_IF_ERROR(only_.CheckAllMatched(*sides_.ref));
    return exclude_.CheckAllMatched(*sides_.ref);
  }

  bool IsChosen(const std::vector<NamePath>& paths) {
    bool is_listed = only_.empty();
    bool is_excluded = false;
    for (const NamePath& path : paths) {
      is_listed |= only_.Covers(path);
      is_excluded |= exclude_.Covers(path);
    }
    return is_listed && !is_excluded;
  }

 private:
  absl::StatusOr<std::vector<NamePath>> PathsOf(int64_t object) const {
    std::vector<NamePath> paths;
    for (const ReadView& view : {sides_.BaseOf(object), sides_.branch}) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(view, object));
      if (!naming.has_value()) continue;
      VARVE_ASSIGN_OR_RETURN(paths.emplace_back(), NamesOfNaming(view, *naming));
    }
    return paths;
  }

  static absl::StatusOr<std::vector<int64_t>> SchemasAround(const ReadView& view, int64_t object) {
    std::vector<int64_t> schemas;
    for (;;) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(view, object));
      if (!naming.has_value() || naming->schema < 0 ||
          std::ranges::count(schemas, naming->schema) > 0) {
        return schemas;
      }
      object = schemas.emplace_back(naming->schema);
    }
  }

  const MergeSides& sides_;
  NameList only_;
  NameList exclude_;
};

}  // namespace

absl::StatusOr<Discarded> ApplySelection(const MergeSides& sides, const MergeSelection& selection,
                                         BranchChanges* changes, ObjectChanges* objects) {
  if (selection.empty()) return Discarded();
  Selector selector(&sides, selection);
  VARVE_RETURN_IF_ERROR(selector.ResolveNames(*changes, *objects));
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> others, selector.FindOthers(*objects));
  std::set<std::string> names;
  if (ChangedRelation* const options = changes->Find(kMetadata)) {
    std::vector<ChangedVersion> chosen;
    for (ChangedVersion& option : options->versions) {
      VARVE_ASSIGN_OR_RETURN(const bool is_chosen, selector.IsChosen(*options, option.row()));
      if (is_chosen) {
        chosen.push_back(std::move(option));
      } else {
        names.emplace(options->Text(option.row(), "key"));
      }
    }
    options->versions = std::move(chosen);
  }
  std::erase_if(changes->foreign, [&](const std::string& table) {
    if (selector.IsChosen({NamePath{table}})) return false;
    names.insert(table);
    return true;
  });
  VARVE_RETURN_IF_ERROR(selector.CheckAllMatched());
  VARVE_RETURN_IF_ERROR(selector.CheckRebuildsAreWhole(*objects, others));
  VARVE_RETURN_IF_ERROR(LeaveOut(others, changes));
  Discarded discarded;
  for (const int64_t id : others) {
    VARVE_ASSIGN_OR_RETURN(std::string key, KeyOfObject(sides.branch, id));
    if (!key.empty()) discarded.keys.insert(std::move(key));
    if (!objects->at(id).branch.empty()) names.insert(objects->at(id).name);
    objects->erase(id);
  }
  discarded.names = {names.begin(), names.end()};
  return discarded;
}

}  // namespace varve
