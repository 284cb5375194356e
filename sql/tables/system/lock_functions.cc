// Advisory locks, pg_blocking_pids and the rows of pg_locks.

#include <cstdint>
#include <vector>

#include "base/status.h"
#include "sql/locks/session_locks.h"
#include "sql/tables/system/function_family.h"
#include "sql/tables/system/system_rows.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

enum class AdvisoryScope : uint8_t { kSession, kTransaction };

absl::StatusOr<SessionLocks*> LocksOf(const SystemContext& context) {
  if (context.locks != nullptr) return context.locks;
  return MakeError(sqlstate::kFeatureNotSupported, "locks need a session");
}

AdvisoryKey AdvisoryKeyOf(Arguments arguments) {
  if (arguments.size() == 1) return {.value = arguments[0].int64_value(), .parts = 1};
  const uint64_t high = static_cast<uint32_t>(arguments[0].int64_value());
  const uint64_t low = static_cast<uint32_t>(arguments[1].int64_value());
  return {.value = static_cast<int64_t>(high << 32 | low), .parts = 2};
}

template <AdvisoryScope kScope, LockModes kMode, IfLocked kIfLocked>
absl::Status AdvisoryLock(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(SessionLocks* const locks, LocksOf(context));
  VARVE_ASSIGN_OR_RETURN(const bool is_taken, locks->TakeAdvisory({AdvisoryKeyOf(arguments), kMode},
                                                                  kScope == AdvisoryScope::kSession,
                                                                  kIfLocked == IfLocked::kWait));
  if constexpr (kIfLocked == IfLocked::kWait) {
    result->AppendBytes("");  // void
  } else {
    result->AppendBool(is_taken);
  }
  return absl::OkStatus();
}

template <LockModes kMode>
absl::Status AdvisoryUnlock(const SystemContext& context, Arguments arguments,
                            ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(SessionLocks* const locks, LocksOf(context));
  result->AppendBool(locks->ReleaseAdvisory({AdvisoryKeyOf(arguments), kMode}));
  return absl::OkStatus();
}

absl::Status AdvisoryUnlockAll(const SystemContext& context, Arguments /*arguments*/,
                               ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(SessionLocks* const locks, LocksOf(context));
  locks->ReleaseAllAdvisory();
  result->AppendBytes("");  // void
  return absl::OkStatus();
}

absl::Status BlockingPids(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  std::vector<int32_t> pids;
  if (context.locks != nullptr) {
    pids =
        context.locks->owner().table().BlockersOf(static_cast<int32_t>(arguments[0].int64_value()));
  }
  result->AppendBytes(ArrayText(pids));
  return absl::OkStatus();
}

// Null: the user is not shown such a table.
const SystemRelation* LockedRelation(const SystemContext& context, const LockStatus& lock) {
  for (const SystemSchemaRef& schema : context.schemas) {
    if (!schema->is_temporary && schema->name() == lock.schema) return schema->Find(lock.table);
  }
  return nullptr;
}

}  // namespace

std::span<const FunctionFamily> LockFunctions() {
  using lock_mode::kExclusive;
  using lock_mode::kShare;
  constexpr AdvisoryScope kSession = AdvisoryScope::kSession;
  constexpr AdvisoryScope kTransaction = AdvisoryScope::kTransaction;
  constexpr Volatility kEachCall = Volatility::kVolatile;
  static constexpr FunctionFamily kFunctions[] = {
      {"pg_advisory_lock", "2880 int8, 2886 int4 int4", kVoidOid,
       AdvisoryLock<kSession, kExclusive, IfLocked::kWait>, kEachCall},
      {"pg_advisory_lock_shared", "2881 int8, 2887 int4 int4", kVoidOid,
       AdvisoryLock<kSession, kShare, IfLocked::kWait>, kEachCall},
      {"pg_try_advisory_lock", "2882 int8, 2888 int4 int4", kBoolOid,
       AdvisoryLock<kSession, kExclusive, IfLocked::kSkip>, kEachCall},
      {"pg_try_advisory_lock_shared", "2883 int8, 2889 int4 int4", kBoolOid,
       AdvisoryLock<kSession, kShare, IfLocked::kSkip>, kEachCall},
      {"pg_advisory_xact_lock", "3089 int8, 3093 int4 int4", kVoidOid,
       AdvisoryLock<kTransaction, kExclusive, IfLocked::kWait>, kEachCall},
      {"pg_advisory_xact_lock_shared", "3090 int8, 3094 int4 int4", kVoidOid,
       AdvisoryLock<kTransaction, kShare, IfLocked::kWait>, kEachCall},
      {"pg_try_advisory_xact_lock", "3091 int8, 3095 int4 int4", kBoolOid,
       AdvisoryLock<kTransaction, kExclusive, IfLocked::kSkip>, kEachCall},
      {"pg_try_advisory_xact_lock_shared", "3092 int8, 3096 int4 int4", kBoolOid,
       AdvisoryLock<kTransaction, kShare, IfLocked::kSkip>, kEachCall},
      {"pg_advisory_unlock", "2884 int8, 2890 int4 int4", kBoolOid, AdvisoryUnlock<kExclusive>,
       kEachCall},
      {"pg_advisory_unlock_shared", "2885 int8, 2891 int4 int4", kBoolOid, AdvisoryUnlock<kShare>,
       kEachCall},
      {"pg_advisory_unlock_all", "2892", kVoidOid, AdvisoryUnlockAll, kEachCall},
      {"pg_blocking_pids", "2561 int4", kInt4ArrayOid, BlockingPids, kEachCall},
  };
  return kFunctions;
}

void LockRows(const SystemContext& context, RowWriter* rows) {
  if (context.locks == nullptr) return;
  for (const LockStatus& lock : context.locks->owner().table().List()) {
    const SystemRelation* const relation = LockedRelation(context, lock);
    if (relation == nullptr && lock.key.parts == 0) continue;
    rows->Begin();
    if (relation != nullptr) {
      rows->Set("locktype", std::string_view(lock.is_row ? "tuple" : "relation"));
      rows->Set("relation", relation->oid);
    } else {
      rows->Set("locktype", "advisory");
      rows->Set("classid", static_cast<Oid>(static_cast<uint64_t>(lock.key.value) >> 32));
      rows->Set("objid", static_cast<Oid>(lock.key.value));
      rows->Set("objsubid", lock.key.parts);
    }
    rows->Set("database", kFirstDatabase);
    rows->Set("pid", lock.pid);
    rows->Set("mode", lock.mode);
    rows->Set("granted", lock.is_granted);
    rows->Set("fastpath", false);
  }
}

}  // namespace varve::sql
