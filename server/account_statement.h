// The released path of sql/ddl/account_statement.h.
#pragma once

#include "sql/ddl/account_statement.h"  // IWYU pragma: export
