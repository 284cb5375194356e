// The relations of one catalog state: built-in ones with their extra columns, and dynamic ones.
//
// Directories share what they have in common: lookups and changes take logarithmic time, and only
// relations() and Resolve go through all relations.
//
// Thread-safety: immutable once built. A read view holds the directory that belongs to it.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "relations/relation.h"

namespace varve {

class RelationDirectory {
 public:
  // The built-in relations of DuckLake 1.0 overlaid with `stored` (a stored description of a
  // built-in replaces it).
  explicit RelationDirectory(std::vector<RelationRef> stored = {});

  // This directory without the dynamic relations `removed`, and with `put`, each of which replaces
  // the relation of its id if there is one.
  std::shared_ptr<const RelationDirectory> With(std::span<const RelationRef> put,
                                                std::span<const RelationId> removed = {}) const;

  // All relations: built-in by id, then dynamic by id. Listed at the first call.
  const std::vector<RelationRef>& relations() const;
  const std::vector<RelationRef>& builtins() const;

  // Whether the catalog has what DuckLake 1.1 brought: nested schemas, exact bounds, remarks on
  // columns of views.
  bool has_ducklake_1_1() const { return !FindById(kViewColumnTag)->absent; }

  // Whether the other one has the same descriptions of built-in relations: those of one catalog do
  // until it is migrated to another version of DuckLake.
  bool HasBuiltinsOf(const RelationDirectory& other) const;

  // nullptr when there is none.
  RelationRef FindById(RelationId id) const;
  RelationRef FindByName(std::string_view full_name) const;  // case-insensitive
  // The dynamic relations whose names begin so, in any case.
  std::vector<RelationRef> FindByPrefix(std::string_view prefix) const;

  // Finds what a user means: "ducklake_data_file", "data_file", or any unambiguous beginning of
  // either. The error names the nearest names.
  absl::StatusOr<RelationRef> Resolve(std::string_view name) const;

 private:
  struct Contents;
  std::shared_ptr<const Contents> contents_;
};

// The candidate closest to `word` by edit distance (case and exchanged neighbours count little), or
// empty when none is near. For "did you mean".
std::string_view NearestName(std::string_view word,
                             const std::vector<std::string_view>& candidates);

// "; did you mean 'table_id'?", or empty when no candidate is near.
std::string DidYouMean(std::string_view word, const std::vector<std::string_view>& candidates);

// "unknown column 'tabel_id' of ducklake_table; did you mean 'table_id'?"
std::string UnknownColumnMessage(const RelationSchema& relation, std::string_view name);

}  // namespace varve
