// Names of columns and relations, and rows as a whole.

#include <algorithm>

#include "base/status.h"
#include "sql/general/translator.h"
#include "sql/syntax/nodes.h"
#include "sql/values/array_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Letters to change, add or take away until one word is the other.
size_t PlainEditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) {
    row[j] = j;
  }
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t above = row[j];
      row[j] = std::min({above + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row[b.size()];
}

Expression ValueOfColumn(const ScopeColumn& column) {
  return {.sql = column.merged.empty() ? StrCat("t", column.relation, ".c", column.place)
                                       : column.merged,
          .type = column.type,
          .form = column.form,
          .scale = column.scale,
          .is_constant = false};
}

}  // namespace

int64_t RecordFunction() {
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
  return number;
}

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
  Expression expression = ValueOfColumn(column);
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
  expression.sql = at.InGroup(std::move(expression.sql));
  return expression;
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
        const size_t distance = PlainEditDistance(name, other.name);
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
  VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), {kTextOid}, CastContext::kExplicit));
  return Plain(std::move(value)).sql;
}

// A whole row: SELECT t FROM t.
absl::StatusOr<Expression> Translator::RowOf(const ScopeRelation& relation) {
  Expression row;
  row.type = {kRecordOid};
  row.is_constant = false;
  std::vector<std::string> values;
  for (const ScopeColumn& column : relation.columns) {
    Expression value = ValueOfColumn(column);
    row.field_orders.push_back(OrderOf(value));
    VARVE_ASSIGN_OR_RETURN(values.emplace_back(), AsShown(std::move(value)));
  }
  row.sql = CallOf(RecordFunction(), kRecordOid, values, false);
  return row;
}

absl::StatusOr<Expression> Translator::TranslateColumn(const PgQuery__ColumnRef& column,
                                                       Scope* scope) {
  const std::string_view name = StringOf(column.fields[column.n_fields - 1]);
  const std::string_view relation_name =
      column.n_fields > 1 ? StringOf(column.fields[column.n_fields - 2]) : std::string_view();
  const std::string_view schema =
      column.n_fields > 2 ? StringOf(column.fields[column.n_fields - 3]) : std::string_view();
  bool has_relation = false;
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
      for (const ScopeRelation& relation : at->from->relations) {
        if (relation.name == relation_name && (schema.empty() || schema == relation.schema)) {
          has_relation = true;
          of = &relation;
          is_clear = take(relation.columns);
          break;
        }
      }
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
      if (relation_name.empty() && relation.name == name && !name.empty()) {
        // A function's only column has its name.
        return RowOf(relation);
      }
    }
    if (of != nullptr) {
      break;
    }
  }
  if (!relation_name.empty() && !has_relation) {
    return ErrorAt(column.location, sqlstate::kUndefinedTable,
                   StrCat("missing FROM-clause entry for table \"", relation_name, "\""));
  }
  return UnknownColumn(column, *scope);
}

}  // namespace varve::sql
