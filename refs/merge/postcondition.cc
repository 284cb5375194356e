#include "refs/merge/postcondition.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/name_path.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// The names of one state, and what they mean.
class Outline {
 public:
  // The kind of name, and the path in lower case.
  using Name = std::pair<std::string, std::string>;
  struct Object {
    RelationId relation = 0;
    int64_t id = 0;
    int64_t schema = -1;
    SnapshotId begin = 0;
    std::string kind_of_name;
    std::string own_name;
    std::string text;  // the SQL of a view or a macro
    Name name;
  };

  Outline(CommitView lake, CommitView::Side side, SnapshotId snapshot)
      : lake_(std::move(lake)), side_(side), snapshot_(snapshot) {}
  explicit Outline(const ReadView& view)
      : Outline(CommitView(view.state()), CommitView::Side::kBefore, view.snapshot()) {}

  absl::Status Read() {
    for (const ObjectColumns& of : ObjectRelations()) {
      VARVE_RETURN_IF_ERROR(ForEachShown(of.relation, {}, [&](const VisitedRow& row) {
        Object& object = by_id_[row.Int(of.id)];  // clients of 1.0 can leave it two names
        if (row.begin() < object.begin) return;
        object = {.relation = of.relation,
                  .id = row.Int(of.id),
                  .schema = row.Int(of.schema),
                  .begin = row.begin(),
                  .kind_of_name = StrCat(of.relation == kView ? kTable : of.relation),
                  .own_name = std::string(row.Text(of.name)),
                  .text = std::string(of.relation == kView ? row.Text("sql") : "")};
      }));
    }
    VARVE_RETURN_IF_ERROR(ForEachShown(kMacroImpl, {}, [&](const VisitedRow& row) {
      const auto macro = by_id_.find(row.Key(0));
      if (macro == by_id_.end()) return;
      StrAppend(&macro->second.text, row.Text("sql"), ";");
      macro->second.kind_of_name = StrCat(row.Text("type"), " macro");
    }));
    for (auto& [id, object] : by_id_) {
      NamePath path;
      for (const Object* part = &object; part != nullptr && path.size() <= by_id_.size();
           part = Find(part->schema)) {
        path.insert(path.begin(), part->own_name);
      }
      object.name = {object.kind_of_name, AsciiStrToLower(PathText(path))};
      by_name_.emplace(object.name, &object);
    }
    return absl::OkStatus();
  }

  const std::map<int64_t, Object>& objects() const { return by_id_; }
  const Object* Find(std::optional<int64_t> id) const {
    const auto found = by_id_.find(id.value_or(-1));
    return found == by_id_.end() ? nullptr : &found->second;
  }
  const Object* Find(const Name& name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : found->second;
  }
  size_t Count(const Name& name) const { return by_name_.count(name); }

  absl::StatusOr<std::set<std::string>> ColumnsOf(int64_t table) const {
    std::set<std::string> columns;
    VARVE_RETURN_IF_ERROR(ForEachShown(kColumn, {table}, [&](const VisitedRow& row) {
      columns.insert(
          StrCat(row.Key(1), " ", row.Text("column_type"), " ", row.Text("column_name")));
    }));
    return columns;
  }

 private:
  absl::Status ForEachShown(RelationId relation, CommitView::KeyPrefix key,
                            absl::FunctionRef<void(const VisitedRow&)> visit) const {
    const bool is_latest = snapshot_ == lake_.last_snapshot(side_);
    return lake_.ForEachRow(side_, relation, key, is_latest ? VersionSet::kLive : VersionSet::kBoth,
                            [&](const VisitedRow& row) {
                              if (is_latest || IsVisible(row.begin(), row.end(), snapshot_))
                                visit(row);
                              return absl::OkStatus();
                            });
  }

  const CommitView lake_;
  const CommitView::Side side_;
  const SnapshotId snapshot_;
  std::map<int64_t, Object> by_id_;
  std::multimap<Name, const Object*> by_name_;
};

absl::Status Breach(const Outline::Name& name, std::string_view what) {
  return absl::FailedPreconditionError(
      StrCat("the result would be wrong: ", name.second, " ", what, ". Nothing was changed"));
}

// Two objects without rows are the same to their users if this is.
std::pair<RelationId, std::string> MeaningOf(const Outline::Object* object) {
  return object == nullptr ? std::pair<RelationId, std::string>()
                           : std::pair(object->relation, object->text);
}

class OutcomeCheck {
 public:
  OutcomeCheck(const Postcondition* expected, const CommitView* commit)
      : expected_(*expected),
        commit_(*commit),
        source_(expected->source),
        target_(*commit, CommitView::Side::kBefore,
                commit->last_snapshot(CommitView::Side::kBefore)),
        result_(*commit, CommitView::Side::kAfter,
                commit->last_snapshot(CommitView::Side::kAfter)) {}

  absl::Status Run() {
    for (Outline* const outline : {&source_, &target_, &result_})
      VARVE_RETURN_IF_ERROR(outline->Read());
    for (const int64_t id : expected_.objects) VARVE_RETURN_IF_ERROR(CheckObject(id));
    for (const auto& [name, meanings] : meanings_) {
      const auto& [base, source] = meanings;
      // A table may take the name of a view, which the check of tables covers.
      const auto rowless = [](const Outline::Object* one) {
        return MeaningOf(one != nullptr && one->relation == kTable ? nullptr : one);
      };
      if (rowless(result_.Find(name)) != (source != base ? source : rowless(target_.Find(name)))) {
        return Breach(name, "would not be as its last writer has left it");
      }
    }
    for (const auto& [id, object] : target_.objects()) {
      if (changed_tables_.contains(id) ||
          (object.relation != kTable && meanings_.contains(object.name)))
        continue;
      const Outline::Object* const after = result_.Find(id);
      if (after == nullptr || after->name != object.name)
        return Breach(object.name, "would be gone");
    }
    for (const auto& [id, object] : result_.objects()) {
      if (result_.Count(object.name) > std::max<size_t>(target_.Count(object.name), 1))
        return Breach(object.name, "would name two objects");
    }
    return CheckGrowth();
  }

 private:
  absl::StatusOr<const Outline*> BaseOf(int64_t object) {
    const ReadView view = expected_.base_of(object);
    const auto [entry, is_new] = bases_.try_emplace(view.snapshot(), view);
    if (is_new) VARVE_RETURN_IF_ERROR(entry->second.Read());
    return &entry->second;
  }

  absl::Status CheckObject(int64_t id) {
    VARVE_ASSIGN_OR_RETURN(const Outline* const base, BaseOf(id));
    const Outline::Object* const then = base->Find(id);
    const Outline::Object* const now =
        then != nullptr && then->relation == kSchema ? source_.Find(then->name) : source_.Find(id);
    if (then == nullptr && now == nullptr) return absl::OkStatus();
    if ((then != nullptr ? then : now)->relation == kTable) return CheckTable(id, *base);
    if (then != nullptr) meanings_[then->name].first = MeaningOf(then);
    if (now != nullptr) meanings_[now->name].second = MeaningOf(now);
    return absl::OkStatus();
  }

  absl::Status CheckTable(int64_t id, const Outline& base) {
    const std::optional<int64_t> on_target = expected_.id_on_target(id);
    changed_tables_.insert(on_target.value_or(-1));
    const Outline::Object* const then = base.Find(id);
    const Outline::Object* const source = source_.Find(id);
    const Outline::Object* const target = target_.Find(on_target);
    const Outline::Object* const result = result_.Find(on_target);
    if (source == nullptr || (then != nullptr && target == nullptr)) {
      return result == nullptr ? absl::OkStatus()
                               : Breach(result->name, "would be back after its drop");
    }
    const Outline::Name& name =
        then == nullptr || source->name != then->name ? source->name : target->name;
    if (result == nullptr || result->name != name)
      return Breach(name, "would not be the table that its writer knows");
    VARVE_ASSIGN_OR_RETURN(std::set<std::string> columns, source_.ColumnsOf(id));
    if (then != nullptr) {
      VARVE_ASSIGN_OR_RETURN(const std::set<std::string> of_base, base.ColumnsOf(id));
      if (columns == of_base) {
        VARVE_ASSIGN_OR_RETURN(columns, target_.ColumnsOf(target->id));
      }
    }
    VARVE_ASSIGN_OR_RETURN(const std::set<std::string> found, result_.ColumnsOf(result->id));
    return found == columns
               ? absl::OkStatus()
               : Breach(name, "would have other columns than its last writer has left");
  }

  // What the drop of a table has left without an end. nullopt: also files, which are not counted.
  absl::StatusOr<std::optional<int64_t>> CountRowsLeftByDrop(int64_t table) const {
    constexpr auto kBefore = CommitView::Side::kBefore;
    VARVE_ASSIGN_OR_RETURN(const bool has_files,
                           commit_.AnyRow(kBefore, kDataFile, {table}, VersionSet::kLive,
                                          [](const VisitedRow&) { return true; }));
    if (has_files) return std::nullopt;
    int64_t rows = 0;
    const auto count = [&](const VisitedRow&) {
      ++rows;
      return absl::OkStatus();
    };
    const auto add_listed = [&](const VisitedRow& listing) {
      const RelationRef relation =
          commit_.transaction().base().relations().FindByName(listing.Text("table_name"));
      return relation == nullptr
                 ? absl::OkStatus()
                 : commit_.ForEachRow(kBefore, relation->id, {}, VersionSet::kLive, count);
    };
    VARVE_RETURN_IF_ERROR(
        commit_.ForEachRow(kBefore, kInlinedDataTables, {table}, VersionSet::kLive, add_listed));
    return rows;
  }

  absl::Status CheckGrowth() const {
    VARVE_ASSIGN_OR_RETURN(auto staged, CountGrowth(commit_));
    std::map<int64_t, CountRange> reported;
    for (const auto& [table, rows] : expected_.growth) {
      staged[expected_.id_on_target(table).value_or(-1)];
      reported[expected_.id_on_target(table).value_or(-1)] = rows;
    }
    for (auto& [table, rows] : staged) {
      const Outline::Object* const result = result_.Find(table);
      if (result == nullptr) continue;
      if (target_.Find(table) == nullptr) {
        VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> left, CountRowsLeftByDrop(table));
        if (!left.has_value()) continue;
        rows.Add({*left, *left});
      }
      if (reported[table].most < rows.least || reported[table].least > rows.most) {
        return Breach(result->name, StrCat("would grow by ", rows.least, " rows, not by ",
                                           reported[table].least));
      }
    }
    return absl::OkStatus();
  }

  using Meaning = std::pair<RelationId, std::string>;

  const Postcondition& expected_;
  const CommitView& commit_;
  Outline source_;
  Outline target_;
  Outline result_;
  std::map<SnapshotId, Outline> bases_;
  std::set<int64_t> changed_tables_;                               // with the target's ids
  std::map<Outline::Name, std::pair<Meaning, Meaning>> meanings_;  // in the base and in the source
};

}  // namespace

absl::Status Postcondition::Check(const CommitView& commit) const {
  return OutcomeCheck(this, &commit).Run();
}

}  // namespace varve
