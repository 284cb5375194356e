// The rules of verify for what the owner of statistics (lake/statistics) finds.
#pragma once

#include "lake/statistics/statistics_owner.h"
#include "lake/verify/rules.h"

namespace varve {

Rule RuleOf(const StatisticsFault& fault);

}  // namespace varve
