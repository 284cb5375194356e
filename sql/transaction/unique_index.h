// Unique indexes and constraints: what they are, and which key they give a row.
//
// No entries are stored. An index is a row of varve_definition (lake_definitions.h), and keys are
// looked up in the table itself (unique_keys.h).
//
// Thread-safety: immutable values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "relations/predicate.h"
#include "relations/relation.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

struct UniqueIndexDefinition {
  static constexpr int64_t kImplicit = -1;  // the id of what ImplicitIndexOf gives

  // kPrimaryKey: of a DuckLake table for which DuckLake declares none, or implicit.
  // kNotUnique: only a definition, for pg_catalog and dumps.
  enum class Kind : uint8_t { kIndex, kConstraint, kPrimaryKey, kNotUnique };
  int64_t id = 0;
  Kind kind = Kind::kIndex;
  std::string name;
  std::string table;
  std::vector<std::string> columns;
  bool nulls_are_distinct = true;
  std::string condition;     // of a partial index, in SQL
  std::vector<int> options;  // as in SystemKey

  bool is_constraint() const { return kind == Kind::kConstraint || kind == Kind::kPrimaryKey; }
};

// A table's handle enforces its primary key by the stored form. Where equal values have several,
// this index enforces the rest.
std::optional<UniqueIndexDefinition> ImplicitIndexOf(const RelationSchema& relation);

// The WHERE clause of an index, over the columns of its relation.
struct IndexCondition {
  std::vector<Term> terms;
  bool is_exact = true;  // false: the clause says more than the terms
  // Where the clause names each column, in bytes.
  std::set<std::pair<size_t, std::string>> references;

  // Errors: 42703.
  static absl::StatusOr<IndexCondition> Of(const PgQuery__Node* where,
                                           const RelationSchema& relation);
  static absl::StatusOr<IndexCondition> Parse(std::string_view text,
                                              const RelationSchema& relation);
};

// An index over rows as its relation stores them.
class UniqueIndex {
 public:
  // Errors: 42703; 0A000 for a type or a condition that cannot be enforced.
  static absl::StatusOr<UniqueIndex> Bind(UniqueIndexDefinition definition, RelationRef relation);

  const UniqueIndexDefinition& definition() const { return definition_; }
  const RelationRef& relation() const { return relation_; }
  const std::vector<size_t>& columns() const { return columns_; }
  const Predicate& condition() const { return condition_; }
  // Whether equal keys can be stored differently.
  bool has_several_forms() const;

  // Equal for rows that cannot both be there. nullopt: the row collides with none.
  std::optional<std::string> KeyOf(std::span<const Datum> row) const;
  // Matches at least the rows that have the key of one of `rows`; without any, all that it covers.
  Predicate Candidates(std::span<const Row> rows) const;
  // "(a, b)=(1, x)"
  std::string DescribeKey(std::span<const Datum> row) const;
  // 23505 for a row whose key is taken.
  absl::Status Violation(std::span<const Datum> row) const;

 private:
  UniqueIndexDefinition definition_;
  RelationRef relation_;
  std::vector<size_t> columns_;
  std::vector<PgType> types_;  // of `columns_`
  Predicate condition_;
};

}  // namespace varve::sql
