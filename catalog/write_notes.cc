#include "catalog/write_notes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "store/refs/ref_batches.h"

namespace varve {
namespace {

constexpr std::string_view kNotePrefix = "noted/";
constexpr std::string_view kAnyChangeKey = "noted/any";
constexpr auto kActNames =
    std::to_array<std::string_view>({"create", "restore", "insert", "delete", "alter", "rename",
                                     "flush", "compact", "repair", "set", "drop"});
static_assert(kActNames.size() == static_cast<size_t>(Act::kDrop) + 1);

// A branch can start from a tag at any time, and is then as old as the tag.
bool NeedsNotes(const RefSet& refs) {
  return !refs.empty();
}

Act ActOf(Operation operation) {
  switch (operation) {
    case Operation::kCreateSchema:
    case Operation::kCreateTable:
    case Operation::kCreateView:
    case Operation::kCreateScalarMacro:
    case Operation::kCreateTableMacro: return Act::kCreate;
    case Operation::kDropSchema:
    case Operation::kDropTable:
    case Operation::kDropView:
    case Operation::kDropScalarMacro:
    case Operation::kDropTableMacro: return Act::kDrop;
    case Operation::kRenameTable:
    case Operation::kRenameView: return Act::kRename;
    case Operation::kAlterTable:
    case Operation::kAlterView: return Act::kAlter;
    case Operation::kInsert:
    case Operation::kInlinedInsert: return Act::kInsert;
    case Operation::kDelete:
    case Operation::kInlinedDelete: return Act::kDelete;
    case Operation::kFlushInlined: return Act::kFlush;
    case Operation::kMergeAdjacent:
    case Operation::kRewriteDelete:
    case Operation::kCompactTable: return Act::kCompact;
  }
  return Act::kRepair;
}

absl::StatusOr<bool> IsNoteAfter(std::string_view note, Csn csn) {
  const std::optional<Csn> noted = ParseNumber<Csn>(note);
  if (noted.has_value()) return *noted > csn;
  return absl::DataLossError("a note that main keeps for branches is malformed");
}

}  // namespace

std::string_view NameOf(Act act) {
  return kActNames[static_cast<size_t>(act)];
}

std::map<int64_t, Acts> ActsOf(const Footprint& snapshot) {
  std::map<int64_t, Acts> acts;
  for (const Action& action : snapshot.actions()) {
    if (!IsCreation(action.operation)) acts[action.id].insert(ActOf(action.operation));
  }
  for (auto& [object, done] : acts) {
    // A flush lists the deletes that it moves into delete files.
    if (done.contains(Act::kFlush)) done.erase(Act::kDelete);
  }
  return acts;
}

void NoteAct(Commit* commit, int64_t object, Act act) {
  if (!NeedsNotes(commit->refs())) return;
  commit->PutDefault(StrCat(kNotePrefix, object, "/", NameOf(act)), StrCat(commit->csn()));
}

void NoteActs(Commit* commit, const Footprint& snapshot) {
  if (!NeedsNotes(commit->refs())) return;
  for (const auto& [object, acts] : ActsOf(snapshot)) {
    for (const Act act : acts) NoteAct(commit, object, act);
  }
}

void NoteAnyChange(Commit* commit) {
  if (NeedsNotes(commit->refs())) {
    commit->PutDefault(std::string(kAnyChangeKey), StrCat(commit->csn()));
  }
}

absl::StatusOr<Acts> ActsSince(const StoreSnapshot& main, int64_t object, Csn csn) {
  const std::string prefix = StrCat(kNotePrefix, object, "/");
  Acts acts;
  VARVE_RETURN_IF_ERROR(ForEachWithPrefix(
      main, Family::kDefault, prefix,
      [&](std::string_view key, std::string_view note) -> absl::StatusOr<bool> {
        VARVE_ASSIGN_OR_RETURN(const bool is_later, IsNoteAfter(note, csn));
        const auto* const name = std::ranges::find(kActNames, key.substr(prefix.size()));
        if (is_later) {
          acts.insert(name == kActNames.end() ? Act::kRepair
                                              : static_cast<Act>(name - kActNames.begin()));
        }
        return true;
      }));
  return acts;
}

absl::StatusOr<bool> HasChangedSince(const StoreSnapshot& main, Csn csn) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> note, main.GetDefault(kAnyChangeKey));
  return IsNoteAfter(note.value_or("0"), csn);
}

absl::Status RemoveUnneededNotes(Commit* commit) {
  if (NeedsNotes(commit->refs())) return absl::OkStatus();
  return ForEachWithPrefix(commit->base(), Family::kDefault, kNotePrefix,
                           [&](std::string_view key, std::string_view) {
                             commit->PutDefault(std::string(key), std::nullopt);
                             return true;
                           });
}

}  // namespace varve
