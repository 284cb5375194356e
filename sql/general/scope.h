// What names mean at one place of a query.
//
// Relations and columns get names of their own in the text for DuckDB (t3.c5), so that its rules
// for names do not matter: which letters are equal, which words are reserved, what hides what.
//
// Thread-safety: none. Names point into the statement's tree, or to what the translator keeps.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "sql/general/expression.h"

namespace varve::sql {

// A column of one of the tables that are scanned.
struct ScanColumn {
  int source = -1;
  size_t column = 0;

  bool operator==(const ScanColumn&) const = default;
};
using EqualColumns = std::pair<ScanColumn, ScanColumn>;

struct ScopeColumn {
  std::string_view name;
  int relation = 0;  // t<relation>.c<place>
  int place = 0;
  PgType type;
  Form form = Form::kPlain;
  int32_t scale = 0;
  Oid table = kNoType;
  int16_t attribute = 0;
  // What it is instead, where JOIN … USING made one of two columns.
  std::string merged;

  std::string sql() const { return merged.empty() ? StrCat("t", relation, ".c", place) : merged; }
  Expression value() const {
    return {.sql = sql(), .type = type, .form = form, .scale = scale, .is_constant = false};
  }
};

struct ScopeRelation {
  const PgQuery__RangeVar* table = nullptr;  // if it is a table or view without an alias
  std::string_view name;
  int relation = 0;
  int source = -1;         // its place among the tables that are scanned; -1: it is none of them
  bool is_padded = false;  // with NULLs, by an outer join
  std::vector<ScopeColumn> columns;
};

// What conditions can be handed on to: the scans whose rows become rows of a query, itself or in a
// subquery.
struct ScannedTables {
  struct Scan {
    int source = -1;
    bool is_padded = false;  // with NULLs, by an outer join
  };
  std::vector<Scan> scans;
  // Columns that are equal wherever both tables have a row.
  std::vector<EqualColumns> equal;

  void Add(const ScannedTables& other) {
    scans.insert(scans.end(), other.scans.begin(), other.scans.end());
    equal.insert(equal.end(), other.equal.begin(), other.equal.end());
  }
};

// What stands in FROM, or a part of it.
struct FromItem {
  std::string sql;
  std::vector<ScopeRelation> relations;  // found by their names
  std::vector<ScopeColumn> columns;      // found without one, in the order of *
  ScannedTables tables;
};

// One name for each query of WITH.
struct NamedQuery {
  std::string_view name;
  std::string sql_name;  // "w2"
  std::vector<ScopeColumn> columns;
};

// One SELECT; names that it does not have are looked for in the one around it.
struct Scope {
  const Scope* outer = nullptr;
  const FromItem* from = nullptr;  // nullptr: nothing yet
  std::vector<NamedQuery> queries;
  // The texts of what is grouped by, and what was made of the nodes themselves: written anew, a
  // subquery has another text.
  absl::flat_hash_set<std::string> groups;
  absl::flat_hash_map<const PgQuery__Node*, Expression> grouped_nodes;
  // If a group's KeyOf differs from its text: what stands for each group outside aggregates.
  absl::flat_hash_map<std::pair<Oid, std::string>, std::string> group_values;
  bool is_grouped = false;
  // Columns that are not grouped by follow from a primary key that is: any value is the value.
  bool groups_by_key = false;
  bool has_aggregate = false;
  bool has_window = false;
  bool sorts_by_set = false;  // ORDER BY or DISTINCT ON has a set-returning function
  int aggregate_depth = 0;
  size_t joined_relations = 0;
  mutable size_t references = 0;  // to its columns so far, also by subqueries

  Expression InGroup(Expression value) const {
    if (aggregate_depth > 0 || group_values.empty()) return value;
    const auto found = group_values.find(std::pair(value.type.oid, value.sql));
    if (found != group_values.end()) value.sql = found->second;
    return value;
  }
  std::vector<const PgQuery__WindowDef*> windows;
};

}  // namespace varve::sql
