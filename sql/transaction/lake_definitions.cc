#include "sql/transaction/lake_definitions.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "relations/row_reader.h"
#include "sql/transaction/visible_order.h"

namespace varve::sql {

namespace {

enum Column : size_t {
  kId,
  kKind,
  kRelation,
  kColumn,
  kDefinition,
  kColumns,
  kSearchPath,
  kOwner,
  kNextValue
};
constexpr size_t kColumnCount = kNextValue + 1;
constexpr std::string_view kViewKind = "view";
constexpr std::string_view kDefaultKind = "default";
constexpr std::string_view kCommentKind = "comment";
constexpr std::string_view kOrderKind = "column order";
constexpr std::string_view kSequenceKind = "sequence";
// In the order of UniqueIndexDefinition::Kind.
constexpr std::array<std::string_view, 4> kIndexKinds = {"unique index", "unique constraint",
                                                         "primary key", "index"};

std::vector<ColumnSchema> ColumnsOfDefinitions() {
  return {{.name = "definition_id", .type = TypeKind::kInt64, .nullable = false},
          {.name = "kind", .type = TypeKind::kVarchar, .nullable = false},
          {.name = "relation_name", .type = TypeKind::kVarchar, .nullable = false},
          {.name = "column_name", .type = TypeKind::kVarchar},
          {.name = "definition", .type = TypeKind::kVarchar, .nullable = false},
          {.name = "view_columns", .type = TypeKind::kVarchar},
          {.name = "view_search_path", .type = TypeKind::kVarchar},
          {.name = "owner_relation", .type = TypeKind::kVarchar},  // of a sequence or an index
          {.name = "next_value", .type = TypeKind::kInt64}};       // of a sequence
}

// "a" integer, "b" numeric(12,2)
std::string WriteColumns(std::span<const ResultColumn> columns) {
  std::string text;
  for (const ResultColumn& column : columns) {
    StrAppend(&text, text.empty() ? "" : ", ", QuoteSqlName(column.name), " ",
              FormatType(column.type));
  }
  return text;
}

absl::StatusOr<std::vector<ResultColumn>> ReadColumns(std::string_view text) {
  std::vector<ResultColumn> columns;
  SqlLexer lexer(text);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    ResultColumn& column = columns.emplace_back(ResultColumn{.name = token.text});
    const size_t begin = token.end;
    int depth = 0;
    do {
      token = lexer.Next();
      depth += token.IsSymbol('(') ? 1 : token.IsSymbol(')') ? -1 : 0;
    } while (token.kind != SqlToken::Kind::kEnd && !(token.IsSymbol(',') && depth == 0));
    const size_t end = token.kind == SqlToken::Kind::kEnd ? text.size() : token.begin;
    VARVE_ASSIGN_OR_RETURN(
        column.type,
        ParsePgType(FromAbsl(absl::StripAsciiWhitespace(ToAbsl(text.substr(begin, end - begin))))));
    column.attribute = static_cast<int16_t>(columns.size());
  }
  return columns;
}

// "start 1 increment 1 minvalue 1 maxvalue 100 cycle"
std::string WriteSequence(const SequenceDefinition& sequence) {
  return StrCat("start ", sequence.start, " increment ", sequence.increment, " minvalue ",
                sequence.min, " maxvalue ", sequence.max, sequence.is_cyclic ? " cycle" : "",
                sequence.is_identity ? " identity" : "", sequence.is_always ? " always" : "");
}

void ReadSequence(std::string_view text, SequenceDefinition* sequence) {
  int64_t* number = nullptr;
  while (!text.empty()) {
    const size_t end = std::min(text.find(' '), text.size());
    const std::string_view word = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (number != nullptr) {
      *number = ParseNumber<int64_t>(word).value_or(*number);
      number = nullptr;
    } else {
      number = word == "start"       ? &sequence->start
               : word == "increment" ? &sequence->increment
               : word == "minvalue"  ? &sequence->min
               : word == "maxvalue"  ? &sequence->max
                                     : nullptr;
      sequence->is_cyclic = sequence->is_cyclic || word == "cycle";
      sequence->is_identity = sequence->is_identity || word == "identity";
      sequence->is_always = sequence->is_always || word == "always";
    }
  }
}

// Calls visit(ctid, row) for every definition.
template <typename Visit>
absl::Status ForEachDefinition(const LakeTable& table, const Visit& visit) {
  TableScan scan{.columns = {kCtidColumn}, .in_key_order = true};
  for (size_t i = 0; i < kColumnCount; ++i) scan.columns.push_back(i);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> rows, table.Scan(scan));
  ColumnBatch batch;
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
    if (!has_rows) return absl::OkStatus();
    for (size_t r = 0; r < batch.num_rows(); ++r) {
      Row row(kColumnCount);
      for (size_t i = 0; i < kColumnCount; ++i) row.SetBorrowed(i, batch.column(i + 1).at(r));
      VARVE_RETURN_IF_ERROR(visit(batch.column(0).int64s()[r], row));
    }
  }
}

std::string_view TextAt(const Row& row, size_t column) {
  return row[column].is_null() ? std::string_view() : row[column].bytes();
}

bool IsUniqueIndex(const Row& row) {
  return std::ranges::count(kIndexKinds, TextAt(row, kKind)) > 0;
}

// ("a", "b" DESC FIRST) NULLS NOT DISTINCT WHERE c IS NULL. Earlier releases pass over DESC and
// FIRST.
std::string WriteUniqueIndex(const UniqueIndexDefinition& index) {
  std::vector<std::string> columns;
  for (const std::string& column : index.columns) {
    const int option = index.options.empty() ? 0 : index.options[columns.size()];
    columns.push_back(StrCat(QuoteSqlName(column),
                             (option & SystemKey::kDescending) != 0 ? " DESC" : "",
                             (option & SystemKey::kNullsFirst) != 0 ? " FIRST" : ""));
  }
  return StrCat("(", StrJoin(columns, ", "), ")",
                index.nulls_are_distinct ? "" : " NULLS NOT DISTINCT",
                index.condition.empty() ? "" : " WHERE ", index.condition);
}

UniqueIndexDefinition ReadUniqueIndex(const Row& row) {
  UniqueIndexDefinition index{
      .id = row[kId].int64_value(),
      .kind = static_cast<UniqueIndexDefinition::Kind>(
          std::ranges::find(kIndexKinds, TextAt(row, kKind)) - kIndexKinds.begin()),
      .name = std::string(TextAt(row, kRelation)),
      .table = std::string(TextAt(row, kOwner))};
  const std::string_view text = TextAt(row, kDefinition);
  SqlLexer lexer(text);
  SqlToken token = lexer.Next();
  for (; token.kind != SqlToken::Kind::kEnd && !token.IsWord("where"); token = lexer.Next()) {
    if (token.kind == SqlToken::Kind::kQuotedName) index.columns.push_back(token.text);
    if (index.columns.empty()) continue;
    index.options.resize(index.columns.size());
    if (token.IsWord("desc")) index.options.back() |= SystemKey::kDescending;
    if (token.IsWord("first")) index.options.back() |= SystemKey::kNullsFirst;
    if (token.IsWord("nulls")) index.nulls_are_distinct = false;
  }
  if (token.IsWord("where")) index.condition = Trimmed(text.substr(token.end));
  return index;
}

// A definition is changed by another one in its place.
class Editor {
 public:
  explicit Editor(const LakeTransactionRef& transaction) : transaction_(transaction) {}

  // `change` gets a definition and says whether it goes, having left in `replaced` what comes
  // instead, if anything.
  using Change = std::function<bool(const Row& row, std::optional<Row>* replaced)>;
  absl::Status Apply(const Change& change, std::optional<Row> added = std::nullopt) {
    RelationRef relation = transaction_->rows.FindRelation(kDefinitionsTable);
    if (relation == nullptr) {
      if (!added.has_value()) return absl::OkStatus();
      VARVE_ASSIGN_OR_RETURN(
          relation, transaction_->rows.CreateRelation(std::string(kDefinitionsTable),
                                                      ColumnsOfDefinitions(), {"definition_id"}));
    }
    LakeTable table(transaction_, relation, std::nullopt);
    std::vector<int64_t> gone;
    std::vector<Row> rows;
    int64_t last_id = 0;
    size_t left = 0;
    VARVE_RETURN_IF_ERROR(ForEachDefinition(table, [&](int64_t ctid, const Row& row) {
      last_id = std::max(last_id, row[kId].int64_value());
      std::optional<Row> replaced;
      if (!change(row, &replaced)) {
        ++left;
        return absl::OkStatus();
      }
      gone.push_back(ctid);
      if (replaced.has_value()) rows.push_back(*std::move(replaced));
      return absl::OkStatus();
    }));
    if (added.has_value() && (*added)[kId].is_null()) {
      VARVE_ASSIGN_OR_RETURN(const int64_t last_committed, LastCommittedId());
      added->Set(kId, Datum::Int64(std::max(last_id, last_committed) + 1));
    }
    if (added.has_value()) rows.push_back(*std::move(added));
    if (gone.empty() && rows.empty()) return absl::OkStatus();
    VARVE_RETURN_IF_ERROR(CheckWritable(*transaction_));
    if (left + rows.size() == 0) return transaction_->rows.DropRelation(relation);
    for (const int64_t ctid : gone) VARVE_RETURN_IF_ERROR(table.Delete(ctid).status());
    for (const Row& row : rows) VARVE_RETURN_IF_ERROR(table.Insert(row.values()));
    return absl::OkStatus();
  }

 private:
  // With the id of one that the transaction has dropped, a new sequence would be taken for it.
  absl::StatusOr<int64_t> LastCommittedId() const {
    const ReadView& base = transaction_->rows.base();
    const RelationRef relation = base.relations().FindByName(kDefinitionsTable);
    int64_t last = 0;
    if (relation == nullptr) return last;
    VARVE_RETURN_IF_ERROR(
        ForEachRow(base, relation, {"definition_id"}, {.rows = ScanRows::kAllVersions},
                   [&](const RowReader& row) { last = std::max(last, row.Int(0)); }));
    return last;
  }

  const LakeTransactionRef& transaction_;
};

// A default, a comment or the order of the columns.
bool IsAttributeOf(const Row& row, std::string_view relation) {
  return (TextAt(row, kKind) == kDefaultKind || TextAt(row, kKind) == kCommentKind ||
          TextAt(row, kKind) == kOrderKind) &&
         TextAt(row, kRelation) == relation;
}

absl::Status KeepAttribute(const LakeTransactionRef& transaction, std::string_view kind,
                           std::string_view relation, std::string_view column,
                           std::string_view text) {
  std::optional<Row> added;
  if (!text.empty()) {
    added.emplace(kColumnCount);
    added->SetBytes(kKind, kind);
    added->SetBytes(kRelation, relation);
    added->SetBytes(kColumn, column);
    added->SetBytes(kDefinition, text);
  }
  return Editor(transaction)
      .Apply(
          [&](const Row& row, std::optional<Row>* /*replaced*/) {
            return TextAt(row, kKind) == kind && TextAt(row, kRelation) == relation &&
                   TextAt(row, kColumn) == column;
          },
          std::move(added));
}

}  // namespace

absl::StatusOr<std::shared_ptr<const LakeDefinitions>> LakeDefinitions::Read(
    const LakeTransactionRef& transaction) {
  static const auto& none = *new std::shared_ptr<const LakeDefinitions>(new LakeDefinitions);
  const RelationRef relation = transaction->rows.FindRelation(kDefinitionsTable);
  if (relation == nullptr || relation->columns.num_columns() != kColumnCount) return none;
  auto definitions = std::make_shared<LakeDefinitions>();
  VARVE_RETURN_IF_ERROR(ForEachDefinition(
      LakeTable(transaction, relation, std::nullopt),
      [&](int64_t /*ctid*/, const Row& row) -> absl::Status {
        for (size_t i = kKind; i < kNextValue; ++i) {
          StrAppend(&definitions->text_, TextAt(row, i), std::string_view("\0", 1));
        }
        if (TextAt(row, kKind) == kViewKind) {
          ViewDefinition& view = definitions->views_.emplace_back(
              ViewDefinition{.id = row[kId].int64_value(),
                             .name = std::string(TextAt(row, kRelation)),
                             .query = std::string(TextAt(row, kDefinition)),
                             .search_path = std::string(TextAt(row, kSearchPath))});
          VARVE_ASSIGN_OR_RETURN(view.columns, ReadColumns(TextAt(row, kColumns)));
        } else if (TextAt(row, kKind) == kSequenceKind) {
          SequenceDefinition& sequence = definitions->sequences_.emplace_back();
          sequence.id = row[kId].int64_value();
          sequence.name = std::string(TextAt(row, kRelation));
          sequence.owner = std::string(TextAt(row, kOwner));
          sequence.owner_column = std::string(TextAt(row, kColumn));
          ReadSequence(TextAt(row, kDefinition), &sequence);
          sequence.is_used_up = row[kNextValue].is_null();
          if (!sequence.is_used_up) sequence.next = row[kNextValue].int64_value();
        } else if (IsUniqueIndex(row)) {
          definitions->indexes_.push_back(ReadUniqueIndex(row));
        } else if (TextAt(row, kKind) == kCommentKind) {
          definitions->comments_[{std::string(TextAt(row, kRelation)),
                                  std::string(TextAt(row, kColumn))}] = TextAt(row, kDefinition);
        } else if (TextAt(row, kKind) == kDefaultKind) {
          definitions->defaults_.push_back({.relation = std::string(TextAt(row, kRelation)),
                                            .column = std::string(TextAt(row, kColumn)),
                                            .expression = std::string(TextAt(row, kDefinition))});
        }
        return absl::OkStatus();
      }));
  return definitions;
}

const ViewDefinition* LakeDefinitions::FindView(std::string_view name) const {
  const auto found = std::find_if(views_.begin(), views_.end(),
                                  [&](const ViewDefinition& view) { return view.name == name; });
  return found == views_.end() ? nullptr : &*found;
}

const SequenceDefinition* LakeDefinitions::FindSequence(std::string_view name) const {
  const auto found =
      std::find_if(sequences_.begin(), sequences_.end(),
                   [&](const SequenceDefinition& sequence) { return sequence.name == name; });
  return found == sequences_.end() ? nullptr : &*found;
}

const UniqueIndexDefinition* LakeDefinitions::FindIndex(std::string_view name) const {
  const auto found = std::ranges::find(indexes_, name, &UniqueIndexDefinition::name);
  return found == indexes_.end() ? nullptr : &*found;
}

bool LakeDefinitions::HasName(std::string_view name) const {
  return FindView(name) != nullptr || FindSequence(name) != nullptr || FindIndex(name) != nullptr;
}

const DefaultDefinition* LakeDefinitions::UserOf(std::string_view sequence) const {
  for (const DefaultDefinition& entry : defaults_) {
    for (const std::string& name : {QuotedIfNeeded(sequence), QuoteSqlName(sequence)}) {
      const bool is_called = entry.expression.find("nextval(") != std::string::npos &&
                             (entry.expression.find(StrCat(".", name, "'")) != std::string::npos ||
                              entry.expression.find(StrCat("'", name, "'")) != std::string::npos);
      if (is_called) return &entry;
    }
  }
  return nullptr;
}

std::string LakeDefinitions::DefaultOf(std::string_view relation, std::string_view column) const {
  for (const DefaultDefinition& entry : defaults_) {
    if (entry.relation == relation && entry.column == column) return entry.expression;
  }
  return "";
}

const SequenceDefinition* LakeDefinitions::IdentityOf(std::string_view relation,
                                                      std::string_view column) const {
  for (const SequenceDefinition& sequence : sequences_) {
    if (sequence.is_identity && sequence.owner == relation && sequence.owner_column == column) {
      return &sequence;
    }
  }
  return nullptr;
}

std::string LakeDefinitions::CommentOf(const std::string& relation,
                                       const std::string& column) const {
  const auto found = comments_.find({relation, column});
  return found == comments_.end() ? "" : found->second;
}

absl::Status KeepView(const LakeTransactionRef& transaction, ViewDefinition view) {
  Row row(kColumnCount);
  row.SetBytes(kKind, kViewKind);
  row.SetBytes(kRelation, view.name);
  row.SetBytes(kDefinition, view.query);
  row.SetBytes(kColumns, WriteColumns(view.columns));
  row.SetBytes(kSearchPath, view.search_path);
  if (view.id != 0) row.Set(kId, Datum::Int64(view.id));
  return Editor(transaction)
      .Apply(
          [&](const Row& other, std::optional<Row>* /*replaced*/) {
            return TextAt(other, kKind) == kViewKind &&
                   (TextAt(other, kRelation) == view.name || other[kId].int64_value() == view.id);
          },
          std::move(row));
}

absl::Status ForgetView(const LakeTransactionRef& transaction, std::string_view name) {
  return Editor(transaction).Apply([&](const Row& row, std::optional<Row>* /*replaced*/) {
    return (TextAt(row, kKind) == kViewKind && TextAt(row, kRelation) == name) ||
           IsAttributeOf(row, name);
  });
}

absl::Status KeepSequence(const LakeTransactionRef& transaction,
                          const SequenceDefinition& sequence) {
  Row row(kColumnCount);
  row.SetBytes(kKind, kSequenceKind);
  row.SetBytes(kRelation, sequence.name);
  row.SetBytes(kDefinition, WriteSequence(sequence));
  if (!sequence.owner.empty()) row.SetBytes(kOwner, sequence.owner);
  if (!sequence.owner_column.empty()) row.SetBytes(kColumn, sequence.owner_column);
  if (!sequence.is_used_up) row.Set(kNextValue, Datum::Int64(sequence.next));
  if (sequence.id != 0) row.Set(kId, Datum::Int64(sequence.id));
  return Editor(transaction)
      .Apply(
          [&](const Row& other, std::optional<Row>* /*replaced*/) {
            return TextAt(other, kKind) == kSequenceKind &&
                   TextAt(other, kRelation) == sequence.name;
          },
          std::move(row));
}

absl::Status ForgetSequence(const LakeTransactionRef& transaction, std::string_view name) {
  return Editor(transaction).Apply([&](const Row& row, std::optional<Row>* /*replaced*/) {
    return (TextAt(row, kKind) == kSequenceKind && TextAt(row, kRelation) == name) ||
           IsAttributeOf(row, name);
  });
}

absl::StatusOr<std::vector<StoredUniqueIndex>> ReadUniqueIndexes(const CommitView& commit) {
  constexpr CommitView::Side kAfter = CommitView::Side::kAfter;
  std::vector<StoredUniqueIndex> indexes;
  const RelationRef relation = commit.relations(kAfter).FindByName(kDefinitionsTable);
  if (relation == nullptr || relation->columns.num_columns() != kColumnCount) return indexes;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachRow(kAfter, relation->id, {}, VersionSet::kLive, [&](const VisitedRow& stored) {
        if (std::ranges::count(kIndexKinds, stored.Text(size_t{kKind})) > 0) {
          UniqueIndexDefinition index = ReadUniqueIndex(Row(stored.values()));
          if (index.kind != UniqueIndexDefinition::Kind::kNotUnique) {
            indexes.push_back({std::move(index), stored.version().csn});
          }
        }
        return absl::OkStatus();
      }));
  std::ranges::sort(indexes, {}, [](const StoredUniqueIndex& i) { return i.definition.id; });
  return indexes;
}

absl::Status KeepUniqueIndex(const LakeTransactionRef& transaction,
                             const UniqueIndexDefinition& index) {
  Row row(kColumnCount);
  row.SetBytes(kKind, kIndexKinds[static_cast<size_t>(index.kind)]);
  row.SetBytes(kRelation, index.name);
  row.SetBytes(kOwner, index.table);
  row.SetBytes(kDefinition, WriteUniqueIndex(index));
  if (index.id != 0) row.Set(kId, Datum::Int64(index.id));
  return Editor(transaction)
      .Apply(
          [&](const Row& other, std::optional<Row>* /*replaced*/) {
            return IsUniqueIndex(other) && TextAt(other, kRelation) == index.name;
          },
          std::move(row));
}

absl::Status ForgetUniqueIndex(const LakeTransactionRef& transaction, std::string_view name) {
  return Editor(transaction).Apply([&](const Row& row, std::optional<Row>* /*replaced*/) {
    return IsUniqueIndex(row) && TextAt(row, kRelation) == name;
  });
}

absl::Status KeepDefault(const LakeTransactionRef& transaction, std::string_view relation,
                         std::string_view column, std::string_view expression) {
  return KeepAttribute(transaction, kDefaultKind, relation, column, expression);
}

absl::Status KeepComment(const LakeTransactionRef& transaction, std::string_view relation,
                         std::string_view column, std::string_view text) {
  return KeepAttribute(transaction, kCommentKind, relation, column, text);
}

absl::StatusOr<std::string> ReadColumnOrder(const RowTransaction& rows, std::string_view relation) {
  std::string order;
  const RelationRef definitions = rows.FindRelation(kDefinitionsTable);
  if (definitions == nullptr || definitions->columns.num_columns() != kColumnCount) return order;
  VARVE_RETURN_IF_ERROR(ForEachRow(rows, definitions, {"kind", "relation_name", "definition"},
                                   {.rows = ScanRows::kRetainedVersions},
                                   [&](const RowReader& row) {
                                     if (row.Text(0) == kOrderKind && row.Text(1) == relation) {
                                       order = row.Text(2);
                                     }
                                   }));
  return order;
}

absl::Status KeepColumnOrder(const LakeTransactionRef& transaction, std::string_view relation,
                             std::string_view order) {
  return KeepAttribute(transaction, kOrderKind, relation, "", order);
}

absl::Status RenameOwner(const LakeTransactionRef& transaction, std::string_view relation,
                         std::string_view new_name) {
  return Editor(transaction).Apply([&](const Row& row, std::optional<Row>* replaced) {
    const bool is_attribute = IsAttributeOf(row, relation);
    if (!is_attribute && TextAt(row, kOwner) != relation) return false;
    if (!new_name.empty()) {
      *replaced = row;
      (*replaced)->SetBytes(is_attribute ? kRelation : kOwner, new_name);
    }
    return true;
  });
}

absl::Status RenameDefault(const LakeTransactionRef& transaction, std::string_view relation,
                           std::string_view column, std::string_view new_name) {
  return Editor(transaction).Apply([&](const Row& row, std::optional<Row>* replaced) {
    const bool belongs = IsAttributeOf(row, relation) || TextAt(row, kOwner) == relation;
    if (!belongs || TextAt(row, kColumn) != column) return false;
    if (!new_name.empty()) {
      *replaced = row;
      (*replaced)->SetBytes(kColumn, new_name);
    }
    return true;
  });
}

}  // namespace varve::sql
