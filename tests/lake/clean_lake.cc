#include "tests/lake/clean_lake.h"

#include <utility>

#include "base/strings.h"
#include "lake/verify/verify.h"
#include "relations/handle.h"

namespace varve {
namespace {

constexpr std::string_view kCleanLake = R"(
  metadata key=version value=1.0
  metadata key=data_path value=/lake/
  metadata key=data_inlining_row_limit value=5 scope=table scope_id=2
  snapshot snapshot_id=0 snapshot_time='2026-01-01 00:00:00+00' schema_version=0 next_catalog_id=1 next_file_id=0
  snapshot snapshot_id=1 snapshot_time='2026-01-01 00:00:01+00' schema_version=1 next_catalog_id=2 next_file_id=0
  snapshot snapshot_id=2 snapshot_time='2026-01-01 00:00:02+00' schema_version=2 next_catalog_id=3 next_file_id=0
  snapshot snapshot_id=3 snapshot_time='2026-01-01 00:00:03+00' schema_version=2 next_catalog_id=3 next_file_id=1
  snapshot snapshot_id=4 snapshot_time='2026-01-01 00:00:04+00' schema_version=2 next_catalog_id=3 next_file_id=2
  snapshot snapshot_id=5 snapshot_time='2026-01-01 00:00:05+00' schema_version=2 next_catalog_id=3 next_file_id=3
  snapshot snapshot_id=6 snapshot_time='2026-01-01 00:00:06+00' schema_version=3 next_catalog_id=4 next_file_id=3
  snapshot snapshot_id=7 snapshot_time='2026-01-01 00:00:07+00' schema_version=4 next_catalog_id=5 next_file_id=3
  snapshot snapshot_id=8 snapshot_time='2026-01-01 00:00:08+00' schema_version=5 next_catalog_id=6 next_file_id=3
  snapshot snapshot_id=9 snapshot_time='2026-01-01 00:00:09+00' schema_version=6 next_catalog_id=7 next_file_id=3
  snapshot snapshot_id=10 snapshot_time='2026-01-01 00:00:10+00' schema_version=6 next_catalog_id=7 next_file_id=4
  snapshot snapshot_id=11 snapshot_time='2026-01-01 00:00:11+00' schema_version=7 next_catalog_id=20 next_file_id=9
  snapshot snapshot_id=12 snapshot_time='2026-01-01 00:00:12+00' schema_version=7 next_catalog_id=20 next_file_id=10
  snapshot_changes snapshot_id=0 changes_made='created_schema:"main"'
  snapshot_changes snapshot_id=1 changes_made='created_schema:"a, b:c"'
  snapshot_changes snapshot_id=2 changes_made='created_table:"s"."odd ""name"", altered_table:1"'
  snapshot_changes snapshot_id=3 changes_made=inserted_into_table:2
  snapshot_changes snapshot_id=4 changes_made=inserted_into_table:2
  snapshot_changes snapshot_id=5 changes_made=deleted_from_table:2
  snapshot_changes snapshot_id=6 changes_made='created_view:"s"."v"'
  snapshot_changes snapshot_id=7 changes_made='created_scalar_macro:"s"."m"'
  snapshot_changes snapshot_id=8 changes_made=altered_table:2
  snapshot_changes snapshot_id=9 changes_made=altered_table:2
  snapshot_changes snapshot_id=10 changes_made=inlined_insert:2
  snapshot_changes snapshot_id=11 changes_made=altered_table:2
  snapshot_changes snapshot_id=12 changes_made=inlined_delete:2
  schema_versions begin_snapshot=2 schema_version=2 table_id=2
  schema_versions begin_snapshot=11 schema_version=7 table_id=2
  schema schema_id=0 begin_snapshot=0 schema_name=main path=main/
  schema schema_id=1 begin_snapshot=1 schema_name=s path=s/
  table table_id=2 begin_snapshot=2 schema_id=1 table_name=t path=t/
  view view_id=3 begin_snapshot=6 schema_id=1 view_name=v sql='SELECT 1'
  macro macro_id=4 begin_snapshot=7 schema_id=1 macro_name=m
  macro_impl macro_id=4 impl_id=0 sql=a type=scalar
  macro_parameters macro_id=4 impl_id=0 column_id=0 parameter_name=a
  tag object_id=2 begin_snapshot=11 key=comment value=x
  tag object_id=3 begin_snapshot=7 end_snapshot=9 key=comment value=y
  column_tag table_id=2 column_id=1 begin_snapshot=11 key=comment value=z
  column table_id=2 column_id=1 begin_snapshot=2 column_order=1 column_name=id column_type=int32
  column table_id=2 column_id=2 begin_snapshot=2 end_snapshot=11 column_order=2 column_name=b column_type=varchar
  column table_id=2 column_id=2 begin_snapshot=11 column_order=2 column_name=c column_type=varchar
  column table_id=2 column_id=3 begin_snapshot=2 column_order=3 column_name=l column_type=list
  column table_id=2 column_id=4 begin_snapshot=2 column_order=4 column_name=element column_type=float64 parent_column=3
  data_file data_file_id=0 table_id=2 begin_snapshot=3 path=a.parquet file_format=parquet record_count=100 file_size_bytes=1000 row_id_start=0
  data_file data_file_id=1 table_id=2 begin_snapshot=4 path=b.parquet file_format=parquet record_count=50 file_size_bytes=500 row_id_start=100
  delete_file delete_file_id=2 table_id=2 begin_snapshot=5 data_file_id=0 path=d.parquet format=parquet delete_count=7
  file_column_stats data_file_id=0 table_id=2 column_id=1 value_count=100 null_count=0 min_value=-9 max_value=99
  file_column_stats data_file_id=0 table_id=2 column_id=2 value_count=90 null_count=10 min_value=a max_value=k
  file_column_stats data_file_id=0 table_id=2 column_id=4 value_count=300 null_count=0 min_value=0.5 max_value=nan
  file_column_stats data_file_id=1 table_id=2 column_id=1 value_count=50 null_count=0 min_value=100 max_value=149
  file_column_stats data_file_id=1 table_id=2 column_id=2 value_count=50 null_count=0 min_value=l max_value=z
  table_stats table_id=2 record_count=152 next_row_id=152 file_size_bytes=1500
  table_column_stats table_id=2 column_id=1 min_value=-9 max_value=149
  table_column_stats table_id=2 column_id=2 min_value=a max_value=z
  partition_info partition_id=5 table_id=2 begin_snapshot=8
  partition_column partition_id=5 table_id=2 partition_key_index=0 column_id=1 transform=bucket(4)
  sort_info sort_id=6 table_id=2 begin_snapshot=9
  sort_expression sort_id=6 table_id=2 sort_key_index=0 expression=id
  inlined_data_tables table_id=2 table_name=ducklake_inlined_data_2_6 schema_version=6
  inlined_data_2_6 row_id=150 begin_snapshot=10 id=1
  inlined_data_2_6 row_id=151 begin_snapshot=10 end_snapshot=12 id=2
  inlined_delete_2 file_id=0 row_id=4 begin_snapshot=12
)";

}  // namespace

TextCatalog CleanLake() {
  TextCatalog lake;
  lake.Declare("ducklake_inlined_data_2_6",
               {"row_id", "begin_snapshot", "end_snapshot", "id", "b:varchar", "l:varchar"});
  lake.Declare("ducklake_inlined_delete_2", {"file_id", "row_id", "begin_snapshot"});
  lake.AddRows(kCleanLake);
  return lake;
}

std::vector<std::string> FindingsOf(const Catalog& catalog) {
  std::vector<std::string> findings;
  uint64_t errors = 0;
  const ReadView view = catalog.Current();
  const absl::StatusOr<VerifySummary> summary = Verify(view, {}, [&](const Finding& finding) {
    EXPECT_FALSE(finding.message.empty());
    EXPECT_EQ(finding.message.find('\n'), std::string::npos) << finding.message;
    errors += finding.severity == Severity::kError ? 1 : 0;
    findings.push_back(StrCat(finding.severity == Severity::kError ? "error " : "note ",
                              finding.rule, " ", finding.relation, " | ", finding.key));
  });
  EXPECT_TRUE(summary.ok()) << summary.status();
  if (summary.ok()) {
    EXPECT_EQ(summary->errors, errors);
    EXPECT_EQ(summary->errors + summary->notes, findings.size());
  }
  return findings;
}

std::unique_ptr<Catalog> MustOpen(const std::string& path) {
  absl::StatusOr<std::unique_ptr<Catalog>> catalog = Catalog::Open(path);
  EXPECT_TRUE(catalog.ok()) << catalog.status();
  return catalog.ok() ? *std::move(catalog) : nullptr;
}

std::string HandleOf(RelationId relation_id, std::string_view row) {
  const RelationRef relation = BuiltinRelationById(relation_id);
  std::string handle;
  EXPECT_TRUE(
      AppendHandleOfRow(*relation, TextCatalog::MakeRow(*relation, row).values(), &handle).ok());
  return handle;
}

}  // namespace varve
