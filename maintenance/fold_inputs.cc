#include "maintenance/fold_inputs.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "lake/codec/inlined_value.h"
#include "lake/statistics/misread_values.h"
#include "maintenance/column_trees.h"

namespace varve {
namespace {

// They pass through the server's memory. The next job takes the rest.
constexpr size_t kMostInlinedBytes = size_t{32} << 20;
constexpr size_t kMostInlinedRows = 100'000;

absl::Status InputHasChanged() {
  return absl::AbortedError("another commit has replaced some of the rows");
}

void AddColumns(const std::vector<ShapeColumn>& shape, int64_t parent,
                google::protobuf::RepeatedPtrField<proto::FoldColumn>* columns) {
  for (const ShapeColumn& of_shape : shape) {
    if (of_shape.parent != parent || of_shape.id <= parent) continue;
    proto::FoldColumn& column = *columns->Add();
    column.set_id(of_shape.id);
    column.set_name(of_shape.name);
    column.set_type(of_shape.type);
    AddColumns(shape, of_shape.id, column.mutable_fields());
  }
}

absl::StatusOr<std::vector<size_t>> StoredColumnsOf(const RelationSchema& relation,
                                                    const proto::FoldInput& input) {
  std::vector<size_t> positions;
  for (const proto::FoldColumn& column : input.columns()) {
    const std::optional<size_t> position = relation.columns.Find(column.name());
    if (!position.has_value() || !relation.in_payload[*position] ||
        (column.type() == "blob" &&
         relation.columns.column(*position).type.kind() != TypeKind::kBlob)) {
      return absl::FailedPreconditionError(
          StrCat(relation.name, " does not have column ", column.name(), " as DuckDB stores it"));
    }
    positions.push_back(*position);
  }
  return positions;
}

// Once such a value is in a file, nothing tells what was meant.
absl::Status CheckNeedsNoHealing(MisreadValueFinder* finder, const VisitedRow& row) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<MisreadValue> values, finder->In(row));
  if (values.empty() || !values[0].correction().has_value()) return absl::OkStatus();
  return absl::FailedPreconditionError(StrCat("DuckDB misreads an inlined value, because ",
                                              values[0].cause, "; run 'varve heal' first"));
}

absl::Status ReadInlinedInput(const ReadView& view, const FoldPlan& plan, proto::FoldInput* input,
                              FoldInputs* inputs) {
  const RelationRef relation = view.relations().FindByName(plan.inlined->relation->name);
  if (relation != plan.inlined->relation) return InputHasChanged();
  inputs->inlined_relation = relation;
  const auto all = [](const VisitedRow&) { return true; };
  VARVE_RETURN_IF_ERROR(
      DescribeInlinedRows(view, *plan.inlined, all, input, &inputs->inlined_rows).status());
  return inputs->inlined_rows.empty() ? InputHasChanged() : absl::OkStatus();
}

absl::Status RereadInlinedRows(const ReadView& view, FoldInputs* inputs) {
  if (view.relations().FindByName(inputs->inlined_relation->name) != inputs->inlined_relation) {
    return InputHasChanged();
  }
  std::map<std::pair<std::string_view, SnapshotId>, InlinedVersion*> unseen;
  for (InlinedVersion& row : inputs->inlined_rows) unseen[{row.handle, row.begin}] = &row;
  VARVE_RETURN_IF_ERROR(
      CommitView(view.state())
          .ForEachRow(CommitView::Side::kBefore, inputs->inlined_relation->id, {},
                      VersionSet::kBoth, [&](const VisitedRow& row) {
                        const auto found = unseen.find({row.version().handle, row.begin()});
                        if (found == unseen.end()) return absl::OkStatus();
                        InlinedVersion& known = *found->second;
                        // Only a delete may have written the row since it was read.
                        const bool is_same = row.version().csn <= inputs->csn ||
                                             (IsCurrent(known.end) && !row.is_live());
                        if (!is_same) return InputHasChanged();
                        known.end = row.end();
                        unseen.erase(found);
                        return absl::OkStatus();
                      }));
  return unseen.empty() ? absl::OkStatus() : InputHasChanged();
}

// Its end plays no part in what it held at the snapshot.
absl::Status KeepDeleteFileAt(SnapshotId snapshot, TableFile* file) {
  file->inlined_deletes.clear();
  std::erase_if(file->delete_files, [&](const StoredFile& deletes) {
    return !IsVisible(deletes.begin, deletes.end, snapshot);
  });
  if (file->delete_files.size() != 1) return InputHasChanged();
  file->delete_files.front().end = kNoEnd;
  return absl::OkStatus();
}

// The rows of a file that such a snapshot ends are not deleted, but lie in another.
absl::StatusOr<bool> IsRewrite(const ReadView& view, SnapshotId snapshot) {
  return CommitView(view.state())
      .AnyRow(CommitView::Side::kBefore, kSnapshotChanges, {static_cast<int64_t>(snapshot)},
              VersionSet::kLive, [](const VisitedRow& row) {
                const auto actions = ParseChangesMade(row.Text("changes_made"));
                return !actions.ok() || std::ranges::count(*actions, Operation::kRewriteDelete,
                                                           &Action::operation) > 0;
              });
}

}  // namespace

void DescribeFile(const TableFile& file, proto::FoldInput* input) {
  input->set_path(file.data.path);
  input->set_rows(file.data.rows);
  input->set_encryption_key(file.data.encryption_key);
  input->set_begin(static_cast<int64_t>(file.data.begin));
  input->set_partial_max(static_cast<int64_t>(file.data.partial_max.value_or(0)));
  if (file.row_id_start.has_value()) input->set_row_id_start(*file.row_id_start);
}

absl::StatusOr<bool> DescribeMapping(const ReadView& view, int64_t mapping,
                                     proto::FoldInput* input) {
  bool is_whole = true;
  std::map<int64_t, proto::FoldColumn*> fields;  // by their id in the mapping
  VARVE_RETURN_IF_ERROR(CommitView(view.state())
                            .ForEachRow(CommitView::Side::kBefore, kNameMapping, {mapping},
                                        VersionSet::kLive, [&](const VisitedRow& row) {
                                          if (row.Value("is_partition") == Datum::Bool(true)) {
                                            is_whole = false;
                                            return absl::OkStatus();
                                          }
                                          const auto parent = fields.find(row.Int("parent_column"));
                                          proto::FoldColumn* const field =
                                              parent == fields.end() ? input->add_mapping()
                                                                     : parent->second->add_fields();
                                          field->set_id(row.Int("target_field_id"));
                                          field->set_name(std::string(row.Text("source_name")));
                                          fields[row.Key(1)] = field;
                                          return absl::OkStatus();
                                        }));
  return is_whole;
}

void DescribePathColumns(const TableFile& file, proto::FoldInput* input) {
  for (const auto& [id, in_path] : file.path_columns) {
    proto::FoldColumn& column = *input->add_path_columns();
    column.set_id(id);
    column.set_name(in_path.name);
    column.set_type(in_path.type);
    if (in_path.value.has_value()) column.set_initial_default(*in_path.value);
  }
}

absl::Status DescribeDeletes(
    const TableFile& file,
    absl::FunctionRef<absl::StatusOr<std::string>(const std::string& path)> download,
    proto::FoldDeletes* deletes) {
  if (!file.is_live()) deletes->set_end(static_cast<int64_t>(file.data.end));
  for (const StoredFile& stored : file.delete_files) {
    proto::FoldDeletes::File& sent = *deletes->add_files();
    VARVE_ASSIGN_OR_RETURN(*sent.mutable_file(), download(stored.path));
    sent.set_encryption_key(stored.encryption_key);
    sent.set_begin(static_cast<int64_t>(stored.begin));
    if (!IsCurrent(stored.end)) sent.set_end(static_cast<int64_t>(stored.end));
  }
  for (const InlinedDelete& row : file.inlined_deletes) {
    deletes->add_positions(row.position);
    deletes->add_snapshots(static_cast<int64_t>(row.begin));
  }
  return absl::OkStatus();
}

absl::Status DescribeInspection(const ReadView& view, const TableFile& file, JobFolder* folder,
                                proto::InspectJob* job) {
  const auto download = [folder](const std::string& path) { return folder->Download(path); };
  job->set_folder(folder->path());
  DescribeFile(file, job->mutable_input());
  VARVE_ASSIGN_OR_RETURN(*job->mutable_input()->mutable_file(), download(file.data.path));
  if (file.mapping.has_value()) {
    VARVE_RETURN_IF_ERROR(DescribeMapping(view, *file.mapping, job->mutable_input()).status());
  }
  return DescribeDeletes(file, download, job->mutable_deletes());
}

absl::StatusOr<bool> DescribeInlinedRows(const ReadView& view, const InlinedRows& inlined,
                                         absl::FunctionRef<bool(const VisitedRow&)> is_chosen,
                                         proto::FoldInput* input,
                                         std::vector<InlinedVersion>* versions) {
  const RelationSchema& relation = *inlined.relation;
  AddColumns(inlined.columns, -1, input->mutable_columns());
  VARVE_ASSIGN_OR_RETURN(const std::vector<size_t> positions, StoredColumnsOf(relation, *input));
  size_t bytes = 0;
  std::vector<ColumnTree> columns;
  for (const proto::FoldColumn& column : input->columns()) columns.push_back(TreeOf(column));
  const CommitView lake(view.state());
  MisreadValueFinder misread_values(&lake);
  absl::Status status;
  const auto add = [&](const VisitedRow& row) {
    if (!is_chosen(row)) return false;
    status = CheckNeedsNoHealing(&misread_values, row);
    if (!status.ok()) return true;
    versions->push_back({std::string(row.version().handle), row.begin(), row.end()});
    proto::FoldInlinedRow& sent = *input->add_inlined_rows();
    sent.set_row_id(row.Key(0));
    sent.set_begin(static_cast<int64_t>(row.begin()));
    for (size_t i = 0; i < positions.size(); ++i) {
      proto::FoldValue& value = *sent.add_values();
      const Datum& stored = row.Value(positions[i]);
      if (stored.is_null()) continue;
      absl::StatusOr<std::string> portable =
          PortableValueOf(columns[i], relation.columns.column(positions[i]).type, stored);
      status = portable.status();
      if (!status.ok()) return true;
      value.set_text(*std::move(portable));
    }
    bytes += sent.SpaceUsedLong();
    return bytes >= kMostInlinedBytes || versions->size() >= kMostInlinedRows;
  };
  VARVE_ASSIGN_OR_RETURN(const bool is_full, lake.AnyRow(CommitView::Side::kBefore, relation.id, {},
                                                         VersionSet::kBoth, add));
  VARVE_RETURN_IF_ERROR(status);
  input->set_rows(input->inlined_rows_size());
  input->set_partial_max(static_cast<int64_t>(view.last_snapshot()));
  return !is_full;
}

proto::FoldDeletes DescribeEnds(const std::vector<InlinedVersion>& versions) {
  proto::FoldDeletes ends;
  for (size_t i = 0; i < versions.size(); ++i) {
    if (IsCurrent(versions[i].end)) continue;
    ends.add_positions(static_cast<int64_t>(i));
    ends.add_snapshots(static_cast<int64_t>(versions[i].end));
  }
  return ends;
}

void DescribeColumns(const ColumnHistories& columns, SnapshotId snapshot,
                     google::protobuf::RepeatedPtrField<proto::FoldColumn>* described,
                     std::optional<int64_t> parent) {
  for (const auto& [id, history] : columns) {
    const ColumnHistory::Version* const version = history.At(snapshot);
    if (version == nullptr || history.parent != parent || id <= parent) continue;
    proto::FoldColumn& column = *described->Add();
    column.set_id(id);
    column.set_name(version->name);
    column.set_type(version->type);
    // DuckDB reads the default NULL of a text column as that text.
    if (version->initial_default.value_or("NULL") != "NULL" ||
        (version->initial_default.has_value() && version->type == "varchar")) {
      column.set_initial_default(*version->initial_default);
    }
    DescribeColumns(columns, snapshot, column.mutable_fields(), id);
  }
}

void FoldInputs::Remove(int32_t input) {
  files.erase(input);
  if (input == inlined_input) inlined_rows.clear();
}

absl::StatusOr<FoldInputs> ReadFoldInputs(const ReadView& view, const TableDirectories& directories,
                                          const FoldPlan& plan, proto::FoldJob* job) {
  VARVE_ASSIGN_OR_RETURN(auto files, ReadChosenFiles(view, directories, plan.table, plan.files));
  FoldInputs inputs{.csn = view.csn()};
  for (const int64_t id : plan.files) {
    const auto found = files.find(id);
    if (found == files.end() || !found->second.obstacle(plan.only_deletes).empty() ||
        !(found->second.is_live() || plan.cut.has_value() || plan.erases)) {
      return InputHasChanged();
    }
    if (plan.recreates_deletes()) {
      VARVE_RETURN_IF_ERROR(KeepDeleteFileAt(*plan.cut, &found->second));
    }
    const int32_t number = job->inputs_size();
    const TableFile& file = inputs.files[number] = std::move(found->second);
    DescribeFile(file, job->add_inputs());
    if (file.mapping.has_value() && !plan.only_deletes) {
      VARVE_RETURN_IF_ERROR(
          DescribeMapping(view, *file.mapping, job->mutable_inputs(number)).status());
    }
  }
  if (plan.inlined.has_value()) {
    inputs.inlined_input = job->inputs_size();
    job->add_inputs()->set_file("inlined.parquet");
    VARVE_RETURN_IF_ERROR(
        ReadInlinedInput(view, plan, job->mutable_inputs(inputs.inlined_input), &inputs));
  }
  if (plan.partitioning.has_value()) {
    assert(plan.files.empty());
    job->mutable_partition_keys()->Add(plan.partitioning->keys.begin(),
                                       plan.partitioning->keys.end());
    job->set_has_partition_folders(plan.policy.has_partition_folders);
  }
  return inputs;
}

absl::StatusOr<FoldInputs> RereadFoldInputs(const ReadView& view,
                                            const TableDirectories& directories,
                                            const FoldPlan& plan, const FoldInputs& first) {
  VARVE_ASSIGN_OR_RETURN(auto files, ReadChosenFiles(view, directories, plan.table, plan.files));
  FoldInputs inputs = first;
  for (auto& [number, file] : inputs.files) {
    const auto found = files.find(file.data.id);
    if (found == files.end() || !found->second.obstacle(plan.only_deletes).empty()) {
      return InputHasChanged();
    }
    if (file.is_live() && !found->second.is_live()) {
      file.data.end = found->second.data.end;
      VARVE_ASSIGN_OR_RETURN(const bool has_moved, IsRewrite(view, file.data.end));
      if (has_moved) return InputHasChanged();
    }
    file.delete_files = std::move(found->second.delete_files);
    file.inlined_deletes = std::move(found->second.inlined_deletes);
    if (file.data != found->second.data) return InputHasChanged();
  }
  if (!inputs.inlined_rows.empty()) VARVE_RETURN_IF_ERROR(RereadInlinedRows(view, &inputs));
  return inputs;
}

}  // namespace varve
