// Aggregate and window functions.

#include <algorithm>

#include "absl/strings/substitute.h"
#include "base/status.h"
#include "sql/general/number_functions.h"
#include "sql/general/translator.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::string_view kAggregates[] = {
    "count",           "sum",        "avg",         "min",        "max",        "string_agg",
    "array_agg",       "bool_and",   "bool_or",     "every",      "bit_and",    "bit_or",
    "bit_xor",         "stddev",     "stddev_samp", "stddev_pop", "variance",   "var_samp",
    "var_pop",         "corr",       "covar_pop",   "covar_samp", "regr_slope", "regr_intercept",
    "regr_r2",         "regr_count", "regr_avgx",   "regr_avgy",  "mode",       "percentile_cont",
    "percentile_disc", "json_agg",   "jsonb_agg",   "any_value"};
constexpr std::string_view kWindowFunctions[] = {
    "row_number", "rank", "dense_rank",  "percent_rank", "cume_dist", "ntile",
    "lag",        "lead", "first_value", "last_value",   "nth_value"};

size_t OuterReferences(const Scope& scope) {
  return scope.outer == nullptr ? 0 : scope.outer->references + OuterReferences(*scope.outer);
}

// Bits of WindowDef.frame_options (PostgreSQL 15, parsenodes.h).
enum Frame : int32_t {
  kSaid = 0x1,
  kRange = 0x2,
  kRows = 0x4,
  kStartUnbounded = 0x20,
  kEndUnbounded = 0x100,
  kStartAtCurrent = 0x200,
  kEndAtCurrent = 0x400,
  kStartBefore = 0x800,
  kEndBefore = 0x1000,
  kExcludeCurrent = 0x8000,
  kExcludeGroup = 0x10000,
  kExcludeTies = 0x20000,
};

// OVER w, and OVER (w ORDER BY …), which adds to it. In turn w may add to a window before it.
absl::StatusOr<PgQuery__WindowDef> WithBaseWindows(
    PgQuery__WindowDef window, std::span<const PgQuery__WindowDef* const> named) {
  std::string_view name = TextOf(TextOf(window.refname).empty() ? window.name : window.refname);
  while (!name.empty()) {
    const auto found =
        std::ranges::find(named, name, [](const auto* w) { return TextOf(w->name); });
    if (found == named.end()) {
      return ErrorAt(window.location, sqlstate::kUndefinedObject,
                     StrCat("window \"", name, "\" does not exist"));
    }
    const PgQuery__WindowDef& base = **found;
    if (window.n_partition_clause == 0) {
      window.n_partition_clause = base.n_partition_clause;
      window.partition_clause = base.partition_clause;
    }
    if (window.n_order_clause == 0) {
      window.n_order_clause = base.n_order_clause;
      window.order_clause = base.order_clause;
    }
    if ((window.frame_options & kSaid) == 0) {
      window.frame_options = base.frame_options;
      window.start_offset = base.start_offset;
      window.end_offset = base.end_offset;
    }
    name = TextOf(base.refname);
    named = named.first(found - named.begin());
  }
  return window;
}

}  // namespace

absl::StatusOr<std::string> Translator::TranslateSort(std::span<PgQuery__Node* const> sort,
                                                      Scope* scope) {
  std::string sql;
  for (const PgQuery__Node* node : sort) {
    VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(node->sort_by->node, scope));
    VARVE_ASSIGN_OR_RETURN(value, Finish(std::move(value), nullptr));
    if (value.is_constant) {
      continue;  // says nothing, and DuckDB refuses it
    }
    VARVE_ASSIGN_OR_RETURN(const std::string key, SortingOf(value));
    StrAppend(&sql, sql.empty() ? " ORDER BY " : ", ", key, Direction(*node->sort_by));
  }
  return sql;
}

absl::StatusOr<std::string> Translator::TranslateWindow(const PgQuery__WindowDef& window,
                                                        Scope* scope) {
  VARVE_ASSIGN_OR_RETURN(const PgQuery__WindowDef whole, WithBaseWindows(window, scope->windows));
  std::string sql;
  for (const PgQuery__Node* node : ListOf(whole.n_partition_clause, whole.partition_clause)) {
    VARVE_ASSIGN_OR_RETURN(const Expression value, TranslateExpression(node, scope));
    StrAppend(&sql, sql.empty() ? "PARTITION BY " : ", ", OrderOf(value));
  }
  VARVE_ASSIGN_OR_RETURN(const std::string order,
                         TranslateSort(ListOf(whole.n_order_clause, whole.order_clause), scope));
  sql += order;
  const int32_t options = whole.frame_options;
  if ((options & kSaid) != 0) {
    const auto edge = [&](bool is_start) -> absl::StatusOr<std::string> {
      if ((options & (is_start ? kStartUnbounded : kEndUnbounded)) != 0) {
        return std::string(is_start ? "UNBOUNDED PRECEDING" : "UNBOUNDED FOLLOWING");
      }
      if ((options & (is_start ? kStartAtCurrent : kEndAtCurrent)) != 0) {
        return std::string("CURRENT ROW");
      }
      VARVE_ASSIGN_OR_RETURN(
          const Expression offset,
          TranslateExpression(is_start ? whole.start_offset : whole.end_offset, scope));
      const bool before = (options & (is_start ? kStartBefore : kEndBefore)) != 0;
      const std::string distance = AsciiStrToLower(offset.literal.value_or(""));
      if (distance == "nan" || (is_start && !before && distance.starts_with("inf"))) {
        return ErrorAt(offset.location, sqlstate::kFeatureNotSupported,
                       StrCat("a frame offset of ", *offset.literal, " is not supported here"));
      }
      return StrCat(offset.sql, before ? " PRECEDING" : " FOLLOWING");
    };
    VARVE_ASSIGN_OR_RETURN(const std::string start, edge(true));
    VARVE_ASSIGN_OR_RETURN(const std::string end, edge(false));
    StrAppend(&sql,
              (options & kRange) != 0  ? " RANGE"
              : (options & kRows) != 0 ? " ROWS"
                                       : " GROUPS",
              " BETWEEN ", start, " AND ", end,
              (options & kExcludeCurrent) != 0 ? " EXCLUDE CURRENT ROW"
              : (options & kExcludeGroup) != 0 ? " EXCLUDE GROUP"
              : (options & kExcludeTies) != 0  ? " EXCLUDE TIES"
                                               : "");
  }
  return StrCat(" OVER (", sql, ")");
}

absl::StatusOr<Expression> Translator::TranslateAggregate(const PgQuery__FuncCall& call,
                                                          std::string_view name, Scope* scope,
                                                          bool* found) {
  const bool is_window = std::ranges::count(kWindowFunctions, name) > 0;
  *found = is_window || std::ranges::count(kAggregates, name) > 0;
  Expression result;
  if (!*found) {
    return result;
  }
  if (is_window && call.over == nullptr) {
    return ErrorAt(call.location, sqlstate::kWrongObjectType,
                   StrCat("window function ", name, " requires an OVER clause"));
  }
  const bool is_grouping = call.over == nullptr;
  if (is_grouping && scope->aggregate_depth > 0) {
    return ErrorAt(call.location, sqlstate::kGroupingError,
                   "aggregate function calls cannot be nested");
  }
  if (is_grouping) {
    ++scope->aggregate_depth;
  }
  const size_t own_references = scope->references;
  const size_t outer_references = OuterReferences(*scope);
  absl::StatusOr<std::optional<Expression>> row = std::nullopt;
  if ((name == "json_agg" || name == "jsonb_agg") && call.n_args == 1) {
    row = RowAsJson(*call.args[0], /*is_binary=*/false, scope);
  }
  const bool is_row = row.ok() && row->has_value();
  absl::StatusOr<std::vector<Expression>> translated =
      is_row ? std::vector<Expression>{**std::move(row)}
             : TranslateList(ListOf(call.n_args, call.args), scope);
  absl::StatusOr<std::string> order =
      TranslateSort(ListOf(call.n_agg_order, call.agg_order), scope);
  absl::StatusOr<std::string> filter = std::string();
  if (call.agg_filter != nullptr) {
    filter = TranslateCondition(call.agg_filter, scope, "FILTER");
  }
  if (is_grouping) {
    --scope->aggregate_depth;
    scope->has_aggregate = true;
  }
  VARVE_RETURN_IF_ERROR(translated.status());
  VARVE_RETURN_IF_ERROR(order.status());
  VARVE_RETURN_IF_ERROR(filter.status());
  std::vector<Expression> arguments = *std::move(translated);
  // Such an aggregate belongs to the outer query, which DuckDB does not see through a subquery.
  if (is_grouping && scope->references == own_references &&
      OuterReferences(*scope) > outer_references &&
      std::ranges::any_of(arguments, [](const Expression& e) {
        return e.sql.find("(SELECT ") != std::string::npos;
      })) {
    return ErrorAt(call.location, sqlstate::kFeatureNotSupported,
                   "an aggregate of a subquery that has only outer columns is not supported");
  }
  if (!is_grouping) {
    for (const Expression& argument : arguments) {
      Combine(argument, &result);
    }
  }
  std::string behind;
  if (!filter->empty()) {
    behind = StrCat(" FILTER (WHERE ", *filter, ")");
  }
  if (call.over != nullptr) {
    scope->has_window = true;
    VARVE_ASSIGN_OR_RETURN(const std::string window, TranslateWindow(*call.over, scope));
    behind += window;
  }
  result.is_constant = false;
  result.location = call.location;
  for (Expression& argument : arguments) {
    if (argument.is_unknown() || (name == "string_agg" && argument.type.oid == kBpcharOid)) {
      const Oid type = name.starts_with("percentile") ? kFloat8Oid : kTextOid;
      VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {type}));
    }
  }
  // One aggregate of DuckDB over the same rows.
  const auto apply = [&](std::string_view function, std::string_view list) {
    // PostgreSQL sorts to find what is distinct, and texts and arrays show it.
    if (call.agg_distinct && order->empty() && (name == "string_agg" || name == "array_agg")) {
      *order = StrCat(" ORDER BY ", OrderOf(arguments[0]), " ASC NULLS LAST");
    }
    std::string sql =
        StrCat(function, "(", call.agg_distinct ? "DISTINCT " : "", list, *order, ")", behind);
    const std::string key = call.agg_distinct && name != "count" ? KeyOf(arguments[0]) : "";
    if (key.empty() || key == arguments[0].sql) return sql;
    return StrCat("if(count(DISTINCT ", key, ")", behind, " = count(DISTINCT ", arguments[0].sql,
                  ")", behind, ", ", sql,
                  ", error('DISTINCT of values like 1.0 and 1.00 is not supported here'))");
  };
  const auto no_function = [&] { return NoFunction(name, arguments, call.location); };
  const auto known_values = [&](std::string_view value) {
    return StrCat("list_filter(", apply("list", value), ", lambda x : x IS NOT NULL)");
  };

  if (name == "count") {
    result.type = {kInt8Oid};
    result.sql = call.agg_star ? StrCat("count(*)", behind)
                               : apply("count", arguments.empty()   ? "*"
                                                : call.agg_distinct ? KeyOf(arguments[0])
                                                                    : arguments[0].sql);
    return result;
  }
  if (name == "row_number" || name.ends_with("rank") || name == "cume_dist") {
    result.type = {name == "percent_rank" || name == "cume_dist" ? kFloat8Oid : kInt8Oid};
    result.sql = apply(name, "");
    return result;
  }
  if (call.agg_within_group) {
    if (call.n_agg_order != 1 || arguments.size() != (name == "mode" ? 0 : 1) ||
        (name != "mode" && !name.starts_with("percentile"))) {
      return no_function();
    }
    const PgQuery__SortBy& sort = *call.agg_order[0]->sort_by;
    ++scope->aggregate_depth;
    const absl::StatusOr<Expression> value = TranslateExpression(sort.node, scope);
    --scope->aggregate_depth;
    VARVE_RETURN_IF_ERROR(value.status());
    if (name != "mode" && (!IsNumberType(arguments[0].type.oid) ||
                           (name == "percentile_cont" && !IsNumberType(value->type.oid)))) {
      return MakeError(sqlstate::kFeatureNotSupported,
                       StrCat(name, " of these types is not supported"));
    }
    if (name == "percentile_cont") {
      result.type = {kFloat8Oid};
      result.sql = StrCat(name, "(", arguments[0].sql, ") WITHIN GROUP (ORDER BY ",
                          AsDouble(*value), Direction(sort), ")", behind);
      return result;
    }
    const std::string keys = known_values(OrderOf(*value));
    const std::string place =
        name == "mode"
            ? StrCat("list_position(", keys, ", list_mode(", keys, "))")
            : absl::Substitute(
                  "CASE WHEN $0 = 0 THEN 1 WHEN abs($0 - 0.5) > 0.5 THEN error('percentile is not "
                  "between 0 and 1') ELSE CAST(ceil($0 * len($1)) AS BIGINT) END",
                  AsDouble(arguments[0]), keys);
    result.sql = StrCat(known_values(value->sql), "[", place, "]");
    result.type = {value->is_unknown() ? kTextOid : value->type.oid};
    result.form = value->form;
    result.scale = value->scale;
    return result;
  }
  if (arguments.empty() || name.starts_with("percentile")) return no_function();
  Expression& first = arguments[0];
  const Oid type = first.type.oid;
  const bool is_exact = IsIntegerType(type) || type == kNumericOid;
  const bool is_plain_numeric = type == kNumericOid && first.form == Form::kPlain;
  const auto sum = [&]() -> std::string {
    if (type == kIntervalOid) {
      return StrCat("list_reduce(nullif(", known_values(first.sql), ", []), lambda a, b : a + b)");
    }
    if (!is_plain_numeric) return apply("sum", first.sql);
    // DuckDB has no numbers of this kind to add up: all of them go to one call.
    const std::string texts = apply("string_agg", StrCat(first.sql, ", ' '"));
    return CallOf(NumericSumFunction(), kNumericOid, std::span(&texts, 1), false);
  };

  if (name == "ntile") {
    result.type = {kInt4Oid};
    result.sql = StrCat("CAST(", apply(name, first.sql), " AS INTEGER)");
  } else if (is_window) {
    // lag(x, offset, default), nth_value(x, n)
    result.type = {type};
    result.form = first.form;
    result.scale = first.scale;
    std::string list = first.sql;
    for (size_t i = 1; i < arguments.size(); ++i) {
      const bool is_default = i == 2;
      VARVE_ASSIGN_OR_RETURN(
          Expression argument,
          CoerceTo(std::move(arguments[i]), is_default ? PgType{type} : PgType{kInt4Oid}));
      if (is_default && result.form == Form::kDecimal) {
        argument.sql = AsDecimal(argument, result.scale);
      }
      StrAppend(&list, ", ", argument.sql);
    }
    result.sql = apply(name, list);
  } else if (name == "sum") {
    if (type == kInt2Oid || type == kInt4Oid) {
      result.type = {kInt8Oid};
      result.sql = StrCat("CAST(", sum(), " AS BIGINT)");
    } else if (is_exact) {
      result.type = {kNumericOid};
      result.form = is_plain_numeric ? Form::kPlain : Form::kDecimal;
      result.scale = first.scale;
      result.sql = sum();
    } else if (type == kFloat4Oid || type == kFloat8Oid || type == kIntervalOid) {
      result.type = {type};
      result.sql = type == kFloat4Oid ? StrCat("CAST(", sum(), " AS FLOAT)") : sum();
    } else {
      return no_function();
    }
  } else if (name == "avg") {
    if (is_exact) {
      // As many digits as PostgreSQL's division gives.
      const std::string parts[] = {
          is_plain_numeric ? sum() : StrCat("CAST(", sum(), " AS VARCHAR)"),
          StrCat("CAST(nullif(", apply("count", first.sql), ", 0) AS VARCHAR)")};
      result.type = {kNumericOid};
      result.sql = CallOf(ArithmeticFunction("/", kNumericOid), kNumericOid, parts, false);
    } else if (type == kFloat4Oid || type == kFloat8Oid || type == kIntervalOid) {
      result.type = {type == kIntervalOid ? kIntervalOid : kFloat8Oid};
      result.sql = apply("avg", first.sql);
    } else {
      return no_function();
    }
  } else if (name == "min" || name == "max") {
    if (type == kBoolOid || type == kUuidOid || type == kByteaOid || type == kJsonOid ||
        type == kJsonbOid) {
      return no_function();
    }
    result.type = {type == kVarcharOid || type == kNameOid ? Oid{kTextOid} : type};
    result.form = first.form;
    result.scale = first.scale;
    result.sql = OrderOf(first) != first.sql
                     ? apply(StrCat("arg_", name), StrCat(first.sql, ", ", OrderOf(first)))
                     : apply(name, first.sql);
  } else if (name == "string_agg") {
    if (arguments.size() != 2 || !IsTextType(type) || !IsTextType(arguments[1].type.oid)) {
      return no_function();
    }
    result.type = {kTextOid};
    result.sql = apply(name, StrCat(first.sql, ", coalesce(", arguments[1].sql, ", '')"));
  } else if (name == "json_agg" || name == "jsonb_agg") {
    VARVE_ASSIGN_OR_RETURN(const std::string value, AsJson(first, false));
    const std::string_view between = is_row || IsArrayType(type) ? "', \n '" : "', '";
    result.sql =
        StrCat("('[' || ", apply("string_agg", StrCat("coalesce(", value, ", 'null'), ", between)),
               " || ']')");
    VARVE_ASSIGN_OR_RETURN(std::optional<Expression> json,
                           FinishJson(std::move(result), name == "jsonb_agg"));
    return *std::move(json);
  } else if (name == "array_agg") {
    VARVE_ASSIGN_OR_RETURN(result.type, ArrayTypeOf(type, call.location));
    result.form = Form::kList;
    result.sql = apply("list", Plain(first).sql);
  } else if (name == "bool_and" || name == "every" || name == "bool_or") {
    if (type != kBoolOid) {
      return no_function();
    }
    result.type = {kBoolOid};
    result.sql = apply(name == "bool_or" ? name : "bool_and", first.sql);
  } else if (name.starts_with("bit_") || name == "mode" || name == "any_value") {
    result.type = {type};
    result.form = first.form;
    result.scale = first.scale;
    result.sql = apply(name, first.sql);
  } else {
    // Statistics.
    result.type = {is_exact && !name.starts_with("corr") && arguments.size() == 1 ? kNumericOid
                                                                                  : kFloat8Oid};
    const std::string_view function = name == "stddev"     ? std::string_view("stddev_samp")
                                      : name == "variance" ? std::string_view("var_samp")
                                                           : name;
    if (function.starts_with("stddev_") || function.starts_with("var_")) {
      const std::string value =
          is_plain_numeric ? first.sql : StrCat("CAST(", first.sql, " AS VARCHAR)");
      const std::string texts = apply("string_agg", StrCat(value, ", ' '"));
      result.sql =
          CallOf(is_exact ? NumericSpreadFunction(function) : FloatSpreadFunction(function),
                 result.type.oid, std::span(&texts, 1), false);
      return result;
    }
    std::string list;
    for (const Expression& argument : arguments) {
      StrAppend(&list, list.empty() ? "" : ", ", AsDouble(argument));
    }
    result.sql = apply(function, list);
    if (name == "regr_count") {
      result.type = {kInt8Oid};
      result.sql = StrCat("CAST(", result.sql, " AS BIGINT)");
    }
  }
  return result;
}

}  // namespace varve::sql
