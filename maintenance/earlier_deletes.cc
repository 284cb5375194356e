#include "maintenance/earlier_deletes.h"

#include <cassert>
#include <optional>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/commit_queue.h"
#include "catalog/replacements.h"
#include "lake/definitions.h"
#include "maintenance/fold_outputs.h"

namespace varve {
namespace {

proto::FileName NameOfDeleteFile(const RelationSchema& relation, const Row& row) {
  proto::FileName name;
  name.set_relation(kDeleteFile);
  name.set_id(IdOf(relation, row, "delete_file_id").value_or(0));
  name.set_begin(static_cast<uint64_t>(IdOf(relation, row, "begin_snapshot").value_or(0)));
  name.set_path(TextOf(relation, row, "path"));
  name.set_is_relative(ColumnOf(relation, row, "path_is_relative") != Datum::Bool(false));
  return name;
}

Row EarlierRow(const RelationSchema& relation, Row row, const FoldCommit& fold) {
  const proto::FoldOutput& output = fold.result.outputs(0);
  const WrittenFile file = DeleteFileOf(output, fold.DeletePathOf(output));
  for (const NamedValue& value :
       std::initializer_list<NamedValue>{{"path", Datum::Bytes(file.path.path)},
                                         {"path_is_relative", Datum::Bool(file.path.is_relative)},
                                         {"format", Datum::Bytes("parquet")},
                                         {"delete_count", Datum::Int64(file.rows)},
                                         {"file_size_bytes", Datum::Int64(file.bytes)},
                                         {"footer_size", Datum::Int64(file.footer_bytes)},
                                         {"encryption_key", TextOrNull(file.encryption_key)},
                                         {"partial_max", Datum::Int64(file.last_snapshot)},
                                         {"row_group_count", Datum()}}) {
    SetColumn(relation, value, &row);
  }
  return row;
}

}  // namespace

absl::Status RecordEarlierDeletes(Catalog* catalog, const FoldCommit& fold) {
  assert(fold.plan.recreates_deletes() && fold.inputs.files.size() == 1);
  const StoredFile& stored = fold.inputs.files.begin()->second.delete_files.front();
  const RowTransaction rows(catalog);
  const RelationRef relation = rows.directory()->FindById(kDeleteFile);
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> row,
                         rows.ReadBase(relation, {stored.handle, stored.begin}));
  if (!row.has_value()) return absl::AbortedError("another commit has replaced the delete file");

  proto::Replacement replacement;
  replacement.set_is_cut(true);
  replacement.set_table_id(fold.plan.table);
  replacement.set_first_snapshot(stored.begin);
  replacement.set_last_snapshot(fold.plan.cut.value_or(0));
  replacement.set_time(absl::ToUnixMicros(absl::Now()));
  *replacement.add_replacing() = NameOfDeleteFile(*relation, *row);
  proto::ErasedRows erased;
  if (fold.result.outputs(0).has_deletes()) {
    const Row earlier = EarlierRow(*relation, *row, fold);
    *replacement.add_replaced() = NameOfDeleteFile(*relation, earlier);
    VARVE_ASSIGN_OR_RETURN(*erased.add_relations(), EncodeErasedRows(*relation, {&earlier, 1}));
  }
  return catalog->Commit({.prepare = [&](Commit& commit) {
    PutReplacement(&commit, replacement, erased);
    return absl::OkStatus();
  }});
}

}  // namespace varve
