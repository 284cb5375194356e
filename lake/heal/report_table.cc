#include "lake/heal/report_table.h"

#include "base/strings.h"

namespace varve {

ReportTable TableOf(const HealingReport& report) {
  ReportTable table;
  table.columns = {"what", "rule", "relation", "key", "before", "after", "why"};
  const bool is_done = report.csn != 0;
  for (const HealingAct& act : report.acts) {
    table.rows.push_back({is_done ? "healed" : "to heal", std::string(InfoOf(act.rule).name),
                          act.relation, act.key, act.before, act.after, act.why});
  }
  for (const HealingQuestion& question : report.questions) {
    for (const HealingQuestion::Choice& choice : question.choices) {
      table.rows.push_back({"to decide", std::string(InfoOf(question.rule).name), "",
                            StrCat(question.name, "=", choice.name), question.what, choice.effect,
                            "the catalog cannot determine this"});
    }
  }
  uint64_t left = 0;
  for (const auto& [rule, errors] : report.left) {
    left += errors;
    const Cure cure = FindRule(rule)->cure;
    table.rows.push_back({"left", rule, "", "", StrCat(errors, errors == 1 ? " error" : " errors"),
                          "",
                          cure == Cure::kRepair ? StrCat("`", CureName(cure), "` repairs it")
                                                : "see docs/verify-rules.md"});
  }
  const auto counted = [](size_t count, std::string_view what) {
    return StrCat(count, " ", what, count == 1 ? "" : "s");
  };
  table.conclusion = StrCat(is_done ? "healed " : "to heal: ", counted(report.acts.size(), "fault"),
                            ", to decide: ", report.questions.size(), ", left: ", left);
  if (table.rows.empty()) {
    table.conclusion = "there is nothing to heal";
  }
  return table;
}

ReportTable TableOf(const UndoReport& report) {
  ReportTable table;
  table.columns = {"relation", "added", "ended"};
  for (const RowsChanged& changed : report.changes) {
    table.rows.push_back({changed.relation, StrCat(changed.added), StrCat(changed.ended)});
  }
  if (report.changes.empty()) {
    table.conclusion =
        StrCat(report.object, " already matches snapshot ", report.to, "; nothing to restore");
  } else if (report.snapshot.has_value()) {
    table.conclusion = StrCat("restored ", report.object, " to snapshot ", report.to,
                              ", as snapshot ", *report.snapshot);
  } else {
    table.conclusion = StrCat("would restore ", report.object, " to snapshot ", report.to);
  }
  if (!report.drops.empty())
    StrAppend(&table.conclusion, "; this drops ", StrJoin(report.drops, ", "));
  return table;
}

ReportTable TableOf(const RetractionReport& report) {
  ReportTable table;
  table.columns = {"relation", "removed", "restored"};
  for (const auto& [relation, versions] : report.changes) {
    table.rows.push_back({relation, StrCat(versions.removed), StrCat(versions.restored)});
  }
  table.conclusion =
      report.snapshot.has_value()
          ? StrCat("retracted snapshot ", report.retracted, ", as snapshot ", *report.snapshot)
          : StrCat("would retract snapshot ", report.retracted);
  return table;
}

ReportTable TableOf(const Relocation& relocation) {
  ReportTable table;
  table.columns = {"data_path_before", "data_path", "whole_paths"};
  if (!relocation.to.empty()) {
    table.rows.push_back({relocation.from, relocation.to, StrCat(relocation.paths)});
  }
  table.conclusion = relocation.from == relocation.to
                         ? StrCat("the files lie at ", relocation.to, " already")
                         : StrCat("from ", relocation.from, " to ", relocation.to);
  return table;
}

}  // namespace varve
