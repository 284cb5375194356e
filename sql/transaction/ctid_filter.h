// Conditions on ctid that a scan cannot answer by itself.
//
// Thread-safety: as BatchReader.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "sql/tables/table.h"

namespace varve::sql {

// Those of `ctid = …` or `ctid IN (…)`, in order and each once.
std::vector<int64_t> CtidsNamedBy(const Term& names);

// Keeps rows whose last column, a ctid, passes the tests, and takes that column away.
std::unique_ptr<BatchReader> FilterByCtid(std::unique_ptr<BatchReader> rows,
                                          std::vector<Term> tests, std::optional<uint64_t> limit);

}  // namespace varve::sql
