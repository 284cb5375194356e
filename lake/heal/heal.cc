#include "lake/heal/heal.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/commit_view.h"
#include "catalog/lake_version.h"
#include "catalog/write_notes.h"
#include "lake/access/object_rights.h"
#include "lake/commit_pipeline.h"
#include "lake/heal/healing.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr auto kSteps = std::to_array<absl::Status (*)(Healing*)>({
    HoldUndecidedObjects,  RespellStructs,    SettleDeletes,
    SettleRepeatedPaths,   SettleErasedFiles, UndoRenamesOfDroppedTables,
    SettleInlinedLayouts,  SettleColumns,     SettleVersions,
    FindSchemasAgain,      KeepWithinParents, RemoveOrphans,
    SettleInlinedTables,   TellNamesApart,    CompleteSnapshots,
    CorrectSchemaVersions, CompleteSettings,  CorrectCounts,
    ForgetWrongBounds,     TellFileIdsApart,  RaiseNextIds,
});

absl::Status RunSteps(Healing* healing) {
  for (const auto& step : kSteps) {
    VARVE_RETURN_IF_ERROR(step(healing));
  }
  if (!healing->wrong_answer().empty()) {
    return absl::InvalidArgumentError(healing->wrong_answer());
  }
  if (const std::vector<std::string> unused = healing->UnusedAnswers(); !unused.empty()) {
    return absl::InvalidArgumentError(
        StrCat("there is no question ", StrJoin(unused, ", "), "; a dry run lists the questions"));
  }
  return absl::OkStatus();
}

// An entry for each act; of very many the rest is counted in one.
std::vector<AuditEntry> AuditOf(const HealingReport& report) {
  constexpr size_t kMostEntries = 1'000;
  const AuditEntry common{.time = absl::Now(), .actor = ThisActor(), .action = "heal"};
  std::vector<AuditEntry> entries;
  AuditEntry rest = common;
  for (const HealingAct& act : report.acts) {
    const bool is_counted = entries.size() == kMostEntries;
    AuditEntry& entry = is_counted ? rest : entries.emplace_back(common);
    if (act.after.empty()) {
      ++entry.rows[act.relation];
    }
    if (!is_counted) {
      entry.object = StrCat(act.relation, act.key.empty() ? "" : " ", act.key);
      entry.detail = StrCat(InfoOf(act.rule).name, ": ", TextOf(act));
    }
  }
  if (report.acts.size() > kMostEntries) {
    rest.detail = StrCat(report.acts.size() - kMostEntries, " more acts");
    entries.push_back(std::move(rest));
  }
  return entries;
}

std::map<std::string, uint64_t> UnaskedErrors(const Faults& faults, const HealingReport& report) {
  std::map<std::string, uint64_t> errors = faults.errors();
  for (const HealingQuestion& question : report.questions) {
    errors.erase(std::string(InfoOf(question.rule).name));
  }
  return errors;
}

// Up to the first comma outside parentheses: a type such as decimal(10,2) is one answer.
std::string_view FirstChoice(std::string_view text) {
  size_t end = text.find(',');
  const size_t close = text.find(')', std::min(text.find('('), text.size()));
  if (text.find('(') < end && close != std::string_view::npos) {
    end = text.find(',', close);
  }
  return text.substr(0, end);
}

// A repair makes no snapshot, so nothing else tells the merge of a branch about it.
absl::Status NoteRepairsForBranches(RowTransaction* rows) {
  std::set<int64_t> objects;
  const CommitView changes(rows);
  for (const RelationRef& relation : changes.ChangedRelations()) {
    if (const auto inlined = ParseInlinedName(relation->name)) objects.insert(inlined->table_id);
    if (relation->dynamic || relation->id == kNameMapping) continue;
    // A merge combines statistics, whoever has changed them.
    if (relation->id == kTableStats || relation->id == kTableColumnStats) continue;
    const std::optional<size_t> owner = OwnerColumnOf(*relation);
    if (!owner.has_value()) continue;
    VARVE_RETURN_IF_ERROR(
        changes.ForEachChange(relation->id, [&](const VisitedRow* before, const VisitedRow* after) {
          objects.insert((before != nullptr ? before : after)->Int(*owner));
          return absl::OkStatus();
        }));
  }
  rows->AddCommitStep([objects = std::move(objects)](Commit& commit) {
    for (const int64_t object : objects) NoteAct(&commit, object, Act::kRepair);
    return absl::OkStatus();
  });
  return absl::OkStatus();
}

}  // namespace

std::string TextOf(const HealingAct& act) {
  std::string text;
  if (act.before.empty()) {
    text = StrCat("added ", act.after);
  } else if (act.after.empty()) {
    text = StrCat("removed ", act.before);
  } else {
    text = StrCat(act.before, " -> ", act.after);
  }
  return StrCat(text, ": ", act.why);
}

absl::StatusOr<std::map<std::string, std::string, std::less<>>> ParseChoices(
    std::string_view text) {
  std::map<std::string, std::string, std::less<>> choices;
  while (!text.empty()) {
    const std::string_view choice = FirstChoice(text);
    text.remove_prefix(std::min(choice.size() + 1, text.size()));
    const size_t equals = choice.find('=');
    if (equals == std::string_view::npos) {
      return absl::InvalidArgumentError(
          StrCat("'", choice, "' is malformed: expected QUESTION=ANSWER, as in table:4=newer"));
    }
    choices.emplace(choice.substr(0, equals), choice.substr(equals + 1));
  }
  return choices;
}

absl::StatusOr<HealingReport> Heal(Catalog* catalog, const HealingOptions& options) {
  VARVE_RETURN_IF_ERROR(CheckVersionIsKnown(catalog->Current()));
  HealingReport report;
  RowTransaction rows(catalog);
  rows.CloseGaps();
  VARVE_ASSIGN_OR_RETURN(const Faults faults,
                         Faults::Find(rows.base(), {.on_progress = options.on_progress}));
  report.left = faults.incurable();
  Healing healing(&rows, faults, options, &report);
  VARVE_RETURN_IF_ERROR(RunSteps(&healing));
  const auto repair = [&](const StatisticsCorrection& correction) {
    return RepairStatistics(rows, correction, &healing);
  };
  VARVE_RETURN_IF_ERROR(RunCommitPipeline(*catalog,
                                          {.origin = CommitOrigin::kHeal,
                                           .is_dry_run = options.dry_run,
                                           .repair_statistics = repair,
                                           .audit = [&] { return AuditOf(report); }},
                                          &rows));
  if (report.acts.empty()) {
    report.left = UnaskedErrors(faults, report);
  }
  if (options.dry_run || report.acts.empty()) {
    return report;
  }
  if (options.stop && options.stop()) {
    return absl::CancelledError("healing was canceled; nothing was changed");
  }
  VARVE_RETURN_IF_ERROR(NoteRepairsForBranches(&rows));
  VARVE_ASSIGN_OR_RETURN(const RowTransaction::Result result, rows.Commit());
  report.csn = result.csn;
  VARVE_ASSIGN_OR_RETURN(const Faults left,
                         Faults::Find(catalog->Current(), {.on_progress = options.on_progress}));
  report.left = UnaskedErrors(left, report);
  return report;
}

}  // namespace varve
