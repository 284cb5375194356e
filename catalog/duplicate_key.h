// Primary keys as SQL's clients know them, and what is said of one that is there already.
//
// DuckLake's clients decide about another try from the text of an error: it has to be PostgreSQL's,
// `duplicate key value violates unique constraint "ducklake_snapshot_pkey"`, with its names.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "relations/relation.h"

namespace varve {

struct DuplicateKey {
  std::string table;       // "ducklake_snapshot"
  std::string constraint;  // "ducklake_snapshot_pkey"
  std::string detail;      // "Key (snapshot_id)=(7) already exists."
};

// The columns PostgreSQL would have as the relation's primary key, by index: the declared key of
// built-in relations (data_file_id, not the handle), the key a dynamic one was made with. Empty:
// its rows may repeat.
std::vector<size_t> PrimaryKeyOf(const RelationSchema& relation);
// The names of these columns where DuckLake declares the key; else none.
std::vector<std::string> DeclaredKeyOf(const RelationSchema& relation);

// As PostgreSQL names the primary key of a table: within 63 bytes, of whole characters.
std::string PrimaryKeyName(std::string_view table);

// The value of the relation's unique column in a handle (without its ordinal, if it has a key);
// nullopt where it is NULL. Requires: the relation has one.
absl::StatusOr<std::optional<int64_t>> UniqueIdOf(const RelationSchema& relation,
                                                  std::string_view handle);

// AlreadyExists in PostgreSQL's words, with the key for DuplicateKeyOf.
absl::Status DuplicateKeyError(const DuplicateKey& key);
// … `handle`: of a row that has it.
absl::Status DuplicateKeyError(const RelationSchema& relation, std::string_view handle);
// The same of a relation whose name was taken meanwhile, as PostgreSQL says it where two clients
// create a table at once.
absl::Status DuplicateRelationError(std::string_view name);

// `status` in its own words, with the key beside them.
absl::Status WithDuplicateKey(absl::Status status, const RelationSchema& relation,
                              std::string_view handle);

// nullopt: the status says nothing of a duplicate key.
std::optional<DuplicateKey> DuplicateKeyOf(const absl::Status& status);

}  // namespace varve
