// Reads a table of a source as rows of the relation that it is planned to become.
//
// Thread-safety: that of the source.
#pragma once

#include <cstdint>
#include <span>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/datum.h"
#include "interchange/import_plan.h"
#include "interchange/tables/source.h"

namespace varve {

// The values are borrowed until `visitor` returns; those of absent columns are NULL. Errors: those
// of the source and the visitor, and InvalidArgument for a value that is not of its column's type.
absl::Status ReadPlannedRows(
    CatalogSource& source, const TablePlan& plan,
    absl::FunctionRef<absl::Status(std::span<const Datum> values, uint64_t line)> visitor);

}  // namespace varve
