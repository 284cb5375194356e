#include "maintenance/sort_order.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "maintenance/fold_inputs.h"

namespace varve {
namespace {

absl::StatusOr<std::vector<std::string>> ReadSortKeys(const ReadView& view, int64_t table) {
  const CommitView lake(view.state());
  std::vector<std::string> keys;
  const auto add_key = [&](const VisitedRow& key) {
    if (key.Text("dialect") != "duckdb") {
      return absl::FailedPreconditionError("its sort order is not in DuckDB's dialect");
    }
    // DuckDB would take a column's values back from its sort key, where -0.0 has become 0.0.
    const std::string value = StrCat("(", key.Text("expression"), ")");
    keys.push_back(
        StrCat("CASE WHEN ", value, " IS NOT NULL THEN ", value, " END",
               key.Text("sort_direction") == "DESC" ? " DESC" : " ASC",
               key.Text("null_order") == "NULLS_FIRST" ? " NULLS FIRST" : " NULLS LAST"));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(
      CommitView::Side::kBefore, kSortInfo, {}, VersionSet::kLive, [&](const VisitedRow& order) {
        return order.Int("table_id") != table
                   ? absl::OkStatus()
                   : lake.ForEachRow(CommitView::Side::kBefore, kSortExpression, {order.Key(0)},
                                     VersionSet::kLive, add_key);
      }));
  return keys;
}

// In lower case.
std::set<std::string> NamesInSql(std::string_view sql) {
  std::set<std::string> names;
  SqlLexer lexer(sql);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (token.IsName()) names.insert(AsciiStrToLower(token.text));
  }
  return names;
}

class MacroCollector {
 public:
  MacroCollector(const ReadView& view, proto::FoldJob* job) : lake_(view.state()), job_(*job) {}

  absl::Status AddNamedIn(std::string_view sql) {
    const std::set<std::string> names = NamesInSql(sql);
    return ForEachLive(kMacro, {}, [&](const VisitedRow& macro) {
      const bool is_new = names.contains(AsciiStrToLower(macro.Text("macro_name"))) &&
                          added_.insert(macro.Int("macro_id")).second;
      return is_new ? Add(macro) : absl::OkStatus();
    });
  }

 private:
  absl::Status ForEachLive(RelationId relation, CommitView::KeyPrefix key,
                           CommitView::Visitor visit) const {
    return lake_.ForEachRow(CommitView::Side::kBefore, relation, key, VersionSet::kLive, visit);
  }

  absl::Status Add(const VisitedRow& stored) {
    proto::SortMacro macro;
    macro.set_name(std::string(stored.Text("macro_name")));
    VARVE_RETURN_IF_ERROR(
        ForEachLive(kSchema, {stored.Int("schema_id")}, [&](const VisitedRow& schema) {
          macro.set_schema(std::string(schema.Text("schema_name")));
          return absl::OkStatus();
        }));
    VARVE_RETURN_IF_ERROR(
        ForEachLive(kMacroImpl, {stored.Int("macro_id")}, [&](const VisitedRow& overload) {
          const bool fits =
              overload.Text("type") == "scalar" && overload.Text("dialect") == "duckdb";
          return fits ? DescribeOverload(overload, macro.add_overloads()) : absl::OkStatus();
        }));
    if (!macro.overloads().empty()) *job_.add_sort_macros() = std::move(macro);
    return absl::OkStatus();
  }

  absl::Status DescribeOverload(const VisitedRow& stored, proto::SortMacro::Overload* overload) {
    constexpr std::string_view kNoType = "unknown";
    overload->set_body(std::string(stored.Text("sql")));
    VARVE_RETURN_IF_ERROR(
        ForEachLive(kMacroParameters, {stored.Int("macro_id"), stored.Int("impl_id")},
                    [&](const VisitedRow& row) {
                      proto::SortMacro::Parameter& parameter = *overload->add_parameters();
                      parameter.set_name(std::string(row.Text("parameter_name")));
                      if (const std::string_view type = row.Text("parameter_type");
                          !type.empty() && type != kNoType) {
                        parameter.set_type(std::string(type));
                      }
                      if (const std::string_view type = row.Text("default_value_type");
                          !type.empty() && type != kNoType) {
                        parameter.set_default_type(std::string(type));
                        parameter.set_default_value(std::string(row.Text("default_value")));
                      }
                      return absl::OkStatus();
                    }));
    return AddNamedIn(overload->body());
  }

  const CommitView lake_;
  proto::FoldJob& job_;
  std::set<int64_t> added_;
};

}  // namespace

absl::Status DescribeSortOrder(const ReadView& view, int64_t table, const ColumnHistories& columns,
                               proto::FoldJob* job) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> keys, ReadSortKeys(view, table));
  if (keys.empty()) return absl::OkStatus();
  job->mutable_sort_keys()->Add(keys.begin(), keys.end());
  const std::string sql = StrJoin(keys, ", ");
  const std::set<std::string> names = NamesInSql(sql);
  google::protobuf::RepeatedPtrField<proto::FoldColumn> current;
  DescribeColumns(columns, view.last_snapshot(), &current);
  for (proto::FoldColumn& column : current) {
    if (names.contains(AsciiStrToLower(column.name()))) job->add_sorted_columns()->Swap(&column);
  }
  return MacroCollector(view, job).AddNamedIn(sql);
}

}  // namespace varve
