#include "sql/locks/lock_modes.h"

#include <array>
#include <bit>

namespace varve::sql {
namespace {

struct LockModeFacts {
  std::string_view name;
  LockModes conflicts = 0;
};

// `weakest`, and the modes behind it up to ACCESS EXCLUSIVE in both its forms.
constexpr LockModes ModesFrom(LockModes weakest) {
  return static_cast<LockModes>((lock_mode::kRead - weakest) | lock_mode::kDefinition);
}

// By the position of the mode's bit.
constexpr auto kLockModeFacts = std::to_array<LockModeFacts>({
    {"AccessShareLock", ModesFrom(lock_mode::kAccessExclusive)},
    {"RowShareLock", ModesFrom(lock_mode::kExclusive)},
    {"RowExclusiveLock", ModesFrom(lock_mode::kShare)},
    {"ShareUpdateExclusiveLock", ModesFrom(lock_mode::kShareUpdateExclusive)},
    {"ShareLock", ModesFrom(lock_mode::kRowExclusive) & ~lock_mode::kShare},
    {"ShareRowExclusiveLock", ModesFrom(lock_mode::kRowExclusive)},
    {"ExclusiveLock", ModesFrom(lock_mode::kRowShare)},
    {"AccessExclusiveLock", ModesFrom(lock_mode::kAccessShare) | lock_mode::kRead},
    {"AccessShareLock", lock_mode::kAccessExclusive},
    {"AccessExclusiveLock", ModesFrom(lock_mode::kAccessShare)},
    {"ShareLock", lock_mode::kKeyWrite | lock_mode::kKeyClaim},
    {"ShareLock", lock_mode::kKeyWrite},
});

}  // namespace

LockModes ConflictsOf(LockModes modes) {
  LockModes conflicts = 0;
  for (unsigned left = modes; left != 0; left &= left - 1) {
    conflicts |= kLockModeFacts[std::countr_zero(left)].conflicts;
  }
  return conflicts;
}

std::string_view LockModeName(LockModes modes) {
  return kLockModeFacts[std::countr_zero(modes)].name;
}

}  // namespace varve::sql
