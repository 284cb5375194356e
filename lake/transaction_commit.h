// Which native transactions need the commit pipeline. Private to lake/.
#pragma once

#include "lake/transaction_state.h"

namespace varve {

// False if it only appends or only deletes. Its deltas then keep the statistics true, and it need
// not lead its group of commits.
bool MayFalsifyStatistics(const Transaction::State& state);

}  // namespace varve
