#include "sql/transaction/unique_index.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/scan_conditions.h"
#include "sql/transaction/temporary_table.h"
#include "sql/values/catalog_value.h"
#include "sql/values/sort_key.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"

namespace varve::sql {
namespace {

absl::StatusOr<size_t> FindIndexedColumn(const RelationSchema& relation, std::string_view name) {
  const std::optional<size_t> column = relation.columns.Find(name);
  if (column.has_value() && !relation.IsAbsentColumn(*column)) return *column;
  return MakeError(sqlstate::kUndefinedColumn, StrCat("column \"", name, "\" does not exist"));
}

bool IsIndexable(const PgType& type) {
  switch (type.oid) {
    case kBoolOid:
    case kBpcharOid:
    case kByteaOid:
    case kDateOid:
    case kInt2Oid:
    case kInt4Oid:
    case kInt8Oid:
    case kNameOid:
    case kNumericOid:
    case kOidOid:
    case kTextOid:
    case kTimeOid:
    case kTimestampOid:
    case kTimestampTzOid:
    case kUuidOid:
    case kVarcharOid: return true;
    default: return HasSeveralForms(type);
  }
}

absl::Status StoreConstants(const ColumnSchema& column, Row* constants) {
  const PgType shown = PgTypeOf(column);
  if (IsSameDatum(column.type, shown)) return absl::OkStatus();
  std::string scratch;
  for (size_t i = 0; i < constants->size(); ++i) {
    Datum value;
    VARVE_RETURN_IF_ERROR(StoreValue(shown, (*constants)[i], column.type, &scratch, &value));
    constants->Set(i, value);
  }
  return absl::OkStatus();
}

}  // namespace

std::optional<UniqueIndexDefinition> ImplicitIndexOf(const RelationSchema& relation) {
  if (!relation.dynamic || std::ranges::none_of(PrimaryKeyOf(relation), [&](size_t column) {
        return HasSeveralForms(PgTypeOf(relation.columns.column(column)));
      })) {
    return std::nullopt;
  }
  return UniqueIndexDefinition{.id = UniqueIndexDefinition::kImplicit,
                               .kind = UniqueIndexDefinition::Kind::kPrimaryKey,
                               .name = PrimaryKeyName(relation.name),
                               .table = relation.name,
                               .columns = DeclaredKeyOf(relation)};
}

absl::StatusOr<IndexCondition> IndexCondition::Of(const PgQuery__Node* where,
                                                  const RelationSchema& relation) {
  TemporaryTable::Definition shape;
  for (const ColumnSchema& column : relation.columns.columns()) {
    shape.columns.push_back({.name = column.name, .type = PgTypeOf(column)});
  }
  IndexCondition condition;
  absl::Status found;
  ScanConditions taken =
      TakeScanConditions(where, TemporaryTable(std::move(shape)),
                         [&](const PgQuery__ColumnRef& reference) -> std::optional<size_t> {
                           if (reference.n_fields != 1) return std::nullopt;
                           const std::string_view name = StringOf(reference.fields[0]);
                           const absl::StatusOr<size_t> column = FindIndexedColumn(relation, name);
                           found.Update(column.status());
                           condition.references.emplace(reference.location, name);
                           return column.ok() ? std::optional(*column) : std::nullopt;
                         });
  VARVE_RETURN_IF_ERROR(found);
  for (Term& term : taken.terms) {
    VARVE_RETURN_IF_ERROR(StoreConstants(relation.columns.column(term.column), &term.constants));
  }
  condition.terms = std::move(taken.terms);
  condition.is_exact = taken.exact && !taken.never && !taken.lacks_parameters;
  return condition;
}

absl::StatusOr<IndexCondition> IndexCondition::Parse(std::string_view text,
                                                     const RelationSchema& relation) {
  VARVE_ASSIGN_OR_RETURN(const DefaultExpression parsed, DefaultExpression::Parse(text));
  VARVE_ASSIGN_OR_RETURN(IndexCondition condition, Of(parsed.node, relation));
  constexpr size_t kParsedPrefix = std::string_view("SELECT ").size();
  for (const auto& [place, name] : std::exchange(condition.references, {})) {
    condition.references.emplace(place - kParsedPrefix, name);
  }
  return condition;
}

absl::StatusOr<UniqueIndex> UniqueIndex::Bind(UniqueIndexDefinition definition,
                                              RelationRef relation) {
  UniqueIndex index;
  for (const std::string& name : definition.columns) {
    VARVE_ASSIGN_OR_RETURN(const size_t place, FindIndexedColumn(*relation, name));
    const PgType type = PgTypeOf(relation->columns.column(place));
    if (definition.id != UniqueIndexDefinition::kImplicit && !IsIndexable(type)) {
      return RefuseFeature(StrCat("a unique index on type ", FormatType(type)),
                           "Use another type.");
    }
    index.columns_.push_back(place);
    index.types_.push_back(type);
  }
  VARVE_ASSIGN_OR_RETURN(IndexCondition condition,
                         IndexCondition::Parse(definition.condition, *relation));
  if (!condition.is_exact) {
    return RefuseFeature("this condition of a unique index",
                         "Use AND, IS [NOT] NULL, IN and comparisons of a column with a constant.");
  }
  index.condition_ = Predicate(std::move(condition.terms));
  index.definition_ = std::move(definition);
  index.relation_ = std::move(relation);
  return index;
}

std::optional<std::string> UniqueIndex::KeyOf(std::span<const Datum> row) const {
  if (!condition_.Matches([&](size_t column) { return row[column]; })) return std::nullopt;
  std::string key;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Datum& value = row[columns_[i]];
    if (value.is_null() && definition_.nulls_are_distinct) return std::nullopt;
    AppendEqualityKey(types_[i], value, &key);
  }
  return key;
}

bool UniqueIndex::has_several_forms() const {
  return std::ranges::any_of(types_, HasSeveralForms);
}

Predicate UniqueIndex::Candidates(std::span<const Row> rows) const {
  std::vector<Term> terms = condition_.terms();
  for (size_t place = 0; place < columns_.size(); ++place) {
    const size_t column = columns_[place];
    // Predicates match no NULL, and compare stored forms.
    if (rows.empty() || HasSeveralForms(types_[place]) ||
        std::ranges::any_of(rows, [&](const Row& row) { return row[column].is_null(); })) {
      continue;
    }
    Row values(rows.size());
    for (size_t i = 0; i < rows.size(); ++i) values.Set(i, rows[i][column]);
    terms.push_back({.column = column,
                     .op = rows.size() == 1 ? Comparison::kEqual : Comparison::kIn,
                     .constants = std::move(values)});
  }
  return Predicate(std::move(terms));
}

std::string UniqueIndex::DescribeKey(std::span<const Datum> row) const {
  std::vector<std::string> values;
  std::string scratch;
  for (const size_t place : columns_) {
    const ColumnSchema& column = relation_->columns.column(place);
    const PgType shown = PgTypeOf(column);
    std::string& text = values.emplace_back(row[place].is_null() ? "null" : "");
    if (row[place].is_null()) continue;
    const Datum value = IsSameDatum(column.type, shown)
                            ? row[place]
                            : ShowValue(column.type, row[place], shown, &scratch);
    AppendValueText(shown, value, FormatSettings(), &text);
  }
  return StrCat("(", StrJoin(definition_.columns, ", "), ")=(", StrJoin(values, ", "), ")");
}

absl::Status UniqueIndex::Violation(std::span<const Datum> row) const {
  return DuplicateKeyError({.table = relation_->name,
                            .constraint = definition_.name,
                            .detail = StrCat("Key ", DescribeKey(row), " already exists.")});
}

}  // namespace varve::sql
