// The released path of admin/scram.h.
#pragma once

#include "admin/scram.h"  // IWYU pragma: export
