// Splits a condition with OR or IN into scans that can each skip packs, as DuckLake's conditions on
// partition values and on snapshot ranges need it.
//
// Thread-safety: a free function.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "relations/predicate.h"
#include "sql/joins/join_run.h"

namespace varve::sql {

struct Alternative {
  std::vector<Term> terms;
  std::optional<size_t> member;  // a source whose only key has the row's id
};

// Every row of the source of `id` for which the condition is true satisfies one of these. Empty:
// the condition rules out nothing in this way.
std::vector<Alternative> FindAlternatives(const JoinRun& run, const JoinExpression& condition,
                                          JoinColumn id);

}  // namespace varve::sql
