#include "maintenance/tables_in_merge.h"

#include <cassert>

namespace varve {

TablesInMerge::Hold::Hold(TablesInMerge* tables, int64_t table) : tables_(*tables), table_(table) {
  const MutexLock lock(&tables_.mutex_);
  tables_.held_.insert(table_);
}

TablesInMerge::Hold::~Hold() {
  const MutexLock lock(&tables_.mutex_);
  const auto held = tables_.held_.find(table_);
  assert(held != tables_.held_.end());
  tables_.held_.erase(held);
}

bool TablesInMerge::Contains(int64_t table) const {
  const MutexLock lock(&mutex_);
  return held_.contains(table);
}

}  // namespace varve
