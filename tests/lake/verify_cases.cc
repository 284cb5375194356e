#include "tests/lake/verify_cases.h"

#include <algorithm>
#include <array>
#include <iterator>

namespace varve {

void PrintTo(const VerifyCase& c, std::ostream* out) {
  *out << c.name;
}

std::vector<VerifyCase> StoreCases() {
  return {
      {"MalformedPair",
       {},
       {"error corruption ducklake_view | 0x00000006"
        "8000000000000009"},
       [](RawStore* store) {
         store->Put(Family::kLive, LiveKey(kView, HandleOf(kView, "view_id=9")), "");
       }},
      {"MalformedPayload",
       {},
       {"error corruption ducklake_view | view_id=9"},
       [](RawStore* store) {
         std::string value;
         AppendLiveValue(6, 1, "\xff\xff", &value);
         store->Put(Family::kLive, LiveKey(kView, HandleOf(kView, "view_id=9")), value);
       }},
      {"RelationNumberNobodyKnows",
       {},
       {"error unknown-relation  | relation_id=999"},
       [](RawStore* store) { store->Put(Family::kLive, LiveKey(999, "x"), "y"); }},
      {"BeginInKeyAndValueDiffer",
       {},
       {"error key-mismatch ducklake_schema_versions | "
        "table_id=2 schema_version=2 begin_snapshot=2"},
       [](RawStore* store) {
         std::string value;
         AppendLiveValue(3, 1, "", &value);
         store->Put(
             Family::kLive,
             LiveKey(kSchemaVersions,
                     HandleOf(kSchemaVersions, "table_id=2 schema_version=2 begin_snapshot=2")),
             value);
       }},
      {"EqualKeysWhereTheyMayRepeat",
       {"+ file_partition_value data_file_id=0 table_id=2 partition_key_index=0 partition_value=1",
        "+ file_partition_value data_file_id=0 table_id=2 partition_key_index=0 partition_value=1"},
       {"note repeated-key ducklake_file_partition_value | "
        "table_id=2 partition_key_index=0 data_file_id=0 #1"}},
      {"EqualKeysWhereTheyMayNot",
       {"+ table_column_stats table_id=2 column_id=2 min_value=a max_value=z"},
       {"error repeated-key ducklake_table_column_stats | table_id=2 column_id=2 #1"}},
      {"EndOnAnUnversionedRow",
       {},
       {"error unexpected-interval ducklake_files_scheduled_for_deletion | data_file_id=7",
        "error missing-value ducklake_files_scheduled_for_deletion | data_file_id=7",
        "error missing-value ducklake_files_scheduled_for_deletion | data_file_id=7"},
       [](RawStore* store) {
         std::string value;
         AppendEndedValue(2, 1, "", &value);
         store->Put(Family::kEnded,
                    EndedKey(kFilesScheduledForDeletion,
                             HandleOf(kFilesScheduledForDeletion, "data_file_id=7"), 0),
                    value);
       }},
      {"EndBeforeBegin",
       {},
       {"error empty-interval ducklake_tag | object_id=3 key=k"},
       [](RawStore* store) { store->PutTag("object_id=3 key=k", 9, 7); }},
      {"OverlapKeptByALoad",
       {"+ tag object_id=3 begin_snapshot=8 end_snapshot=10 key=comment"},
       {"error overlapping-intervals ducklake_tag | object_id=3 key=comment #1"}},
      {"OverlapOfEndedVersions",
       {},
       {"error overlapping-intervals ducklake_tag | object_id=3 key=comment"},
       [](RawStore* store) { store->PutTag("object_id=3 key=comment", 8, 10); }},
      {"LiveVersionBeginsBeforeAnEndedOneEnds",
       {},
       {"error overlapping-intervals ducklake_tag | object_id=2 key=comment"},
       [](RawStore* store) { store->PutTag("object_id=2 key=comment", 10, 12); }},
      {"EndAboveTheLastSnapshot",
       {},
       {"error beyond-last-snapshot ducklake_tag | object_id=3 key=k"},
       [](RawStore* store) { store->PutTag("object_id=3 key=k", 8, 99); }},
      {"CsnAboveTheLastCommit",
       {},
       {"error csn-beyond-last ducklake_tag | object_id=3 key=k"},
       [](RawStore* store) { store->PutTag("object_id=3 key=k", 8, 9, 1'000'000); }},
      {"LastSnapshotRowGone",
       {},
       {"error last-snapshot-mismatch ducklake_snapshot | snapshot_id=12"},
       [](RawStore* store) {
         store->Delete(Family::kLive, LiveKey(kSnapshot, HandleOf(kSnapshot, "snapshot_id=12")));
       }},
      {"RowWithoutIndexEntry",
       {},
       {"error index-missing ducklake_data_file | table_id=2 data_file_id=1"},
       [](RawStore* store) { store->Delete(Family::kLive, IndexKey(kDataFile, 1)); }},
      {"IndexEntryOfAnotherRow",
       {},
       {"error index-mismatch ducklake_data_file | table_id=2 data_file_id=1",
        "error index-mismatch ducklake_data_file | data_file_id=1"},
       [](RawStore* store) {
         store->Put(Family::kLive, IndexKey(kDataFile, 1),
                    HandleOf(kDataFile, "table_id=2 data_file_id=0"));
       }},
      {"IndexEntryOfNoRow",
       {},
       {"error index-dangling ducklake_data_file | data_file_id=8"},
       [](RawStore* store) {
         store->Put(Family::kLive, IndexKey(kDataFile, 8),
                    HandleOf(kDataFile, "table_id=2 data_file_id=8"));
       }},
      {"NameMissing",
       {"= view view_id=3 : view_name=NULL"},
       {"error missing-value ducklake_view | view_id=3"}},
      {"NegativeSize",
       {"= data_file data_file_id=1 : file_size_bytes=-1"},
       {"error negative-count ducklake_data_file | table_id=2 data_file_id=1"}},
  };
}

std::vector<VerifyCase> AxisCases() {
  return {
      {"EqualTimes",
       {"= snapshot snapshot_id=12 : snapshot_time='2026-01-01 00:00:11+00'"},
       {"note snapshot-time-order ducklake_snapshot | snapshot_id=12"}},
      {"SchemaVersionFalls",
       {"= snapshot snapshot_id=12 : schema_version=6"},
       {"error schema-version-order ducklake_snapshot | snapshot_id=12"}},
      {"SchemaVersionRisesByTwo",
       {"= snapshot snapshot_id=12 : schema_version=9"},
       {"note schema-version-order ducklake_snapshot | snapshot_id=12"}},
      {"SchemaVersionRisesWithData",
       {"= snapshot snapshot_id=12 : schema_version=8"},
       {"note schema-version-cause ducklake_snapshot | snapshot_id=12"}},
      {"SchemaVersionStaysWithAnAlteration",
       {"= snapshot_changes snapshot_id=12 : changes_made=altered_table:2"},
       {"error schema-version-cause ducklake_snapshot | snapshot_id=12"}},
      {"NextFileIdFalls",
       {"= snapshot snapshot_id=12 : next_file_id=5"},
       {"error next-id-order ducklake_snapshot | snapshot_id=12"}},
      {"NextCatalogIdFalls",
       {"= snapshot snapshot_id=12 : next_catalog_id=19"},
       {"error next-id-order ducklake_snapshot | snapshot_id=12"}},
      {"NoChangesRow",
       {"- snapshot_changes snapshot_id=12"},
       {"error snapshot-without-changes ducklake_snapshot | snapshot_id=12"}},
      {"UnknownChange",
       {"= snapshot_changes snapshot_id=12 : changes_made=painted_table:2"},
       {"error changes-malformed ducklake_snapshot_changes | snapshot_id=12"}},
      {"ChangeWithoutValue",
       {"= snapshot_changes snapshot_id=12 : changes_made=inlined_delete"},
       {"error changes-malformed ducklake_snapshot_changes | snapshot_id=12"}},
      {"QuoteNotClosed",
       {"= snapshot_changes snapshot_id=6 : changes_made='created_view:\"s\".\"v'"},
       {"error changes-malformed ducklake_snapshot_changes | snapshot_id=6"}},
      {"SchemaVersionsOfAnotherSnapshot",
       {"= schema_versions begin_snapshot=2 : schema_version=5"},
       {"error schema-versions-mismatch ducklake_schema_versions | "
        "table_id=2 schema_version=5 begin_snapshot=2"}},
      {"NoSchemaVersionSinceColumnsChanged",
       {"- schema_versions begin_snapshot=11"},
       {"error schema-version-missing ducklake_table | table_id=2"}},
      {"NoDataPath",
       {"- metadata key=data_path"},
       {"error metadata-missing ducklake_metadata | key=data_path"}},
      {"UnknownScope",
       {"= metadata scope=table : scope=planet"},
       {"error metadata-scope ducklake_metadata | "
        "key=data_inlining_row_limit scope=planet scope_id=2"}},
      {"ScopeWithoutId",
       {"= metadata scope=table : scope_id=NULL"},
       {"error metadata-scope ducklake_metadata | "
        "key=data_inlining_row_limit scope=table scope_id=NULL"}},
      {"DataPathIsNoDirectory",
       {"= metadata key=data_path : value=/lake"},
       {"error path-not-a-directory ducklake_metadata | key=data_path scope=NULL scope_id=NULL"}},
  };
}

std::vector<VerifyCase> IdCases() {
  return {
      {"ViewWithTheIdOfAMacro",
       {"= view view_id=3 : view_id=4", "- tag object_id=3"},
       {"error catalog-id-shared ducklake_macro | macro_id=4"}},
      {"CatalogIdNotReserved",
       {"= view view_id=3 : view_id=20", "- tag object_id=3"},
       {"error catalog-id-beyond-next ducklake_view | view_id=20"}},
      {"DeleteFileWithTheIdOfADataFile",
       {"= delete_file delete_file_id=2 : delete_file_id=1"},
       {"error file-id-shared ducklake_delete_file | table_id=2 delete_file_id=1"}},
      {"FileIdNotReserved",
       {"= delete_file delete_file_id=2 : delete_file_id=10"},
       {"error file-id-beyond-next ducklake_delete_file | table_id=2 delete_file_id=10"}},
      {"MappingIdInNeitherDomain",
       {"+ column_mapping mapping_id=20 table_id=2 type=map_by_name"},
       {"error file-id-beyond-next ducklake_column_mapping | mapping_id=20"}},
      {"ScheduledDataFileStillThere",
       {"+ files_scheduled_for_deletion data_file_id=1 path=b.parquet "
        "schedule_start='2026-01-01 00:00:00+00'"},
       {"note scheduled-file-in-use ducklake_files_scheduled_for_deletion | data_file_id=1"}},
      {"ScheduledPathIsThatOfAnotherRow",
       {"+ files_scheduled_for_deletion data_file_id=3 path=s/t/a.parquet path_is_relative=true "
        "schedule_start='2026-01-01 00:00:00+00'"},
       {"note scheduled-file-in-use ducklake_files_scheduled_for_deletion | data_file_id=3"}},
      {"FileOfARowThatHasEndedAndOfALiveOne",
       {"= data_file data_file_id=1 : end_snapshot=11",
        "+ data_file data_file_id=3 table_id=2 begin_snapshot=12 path=b.parquet "
        "file_format=parquet record_count=50 file_size_bytes=500 row_id_start=100"},
       {"note file-shared ducklake_data_file | table_id=2 data_file_id=1",
        "error bounds-not-of-all-files ducklake_table_column_stats | table_id=2 column_id=1",
        "error bounds-not-of-all-files ducklake_table_column_stats | table_id=2 column_id=2"}},
      {"ViewIdUsedAgain",
       {"= view view_id=3 : end_snapshot=9",
        "+ view view_id=3 begin_snapshot=11 schema_id=1 view_name=w sql='SELECT 2'"},
       {"error id-reused ducklake_view | view_id=3"}},
      {"ColumnIdUsedAgain",
       {"= column column_id=2 begin_snapshot=2 : end_snapshot=10"},
       {"error id-reused ducklake_column | table_id=2 column_id=2"}},
      {"RowIdsNotReserved",
       {"= data_file data_file_id=1 : row_id_start=103"},
       {"error row-id-beyond-next ducklake_data_file | table_id=2 data_file_id=1"}},
      {"InlinedRowIdNotReserved",
       {"= inlined_data_2_6 row_id=151 : row_id=152"},
       {"error row-id-beyond-next ducklake_inlined_data_2_6 | row_id=152"}},
  };
}

std::vector<VerifyCase> ObjectCases() {
  return {
      {"TableInNoSchema",
       {"= table table_id=2 : schema_id=8"},
       {"error outside-parent ducklake_table | table_id=2"}},
      {"ViewOutlivesItsSchema",
       {"+ schema schema_id=7 begin_snapshot=1 end_snapshot=8 schema_name=gone path=gone/",
        "= view view_id=3 : schema_id=7",
        R"(= snapshot_changes snapshot_id=6 : changes_made='created_view:"gone"."v"')"},
       {"error outside-parent ducklake_view | view_id=3"}},
      {"TagOfNothing",
       {"= tag object_id=2 : object_id=19"},
       {"error outside-parent ducklake_tag | object_id=19 key=comment"}},
      {"ColumnOfADroppedTable",
       {"+ table table_id=9 begin_snapshot=2 end_snapshot=5 schema_id=1 table_name=x path=x/",
        "+ column table_id=9 column_id=1 begin_snapshot=2 column_order=1 column_name=a "
        "column_type=int32"},
       {"error outside-parent ducklake_column | table_id=9 column_id=1"}},
      {"FieldOfADroppedColumn",
       {"= column column_id=3 : end_snapshot=8"},
       {"error outside-parent ducklake_column | table_id=2 column_id=4"}},
      {"DataFileOlderThanItsTable",
       {"= data_file data_file_id=1 : begin_snapshot=1"},
       {"error outside-parent ducklake_data_file | table_id=2 data_file_id=1"}},
      {"DeleteFileOfNoDataFile",
       {"= delete_file delete_file_id=2 : data_file_id=7"},
       {"error outside-parent ducklake_delete_file | table_id=2 delete_file_id=2"}},
      {"DeleteFileOutlivesItsDataFile",
       {"= data_file data_file_id=0 : end_snapshot=9"},
       {"note outside-parent ducklake_delete_file | table_id=2 delete_file_id=2"}},
      {"FilesWrittenInTheTransactionThatDroppedTheirTable",
       {"+ table table_id=9 begin_snapshot=2 end_snapshot=6 schema_id=1 table_name=x path=x/",
        "+ column table_id=9 column_id=1 begin_snapshot=2 end_snapshot=6 column_order=1 "
        "column_name=a column_type=int32",
        "+ table_stats table_id=9 record_count=70 next_row_id=70 file_size_bytes=700",
        "+ data_file data_file_id=3 table_id=9 begin_snapshot=4 end_snapshot=6 path=e.parquet "
        "file_format=parquet record_count=50 file_size_bytes=500 row_id_start=0",
        "+ data_file data_file_id=4 table_id=9 begin_snapshot=6 path=f.parquet "
        "file_format=parquet record_count=20 file_size_bytes=200 row_id_start=50",
        "+ delete_file delete_file_id=5 table_id=9 begin_snapshot=6 data_file_id=4 "
        "path=g.parquet format=parquet delete_count=7"},
       {"note outside-parent ducklake_data_file | table_id=9 data_file_id=4",
        "note outside-parent ducklake_delete_file | table_id=9 delete_file_id=5"}},
      {"OnlyFilesThatBeginAndEndInARestoredTableMaySpanItsGap",
       {"+ table table_id=9 begin_snapshot=2 end_snapshot=4 schema_id=1 table_name=x path=x/",
        "+ table table_id=9 begin_snapshot=6 end_snapshot=8 schema_id=1 table_name=x path=x/",
        "+ column table_id=9 column_id=1 begin_snapshot=2 end_snapshot=4 column_order=1 "
        "column_name=a column_type=int32",
        "+ column table_id=9 column_id=1 begin_snapshot=6 end_snapshot=8 column_order=1 "
        "column_name=a column_type=int32",
        "+ table_stats table_id=9 record_count=40 next_row_id=40 file_size_bytes=400",
        "+ data_file data_file_id=3 table_id=9 begin_snapshot=3 end_snapshot=8 path=e.parquet "
        "file_format=parquet record_count=20 file_size_bytes=200 row_id_start=0",
        "+ data_file data_file_id=4 table_id=9 begin_snapshot=5 end_snapshot=8 path=f.parquet "
        "file_format=parquet record_count=20 file_size_bytes=200 row_id_start=20"},
       {"error outside-parent ducklake_data_file | table_id=9 data_file_id=4"}},
      {"DataFileOfATableDroppedBefore",
       {"+ table table_id=9 begin_snapshot=2 end_snapshot=5 schema_id=1 table_name=x path=x/",
        "+ column table_id=9 column_id=1 begin_snapshot=2 end_snapshot=5 column_order=1 "
        "column_name=a column_type=int32",
        "+ table_stats table_id=9 record_count=20 next_row_id=20 file_size_bytes=200",
        "+ data_file data_file_id=4 table_id=9 begin_snapshot=6 path=f.parquet "
        "file_format=parquet record_count=20 file_size_bytes=200 row_id_start=0"},
       {"error outside-parent ducklake_data_file | table_id=9 data_file_id=4"}},
      {"SortOrderOfNoTable",
       {"= sort_info sort_id=6 : table_id=19"},
       {"error outside-parent ducklake_sort_info | sort_id=6"}},
      {"StatisticsOfNoFile",
       {"+ file_column_stats data_file_id=7 table_id=2 column_id=1"},
       {"note orphan ducklake_file_column_stats | table_id=2 column_id=1 data_file_id=7"}},
      {"StatisticsOfNoColumn",
       {"+ table_column_stats table_id=2 column_id=9"},
       {"note orphan ducklake_table_column_stats | table_id=2 column_id=9"}},
      {"VariantStatisticsOfNoFile",
       {"+ file_variant_stats data_file_id=7 table_id=2 column_id=1 variant_path=p"},
       {"note orphan ducklake_file_variant_stats | "
        "table_id=2 column_id=1 data_file_id=7 variant_path=p"}},
      {"PartitionValueOfNoFile",
       {"+ file_partition_value data_file_id=7 table_id=2 partition_key_index=0"},
       {"note orphan ducklake_file_partition_value | "
        "table_id=2 partition_key_index=0 data_file_id=7"}},
      {"ParameterOfNoImplementation",
       {"= macro_parameters macro_id=4 : impl_id=1"},
       {"note orphan ducklake_macro_parameters | macro_id=4 impl_id=1 column_id=0"}},
      {"PartitionColumnOfNoPartitioning",
       {"= partition_column partition_id=5 : partition_id=8"},
       {"note orphan ducklake_partition_column | partition_id=8 partition_key_index=0"}},
      {"NameMappingOfNoMapping",
       {"+ name_mapping mapping_id=8 column_id=0 source_name=a target_field_id=1"},
       {"note orphan ducklake_name_mapping | mapping_id=8 column_id=0"}},
      {"InlinedDeleteOfNoFile",
       {"= inlined_delete_2 file_id=0 : file_id=7"},
       {"error inlined-delete-without-file ducklake_inlined_delete_2 | file_id=7 row_id=4"}},
      {"InlinedDeleteOfAnExpiredFile",
       {"= inlined_delete_2 file_id=0 : file_id=7 begin_snapshot=5", "- snapshot snapshot_id=5",
        "- snapshot_changes snapshot_id=5"},
       {"note orphan ducklake_inlined_delete_2 | file_id=7 row_id=4"}},
      {"PartitioningOfNoTable",
       {"= data_file data_file_id=1 : partition_id=80"},
       {"error dangling-reference ducklake_data_file | table_id=2 data_file_id=1"}},
      {"PartitioningThatWasNeverWritten",
       {"= data_file data_file_id=1 : partition_id=1"},
       {"note dangling-reference ducklake_data_file | table_id=2 data_file_id=1"}},
      {"MappingThatIsNotThere",
       {"= data_file data_file_id=1 : mapping_id=8"},
       {"error dangling-reference ducklake_data_file | table_id=2 data_file_id=1"}},
      {"ViewNamedLikeATable",
       {"= view view_id=3 : view_name=T"},
       {"error name-repeated ducklake_view | view_id=3"}},
      {"SchemasOfOneName",
       {"+ schema schema_id=9 begin_snapshot=4 schema_name=MAIN path=m2/"},
       {"error name-repeated ducklake_schema | schema_id=9"}},
      {"SchemasOfOneNameInOneSchema",
       {"+ schema schema_id=9 begin_snapshot=4 schema_name=x path=x/ parent_schema_id=1",
        "+ schema schema_id=10 begin_snapshot=4 schema_name=MAIN path=m2/ parent_schema_id=1",
        "+ schema schema_id=11 begin_snapshot=5 schema_name=X path=x2/ parent_schema_id=1"},
       {"error name-repeated ducklake_schema | schema_id=11"}},
      {"SchemaInNoSchema",
       {"+ schema schema_id=9 begin_snapshot=4 schema_name=x path=x/ parent_schema_id=12"},
       {"error outside-parent ducklake_schema | schema_id=9"}},
      {"SchemaOutlivesTheOneItLiesIn",
       {"+ schema schema_id=7 begin_snapshot=1 end_snapshot=8 schema_name=gone path=gone/",
        "+ schema schema_id=9 begin_snapshot=4 schema_name=x path=x/ parent_schema_id=7"},
       {"error outside-parent ducklake_schema | schema_id=9"}},
      {"SchemaInItself",
       {"+ schema schema_id=9 begin_snapshot=4 schema_name=x path=x/ parent_schema_id=10",
        "+ schema schema_id=10 begin_snapshot=4 schema_name=y path=y/ parent_schema_id=9",
        "+ schema schema_id=11 begin_snapshot=4 schema_name=z path=z/ parent_schema_id=10"},
       {"error schema-in-itself ducklake_schema | schema_id=9",
        "error schema-in-itself ducklake_schema | schema_id=10"}},
      {"ColumnsOfOneName",
       {"= column column_id=2 begin_snapshot=11 : column_name=ID"},
       {"error name-repeated ducklake_column | table_id=2 column_id=2"}},
      {"TableWithoutColumns",
       {"+ table table_id=9 begin_snapshot=2 schema_id=1 table_name=x path=x/"},
       {"error table-without-columns ducklake_table | table_id=9"}},
      {"StructWithoutFields",
       {"+ column table_id=2 column_id=9 begin_snapshot=11 column_order=9 column_name=s "
        "column_type=struct"},
       {"error column-without-fields ducklake_column | table_id=2 column_id=9"}},
      {"ColumnsInOnePlace",
       {"= column column_id=2 begin_snapshot=11 : column_order=1"},
       {"error column-order-repeated ducklake_column | table_id=2 column_id=2"}},
      {"FilesInOnePlace",
       {"= data_file data_file_id=0 : file_order=3", "= data_file data_file_id=1 : file_order=3"},
       {"note file-order-repeated ducklake_data_file | table_id=2 data_file_id=1"}},
      {"TablePathIsNoDirectory",
       {"= table table_id=2 : path=t"},
       {"error path-not-a-directory ducklake_table | table_id=2"}},
      {"UnknownTransform",
       {"= partition_column partition_id=5 : transform=bucket(0)"},
       {"error unknown-transform ducklake_partition_column | partition_id=5 "
        "partition_key_index=0"}},
      {"TransformOfALaterVersion",
       {"= partition_column partition_id=5 : transform=epoch_day"},
       {"error unknown-transform ducklake_partition_column | partition_id=5 "
        "partition_key_index=0"}},
      {"UnknownDeleteFormat",
       {"= delete_file delete_file_id=2 : format=orc"},
       {"error unknown-format ducklake_delete_file | table_id=2 delete_file_id=2"}},
      {"InlinedTableMissing",
       {"+ inlined_data_tables table_id=2 table_name=ducklake_inlined_data_2_7 schema_version=7"},
       {"error inlined-table-missing ducklake_inlined_data_tables | table_id=2 schema_version=7"}},
      {"InlinedTableUnregistered",
       {"- inlined_data_tables table_id=2"},
       {"error inlined-table-unregistered ducklake_inlined_data_2_6 | "}},
      {"InlinedSchemaLost",
       {"= column table_id=2 column_id=1 : begin_snapshot=3"},
       {"error inlined-schema-lost ducklake_inlined_data_tables | table_id=2 schema_version=6"}},
  };
}

std::vector<VerifyCase> FileCases() {
  return {
      {"UnknownType",
       {"= column column_id=4 : column_type=number"},
       {"error unknown-type ducklake_column | table_id=2 column_id=4"}},
      {"TypeThatOnlyTheClientHas", {"= column column_id=4 : column_type=time_ns"}, {}},
      {"NullsInAFile",
       {"= column column_id=2 : nulls_allowed=false"},
       {"error null-in-not-null-column ducklake_column | table_id=2 column_id=2"}},
      {"NullsThatMayAllBeDeleted",
       {"= column column_id=2 : nulls_allowed=false",
        "= delete_file delete_file_id=2 : delete_count=9",
        "= inlined_data_2_6 begin_snapshot=10 : b=c"},
       {}},
      {"NullInAnInlinedRow",
       {"= column column_id=1 : nulls_allowed=false", "= inlined_data_2_6 row_id=150 : id=NULL"},
       {"error null-in-not-null-column ducklake_column | table_id=2 column_id=1"}},
      {"NullInADeletedInlinedRow",
       {"= column column_id=1 : nulls_allowed=false", "= inlined_data_2_6 row_id=151 : id=NULL"},
       {}},
      {"InlinedTableLacksColumns",
       {"+ schema_versions begin_snapshot=9 schema_version=6 table_id=2",
        "+ column table_id=2 column_id=5 begin_snapshot=9 column_order=5 column_name=x "
        "column_type=int32"},
       {"error inlined-columns-differ ducklake_inlined_data_tables | table_id=2 schema_version=6"}},
      {"InlinedListOfJson",
       {"= column column_id=2 : column_type=list",
        "+ column table_id=2 column_id=5 begin_snapshot=2 column_order=5 column_name=element "
        "column_type=json parent_column=2",
        "= inlined_data_2_6 row_id=150 : b=['x']", "= inlined_data_2_6 row_id=151 : b=[1]"},
       {"error nested-value-unreadable ducklake_inlined_data_2_6 | row_id=150"}},
      {"InlinedTextIsNoList",
       {"= column column_id=2 : column_type=list",
        "+ column table_id=2 column_id=5 begin_snapshot=2 column_order=5 column_name=element "
        "column_type=int32 parent_column=2",
        "= inlined_data_2_6 row_id=150 : b=None", "= inlined_data_2_6 row_id=151 : b=[1]"},
       {"error inlined-value-unreadable ducklake_inlined_data_2_6 | row_id=150"}},
      {"PathLiveTwice",
       {"= data_file data_file_id=1 : path=a.parquet"},
       {"error path-repeated ducklake_data_file | table_id=2 data_file_id=1"}},
      {"LiveFileErased",
       {"- data_file data_file_id=1", "- file_column_stats data_file_id=1 column_id=2"},
       {"error live-rows-missing ducklake_table_stats | table_id=2",
        "note orphan ducklake_file_column_stats | table_id=2 column_id=1 data_file_id=1"}},
      {"RowsDoubled",
       {"+ data_file data_file_id=3 table_id=2 begin_snapshot=10 path=m.parquet "
        "file_format=parquet record_count=100 file_size_bytes=9",
        "= table_stats table_id=2 : record_count=999", "- table_column_stats table_id=2"},
       {"error rows-repeated ducklake_table_stats | table_id=2"}},
      {"StraySchemaId",
       {"= view view_id=3 : schema_id=0"},
       {"error stray-schema-id ducklake_view | view_id=3"}},
      {"ApproximateRecordCount", {"= table_stats table_id=2 : record_count=999"}, {}},
      {"FlushLeavesItsInlinedDelete",
       {"= inlined_delete_2 file_id=0 : begin_snapshot=10",
        "= delete_file delete_file_id=2 : delete_file_id=9 begin_snapshot=10 partial_max=10"},
       {"error inlined-delete-repeated ducklake_inlined_delete_2 | file_id=0 row_id=4"}},
      {"DeleteFileReplacedBesideAnInlinedDelete",
       {"= inlined_delete_2 file_id=0 : begin_snapshot=10",
        "= delete_file delete_file_id=2 : delete_file_id=9 partial_max=12"},
       {}},
      {"DeleteAfterAnInlinedRival",
       {"= inlined_delete_2 file_id=0 : begin_snapshot=11",
        "= delete_file delete_file_id=2 : delete_file_id=9 partial_max=11"},
       {"note inlined-delete-repeated ducklake_inlined_delete_2 | file_id=0 row_id=4"}},
      {"RewriteMissesADelete",
       {"= snapshot_changes snapshot_id=10 : changes_made=rewrite_delete:2",
        "= data_file data_file_id=0 : end_snapshot=10",
        "= delete_file delete_file_id=2 : end_snapshot=10",
        "+ data_file data_file_id=3 table_id=2 begin_snapshot=10 path=r.parquet "
        "file_format=parquet record_count=93 file_size_bytes=9",
        "+ inlined_delete_2 file_id=3 row_id=0 begin_snapshot=12",
        "- table_column_stats table_id=2"},
       {"error rewrite-missed-deletes ducklake_data_file | table_id=2 data_file_id=3"}},
      {"TwoDeleteFiles",
       {"+ delete_file delete_file_id=3 table_id=2 begin_snapshot=8 data_file_id=0 path=e.parquet "
        "format=parquet delete_count=1"},
       {"error delete-files-overlap ducklake_delete_file | table_id=2 delete_file_id=3"}},
      {"MoreDeletedThanThere",
       {"= delete_file delete_file_id=2 : delete_count=101"},
       {"error delete-count-above-records ducklake_delete_file | table_id=2 delete_file_id=2"}},
      {"PartialMaxBeforeBegin",
       {"= data_file data_file_id=1 : partial_max=3"},
       {"error partial-max-out-of-range ducklake_data_file | table_id=2 data_file_id=1"}},
      {"NoTableStatistics",
       {"- table_stats table_id=2"},
       {"error table-stats-missing ducklake_table_stats | table_id=2",
        "error table-stats-missing ducklake_table_stats | table_id=2"}},
      {"MoreValuesThanRows",
       {"= file_column_stats data_file_id=1 column_id=1 : value_count=51"},
       {"error stats-count-above-records ducklake_file_column_stats | "
        "table_id=2 column_id=1 data_file_id=1"}},
      {"BoundIsNoInteger",
       {"= file_column_stats data_file_id=1 column_id=1 : min_value=1e2"},
       {"error bound-not-of-type ducklake_file_column_stats | "
        "table_id=2 column_id=1 data_file_id=1",
        "error bounds-not-of-all-files ducklake_table_column_stats | table_id=2 column_id=1"}},
      {"BoundsReversed",
       {"= table_column_stats column_id=2 : min_value=zz"},
       {"error bounds-reversed ducklake_table_column_stats | table_id=2 column_id=2",
        "error table-bounds-too-narrow ducklake_file_column_stats | "
        "table_id=2 column_id=2 data_file_id=0"}},
      {"FileBoundsReversedAsNumbersNotAsText",
       {"= file_column_stats data_file_id=1 column_id=1 : min_value=120 max_value=13"},
       {"error bounds-reversed ducklake_file_column_stats | "
        "table_id=2 column_id=1 data_file_id=1",
        "error bounds-not-of-all-files ducklake_table_column_stats | table_id=2 column_id=1"}},
      {"TableBoundsTooNarrowForAnInlinedRow",
       {"= inlined_data_2_6 row_id=150 : id=150"},
       {"error table-bounds-too-narrow ducklake_inlined_data_2_6 | row_id=150"}},
      {"TableBoundsTooNarrow",
       {"= table_column_stats column_id=1 : max_value=148"},
       {"error table-bounds-too-narrow ducklake_file_column_stats | "
        "table_id=2 column_id=1 data_file_id=1"}},
      {"AFileWithoutStatisticsOfAColumn",
       {"- file_column_stats data_file_id=1 column_id=2"},
       {"error bounds-not-of-all-files ducklake_table_column_stats | table_id=2 column_id=2"}},
      {"TableBoundsTooNarrowForAFileOfThePast",
       {"= data_file data_file_id=0 : end_snapshot=12",
        "= delete_file delete_file_id=2 : end_snapshot=12",
        "= table_column_stats column_id=1 : min_value=0",
        "= table_column_stats column_id=2 : contains_null=false",
        "= inlined_data_2_6 begin_snapshot=10 : b=c"},
       {"error past-outside-bounds ducklake_file_column_stats | table_id=2 column_id=1 "
        "data_file_id=0",
        "error past-outside-bounds ducklake_file_column_stats | "
        "table_id=2 column_id=2 data_file_id=0"}},
      {"TableBoundsTooNarrowForAnInlinedRowOfThePast",
       {"= inlined_data_2_6 row_id=151 : id=151"},
       {"error past-outside-bounds ducklake_inlined_data_2_6 | row_id=151"}},
      {"TableBoundsOfAWidenedColumn",
       {"= column column_id=1 : end_snapshot=11",
        "+ column table_id=2 column_id=1 begin_snapshot=11 column_order=1 column_name=id "
        "column_type=int64"},
       {"error bounds-of-former-type ducklake_table_column_stats | table_id=2 column_id=1"}},
      {"RecordCountOfTheLiveRowsAfterADelete",
       {"= table_stats table_id=2 : record_count=143"},
       {"error record-count-too-low ducklake_table_stats | table_id=2"}},
      {"TableRulesOutTheNullsOfAFile",
       {"= table_column_stats column_id=1 : contains_null=false",
        "= file_column_stats data_file_id=1 column_id=1 : null_count=2"},
       {"error table-bounds-too-narrow ducklake_file_column_stats | "
        "table_id=2 column_id=1 data_file_id=1"}},
  };
}

std::vector<VerifyCase> Version11Cases() {
  std::vector<VerifyCase> cases = {
      {"PartitioningReplacedByTheSame",
       {"= partition_info partition_id=5 : end_snapshot=11",
        "+ partition_info partition_id=19 table_id=2 begin_snapshot=11",
        "+ partition_column partition_id=19 table_id=2 partition_key_index=0 column_id=1 "
        "transform=bucket(4)"},
       {"note layout-repeated ducklake_partition_info | partition_id=19"}},
      {"TagOfAViewThatGotAnotherName",
       {"= view view_id=3 : end_snapshot=11",
        "+ view view_id=3 begin_snapshot=11 schema_id=1 view_name=w sql='SELECT 1'",
        "+ view_column_tag view_id=3 column_name=a begin_snapshot=7 key=comment value=x"},
       {"note view-tag-kept ducklake_view_column_tag | view_id=3 column_name=a key=comment"}},
      {"TagOfAViewThatNeverWas",
       {"+ view_column_tag view_id=9 column_name=a begin_snapshot=7 key=comment value=x"},
       {"error outside-parent ducklake_view_column_tag | view_id=9 column_name=a key=comment"}},
      {"TagOfADroppedColumn",
       {"= column column_id=2 begin_snapshot=11 : end_snapshot=12",
        "+ schema_versions begin_snapshot=12 schema_version=7 table_id=2",
        "+ column_tag table_id=2 column_id=2 begin_snapshot=8 key=comment value=x"},
       {"note outside-parent ducklake_column_tag | table_id=2 column_id=2 key=comment"}},
      {"ExactnessWithoutABound",
       {"= file_column_stats data_file_id=1 column_id=1 : min_value=NULL min_is_exact=true"},
       {"note exactness-without-bound ducklake_file_column_stats | "
        "table_id=2 column_id=1 data_file_id=1",
        "error bounds-not-of-all-files ducklake_table_column_stats | table_id=2 column_id=1"}},
      {"OptionOfATableThatIsGone",
       {"= metadata key=data_inlining_row_limit : scope_id=9"},
       {"note orphan ducklake_metadata | key=data_inlining_row_limit scope=table scope_id=9"}},
  };
  for (VerifyCase& c : cases) {
    c.edits.insert(c.edits.begin(), "= metadata key=version : value=1.1");
  }
  return cases;
}

std::vector<VerifyCase> VerifyCases() {
  std::vector<VerifyCase> all;
  for (std::vector<VerifyCase>& cases : std::array{StoreCases(), AxisCases(), IdCases(),
                                                   ObjectCases(), FileCases(), Version11Cases()}) {
    std::move(cases.begin(), cases.end(), std::back_inserter(all));
  }
  return all;
}

std::unique_ptr<Catalog> OpenBroken(const VerifyCase& c, const std::string& path) {
  TextCatalog lake = CleanLake();
  for (const std::string& edit : c.edits) {
    lake.Edit(edit);
  }
  const absl::Status built = lake.Build(path);
  EXPECT_TRUE(built.ok()) << built;
  std::unique_ptr<Catalog> catalog = MustOpen(path);
  if (c.damage != nullptr && catalog != nullptr) {
    RawStore store(&catalog->store());
    c.damage(&store);
    catalog.reset();
    catalog = MustOpen(path);
  }
  return catalog;
}

}  // namespace varve
