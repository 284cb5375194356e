// Names of columns and relations, and rows as a whole.

#include <algorithm>
#include <cassert>

#include "base/edit_distance.h"
#include "base/status.h"
#include "sql/general/translator.h"
#include "sql/syntax/nodes.h"
#include "sql/values/record_text.h"
#include "sql/values/sort_key.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

// Takes the column that conditions have for a table's begin or end, if this is one of them.
void Translator::ReferToLifetime(const ScopeColumn& column, const ScanColumn& scanned,
                                 const PgQuery__ColumnRef* reference, Expression* expression) {
  const std::vector<ScanColumn>& places = scan_columns_[static_cast<size_t>(column.relation)];
  TranslatedSource& source = result_.sources[static_cast<size_t>(scanned.source)];
  const size_t count = source.table->columns().size();
  if (!column.merged.empty() || places.size() != count + 2) {
    return;  // a subquery's, or not versioned
  }
  for (size_t place = count; place < places.size(); ++place) {
    if (places[place] == scanned) {
      expression->sql = StrCat("t", column.relation, ".c", place);
      source.lifetime_references.push_back(reference);
    }
  }
}

Expression Translator::ReferenceTo(const ScopeColumn& column, const Scope& at, Scope* scope,
                                   const PgQuery__ColumnRef* reference) {
  ++at.references;
  Expression expression = column.value();
  expression.table = column.table;
  expression.attribute = column.attribute;
  if (reference != nullptr) {
    expression.location = reference->location;
    if (const std::optional<ScanColumn> scanned = ScanColumnOf(expression.sql)) {
      result_.references[reference] = *scanned;
      if (is_in_condition_) {
        ReferToLifetime(column, *scanned, reference, &expression);
      }
    }
  }
  if (&at == scope && scope->aggregate_depth == 0 && !scope->groups.contains(expression.sql)) {
    expression.ungrouped = reference;
    if (scope->groups_by_key) {
      expression.sql = StrCat("any_value(", expression.sql, ")");
      expression.ungrouped = nullptr;
    }
  }
  return at.InGroup(std::move(expression));
}

std::string Translator::SchemaOf(const ScopeRelation& relation) const {
  return relation.table == nullptr ? "" : names_->SchemaOf(*relation.table);
}

absl::StatusOr<const ScopeRelation*> Translator::FindQualifier(const PgQuery__ColumnRef& reference,
                                                               const FromItem& from) {
  assert(reference.n_fields > 1);
  const std::string_view name = StringOf(reference.fields[reference.n_fields - 2]);
  const std::string_view schema =
      reference.n_fields > 2 ? StringOf(reference.fields[reference.n_fields - 3]) : "";
  const auto is_in_schema = [&](const ScopeRelation& relation) {
    return relation.table != nullptr &&
           (TextOf(relation.table->schemaname) == schema || SchemaOf(relation) == schema);
  };
  const ScopeRelation* found = nullptr;
  bool is_ambiguous = false;
  for (const ScopeRelation& relation : from.relations) {
    if (relation.name != name || (!schema.empty() && !is_in_schema(relation))) continue;
    // See MakeCtid.
    if (relation.table != nullptr && relation.table->location == reference.location)
      return &relation;
    is_ambiguous = found != nullptr;
    found = &relation;
  }
  if (!is_ambiguous) return found;
  return ErrorAt(reference.location, "42P09",
                 StrCat("table reference \"", name, "\" is ambiguous"));
}

absl::Status Translator::UnknownColumn(const PgQuery__ColumnRef& column, const Scope& scope) {
  const std::string_view name = StringOf(column.fields[column.n_fields - 1]);
  std::string_view relation;
  if (column.n_fields > 1) {
    relation = StringOf(column.fields[column.n_fields - 2]);
  }
  std::string hint;
  size_t nearest = std::max<size_t>(name.size() / 2, 1) + 1;
  for (const Scope* at = &scope; at != nullptr; at = at->outer) {
    for (const ScopeRelation& candidate :
         at->from == nullptr ? std::span<const ScopeRelation>() : std::span(at->from->relations)) {
      for (const ScopeColumn& other : candidate.columns) {
        const size_t distance = EditDistance(name, other.name);
        if (distance < nearest && (relation.empty() || relation == candidate.name)) {
          nearest = distance;
          hint = StrCat("Perhaps you meant to reference the column \"", candidate.name, ".",
                        other.name, "\".");
        }
      }
    }
  }
  const std::string shown =
      relation.empty() ? StrCat("\"", name, "\"") : StrCat(relation, ".", name);
  return ErrorAt(column.location, sqlstate::kUndefinedColumn,
                 StrCat("column ", shown, " does not exist"), hint);
}

// The text that clients see, which of a boolean is not that of a cast.
absl::StatusOr<std::string> Translator::AsShown(Expression value) {
  if (value.type.oid == kBoolOid) {
    return StrCat("left(CAST(", value.sql, " AS VARCHAR), 1)");
  }
  if (value.type.oid == kBpcharOid) return value.sql;  // with its padding
  if (value.type.oid == kRecordOid) return Plain(std::move(value)).sql;
  VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), {kTextOid}, CastContext::kExplicit));
  return Plain(std::move(value)).sql;
}

absl::StatusOr<Expression> Translator::RowOf(std::span<const Expression> fields, int32_t location) {
  static const int64_t number = FunctionNumber("record", [] {
    return CalledFunction{
        .arguments = {{kTextOid}},
        .result = {kRecordOid},
        .is_strict = false,
        .call = [](const RunContext&, std::span<const Datum> arguments, ColumnVector* result) {
          result->AppendBytes(RecordText(arguments));
          return absl::OkStatus();
        }};
  });
  Expression row = {.type = {kRecordOid}, .location = location};
  std::vector<std::string> texts;
  std::vector<std::string> orders;
  for (const Expression& field : fields) {
    Combine(field, &row);
    const Oid type = field.type.oid;
    row.has_loose_field |= field.has_loose_field ||
                           HasSeveralForms({IsArrayType(type) ? FindPgType(type)->element : type});
    orders.push_back(OrderOf(type == kNumericOid ? Plain(field) : field));
    VARVE_ASSIGN_OR_RETURN(texts.emplace_back(), AsShown(field));
  }
  has_loose_row_ |= row.has_loose_field;
  row.sql = CallOf(number, kRecordOid, texts, false);
  row.row_order = StrCat("row(", StrJoin(orders, ", "), ")");
  return row;
}

Expression Translator::UnlessPadded(const ScopeRelation& relation, Expression row) {
  if (!relation.is_padded) return row;
  needs_row_marks_ = true;
  for (std::string* sql : {&row.sql, &row.row_order}) {
    *sql = StrCat("if(t", relation.relation, ".is_there, ", *sql, ", NULL)");
  }
  return row;
}

absl::StatusOr<Expression> Translator::TranslateColumn(const PgQuery__ColumnRef& column,
                                                       Scope* scope) {
  const std::string_view name = StringOf(column.fields[column.n_fields - 1]);
  const std::string_view relation_name =
      column.n_fields > 1 ? StringOf(column.fields[column.n_fields - 2]) : std::string_view();
  bool has_relation = false;
  const ScopeRelation* whole = nullptr;  // a column of any level goes before it
  for (const Scope* at = scope; at != nullptr; at = at->outer) {
    if (at->from == nullptr) {
      continue;
    }
    const ScopeColumn* found = nullptr;
    const auto take = [&](const std::vector<ScopeColumn>& columns) {
      bool is_ambiguous = false;
      for (const ScopeColumn& candidate : columns) {
        if (candidate.name == name) {
          is_ambiguous = is_ambiguous || found != nullptr;
          found = &candidate;
        }
      }
      return !is_ambiguous;
    };
    bool is_clear = true;
    const ScopeRelation* of = nullptr;
    if (relation_name.empty()) {
      is_clear = take(at->from->columns);
    } else {
      VARVE_ASSIGN_OR_RETURN(of, FindQualifier(column, *at->from));
      has_relation = of != nullptr;
      is_clear = !has_relation || take(of->columns);
    }
    if (!is_clear) {
      return ErrorAt(column.location, sqlstate::kAmbiguousColumn,
                     StrCat("column reference \"", name, "\" is ambiguous"));
    }
    if (found != nullptr) {
      return ReferenceTo(*found, *at, scope, &column);
    }
    // System columns, and rows as a whole.
    for (const ScopeRelation& relation : at->from->relations) {
      if (of != nullptr && of != &relation) {
        continue;
      }
      if (relation.source >= 0 && (NamesCtid(name) || name == "tableoid")) {
        Expression value;
        value.is_constant = false;
        value.location = column.location;
        const auto& columns =
            result_.sources[static_cast<size_t>(relation.source)].table->columns();
        value.type = {NamesCtid(name) ? kTidOid : kOidOid};
        value.sql = NamesCtid(name)
                        ? StrCat("t", relation.relation, ".ctid")
                        : StrCat("CAST(", columns.empty() ? 0 : columns[0].table, " AS BIGINT)");
        return value;
      }
      if (whole == nullptr && relation_name.empty() && relation.name == name && !name.empty())
        whole = &relation;
    }
    if (of != nullptr) {
      break;
    }
  }
  if (whole != nullptr) {
    std::vector<Expression> fields;
    std::ranges::transform(whole->columns, std::back_inserter(fields), &ScopeColumn::value);
    VARVE_ASSIGN_OR_RETURN(Expression row, RowOf(fields, column.location));
    return UnlessPadded(*whole, std::move(row));
  }
  if (!relation_name.empty() && !has_relation) {
    return ErrorAt(column.location, sqlstate::kUndefinedTable,
                   StrCat("missing FROM-clause entry for table \"", relation_name, "\""));
  }
  return UnknownColumn(column, *scope);
}

}  // namespace varve::sql
