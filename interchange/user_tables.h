// Decides which of the owner's tables an import copies.
//
// Such a table must never make the import of the lake fail. The loader cannot take rows back, so
// each table is read once beforehand, and left behind if the loader would refuse one of its rows.
// That takes 8 bytes of memory for each row of a table with a primary key.
//
// Thread-safety: that of the source.
#pragma once

#include <vector>

#include "interchange/import_plan.h"
#include "interchange/tables/source_database.h"

namespace varve {

// Returns the plans of the tables that can be copied, and adds the others to `left_behind`. The
// source must outlive the plans.
std::vector<TablePlan> PlanUserTables(SourceDatabase& source,
                                      std::vector<SourceObject>* left_behind);

}  // namespace varve
