// The released path of admin/users.h.
#pragma once

#include "admin/users.h"  // IWYU pragma: export
