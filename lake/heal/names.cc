// Names and places that two objects have at once: the later one gets another.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/name_index.h"
#include "lake/heal/healing.h"
#include "lake/verify/run.h"

namespace varve {
namespace {

struct Holder {
  FaultyRow row;
  Lifetime lifetime;
  int64_t id = 0;
  std::string name;
  bool is_certain = false;  // it has what is its own: others give way
};

// Who has which name, by scope and name in lower case.
class Holders {
 public:
  void Add(const std::string& scope, Holder holder) {
    names_.insert(AsciiStrToLower(holder.name));
    holders_[{scope, AsciiStrToLower(holder.name)}].push_back(std::move(holder));
  }
  // Those that meet one of another id which was there before them, or is certain.
  std::vector<Holder> Later() {
    std::vector<Holder> later;
    for (auto& [name, holders] : holders_) {
      std::stable_sort(holders.begin(), holders.end(), [](const Holder& a, const Holder& b) {
        return std::tuple(!a.is_certain, a.lifetime.begin, a.id) <
               std::tuple(!b.is_certain, b.lifetime.begin, b.id);
      });
      std::vector<const Holder*> staying;
      for (const Holder& holder : holders) {
        const bool meets = std::any_of(staying.begin(), staying.end(), [&](const Holder* other) {
          return other->id != holder.id &&
                 IntervalsOverlap(other->lifetime.begin, other->lifetime.end, holder.lifetime.begin,
                                  holder.lifetime.end);
        });
        if (meets) {
          later.push_back(holder);
        } else {
          staying.push_back(&holder);
        }
      }
    }
    return later;
  }
  // A name like this one that nobody has, anywhere.
  std::string FreeName(const std::string& name, int64_t id) {
    std::string free = StrCat(name, "_", id);
    while (!names_.insert(AsciiStrToLower(free)).second) {
      free.push_back('_');
    }
    return free;
  }

 private:
  std::map<std::pair<std::string, std::string>, std::vector<Holder>> holders_;
  absl::flat_hash_set<std::string> names_;
};

absl::Status Collect(const Healing& healing, RelationId id, Holders* holders) {
  const RelationRef relation = healing.Find(id);
  const NamedRelation& named = NamedRelationOf(id);
  return healing.ForEach(relation, {named.id_column, named.name_column, named.schema_column},
                         [&](const RowReader& row) {
                           if (!row.IsNull(1) && row.begin() < row.end()) {
                             holders->Add(row.IsNull(2) ? "" : StrCat(row.Int(2)),
                                          {.row = FaultyRow::Of(relation, row),
                                           .lifetime = LifetimeOf(row),
                                           .id = row.Int(0, -1),
                                           .name = std::string(row.Text(1))});
                           }
                         });
}

absl::Status RenameLater(Healing* healing, Holders* holders) {
  std::map<int64_t, std::string> names;  // one object gets one
  for (const Holder& holder : holders->Later()) {
    std::string& name = names[holder.id];
    name = name.empty() ? holders->FreeName(holder.name, holder.id) : name;
    VARVE_RETURN_IF_ERROR(healing->Change(
        Rule::kNameRepeated, holder.row,
        {{NamedRelationOf(holder.row.relation->id).name_column, Datum::Bytes(name)}},
        "clients refuse a schema in which two objects have one name"));
  }
  return absl::OkStatus();
}

// Scalar and table macros do not share names, so verify is asked which ones clash.
absl::Status RenameMacros(Healing* healing) {
  const RelationRef relation = healing->Find(kMacro);
  return healing->ForEach(
      relation, {"macro_id", "macro_name"}, [&](const RowReader& row) -> absl::Status {
        if (!healing->faults().Has(Rule::kNameRepeated, *relation, row.handle())) {
          return absl::OkStatus();
        }
        const std::string name = StrCat(row.Text(1), "_", row.Int(0));
        return healing->Change(Rule::kNameRepeated, FaultyRow::Of(relation, row),
                               {{"macro_name", Datum::Bytes(name)}}, "another macro has its name");
      });
}

// Columns of the tables in which verify found some of one name, or in one place.
absl::Status TellColumnsApart(Healing* healing) {
  const RelationRef relation = healing->Find(kColumn);
  const Faults& faults = healing->faults();
  if (!faults.Has(Rule::kNameRepeated, *relation) &&
      !faults.Has(Rule::kColumnOrderRepeated, *relation)) {
    return absl::OkStatus();
  }
  absl::flat_hash_set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(healing->ForEach(relation, {"table_id"}, [&](const RowReader& row) {
    if (faults.Has(Rule::kNameRepeated, *relation, row.handle()) ||
        faults.Has(Rule::kColumnOrderRepeated, *relation, row.handle())) {
      tables.insert(row.Int(0, -1));
    }
  }));
  for (const int64_t table : tables) {
    Holders names;
    Holders orders;
    std::map<int64_t, std::set<int64_t>> columns_in;  // by place
    VARVE_RETURN_IF_ERROR(healing->ForEachOf(
        relation, {Datum::Int64(table)},
        {"column_id", "column_name", "parent_column", "column_order"}, [&](const RowReader& row) {
          if (row.begin() >= row.end()) {
            return;
          }
          Holder holder = {.row = FaultyRow::Of(relation, row),
                           .lifetime = LifetimeOf(row),
                           .id = row.Int(0, -1),
                           .name = std::string(row.Text(1))};
          if (!row.IsNull(1)) {
            names.Add(row.IsNull(2) ? "" : StrCat(row.Int(2)), holder);
          }
          if (!row.IsNull(3)) {
            holder.name = StrCat(row.Int(3));
            holder.is_certain = row.Int(3) == holder.id;
            columns_in[row.Int(3)].insert(holder.id);
            orders.Add("", std::move(holder));
          }
        }));
    // Clients give a column its id as its place. Another place must not be above all ids, where the
    // next new column comes. (A row can have both faults, and a row that was changed has another
    // handle: so places are found first.)
    std::map<int64_t, int64_t> places;
    std::map<std::pair<std::string, SnapshotId>, int64_t> place_of;
    for (const Holder& holder : orders.Later()) {
      int64_t& place = places[holder.id];
      if (place == 0) {
        const auto is_free = [&](int64_t candidate) {
          const std::set<int64_t>& columns = columns_in[candidate];
          return columns.empty() || (columns.size() == 1 && columns.contains(holder.id));
        };
        place = holder.id;
        for (int64_t other = 1; !is_free(place); ++other) {
          place = other;
        }
        columns_in[place].insert(holder.id);
      }
      place_of[{holder.row.handle, holder.row.begin}] = place;
    }
    std::map<int64_t, std::string> new_names;
    for (const Holder& holder : names.Later()) {
      std::string& name = new_names[holder.id];
      name = name.empty() ? names.FreeName(holder.name, holder.id) : name;
      std::vector<NewValue> values = {{"column_name", Datum::Bytes(name)}};
      if (const auto place = place_of.find({holder.row.handle, holder.row.begin});
          place != place_of.end()) {
        values.push_back({"column_order", Datum::Int64(place->second)});
        place_of.erase(place);
      }
      VARVE_RETURN_IF_ERROR(
          healing->Change(Rule::kNameRepeated, holder.row, values,
                          "clients refuse a table in which two columns have one name"));
    }
    for (const auto& [row, place] : place_of) {
      VARVE_RETURN_IF_ERROR(healing->Change(
          Rule::kColumnOrderRepeated,
          {.relation = relation, .handle = row.first, .begin = row.second},
          {{"column_order", Datum::Int64(place)}}, "another column has that position"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status TellNamesApart(Healing* healing) {
  if (healing->faults().Has(Rule::kNameRepeated) || healing->has_new_names()) {
    Holders schemas;
    VARVE_RETURN_IF_ERROR(Collect(*healing, kSchema, &schemas));
    VARVE_RETURN_IF_ERROR(RenameLater(healing, &schemas));
    // Tables and views share the names of a schema.
    Holders objects;
    VARVE_RETURN_IF_ERROR(Collect(*healing, kTable, &objects));
    VARVE_RETURN_IF_ERROR(Collect(*healing, kView, &objects));
    VARVE_RETURN_IF_ERROR(RenameLater(healing, &objects));
    VARVE_RETURN_IF_ERROR(RenameMacros(healing));
  }
  return TellColumnsApart(healing);
}

}  // namespace varve
