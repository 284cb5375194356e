// Versions of one key that a snapshot shows together, and keys that stand twice. Clients write them
// when they change an object twice in one transaction: the version before is not ended, or the one
// between stays.
#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/column_rules.h"
#include "lake/heal/healing.h"
#include "lake/verify/commit_history.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"

namespace varve {
namespace {

struct Version {
  FaultyRow row;
  SnapshotId end = kNoEnd;
  std::string identity;   // of the object, where it has one beside its id
  int64_t weight = 0;     // of two that begin together the heavier one stays
  int64_t file_id = 0;    // of a delete file
  int64_t owner = 0;      // the object that is left alone meanwhile
  std::string type = {};  // of a column
};

std::string_view EndColumn(const RelationSchema& relation) {
  return relation.columns.column(*relation.end_column).name;
}

// Ends each of `versions`, which overlap one way or another, where the next one begins. The last
// one keeps its end, and if that was before another one's, it is visible as long: so the object is
// seen where it was before, and once. But one that was never ended is what is wrong, and says
// nothing of that.
absl::Status SettleCluster(Healing* healing, Rule rule, std::vector<Version> versions) {
  const RelationSchema& relation = *versions.front().row.relation;
  if (relation.id == kSchema || relation.id == kTable || relation.id == kView) {
    DecodedHandle decoded;  // what lives on with the version that was too long had no finding
    VARVE_RETURN_IF_ERROR(DecodeHandle(
        relation, HandleWithoutOrdinal(relation, versions.front().row.handle), &decoded));
    healing->MarkShortened(decoded.key[0].int64_value());
  }
  SnapshotId reach = versions.back().end;
  for (const Version& version : versions) {
    reach = IsCurrent(version.end) ? reach : std::max(reach, version.end);
  }
  for (size_t i = 0; i + 1 < versions.size();) {
    const Version& a = versions[i];
    const Version& b = versions[i + 1];
    if (a.row.begin != b.row.begin) {
      ++i;
      continue;
    }
    // The one written last is what the transaction left, unless it was ended by itself.
    const bool keeps_first = std::pair(a.end, a.weight) > std::pair(b.end, b.weight);
    const Version& gone = keeps_first ? b : a;
    if (gone.row.relation->id == kDeleteFile) {
      VARVE_RETURN_IF_ERROR(healing->Change(
          rule, gone.row, {{EndColumn(*gone.row.relation), SnapshotDatum(gone.row.begin)}},
          "another delete file of its data file begins there too, and holds more deletes"));
    } else {
      VARVE_RETURN_IF_ERROR(healing->Remove(
          rule, gone.row, "another version begins there too, and is the transaction's final one"));
    }
    versions.erase(versions.begin() + static_cast<std::ptrdiff_t>(keeps_first ? i + 1 : i));
  }
  for (size_t i = 0; i < versions.size(); ++i) {
    const Version& version = versions[i];
    const bool is_last = i + 1 == versions.size();
    const SnapshotId end = is_last ? reach : versions[i + 1].row.begin;
    if (version.end != end) {
      VARVE_RETURN_IF_ERROR(healing->Change(
          rule, version.row, {{EndColumn(*version.row.relation), SnapshotDatum(end)}},
          is_last ? "the previous version was visible until then"
                  : "the next version begins there"));
    }
  }
  return absl::OkStatus();
}

// What tells two objects of one id apart.
struct IdentityKind {
  RelationId relation;
  std::string_view column;
  std::string_view noun;  // of that column, in a question
  bool may_keep_older;    // of the parts of others, such as a macro's body, the last ones stay
};
constexpr IdentityKind kIdentityKinds[] = {
    {kTable, "table_uuid", "UUID", true},         {kView, "view_uuid", "UUID", true},
    {kColumn, "column_name", "name", true},       {kMacro, "macro_name", "name", false},
    {kPartitionInfo, "table_id", "table", false}, {kSortInfo, "table_id", "table", false},
    {kColumnMapping, "table_id", "table", false}};

// nullptr: its rows are no objects.
const IdentityKind* IdentityKindOf(const RelationSchema& relation) {
  const auto* const kind = std::ranges::find(kIdentityKinds, relation.id, &IdentityKind::relation);
  return kind == std::end(kIdentityKinds) ? nullptr : kind;
}

// `row`: begins with IdentityKind::column.
std::string IdentityOf(const RelationSchema& relation, const RowReader& row) {
  const IdentityKind* const kind = IdentityKindOf(relation);
  if (kind == nullptr || row.IsNull(0)) return "";
  return ToText(relation.columns.column(*relation.columns.Find(kind->column)).type, row.value(0));
}

// Columns have no UUID. A later one with another name is the earlier one after a rename, unless no
// ALTER leads to its type.
bool MayBeOneColumn(const Version& earlier, const Version& later) {
  return earlier.row.begin == later.row.begin || earlier.type == later.type ||
         CheckPromotion("", earlier.type, later.type).ok();
}

// Whether a snapshot shows versions of two objects.
bool HasTwoIdentities(const std::vector<Version>& versions) {
  const bool are_columns = versions[0].row.relation->id == kColumn;
  return std::ranges::any_of(versions, [&](const Version& a) {
    return std::ranges::any_of(versions, [&](const Version& b) {
      return a.identity != b.identity && a.row.begin <= b.row.begin && b.row.begin < a.end &&
             !(are_columns && MayBeOneColumn(a, b));
    });
  });
}

struct SharedId {
  int64_t first_key = 0;
  std::string text;       // "4"; of a column, after its table's: "4.2"
  std::string question;   // "column:4.2"
  std::string inherited;  // of a column: the question about its table, which decides it too

  bool IsDecided(const Healing& healing) const {
    return healing.IsAnswered(question) || (!inherited.empty() && healing.IsAnswered(inherited));
  }
};

absl::StatusOr<SharedId> SharedIdOf(const FaultyRow& row) {
  const RelationSchema& relation = *row.relation;
  DecodedHandle decoded;
  VARVE_RETURN_IF_ERROR(
      DecodeHandle(relation, HandleWithoutOrdinal(relation, row.handle), &decoded));
  SharedId id;
  for (const Datum& key : decoded.key) {
    if (key.is_null()) continue;
    if (id.text.empty()) id.first_key = key.int64_value();
    StrAppend(&id.text, id.text.empty() ? "" : ".", key.int64_value());
  }
  id.question = StrCat(relation.short_name(), ":", id.text);
  if (relation.id == kColumn) id.inherited = StrCat("table:", id.first_key);
  return id;
}

// Requires: they overlap.
bool AreColumnsOfTwoTables(const Healing& healing, const std::vector<Version>& versions) {
  return versions[0].row.relation->id == kColumn &&
         versions.front().identity != versions.back().identity &&
         healing.IsAnswered(SharedIdOf(versions[0].row).value_or(SharedId()).inherited);
}

// "older" or "newer"; nullopt: it is not decided.
absl::StatusOr<std::optional<std::string>> AskWhichStays(Healing* healing, Rule rule,
                                                         const std::vector<Version>& versions) {
  const RelationSchema& relation = *versions[0].row.relation;
  VARVE_ASSIGN_OR_RETURN(const SharedId id, SharedIdOf(versions[0].row));
  if (!healing->IsAnswered(id.question) && !id.inherited.empty()) {
    if (healing->IsAnswered(id.inherited)) return healing->AnswerTo(id.inherited);
    if (healing->IsAsked(id.inherited)) return std::nullopt;
  }
  const IdentityKind& kind = *IdentityKindOf(relation);
  const std::string& older = versions.front().identity;
  const std::string& newer = versions.back().identity;
  HealingQuestion question = {
      .name = id.question,
      .rule = rule,
      .what = StrCat("two ", relation.short_name(), "s have id ", id.text, " at once, of ",
                     kind.noun, "s ", older, " and ", newer)};
  if (kind.may_keep_older) {
    question.choices.push_back({"older", StrCat("keeps that of ", kind.noun, " ", older)});
  }
  question.choices.push_back(
      {"newer", StrCat("keeps that of ", kind.noun, " ", newer, " from where it begins")});
  return healing->Ask(std::move(question));
}

// Two objects of one id. What belongs to them cannot be told apart by it.
absl::Status SettleIdentities(Healing* healing, std::vector<Version> versions) {
  const std::string older = versions.front().identity;
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> answer,
                         AskWhichStays(healing, Rule::kOverlappingIntervals, versions));
  if (!answer.has_value()) {
    return absl::OkStatus();
  }
  if (*answer == "newer") {
    return SettleCluster(healing, Rule::kOverlappingIntervals, std::move(versions));
  }
  std::vector<Version> kept;
  for (Version& version : versions) {
    if (version.identity == older) {
      kept.push_back(std::move(version));
    } else {
      VARVE_RETURN_IF_ERROR(healing->Remove(Rule::kOverlappingIntervals, version.row,
                                            "the older one is kept, as chosen"));
    }
  }
  return SettleCluster(healing, Rule::kOverlappingIntervals, std::move(kept));
}

// Returns an id that no row of the table has had, and raises the table's next_row_id past it.
absl::StatusOr<int64_t> TakeRowId(Healing* healing, int64_t table) {
  int64_t id = 0;
  for (const RelationRef& relation : healing->directory().relations()) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || name->table_id != table || name->has_deletes()) continue;
    VARVE_RETURN_IF_ERROR(healing->ForEach(
        relation, {relation->columns.column(relation->handle[0]).name},
        [&](const RowReader& row) { id = std::max(id, SaturatingSum(row.Int(0), 1)); }));
  }
  std::optional<FaultyRow> counter;
  const RelationRef statistics = healing->Find(kTableStats);
  VARVE_RETURN_IF_ERROR(healing->ForEachOf(
      statistics, {Datum::Int64(table)}, {"next_row_id"}, [&](const RowReader& row) {
        id = std::max(id, row.Int(0));
        counter = {.relation = statistics, .handle = row.handle(), .begin = row.begin()};
      }));
  if (counter.has_value()) {
    VARVE_RETURN_IF_ERROR(healing->Change(Rule::kOverlappingIntervals, *counter,
                                          {{"next_row_id", Datum::Int64(SaturatingSum(id, 1))}},
                                          "a row gets a new id"));
  }
  return id;
}

absl::Status RenumberInlinedRows(Healing* healing, const std::vector<Version>& versions) {
  const RelationSchema& relation = *versions[0].row.relation;
  SnapshotId kept_until = 0;
  for (const Version& version : versions) {
    if (version.row.begin >= kept_until) {
      kept_until = version.end;
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const int64_t id,
                           TakeRowId(healing, ParseInlinedName(relation.name)->table_id));
    VARVE_RETURN_IF_ERROR(
        healing->Change(Rule::kOverlappingIntervals, version.row,
                        {{relation.columns.column(relation.handle[0]).name, Datum::Int64(id)}},
                        "it is another row than the one that had its id first, as chosen"));
  }
  return absl::OkStatus();
}

// Rows of a table that have one row id: one row that was updated, or two that got the same id.
absl::Status SettleInlinedRows(Healing* healing, std::vector<Version> versions) {
  const RelationSchema& relation = *versions[0].row.relation;
  const std::optional<std::string> answer = healing->Ask(
      {.name = StrCat("rows:", ParseInlinedName(relation.name)->table_id),
       .rule = Rule::kOverlappingIntervals,
       .what = StrCat("rows of ", relation.name, " have the same row id at once"),
       .choices = {
           {"newer", "keeps the last written row of each id, and ends the others"},
           {"both", "keeps them all as different rows, and gives the later ones new ids"}}});
  if (answer == "both") return RenumberInlinedRows(healing, versions);
  return answer.has_value()
             ? SettleCluster(healing, Rule::kOverlappingIntervals, std::move(versions))
             : absl::OkStatus();
}

// The versions of one key, by begin; of equal begins the one written last comes last.
absl::Status SettleIntervals(Healing* healing, std::vector<Version>* versions) {
  bool has_changes = false;
  for (size_t first = 0; first < versions->size();) {
    size_t end = first + 1;
    SnapshotId reach = (*versions)[first].end;
    while (end < versions->size() && (*versions)[end].row.begin < reach) {
      reach = std::max(reach, (*versions)[end++].end);
    }
    if (end - first > 1) {
      has_changes = true;
      std::vector<Version> cluster(versions->begin() + static_cast<std::ptrdiff_t>(first),
                                   versions->begin() + static_cast<std::ptrdiff_t>(end));
      const RelationSchema& relation = *cluster[0].row.relation;
      if (ParseInlinedName(relation.name).has_value()) {
        VARVE_RETURN_IF_ERROR(SettleInlinedRows(healing, std::move(cluster)));
      } else if (HasTwoIdentities(cluster) || AreColumnsOfTwoTables(*healing, cluster)) {
        VARVE_RETURN_IF_ERROR(SettleIdentities(healing, std::move(cluster)));
      } else {
        VARVE_RETURN_IF_ERROR(
            SettleCluster(healing, Rule::kOverlappingIntervals, std::move(cluster)));
      }
    }
    first = end;
  }
  if (!has_changes) {
    for (const Version& version : *versions) {
      if (HandleWithoutOrdinal(*version.row.relation, version.row.handle) != version.row.handle) {
        return healing->Refile(Rule::kRepeatedKey, version.row,
                               "no snapshot shows it together with another");
      }
    }
  }
  return absl::OkStatus();
}

// Rows without an end that have one key: the last one stays.
absl::Status SettleRepeated(Healing* healing, const std::vector<Version>& versions) {
  if (HasTwoIdentities(versions)) {
    VARVE_ASSIGN_OR_RETURN(const auto answer, AskWhichStays(healing, Rule::kRepeatedKey, versions));
    if (!answer.has_value()) return absl::OkStatus();
  }
  const auto kept =
      std::max_element(versions.begin(), versions.end(),
                       [](const Version& a, const Version& b) { return a.weight <= b.weight; });
  for (auto version = versions.begin(); version != versions.end(); ++version) {
    if (version == kept) {
      continue;
    }
    VARVE_RETURN_IF_ERROR(
        healing->Remove(Rule::kRepeatedKey, version->row, "another row has its key"));
  }
  return absl::OkStatus();
}

// The column that says which object it is, whatever its id, or which of two rows is to stay.
std::string_view TellingColumn(const RelationSchema& relation) {
  if (const IdentityKind* const kind = IdentityKindOf(relation)) return kind->column;
  // The highest is the one that gives no id out again.
  return relation.id == kTableStats ? "next_row_id" : "";
}

absl::Status SettleRelation(Healing* healing, const RelationRef& relation) {
  std::vector<Version> versions;
  const auto settle = [&]() -> absl::Status {
    if (versions.size() > 1) {
      if (relation->versioning == Versioning::kInterval) {
        std::stable_sort(versions.begin(), versions.end(), [](const Version& a, const Version& b) {
          return a.row.begin < b.row.begin;
        });
        VARVE_RETURN_IF_ERROR(SettleIntervals(healing, &versions));
      } else {
        VARVE_RETURN_IF_ERROR(SettleRepeated(healing, versions));
      }
    }
    versions.clear();
    return absl::OkStatus();
  };
  const bool is_counted = relation->id == kTableStats;
  VARVE_RETURN_IF_ERROR(healing->ForEach(
      relation, {TellingColumn(*relation), "column_type"},
      [&](const RowReader& row) -> absl::Status {
        const std::string_view handle = HandleWithoutOrdinal(*relation, row.handle());
        if (!versions.empty() &&
            HandleWithoutOrdinal(*relation, versions[0].row.handle) != handle) {
          VARVE_RETURN_IF_ERROR(settle());
        }
        if (relation->versioning == Versioning::kInterval && row.end() <= row.begin()) {
          return row.end() == row.begin()
                     ? absl::OkStatus()
                     : healing->Remove(Rule::kEmptyLifetime, FaultyRow::Of(relation, row),
                                       "no snapshot shows it");
        }
        versions.push_back({.row = FaultyRow::Of(relation, row),
                            .end = row.end(),
                            .identity = IdentityOf(*relation, row),
                            .weight = is_counted ? row.Int(0) : 0,
                            .type = std::string(row.Text(1))});
        return absl::OkStatus();
      }));
  return settle();
}

// Clients end or erase the delete file that they have seen. So if two commits each left a live
// one, neither file has the other's deletes.
bool AreRivals(const CommitHistory& history, const std::vector<Version>& live) {
  const CommitHistory::Writer first = history.WriterOf(live.front().file_id);
  const CommitHistory::Writer last = history.WriterOf(live.back().file_id);
  return !first.is_known() || first.latest != last.latest;
}

// `live`: by id.
absl::Status SettleRivalDeleteFiles(Healing* healing, std::pair<int64_t, int64_t> data_file,
                                    const std::vector<Version>& live) {
  const auto effect = [](const Version& kept) {
    return StrCat("keeps ", kept.identity, "; delete the rows of the others again");
  };
  const std::optional<std::string> answer = healing->Ask(
      {.name = StrCat("delete-files:", data_file.first, ".", data_file.second),
       .rule = Rule::kDeleteFilesOverlap,
       .what = StrCat("data file ", data_file.second, " of table ", data_file.first, " has ",
                      live.size(), " live delete files, and each may have deletes of its own"),
       .choices = {{"older", effect(live.front())}, {"newer", effect(live.back())}}});
  if (!answer.has_value()) {
    return absl::OkStatus();
  }
  const Version& kept = *answer == "older" ? live.front() : live.back();
  const std::string why = "another delete file is kept, as chosen";
  for (const Version& other : live) {
    if (other.row.begin < kept.row.begin) {
      VARVE_RETURN_IF_ERROR(healing->Change(Rule::kDeleteFilesOverlap, other.row,
                                            {{"end_snapshot", SnapshotDatum(kept.row.begin)}},
                                            why));
    } else if (&other != &kept) {
      VARVE_RETURN_IF_ERROR(healing->Remove(Rule::kDeleteFilesOverlap, other.row, why));
    }
  }
  return absl::OkStatus();
}

// A new delete file of a data file takes the place of the one before.
absl::Status SettleDeleteFiles(Healing* healing, const RelationRef& relation) {
  std::vector<std::pair<std::pair<int64_t, int64_t>, Version>> files;  // by table and data file
  VARVE_RETURN_IF_ERROR(healing->ForEach(
      relation, {"table_id", "data_file_id", "delete_count", "delete_file_id", "path"},
      [&](const RowReader& row) {
        if (row.begin() < row.end()) {
          files.emplace_back(std::pair(row.Int(0, -1), row.Int(1, -1)),
                             Version{.row = FaultyRow::Of(relation, row),
                                     .end = row.end(),
                                     .identity = std::string(row.Text(4)),
                                     .weight = row.Int(2),
                                     .file_id = row.Int(3)});
        }
      }));
  std::stable_sort(files.begin(), files.end(), [](const auto& a, const auto& b) {
    return std::pair(a.first, a.second.row.begin) < std::pair(b.first, b.second.row.begin);
  });
  VARVE_ASSIGN_OR_RETURN(const CommitHistory history, CommitHistory::Read(healing->base()));
  for (size_t first = 0; first < files.size();) {
    size_t end = first + 1;
    SnapshotId reach = files[first].second.end;
    std::vector<Version> cluster = {files[first].second};
    for (; end < files.size() && files[end].first == files[first].first &&
           files[end].second.row.begin < reach;
         ++end) {
      reach = std::max(reach, files[end].second.end);
      cluster.push_back(files[end].second);
    }
    std::vector<Version> live;
    std::ranges::copy_if(cluster, std::back_inserter(live),
                         [](const Version& file) { return IsCurrent(file.end); });
    std::ranges::sort(live, {}, &Version::file_id);
    if (live.size() > 1 && AreRivals(history, live)) {
      VARVE_RETURN_IF_ERROR(SettleRivalDeleteFiles(healing, files[first].first, live));
    } else if (cluster.size() > 1) {
      VARVE_RETURN_IF_ERROR(SettleCluster(healing, Rule::kDeleteFilesOverlap, std::move(cluster)));
    }
    first = end;
  }
  return absl::OkStatus();
}

absl::Status HoldUndecidedOf(Healing* healing, const IdentityKind& kind) {
  const RelationRef relation = healing->Find(kind.relation);
  if (relation == nullptr) return absl::OkStatus();
  const Rule rule = relation->versioning == Versioning::kInterval ? Rule::kOverlappingIntervals
                                                                  : Rule::kRepeatedKey;
  if (!healing->faults().Has(rule, *relation)) return absl::OkStatus();
  std::map<std::string, std::vector<Version>> objects;
  VARVE_RETURN_IF_ERROR(healing->ForEach(
      relation, {kind.column, OwnershipOf(kind.relation).column, "column_type"},
      [&](const RowReader& row) {
        if (row.begin() < row.end() && healing->faults().Has(rule, *relation, row.handle())) {
          objects[std::string(HandleWithoutOrdinal(*relation, row.handle()))].push_back(
              {.row = FaultyRow::Of(relation, row),
               .end = row.end(),
               .identity = IdentityOf(*relation, row),
               .owner = row.Int(1, -1),
               .type = std::string(row.Text(2))});
        }
      }));
  for (const auto& [handle, versions] : objects) {
    VARVE_ASSIGN_OR_RETURN(const SharedId id, SharedIdOf(versions[0].row));
    if (!HasTwoIdentities(versions) || id.IsDecided(*healing)) continue;
    for (const Version& version : versions) healing->Hold(version.owner);
    if (kind.relation == kColumnMapping) healing->HoldMapping(id.first_key);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status HoldUndecidedObjects(Healing* healing) {
  for (const IdentityKind& kind : kIdentityKinds) {
    VARVE_RETURN_IF_ERROR(HoldUndecidedOf(healing, kind));
  }
  return absl::OkStatus();
}

absl::Status SettleVersions(Healing* healing) {
  const Faults& faults = healing->faults();
  const std::vector<RelationRef> relations = healing->directory().relations();
  for (const RelationRef& relation : relations) {
    // The repeated rows of the deletion queue may be the only trace of doubled data.
    if (relation->id == kFilesScheduledForDeletion && faults.Has(Rule::kRowsRepeated, *relation)) {
      continue;
    }
    if (faults.Has(Rule::kOverlappingIntervals, *relation) ||
        faults.Has(Rule::kEmptyLifetime, *relation) ||
        (faults.Has(Rule::kRepeatedKey, *relation) && !relation->repeats)) {
      VARVE_RETURN_IF_ERROR(SettleRelation(healing, relation));
    }
  }
  return faults.Has(Rule::kDeleteFilesOverlap)
             ? SettleDeleteFiles(healing, healing->Find(kDeleteFile))
             : absl::OkStatus();
}

}  // namespace varve
