// What can be told from one row, or from the rows with one key.
#include "base/ducklake_type.h"
#include "base/strings.h"
#include "lake/guard/invariant_parts.h"
#include "lake/verify/predicates.h"

namespace varve {
namespace {

void InspectDirectory(LakeSide* lake, const VisitedRow& row) {
  if (!row.Value("path").is_null() && !IsDirectoryPath(row.Text("path"))) {
    lake->Report(Rule::kPathNotADirectory,
                 StrCat("the path of ", RowLabel(row), " does not end in '/'"));
  }
}

void InspectSetting(LakeSide* lake, const VisitedRow& row) {
  const bool has_scope = !row.Value("scope").is_null();
  if (has_scope == row.Value("scope_id").is_null() ||
      (has_scope && !IsSettingScope(row.Text("scope")))) {
    lake->Report(Rule::kMetadataScope,
                 "a setting needs the scope 'schema' or 'table' and a scope_id, or neither");
  }
  if (!has_scope && row.Text("key") == "data_path" && !IsDirectoryPath(row.Text("value"))) {
    lake->Report(Rule::kPathNotADirectory, "data_path does not end in '/'");
  }
}

void InspectFileValues(LakeSide* lake, const VisitedRow& file, size_t format, size_t partial_max) {
  if (!file.Value(format).is_null() && !IsKnownFormat(file.relation().id, file.Text(format))) {
    lake->Report(Rule::kUnknownFormat,
                 StrCat(RowLabel(file), " has a format that clients cannot read"));
  }
  if (!file.Value(partial_max).is_null() &&
      file.Int(partial_max) < static_cast<int64_t>(file.begin())) {
    lake->Report(Rule::kPartialMaxOutOfRange,
                 StrCat("partial_max of ", RowLabel(file), " is below its begin_snapshot"));
  }
}

// DuckDB 1.5 does not end a view's old row if one transaction comments on the view and renames it,
// and may write a tag twice. Clients go on reading such a lake. They cannot load one in which the
// same has happened to a table.
bool ToleratesTwoVersions(const LakeSide& lake, const VisitedRow& a, const VisitedRow& b) {
  switch (a.relation().id) {
    case kView:
      return lake.IsNew(std::max(a.begin(), b.begin())) &&
             a.Text("view_name") != b.Text("view_name");
    case kTag:
    case kColumnTag:
    case kViewColumnTag: return lake.IsNew(a.begin()) && a.begin() == b.begin();
    default: return false;
  }
}

}  // namespace

void InspectValues(LakeSide* lake, const VisitedRow& row) {
  switch (row.relation().id) {
    case kMetadata: InspectSetting(lake, row); break;
    case kSchema:
    case kTable: InspectDirectory(lake, row); break;
    case kDataFile: {
      static const size_t format = BuiltinColumn(kDataFile, "file_format");
      static const size_t partial_max = BuiltinColumn(kDataFile, "partial_max");
      InspectFileValues(lake, row, format, partial_max);
      break;
    }
    case kDeleteFile: {
      static const size_t format = BuiltinColumn(kDeleteFile, "format");
      static const size_t partial_max = BuiltinColumn(kDeleteFile, "partial_max");
      InspectFileValues(lake, row, format, partial_max);
      break;
    }
    case kSnapshotChanges:
      if (row.begin() > lake->last_snapshot()) break;  // it describes no snapshot yet
      if (ChangesMade made; !SummarizeChanges(row.Text("changes_made"), &made).empty()) {
        lake->Report(Rule::kChangesMalformed,
                     StrCat("changes_made of snapshot ", row.begin(),
                            " is not a list of changes that clients know"));
      }
      break;
    case kColumn:
      if (!IsClientColumnType(row.Text("column_type"))) {
        lake->Report(Rule::kUnknownType,
                     StrCat(RowLabel(row), " has a column_type that clients cannot load"));
      }
      break;
    case kPartitionColumn:
      if (!IsKnownTransform(row.Text("transform"), lake->relations())) {
        lake->Report(Rule::kUnknownTransform,
                     StrCat(RowLabel(row), " has a transform that clients do not know"));
      }
      break;
    default: break;
  }
}

void InspectKey(LakeSide* lake, const VisitedRow& row) {
  const bool is_versioned = row.relation().end_column.has_value();
  // No ended version reaches into the last snapshot.
  const bool meets_only_live = !is_versioned || row.begin() >= lake->last_snapshot();
  bool is_repeated = false;
  const auto compare = [&](const VisitedRow& other) {
    const bool is_itself =
        other.version().handle == row.version().handle && other.begin() == row.begin();
    is_repeated =
        is_repeated || (!is_itself && LifetimesOverlap(LifetimeOf(row), LifetimeOf(other)) &&
                        !ToleratesTwoVersions(*lake, row, other));
  };
  lake->ForEachWithKeyOf(row, compare, meets_only_live ? VersionSet::kLive : VersionSet::kBoth);
  if (!is_repeated) return;
  if (is_versioned) {
    const std::string_view hint =
        row.relation().id == kTable ? "; DuckDB must rename it in a transaction of its own" : "";
    lake->Report(Rule::kOverlappingIntervals,
                 StrCat(RowLabel(row), " has two versions at one snapshot", hint));
  } else {
    lake->Report(Rule::kRepeatedKey, StrCat(RowLabel(row), " is there twice"));
  }
}

}  // namespace varve
