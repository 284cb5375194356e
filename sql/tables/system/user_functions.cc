// Functions that depend on the user's rights: privilege inquiries, and signals to other sessions.

#include <algorithm>
#include <string>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/limits/cancellation.h"
#include "sql/tables/system/databases.h"
#include "sql/tables/system/function_family.h"
#include "sql/tables/system/object_names.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using InquiryKind = PrivilegeInquiry::Kind;

std::string InquiredName(const SystemContext& context, InquiryKind kind, const Datum& name_or_oid) {
  if (name_or_oid.physical() == PhysicalType::kBytes) return std::string(name_or_oid.bytes());
  switch (kind) {
    case InquiryKind::kRole: return NameOfRole(context, OidOf(name_or_oid));
    case InquiryKind::kDatabase:
      for (const auto& [oid, name] : DatabasesOf(context)) {
        if (oid == OidOf(name_or_oid)) return name;
      }
      return context.database;
    default: return StrCat(OidOf(name_or_oid));
  }
}

// Arguments: [user,] object, [column,] privileges. `kCount`: how many there are without the user.
template <InquiryKind kKind, size_t kCount = 2>
absl::Status Inquire(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  bool holds = true;
  if (context.has_privilege != nullptr) {
    const bool names_user = arguments.size() > kCount;
    const PrivilegeInquiry inquiry = {
        .kind = kKind,
        .user = names_user ? InquiredName(context, InquiryKind::kRole, arguments[0]) : context.user,
        .object = InquiredName(context, kKind, arguments[names_user ? 1 : 0]),
        .privileges = std::string(arguments.back().bytes())};
    VARVE_ASSIGN_OR_RETURN(holds, context.has_privilege(context, inquiry));
  }
  result->AppendBool(holds);
  return absl::OkStatus();
}

// Returns whether the session has ended within `timeout`.
absl::StatusOr<bool> AwaitEndOfSession(const SystemContext& context, int32_t pid,
                                       absl::Duration timeout) {
  constexpr absl::Duration kPollInterval = absl::Milliseconds(5);
  const absl::Time deadline = absl::Now() + timeout;
  while (std::ranges::count(context.sessions(), pid, &SystemSession::pid) > 0) {
    VARVE_RETURN_IF_ERROR(CheckCancellation());
    if (absl::Now() >= deadline) return false;
    absl::SleepFor(kPollInterval);
  }
  return true;
}

// The arguments are a pid and, optionally, how many milliseconds to wait for its session to end.
template <BackendSignal kSignal>
absl::Status SignalBackend(const SystemContext& context, Arguments arguments,
                           ColumnVector* result) {
  const auto pid = static_cast<int32_t>(arguments[0].int64_value());
  const int64_t timeout = arguments.size() > 1 ? arguments[1].int64_value() : 0;
  if (timeout < 0) {
    return MakeError(sqlstate::kNumericValueOutOfRange, "\"timeout\" must not be negative");
  }
  bool has_succeeded = false;
  if (context.signal != nullptr) {
    VARVE_ASSIGN_OR_RETURN(has_succeeded, context.signal(pid, kSignal));
  }
  if (has_succeeded && timeout > 0) {
    VARVE_ASSIGN_OR_RETURN(has_succeeded,
                           AwaitEndOfSession(context, pid, absl::Milliseconds(timeout)));
  }
  result->AppendBool(has_succeeded);
  return absl::OkStatus();
}

}  // namespace

std::span<const FunctionFamily> UserFunctions() {
  static constexpr FunctionFamily kFunctions[] = {
      {"has_table_privilege",
       "1926 text text, 1927 oid text, 1922 name text text, 1923 name oid text, 1925 oid oid text",
       kBoolOid, Inquire<InquiryKind::kRelation>},
      {"has_any_column_privilege", "3028 text text, 3029 oid text, 3024 name text text", kBoolOid,
       Inquire<InquiryKind::kRelation>},
      {"has_column_privilege",
       "3020 text text text, 3021 text int2 text, 3022 oid text text, 3023 oid int2 text", kBoolOid,
       Inquire<InquiryKind::kRelation, 3>},
      {"has_schema_privilege",
       "2272 text text, 2273 oid text, 2268 name text text, 2269 name oid text", kBoolOid,
       Inquire<InquiryKind::kNamespace>},
      {"has_database_privilege",
       "2254 text text, 2255 oid text, 2250 name text text, 2251 name oid text", kBoolOid,
       Inquire<InquiryKind::kDatabase>},
      {"has_sequence_privilege", "2185 text text, 2186 oid text, 2181 name text text", kBoolOid,
       Inquire<InquiryKind::kRelation>},
      {"pg_has_role", "2709 name text, 2710 oid text, 2705 name name text, 2708 oid oid text",
       kBoolOid, Inquire<InquiryKind::kRole>},
      {"pg_cancel_backend", "2171 int4", kBoolOid, SignalBackend<BackendSignal::kCancel>,
       Volatility::kVolatile},
      {"pg_terminate_backend", "0 int4, 2096 int4 int8", kBoolOid,
       SignalBackend<BackendSignal::kTerminate>, Volatility::kVolatile},
  };
  return kFunctions;
}

}  // namespace varve::sql
