// CREATE, ALTER, DROP and TRUNCATE TABLE of a RowTransaction.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/row_transaction_state.h"
#include "relations/ducklake_version.h"
#include "relations/handle.h"

namespace varve {
namespace {

absl::Status KeepsName(const RelationSchema& relation, std::string_view what) {
  return absl::FailedPreconditionError(StrCat("table \"", relation.name,
                                              "\" is one of DuckLake's: its ", what,
                                              " cannot be changed; ", kLaterDuckLakeAdvice));
}

absl::StatusOr<size_t> FindColumn(const RelationSchema& relation, std::string_view name) {
  const std::optional<size_t> column = relation.columns.Find(name);
  if (!column.has_value() || relation.IsAbsentColumn(*column)) {
    return absl::NotFoundError(
        StrCat("column \"", name, "\" of relation \"", relation.name, "\" does not exist"));
  }
  return *column;
}

absl::Status CheckNewColumn(const RelationSchema& relation, std::string_view name) {
  const std::optional<size_t> column = relation.columns.Find(name);
  return column.has_value() && !relation.IsAbsentColumn(*column)
             ? absl::AlreadyExistsError(StrCat("column \"", name, "\" of relation \"",
                                               relation.name, "\" already exists"))
             : absl::OkStatus();
}

std::vector<std::string> KeyNames(const RelationSchema& relation) {
  std::vector<std::string> names;
  for (const size_t column : relation.handle) {
    names.push_back(relation.columns.column(column).name);
  }
  return names;
}

// The relation with other names; nullopt: they make another kind of relation of it.
absl::StatusOr<std::optional<RelationSchema>> Renamed(const RelationSchema& relation,
                                                      std::string name,
                                                      std::vector<ColumnSchema> columns) {
  std::vector<std::string> key;
  for (const size_t column : relation.handle) {
    key.push_back(columns[column].name);
  }
  VARVE_ASSIGN_OR_RETURN(RelationSchema renamed,
                         MakeDynamicRelation(std::move(name), std::move(columns), key));
  renamed.id = relation.id;
  const bool is_same =
      renamed.versioning == relation.versioning && renamed.handle == relation.handle &&
      renamed.declared_key == relation.declared_key &&
      renamed.begin_column == relation.begin_column && renamed.end_column == relation.end_column;
  return is_same ? std::optional(std::move(renamed)) : std::nullopt;
}

std::vector<std::optional<size_t>> SameColumns(const RelationSchema& relation) {
  const std::vector<size_t> all = AllColumns(relation);
  return {all.begin(), all.end()};
}

// A migration gives a table of an early version of DuckLake its present name.
absl::StatusOr<RelationRef> MoveIntoBuiltin(const RelationRef& old, std::string name,
                                            RowTransaction* rows) {
  VARVE_ASSIGN_OR_RETURN(RelationRef builtin,
                         rows->CreateRelation(std::move(name), old->columns.columns(), {}));
  std::vector<size_t> places;
  for (const ColumnSchema& column : old->columns.columns())
    places.push_back(*builtin->columns.Find(column.name));
  if (old->declared_key || !std::ranges::is_sorted(places)) {
    return absl::FailedPreconditionError(
        StrCat(old->name, " has a primary key, or another column order than ", builtin->name,
               "; create that table, and copy the rows"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan,
                         rows->Scan(old, {.rows = ScanRows::kAllVersions}));
  std::vector<Datum> values(builtin->columns.num_columns());
  for (ScanBatch batch;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
    if (!has_rows) break;
    for (size_t row = 0; row < batch.columns.num_rows(); ++row) {
      for (size_t i = 0; i < places.size(); ++i)
        values[places[i]] = batch.columns.column(i).at(row);
      VARVE_RETURN_IF_ERROR(rows->Insert(builtin, values));
    }
  }
  VARVE_RETURN_IF_ERROR(rows->DropRelation(old));
  return builtin;
}

}  // namespace

void RowTransaction::State::Replace(const RelationRef& before, const RelationRef& after) {
  edit_steps.push_back({.change = rows.TakeNumber(),
                        .before = before,
                        .after = after,
                        .directory_before = directory});
  edits.Replace(base.state()->directory, before, after);
  directory =
      after != nullptr ? directory->With({&after, 1}) : directory->With({}, {&before->id, 1});
}

void RowTransaction::State::UndoEditsFrom(uint64_t change) {
  const auto first = std::ranges::lower_bound(edit_steps, change, {}, &EditStep::change);
  if (first == edit_steps.end()) {
    return;
  }
  directory = first->directory_before;
  edit_steps.erase(first, edit_steps.end());
  edits = {};
  for (const EditStep& step : edit_steps) {
    edits.Replace(base.state()->directory, step.before, step.after);
  }
  // After a Refresh they may conflict with the base, which Commit then reports.
  directory = edits.Apply(base.state()->directory).value_or(directory);
}

absl::StatusOr<RelationRef> RowTransaction::State::Rebuild(
    const RelationRef& relation, std::string name, std::vector<ColumnSchema> columns,
    const std::vector<std::optional<size_t>>& sources) {
  std::vector<std::string> key = KeyNames(*relation);
  for (size_t i = 0; i < sources.size(); ++i) {  // they may have other names now
    for (size_t k = 0; k < key.size(); ++k) {
      key[k] = sources[i] == relation->handle[k] ? columns[i].name : key[k];
    }
  }
  VARVE_ASSIGN_OR_RETURN(
      RelationSchema schema,
      MakeDynamicRelation(std::move(name), std::move(columns),
                          relation->declared_key ? key : std::vector<std::string>()));
  schema.id = next_relation++;
  RelationRef rebuilt = std::make_shared<const RelationSchema>(std::move(schema));
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<RowScan> scan,
                         Scan(relation, {.rows = ScanRows::kAllVersions}, std::nullopt));
  ScanBatch batch;
  std::vector<Datum> row(sources.size());
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool more, scan->Next(&batch));
    if (!more) {
      break;
    }
    for (size_t i = 0; i < batch.num_rows(); ++i) {
      for (size_t column = 0; column < row.size(); ++column) {
        row[column] =
            sources[column].has_value() ? batch.columns.column(*sources[column]).at(i) : Datum();
      }
      VARVE_RETURN_IF_ERROR(Insert(rebuilt, row));
    }
  }
  rows.Empty(relation, base.csn());
  Replace(relation, nullptr);
  Replace(nullptr, rebuilt);
  return rebuilt;
}

absl::StatusOr<RelationRef> RowTransaction::CreateRelation(
    std::string name, std::vector<ColumnSchema> columns,
    const std::vector<std::string>& primary_key) {
  VARVE_RETURN_IF_ERROR(state_->CheckOpen());
  if (FindRelation(name) != nullptr) {
    return absl::AlreadyExistsError(StrCat("relation \"", name, "\" already exists"));
  }
  const RelationRef absent = state_->directory->FindByName(name);
  if (absent == nullptr) {
    VARVE_ASSIGN_OR_RETURN(RelationSchema schema,
                           MakeDynamicRelation(std::move(name), std::move(columns), primary_key));
    schema.id = state_->next_relation++;
    RelationRef created = std::make_shared<const RelationSchema>(std::move(schema));
    state_->Replace(nullptr, created);
    return created;
  }
  VARVE_ASSIGN_OR_RETURN(RelationSchema schema,
                         DeclaredBuiltin(*BuiltinRelationById(absent->id), std::move(columns)));
  RelationRef created = std::make_shared<const RelationSchema>(std::move(schema));
  state_->Replace(absent, created);
  return created;
}

absl::Status RowTransaction::DropRelation(const RelationRef& relation) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  state_->rows.Empty(relation, state_->base.csn());
  if (relation->dynamic) {
    state_->Replace(relation, nullptr);
    return absl::OkStatus();
  }
  RelationSchema absent = *BuiltinRelationById(relation->id);
  absent.absent = true;
  state_->Replace(relation, std::make_shared<const RelationSchema>(std::move(absent)));
  return absl::OkStatus();
}

absl::Status RowTransaction::DropAllRelations() {
  VARVE_RETURN_IF_ERROR(state_->CheckOpen());
  const std::shared_ptr<const RelationDirectory> before = state_->directory;
  for (const RelationRef& relation : before->relations()) {
    if (!relation->absent) {
      VARVE_RETURN_IF_ERROR(DropRelation(relation));
    }
  }
  return absl::OkStatus();
}

absl::Status RowTransaction::Truncate(const RelationRef& relation) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  state_->rows.Empty(relation, state_->base.csn());
  return absl::OkStatus();
}

absl::StatusOr<RelationRef> RowTransaction::AddColumn(const RelationRef& relation,
                                                      ColumnSchema column) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  VARVE_RETURN_IF_ERROR(CheckNewColumn(*relation, column.name));
  std::vector<ColumnSchema> columns = relation->columns.columns();
  if (relation->dynamic) {
    std::vector<std::optional<size_t>> sources = SameColumns(*relation);
    columns.push_back(std::move(column));
    sources.emplace_back();
    return state_->Rebuild(relation, relation->name, std::move(columns), sources);
  }
  RelationSchema altered = *relation;
  const std::optional<size_t> absent = relation->columns.Find(column.name);
  if (!absent.has_value()) {
    altered = WithExtraColumns(*relation, {std::move(column)});
  } else if (relation->columns.column(*absent).type.physical() != column.type.physical()) {
    return absl::InvalidArgumentError(StrCat(
        "column \"", column.name, "\" of ", relation->name, " is declared as ", column.SqlType(),
        ", DuckLake has ", relation->columns.column(*absent).SqlType(), " there"));
  } else {
    altered.absent_columns[*absent] = false;
  }
  RelationRef after = std::make_shared<const RelationSchema>(std::move(altered));
  state_->Replace(relation, after);
  return after;
}

absl::StatusOr<RelationRef> RowTransaction::DropColumn(const RelationRef& relation,
                                                       std::string_view column) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  VARVE_ASSIGN_OR_RETURN(const size_t place, FindColumn(*relation, column));
  if (IsStructural(*relation, place)) {
    return absl::FailedPreconditionError(StrCat("column \"", column, "\" of ", relation->name,
                                                " cannot be dropped: rows are found by it"));
  }
  if (relation->dynamic) {
    std::vector<ColumnSchema> columns = relation->columns.columns();
    std::vector<std::optional<size_t>> sources = SameColumns(*relation);
    columns.erase(columns.begin() + static_cast<std::ptrdiff_t>(place));
    sources.erase(sources.begin() + static_cast<std::ptrdiff_t>(place));
    return state_->Rebuild(relation, relation->name, std::move(columns), sources);
  }
  RelationSchema altered = *relation;
  altered.absent_columns.resize(relation->columns.num_columns(), false);
  altered.absent_columns[place] = true;
  RelationRef after = std::make_shared<const RelationSchema>(std::move(altered));
  state_->Replace(relation, after);
  return after;
}

absl::StatusOr<RelationRef> RowTransaction::SetNullable(const RelationRef& relation,
                                                        std::string_view column, bool nullable) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  VARVE_ASSIGN_OR_RETURN(const size_t place, FindColumn(*relation, column));
  if (relation->columns.column(place).nullable == nullable) {
    return relation;
  }
  if (!relation->dynamic) {
    return KeepsName(*relation, "NOT NULL constraints");
  }
  std::vector<ColumnSchema> columns = relation->columns.columns();
  columns[place].nullable = nullable;
  return state_->Rebuild(relation, relation->name, std::move(columns), SameColumns(*relation));
}

absl::StatusOr<RelationRef> RowTransaction::RenameColumn(const RelationRef& relation,
                                                         std::string_view column,
                                                         std::string new_name) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  VARVE_ASSIGN_OR_RETURN(const size_t place, FindColumn(*relation, column));
  VARVE_RETURN_IF_ERROR(CheckNewColumn(*relation, new_name));
  if (!relation->dynamic) {
    return KeepsName(*relation, "columns' names");
  }
  std::vector<ColumnSchema> columns = relation->columns.columns();
  columns[place].name = std::move(new_name);
  VARVE_ASSIGN_OR_RETURN(std::optional<RelationSchema> renamed,
                         Renamed(*relation, relation->name, columns));
  if (!renamed.has_value()) {
    return state_->Rebuild(relation, relation->name, std::move(columns), SameColumns(*relation));
  }
  RelationRef after = std::make_shared<const RelationSchema>(*std::move(renamed));
  state_->Replace(relation, after);
  return after;
}

absl::StatusOr<RelationRef> RowTransaction::RenameRelation(const RelationRef& relation,
                                                           std::string new_name) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  if (!relation->dynamic) {
    return KeepsName(*relation, "name");
  }
  if (const RelationRef taken = state_->directory->FindByName(new_name)) {
    if (taken->absent) return MoveIntoBuiltin(relation, std::move(new_name), this);
    return absl::AlreadyExistsError(StrCat("relation \"", new_name, "\" already exists"));
  }
  VARVE_ASSIGN_OR_RETURN(std::optional<RelationSchema> renamed,
                         Renamed(*relation, new_name, relation->columns.columns()));
  if (!renamed.has_value()) {
    return state_->Rebuild(relation, std::move(new_name), relation->columns.columns(),
                           SameColumns(*relation));
  }
  RelationRef after = std::make_shared<const RelationSchema>(*std::move(renamed));
  state_->Replace(relation, after);
  return after;
}

}  // namespace varve
