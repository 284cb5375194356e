// Live tables and views that are in another schema than their snapshot's changes_made says.
#include <map>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/name_index.h"
#include "lake/named_objects.h"
#include "lake/verify/checks.h"

namespace varve {

absl::Status CheckStrayObjects(VerifyRun* run) {
  const CommitView lake(run->view().state());
  std::map<SnapshotId, std::vector<ObjectVersion>> by_snapshot;
  for (const RelationId relation : {kTable, kView}) {
    VARVE_RETURN_IF_ERROR(lake.ForEachRow(
        CommitView::Side::kAfter, relation, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
          by_snapshot[row.begin()].push_back(ObjectVersion::Of(row));
          return absl::OkStatus();
        }));
  }
  VARVE_ASSIGN_OR_RETURN(const SchemaHistory schemas, SchemaHistory::Read(lake));
  return ForEachRow(run->view(), kSnapshotChanges, {"changes_made"}, {}, [&](const RowReader& row) {
    const auto named = by_snapshot.find(row.begin());
    if (named == by_snapshot.end()) return;
    const std::vector<Action> listed =
        ParseChangesMade(row.Text(0)).value_or(std::vector<Action>());
    for (const StrayObject& stray : FindStrayObjects(named->second, listed, schemas, row.begin())) {
      const ObjectVersion& object = *stray.object;
      if (!object.is_live || !stray.listed_schema.has_value()) continue;
      const NamedRelation& kind = NamedRelationOf(object.relation);
      run->Report(
          Rule::kStraySchemaId, BuiltinRelationById(object.relation)->name,
          StrCat(kind.id_column, "=", object.id),
          StrCat(ShownName(object.name), " is in schema ", object.schema, ", but snapshot ",
                 row.begin(), " says that it was created in schema ", *stray.listed_schema));
    }
  });
}

}  // namespace varve
