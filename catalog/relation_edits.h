// What an open transaction does to the relations of its catalog: CREATE, ALTER and DROP TABLE.
//
// DuckLake's own relations are always in the directory; to create one is to make it present, to
// drop it makes it absent. Dynamic relations come and go, with a provisional id until the commit.
//
// Thread-safety: values and free functions.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "relations/relation.h"
#include "relations/relation_directory.h"

namespace varve {

// Relations an open transaction has made are numbered from here.
inline constexpr RelationId kFirstProvisionalRelation = 0x4000'0000;

struct RelationEdits {
  struct Description {
    RelationRef before;  // as the base has it
    RelationRef after;
  };
  std::vector<RelationRef> created;    // dynamic ones
  std::vector<RelationRef> dropped;    // dynamic ones of the base
  std::vector<Description> described;  // relations of the base that are described anew
  // ducklake_snapshot was dropped: the lake of the base is given up, whatever is made afterwards.
  bool gives_up_lake = false;

  bool empty() const { return created.empty() && dropped.empty() && described.empty(); }

  // The relations of `base` with these edits. Errors: Aborted (one that is described anew has been
  // changed meanwhile), AlreadyExists with a DuplicateKey (a name was taken meanwhile).
  absl::StatusOr<std::shared_ptr<const RelationDirectory>> Apply(
      const std::shared_ptr<const RelationDirectory>& base) const;

  // Notes that a relation is another one now. Of dynamic ones, `before` null: it is created;
  // `after` null: it is dropped.
  void Replace(const std::shared_ptr<const RelationDirectory>& base, const RelationRef& before,
               RelationRef after);
};

// One of DuckLake's relations as a client has declared it: columns it leaves out are absent, others
// are extra ones at its end. InvalidArgument: a column has another type or place than DuckLake's,
// or one is missing that rows need.
absl::StatusOr<RelationSchema> DeclaredBuiltin(const RelationSchema& builtin,
                                               std::vector<ColumnSchema> columns);

// Whether a row cannot do without the column: it is of its key, its begin or its end.
bool IsStructural(const RelationSchema& relation, size_t column);

}  // namespace varve
