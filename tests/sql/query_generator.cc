#include "tests/sql/query_generator.h"

#include <regex>
#include <set>

#include "base/strings.h"

namespace varve::sql {
namespace {

constexpr std::string_view kTables[] = {
    "ducklake_table i:table_id,i:begin_snapshot,i:end_snapshot,i:schema_id,t:table_name,t:path,"
    "b:path_is_relative",
    "ducklake_schema i:schema_id,i:begin_snapshot,i:end_snapshot,t:schema_name,t:path",
    "ducklake_snapshot i:snapshot_id,z:snapshot_time,i:schema_version,i:next_file_id",
    "ducklake_snapshot_changes i:snapshot_id,t:changes_made,t:author,t:commit_message",
    "ducklake_data_file i:data_file_id,i:table_id,i:begin_snapshot,i:end_snapshot,t:path,"
    "b:path_is_relative,t:file_format,i:record_count,i:file_size_bytes,i:row_id_start",
    "ducklake_column i:column_id,i:begin_snapshot,i:end_snapshot,i:table_id,i:column_order,"
    "t:column_name,t:column_type,b:nulls_allowed,i:parent_column",
    "ducklake_table_column_stats i:table_id,i:column_id,b:contains_null,t:min_value,t:max_value",
    "ducklake_view i:view_id,i:begin_snapshot,i:end_snapshot,t:view_name,t:sql",
};

constexpr std::string_view kComparisons[] = {"=", "<>", "<", "<=", ">", ">="};
constexpr std::string_view kTexts[] = {"'a'",   "'orders'", "'bigint'", "''",       "'main'",
                                       "'t_1'", "'Ä'",      "'%'",      "'parquet'"};
constexpr std::string_view kPatterns[] = {"'%a%'", "'d%'", "'_a%'", "'%\\_%'", "''", "'%t'"};
constexpr std::string_view kRegexes[] = {"'^d'", "'[0-9]+'", "'a|b'", "'s$'", "'.t.'"};

// Whether an expression has a column in it: r12.path.
bool NamesColumn(std::string_view expression) {
  for (size_t at = expression.find('.'); at != std::string_view::npos;
       at = expression.find('.', at + 1)) {
    size_t begin = at;
    while (begin > 0 && absl::ascii_isdigit(static_cast<unsigned char>(expression[begin - 1]))) {
      --begin;
    }
    if (begin < at && begin > 0 &&
        absl::ascii_isalpha(static_cast<unsigned char>(expression[begin - 1]))) {
      return true;
    }
  }
  return false;
}

}  // namespace

QueryGenerator::Kind QueryGenerator::AnyKind() {
  constexpr Kind kKinds[] = {Kind::kInteger, Kind::kInteger, Kind::kText, Kind::kText,
                             Kind::kBoolean, Kind::kNumeric, Kind::kTime};
  return kKinds[Below(std::size(kKinds))];
}

std::string QueryGenerator::NewName(std::string_view prefix) {
  return StrCat(prefix, ++names_);
}

std::string QueryGenerator::Relation(int depth, Columns* columns) {
  const std::string alias = NewName("r");
  if (depth > 0 && OneIn(4)) {
    std::vector<Kind> kinds;
    std::string names;
    for (int i = 0; i < 1 + Below(3); ++i) {
      kinds.push_back(AnyKind());
      const std::string name = NewName("x");
      StrAppend(&names, names.empty() ? "" : ", ", name);
      columns->push_back({StrCat(alias, ".", name), kinds.back()});
    }
    return StrCat("(", Select(depth - 1, kinds, {}), ") AS ", alias, "(", names, ")");
  }
  if (!named_queries_.empty() && OneIn(3)) {
    const NamedQuery& query =
        named_queries_[static_cast<size_t>(Below(static_cast<int>(named_queries_.size())))];
    for (const Column& column : query.columns) {
      columns->push_back({StrCat(alias, ".", column.name), column.kind});
    }
    return StrCat(query.name, " AS ", alias);
  }
  if (OneIn(12)) {
    columns->push_back({StrCat(alias, ".n"), Kind::kInteger});
    return StrCat("generate_series(", Below(5), ", ", Below(20), ") AS ", alias, "(n)");
  }
  if (OneIn(12)) {
    columns->push_back({StrCat(alias, ".n"), Kind::kInteger});
    columns->push_back({StrCat(alias, ".s"), Kind::kText});
    std::string rows;
    for (int i = 0; i < 1 + Below(4); ++i) {
      StrAppend(&rows, rows.empty() ? "(" : ", (", OneIn(5) ? "NULL" : StrCat(Below(30)), ", ",
                Pick(kTexts), ")");
    }
    return StrCat("(VALUES ", rows, ") AS ", alias, "(n, s)");
  }
  std::string_view table = kTables[Below(std::size(kTables))];
  const std::string_view name = table.substr(0, table.find(' '));
  table.remove_prefix(name.size() + 1);
  while (!table.empty()) {
    const size_t end = std::min(table.find(','), table.size());
    const char letter = table[0];
    columns->push_back({StrCat(alias, ".", table.substr(2, end - 2)), letter == 'i' ? Kind::kInteger
                                                                      : letter == 't' ? Kind::kText
                                                                      : letter == 'b'
                                                                          ? Kind::kBoolean
                                                                          : Kind::kTime});
    table.remove_prefix(std::min(end + 1, table.size()));
  }
  return StrCat(name, " AS ", alias);
}

std::string QueryGenerator::From(int depth, Columns* columns) {
  std::string sql = Relation(depth, columns);
  for (int joins = Below(3); joins > 0; --joins) {
    if (OneIn(6)) {
      StrAppend(&sql, Lateral(columns));
      continue;
    }
    Columns joined;
    const std::string relation = Relation(depth, &joined);
    const std::string_view kind = OneIn(2)   ? " JOIN "
                                  : OneIn(2) ? " LEFT JOIN "
                                  : OneIn(2) ? " RIGHT JOIN "
                                             : " FULL JOIN ";
    // Joined by whole numbers, so that the result stays small.
    std::string condition =
        StrCat(ColumnOf(Kind::kInteger, *columns), " = ", ColumnOf(Kind::kInteger, joined));
    columns->insert(columns->end(), joined.begin(), joined.end());
    if (OneIn(3) && kind != " FULL JOIN ") {  // which PostgreSQL takes with equalities only
      // DuckDB takes no subqueries here (docs/sql.md).
      has_subqueries_ = false;
      StrAppend(&condition, " AND ", Boolean(1, *columns));
      has_subqueries_ = true;
    }
    StrAppend(&sql, kind, relation, " ON ", condition);
  }
  return sql;
}

// A subquery for every row of what stands before it.
std::string QueryGenerator::Lateral(Columns* columns) {
  const std::string alias = NewName("l");
  const bool is_left = OneIn(2);
  const std::string sql =
      StrCat(is_left ? " LEFT JOIN" : " CROSS JOIN",
             " LATERAL (SELECT count(*) AS n, max(c.column_name) AS "
             "s FROM ducklake_column AS c WHERE c.table_id = ",
             ColumnOf(Kind::kInteger, *columns), ") AS ", alias, is_left ? " ON true" : "");
  columns->push_back({StrCat(alias, ".n"), Kind::kInteger});
  columns->push_back({StrCat(alias, ".s"), Kind::kText});
  return sql;
}

std::string QueryGenerator::ColumnOf(Kind kind, const Columns& columns) {
  std::vector<std::string> fitting;
  for (const Column& column : columns) {
    if (column.kind == kind) {
      fitting.push_back(column.name);
    }
  }
  if (!fitting.empty()) {
    return fitting[static_cast<size_t>(Below(static_cast<int>(fitting.size())))];
  }
  switch (kind) {
    case Kind::kInteger: return StrCat(Below(60));
    case Kind::kText: return Pick(kTexts) + "::text";
    case Kind::kBoolean: return OneIn(2) ? "true" : "false";
    case Kind::kNumeric: return StrCat(Below(100), ".", Below(100));
    case Kind::kTime: return "timestamptz '2026-11-30 08:37:06+00'";
    case Kind::kFloat: return StrCat("float8 '", Below(100), ".", Below(100), "'");
    case Kind::kDate: return StrCat("date '2026-11-", 10 + Below(20), "'");
  }
  return "NULL";
}

std::string QueryGenerator::Expression(Kind kind, int depth, const Columns& columns) {
  if (depth <= 0 || OneIn(3)) {
    return ColumnOf(kind, columns);
  }
  switch (Below(9)) {
    case 0:
      return StrCat("CASE WHEN ", Boolean(depth - 1, columns), " THEN ",
                    Expression(kind, depth - 1, columns), " ELSE ",
                    Expression(kind, depth - 1, columns), " END");
    case 1:
      return StrCat("coalesce(", Expression(kind, depth - 1, columns), ", ",
                    Expression(kind, depth - 1, columns), ")");
    case 2:
      return StrCat("nullif(", Expression(kind, depth - 1, columns), ", ",
                    Expression(kind, depth - 1, columns), ")");
    default: break;
  }
  switch (kind) {
    case Kind::kInteger: return Integer(depth, columns);
    case Kind::kText: return Text(depth, columns);
    case Kind::kBoolean: return Boolean(depth, columns);
    case Kind::kNumeric: return Numeric(depth, columns);
    case Kind::kTime: return Time(depth, columns);
    case Kind::kFloat: return Float(depth, columns);
    case Kind::kDate:
      return OneIn(2)
                 ? StrCat("(", Expression(Kind::kTime, depth - 1, columns), ")::date")
                 : StrCat("(", Expression(Kind::kDate, depth - 1, columns), " + ", Below(90), ")");
  }
  return "NULL";
}

std::string QueryGenerator::Float(int depth, const Columns& columns) {
  const auto number = [&] { return Expression(Kind::kFloat, depth - 1, columns); };
  switch (Below(7)) {
    case 0: return StrCat("(", Expression(Kind::kInteger, depth - 1, columns), ")::float8");
    case 1: return StrCat("(", Expression(Kind::kNumeric, depth - 1, columns), ")::float8");
    case 2: return StrCat("(", number(), " / ", 1 + Below(9), ")");
    case 3: return StrCat("(", number(), " + ", number(), ")");
    case 4: return StrCat("sqrt(abs(", number(), "))");
    case 5: return StrCat("round(", number(), ")");
    default:
      return StrCat("(", number(), " * ", Expression(Kind::kInteger, depth - 1, columns), ")");
  }
}

std::string QueryGenerator::Window(Kind kind, const Columns& columns) {
  const std::string over = StrCat(
      " OVER (", OneIn(2) ? StrCat("PARTITION BY ", Expression(AnyKind(), 1, columns), " ") : "",
      "ORDER BY ", Expression(Kind::kInteger, 1, columns), OneIn(3) ? " DESC" : "", ")");
  // Only what is the same for rows that are ordered alike.
  constexpr std::string_view kCounts[] = {"rank()", "dense_rank()", "count(*)"};
  switch (kind) {
    case Kind::kInteger: return StrCat(Pick(kCounts), over);
    case Kind::kNumeric:
      return StrCat(OneIn(2) ? "sum((" : "avg((", Expression(Kind::kInteger, 1, columns),
                    ")::bigint)", over);
    case Kind::kFloat: return StrCat(OneIn(2) ? "percent_rank()" : "cume_dist()", over);
    case Kind::kTime:
    case Kind::kText:
      if (OneIn(2)) {
        const std::string value = Expression(kind, 1, columns);
        return StrCat(OneIn(2) ? "first_value(" : "last_value(", value, ") OVER (ORDER BY ", value,
                      OneIn(2) ? " DESC)" : ")");
      }
      return StrCat("max(", Expression(kind, 1, columns), ")", over);
    default: return Expression(kind, 2, columns);
  }
}

std::string QueryGenerator::Integer(int depth, const Columns& columns) {
  const auto integer = [&] { return Expression(Kind::kInteger, depth - 1, columns); };
  const auto text = [&] { return Expression(Kind::kText, depth - 1, columns); };
  switch (Below(15)) {
    case 14:
      return has_subqueries_ ? StrCat(
                                   "(SELECT max(m.record_count) FROM ducklake_data_file AS m WHERE "
                                   "m.table_id = ",
                                   integer(), ")")
                             : integer();
    case 0: return StrCat("(", integer(), " + ", integer(), ")");
    case 1: return StrCat("(", integer(), " - ", integer(), ")");
    case 2: return StrCat("(", integer(), " * ", Below(9), ")");
    case 3: return StrCat("(", integer(), " / ", 1 + Below(9), ")");
    case 4: return StrCat("(", integer(), " % ", 1 + Below(9), ")");
    case 5: return StrCat("length(", text(), ")");
    case 6: return StrCat("abs(", integer(), ")");
    case 7: return StrCat("greatest(", integer(), ", ", integer(), ")");
    case 8: return StrCat("least(", integer(), ", ", integer(), ")");
    case 9: return StrCat("strpos(", text(), ", ", Pick(kTexts), ")");
    case 10: return StrCat("(- ", integer(), ")");
    case 11: return StrCat("(", integer(), " / nullif(", integer(), ", 0))");
    case 12:
      return StrCat("extract(", OneIn(2) ? "day" : "hour", " from ",
                    Expression(Kind::kTime, depth - 1, columns), ")::int");
    default:
      return has_subqueries_
                 ? StrCat("(SELECT count(*) FROM ducklake_schema AS s WHERE s.schema_id = ",
                          integer(), ")")
                 : StrCat("(", integer(), " + 1)");
  }
}

std::string QueryGenerator::Text(int depth, const Columns& columns) {
  const auto text = [&] { return Expression(Kind::kText, depth - 1, columns); };
  const auto integer = [&] { return Expression(Kind::kInteger, depth - 1, columns); };
  switch (Below(19)) {
    case 0: return StrCat("(", text(), " || ", text(), ")");
    case 1: return StrCat("upper(", text(), ")");
    case 2: return StrCat("lower(", text(), ")");
    case 3: return StrCat("substr(", text(), ", ", Below(6) - 1, ")");
    case 4: return StrCat("substring(", text(), " from ", Below(6) - 2, " for ", Below(6), ")");
    case 5: return StrCat("left(", text(), ", ", Below(8) - 3, ")");
    case 6: return StrCat("right(", text(), ", ", Below(8) - 3, ")");
    case 7: return StrCat("replace(", text(), ", ", Pick(kTexts), ", ", Pick(kTexts), ")");
    case 8: return StrCat("(", integer(), ")::text");
    case 9: return StrCat("(", Expression(Kind::kBoolean, depth - 1, columns), ")::text");
    case 10: return StrCat("trim(", text(), ")");
    case 11: return StrCat("split_part(", text(), ", '_', ", 1 + Below(3), ")");
    case 12: return StrCat("concat(", text(), ", ", integer(), ")");
    case 13: return StrCat("lpad(", text(), ", ", Below(9), ", 'x')");
    case 14: return StrCat("reverse(left(", text(), ", 3))");
    case 15: return StrCat("regexp_replace(", text(), ", '[0-9]+', '#', 'g')");
    case 16:
      return StrCat("(", Expression(OneIn(2) ? Kind::kFloat : Kind::kDate, depth - 1, columns),
                    ")::text");
    case 17:
      return StrCat("to_char(", Expression(Kind::kTime, depth - 1, columns),
                    ", 'YYYY-MM-DD HH24:MI:SS.US Dy')");
    default: return StrCat("(", Expression(Kind::kTime, depth - 1, columns), ")::text");
  }
}

std::string QueryGenerator::Numeric(int depth, const Columns& columns) {
  const auto numeric = [&] { return Expression(Kind::kNumeric, depth - 1, columns); };
  const auto integer = [&] { return Expression(Kind::kInteger, depth - 1, columns); };
  switch (Below(9)) {
    case 0: return StrCat("(", integer(), " * 1.5)");
    case 1: return StrCat("(", integer(), " / 7.0)");
    case 2: return StrCat("round(", numeric(), ", ", Below(4), ")");
    case 3: return StrCat("(", numeric(), " + ", integer(), ")");
    case 4: return StrCat("(", numeric(), " - ", numeric(), ")");
    case 5: return StrCat("(", integer(), ")::numeric");
    case 6: return StrCat("floor(", numeric(), ")");
    case 7: return StrCat("extract(epoch from ", Expression(Kind::kTime, depth - 1, columns), ")");
    default: return StrCat("abs(", numeric(), ")");
  }
}

std::string QueryGenerator::Time(int depth, const Columns& columns) {
  const std::string time = Expression(Kind::kTime, depth - 1, columns);
  constexpr std::string_view kParts[] = {"'hour'", "'day'", "'month'", "'year'", "'minute'"};
  constexpr std::string_view kIntervals[] = {"'1 day'", "'2 hours'", "'1 month'", "'90 minutes'"};
  switch (Below(3)) {
    case 0: return StrCat("date_trunc(", Pick(kParts), ", ", time, ")");
    case 1: return StrCat("(", time, " + interval ", Pick(kIntervals), ")");
    default: return StrCat("(", time, " - interval ", Pick(kIntervals), ")");
  }
}

std::string QueryGenerator::Boolean(int depth, const Columns& columns) {
  const Kind kind = AnyKind();
  const auto value = [&] { return Expression(kind, depth - 1, columns); };
  const auto text = [&] { return Expression(Kind::kText, depth - 1, columns); };
  const auto integer = [&] { return Expression(Kind::kInteger, depth - 1, columns); };
  int choice = Below(20);
  if (!has_subqueries_ && (choice == 10 || choice == 11 || choice == 17 || choice == 18)) {
    choice = 0;
  }
  switch (choice) {
    case 0: return StrCat("(", value(), " IS NULL)");
    case 1: return StrCat("(", value(), " IS NOT NULL)");
    case 2: return StrCat("(", text(), " LIKE ", Pick(kPatterns), ")");
    case 3: return StrCat("(", text(), " ~ ", Pick(kRegexes), ")");
    case 4:
      return StrCat("(", integer(), " IN (", Below(9), ", ", Below(50), ", ", integer(), "))");
    case 5: return StrCat("(", integer(), " BETWEEN ", Below(9), " AND ", integer(), ")");
    case 6:
    case 7:
      return StrCat("(", Boolean(depth - 1, columns), OneIn(2) ? " AND " : " OR ",
                    Boolean(depth - 1, columns), ")");
    case 8: return StrCat("(NOT ", Expression(Kind::kBoolean, depth - 1, columns), ")");
    case 9: return StrCat("(", value(), " IS DISTINCT FROM ", value(), ")");
    case 10:
      return StrCat("EXISTS (SELECT 1 FROM ducklake_table AS e WHERE e.table_id = ", integer(),
                    ")");
    case 11:
      return StrCat("(", integer(), OneIn(2) ? " NOT IN " : " IN ",
                    "(SELECT e.table_id FROM ducklake_table AS e WHERE e.end_snapshot IS NULL))");
    case 12: return StrCat("(", integer(), " = ANY (ARRAY[", Below(9), ", ", Below(50), "]))");
    case 16:
      return StrCat("((", integer(), ", ", text(), ") ", Pick(kComparisons), " (", integer(), ", ",
                    text(), "))");
    case 17:
      return StrCat("((", integer(), ", ", text(),
                    ") IN (SELECT e.table_id, e.table_name FROM ducklake_table AS e))");
    case 18:
      return StrCat("(", integer(), " ", Pick(kComparisons), OneIn(2) ? " ALL " : " ANY ",
                    "(SELECT e.schema_id FROM ducklake_schema AS e))");
    default: return StrCat("(", value(), " ", Pick(kComparisons), " ", value(), ")");
  }
}

std::string QueryGenerator::Aggregate(Kind kind, const Columns& columns) {
  const auto of = [&](Kind k) { return Expression(k, 1, columns); };
  const std::string filter =
      OneIn(6) ? StrCat(" FILTER (WHERE ", Boolean(1, columns), ")") : std::string();
  switch (kind) {
    case Kind::kInteger:
      switch (Below(4)) {
        case 0: return StrCat("count(*)", filter);
        case 1: return StrCat("count(DISTINCT ", of(AnyKind()), ")", filter);
        case 2: return StrCat("min(", of(Kind::kInteger), ")", filter);
        default: return StrCat("max(", of(Kind::kInteger), ")", filter);
      }
    case Kind::kText:
      if (OneIn(3)) {
        const std::string text = of(Kind::kText);
        return StrCat("string_agg(", text, ", ',' ORDER BY ", text, ")", filter);
      }
      return StrCat(OneIn(2) ? "min(" : "max(", of(Kind::kText), ")", filter);
    case Kind::kBoolean:
      return StrCat(OneIn(2) ? "bool_and(" : "bool_or(", of(Kind::kBoolean), ")", filter);
    case Kind::kNumeric:
      return StrCat(OneIn(2) ? "sum((" : "avg((", of(Kind::kInteger), ")::bigint)", filter);
    case Kind::kTime:
    case Kind::kFloat:
    case Kind::kDate: return StrCat(OneIn(2) ? "min(" : "max(", of(kind), ")", filter);
  }
  return "NULL";
}

std::string QueryGenerator::Grouped(int depth, std::span<const Kind> kinds) {
  Columns columns;
  const std::string from = From(depth, &columns);
  std::string targets;
  std::string groups;
  // A constant is no NULL in DuckDB's totals, and one expression twice is one column of them.
  bool may_have_totals = true;
  std::set<std::string> grouped;
  for (size_t i = 0; i < kinds.size(); ++i) {
    const Kind kind = kinds[i];
    const bool is_group = OneIn(2);
    const std::string value = is_group ? Expression(kind, 1, columns) : Aggregate(kind, columns);
    StrAppend(&targets, targets.empty() ? "" : ", ", value);
    if (is_group) {
      static const std::regex casts("::[a-z0-9]+|[()]");  // some are none in DuckDB
      may_have_totals = may_have_totals && NamesColumn(value) &&
                        grouped.insert(std::regex_replace(value, casts, "")).second;
      StrAppend(&groups, groups.empty() ? " GROUP BY " : ", ", i + 1);
    }
  }
  std::string sql = StrCat("SELECT ", targets, " FROM ", from);
  if (OneIn(2)) {
    StrAppend(&sql, " WHERE ", Boolean(2, columns));
  }
  constexpr std::string_view kSets[] = {"ROLLUP", "CUBE"};
  if (!groups.empty() && may_have_totals && OneIn(5)) {
    constexpr std::string_view kGroupBy = " GROUP BY ";
    groups = StrCat(kGroupBy, Pick(kSets), "(", groups.substr(kGroupBy.size()), ")");
  }
  sql += groups;
  if (OneIn(4)) {
    StrAppend(&sql, " HAVING count(*) > ", Below(3));
  }
  return sql;
}

std::string QueryGenerator::Select(int depth, std::span<const Kind> kinds, const Columns& outer) {
  if (depth > 0 && OneIn(5)) {
    constexpr std::string_view kOperations[] = {" UNION ", " UNION ALL ", " EXCEPT ",
                                                " INTERSECT "};
    const std::string left = Select(depth - 1, kinds, outer);
    return StrCat("(", left, ")", Pick(kOperations), "(", Select(depth - 1, kinds, outer), ")");
  }
  if (OneIn(3)) {
    return Grouped(depth, kinds);
  }
  Columns columns;
  const std::string from = From(depth, &columns);
  std::string targets;
  std::string order;
  for (size_t i = 0; i < kinds.size(); ++i) {
    StrAppend(&targets, targets.empty() ? "" : ", ",
              OneIn(8) ? Window(kinds[i], columns) : Expression(kinds[i], 2, columns));
    StrAppend(&order, order.empty() ? " ORDER BY " : ", ", i + 1, OneIn(3) ? " DESC" : "",
              OneIn(4) ? " NULLS FIRST" : "");
  }
  // The first row of each value, in the order of all there is to see.
  const bool is_distinct_on = OneIn(12) && targets.find("OVER") == std::string::npos;
  std::string sql = StrCat("SELECT ",
                           is_distinct_on ? "DISTINCT ON (1) "
                           : OneIn(4)     ? "DISTINCT "
                                          : "",
                           targets, " FROM ", from);
  if (!OneIn(3)) {
    StrAppend(&sql, " WHERE ", Boolean(2, columns));
  }
  // Ordered by all there is to see, so that a limit says which rows.
  if (is_distinct_on) {
    sql += order;
  } else if (OneIn(3)) {
    StrAppend(&sql, order, " LIMIT ", Below(20), OneIn(3) ? " OFFSET 3" : "");
  }
  return sql;
}

std::string QueryGenerator::Next() {
  const auto any_kinds = [&] {
    std::vector<Kind> kinds(1 + static_cast<size_t>(Below(4)));
    for (Kind& kind : kinds) {
      kind = AnyKind();
    }
    return kinds;
  };
  std::string with;
  while (OneIn(4)) {
    NamedQuery query{.name = NewName("w")};
    std::string names;
    const std::vector<Kind> kinds = any_kinds();
    for (const Kind kind : kinds) {
      query.columns.push_back({NewName("y"), kind});
      StrAppend(&names, names.empty() ? "" : ", ", query.columns.back().name);
    }
    StrAppend(&with, with.empty() ? "WITH " : ", ", query.name, "(", names, ") AS (",
              Select(1, kinds, {}), ")");
    named_queries_.push_back(std::move(query));
  }
  const std::vector<Kind> kinds = any_kinds();
  return StrCat(with, with.empty() ? "" : " ", Select(2, kinds, {}));
}

}  // namespace varve::sql
