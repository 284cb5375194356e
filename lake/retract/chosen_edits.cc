#include "lake/retract/chosen_edits.h"

#include <algorithm>
#include <iterator>
#include <map>

namespace varve {
namespace {

// What a commit says of its tables.
class TablesOfCommit {
 public:
  explicit TablesOfCommit(std::span<const RowEdit> commit) {
    for (const RowEdit& edit : commit) {
      const int64_t table = edit.Object().value_or(-1);
      switch (edit.relation->id) {
        case kTable: lives_[table] += LivesGained(edit); break;
        case kColumnMapping: of_mapping_[edit.Id("mapping_id")] = table; break;
        case kDataFile: of_file_[edit.Id("data_file_id")] = table; break;
        case kDeleteFile: of_file_[edit.Id("delete_file_id")] = table; break;
        default: break;
      }
    }
  }

  // Also of rows that do not name it.
  std::optional<int64_t> Of(const RowEdit& edit) {
    switch (edit.relation->id) {
      case kNameMapping: return of_mapping_[edit.Id("mapping_id")];
      case kFilesScheduledForDeletion: return of_file_[edit.Id("data_file_id")];
      default: return edit.Object();
    }
  }
  bool IsOfCreated(const RowEdit& edit) { return lives_[Of(edit)] > 0; }
  bool IsOfDropped(const RowEdit& edit) { return lives_[Of(edit)] < 0; }

 private:
  using Id = std::optional<int64_t>;
  std::map<Id, int> lives_;
  std::map<Id, Id> of_mapping_;
  std::map<Id, Id> of_file_;
};

}  // namespace

std::set<int64_t> ObjectsDefinedBy(std::span<const RowEdit> edits) {
  std::set<int64_t> objects;
  for (const RowEdit& edit : edits) {
    if (RoleOf(*edit.relation) == RowRole::kDefinition && edit.Object().has_value()) {
      objects.insert(*edit.Object());
    }
  }
  return objects;
}

std::vector<RowEdit> EditsOfWhole(std::span<const RowEdit> commit) {
  TablesOfCommit tables(commit);
  const std::set<int64_t> defined = ObjectsDefinedBy(commit);
  std::vector<RowEdit> chosen;
  std::ranges::copy_if(commit, std::back_inserter(chosen), [&](const RowEdit& edit) {
    if (RoleOf(*edit.relation) == RowRole::kStatistics) return false;
    if (edit.relation->id == kColumnMapping || edit.relation->id == kNameMapping) {
      return edit.before.has_value() || tables.IsOfCreated(edit);
    }
    return RoleOf(*edit.relation) != RowRole::kShared ||
           defined.contains(edit.Object().value_or(-1));
  });
  return chosen;
}

std::vector<RowEdit> EditsOfRows(std::span<const RowEdit> commit, std::optional<int64_t> table_id) {
  TablesOfCommit tables(commit);
  std::vector<RowEdit> chosen;
  std::ranges::copy_if(commit, std::back_inserter(chosen), [&](const RowEdit& edit) {
    return RoleOf(*edit.relation) == RowRole::kContent && !tables.IsOfDropped(edit) &&
           (!table_id.has_value() || tables.Of(edit) == table_id);
  });
  return chosen;
}

}  // namespace varve
