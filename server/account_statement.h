// The released path of sql/account_statement.h.
#pragma once

#include "sql/account_statement.h"  // IWYU pragma: export
