#include "sql/names/privilege_inquiry.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/access/object_rights.h"
#include "sql/names/shown_grants.h"
#include "sql/tables/system/object_names.h"
#include "sql/tables/system/system_relations.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Of a list such as 'INSERT, UPDATE', any one suffices.
absl::StatusOr<bool> HoldsAny(std::string_view list, Privileges held, const admin::Caller& user) {
  bool holds = false;
  for (const absl::string_view item : absl::StrSplit(ToAbsl(list), ',')) {
    const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(item));
    if (const std::optional<Privileges> one = ParsePrivilege(name)) {
      holds |= (held & *one) != 0;
    } else if (name.ends_with(" with grant option") || name == "references" || name == "trigger") {
      holds |= user.server_role == varve::Role::kAdmin;
    } else {
      return MakeError(sqlstate::kInvalidParameterValue,
                       StrCat("unrecognized privilege type: \"", name, "\""));
    }
  }
  return holds;
}

// nullopt: pg_catalog lists no such table or schema.
std::optional<Privileges> HeldOnListed(const SystemContext& context, Oid type,
                                       std::string_view name, const admin::Caller& user) {
  const std::optional<Oid> oid = FindObject(context, type, name);
  if (!oid.has_value()) return std::nullopt;
  for (const SystemSchemaRef& schema : context.schemas) {
    if (type == kRegclassOid ? schema->Find(*oid) == nullptr : schema->oid() != *oid) continue;
    if (schema->is_temporary) return privilege::kAll;
    const LakeRights rights = user.RightsIn(schema->name());
    const SystemRelation* const table = type == kRegclassOid ? schema->Find(*oid) : nullptr;
    const bool reads_it = table != nullptr && table->kind == SystemRelationKind::kTable &&
                          rights.ReadsOwnTable(table->name);
    return rights.everywhere | privilege::kUsage | (reads_it ? privilege::kSelect : 0);
  }
  return user.lake_role == varve::Role::kAdmin ? privilege::kAll
                                               : privilege::kSelect | privilege::kUsage;
}

absl::StatusOr<Privileges> HeldOnObject(const SessionNames::State& session,
                                        const SystemContext& context,
                                        const PrivilegeInquiry& inquiry,
                                        const admin::Caller& user) {
  const bool is_table = inquiry.kind == PrivilegeInquiry::Kind::kRelation;
  const Oid type = is_table ? kRegclassOid : kRegnamespaceOid;
  if (const auto held = HeldOnListed(context, type, inquiry.object, user)) return *held;
  VARVE_ASSIGN_OR_RETURN(
      const LakeRef lake,
      ChooseLake(*session.database,
                 {.search_path = session.settings->Get("search_path").value_or(""),
                  .user = session.user}));
  const ReadView view = lake->catalog->Current();
  VARVE_ASSIGN_OR_RETURN(const ObjectRights objects,
                         ObjectRights::Load(view, user.RightsIn(lake->schema)));
  NamePath path = WrittenPath(inquiry.object).names();
  if (is_table && path.size() == 1) path.insert(path.begin(), "main");
  const std::optional<LakeObject> object =
      objects.Find(is_table ? kTable : kSchema, PathText(path), view.last_snapshot());
  if (object.has_value() && objects.Shows(object->id)) {
    return objects.Of(object->id) | privilege::kUsage;
  }
  if (object.has_value() && user.user != session.caller->user) return Privileges{0};
  return OidOfObject(context, type, inquiry.object).status();
}

}  // namespace

absl::StatusOr<bool> HasPrivilege(const SessionNames::State& session, const SystemContext& context,
                                  const PrivilegeInquiry& inquiry) {
  using Kind = PrivilegeInquiry::Kind;
  VARVE_ASSIGN_OR_RETURN(
      const admin::Caller user,
      session.authority->RightsOf(
          inquiry.user, inquiry.kind == Kind::kDatabase ? inquiry.object : session.database_name));
  if (inquiry.kind == Kind::kRole) {
    const std::optional<varve::Role> role = ParseRole(inquiry.object);
    if (user.server_role == varve::Role::kAdmin || inquiry.object == inquiry.user ||
        user.groups.contains(inquiry.object) || (role.has_value() && user.lake_role >= role)) {
      return true;
    }
    VARVE_ASSIGN_OR_RETURN(const Users users, session.authority->KnownUsers());
    return std::ranges::any_of(DescribeAccounts(users).accounts, [&](const auto& account) {
      return (account.first == user.user || user.groups.contains(account.first)) &&
             account.second.member_of.contains(inquiry.object);
    });
  }
  Privileges held = (user.may_connect() ? privilege::kConnect : 0) |
                    (user.may_create_schemas() ? privilege::kCreate : 0);
  if (inquiry.kind != Kind::kDatabase) {
    VARVE_ASSIGN_OR_RETURN(held, HeldOnObject(session, context, inquiry, user));
  }
  return HoldsAny(inquiry.privileges, held, user);
}

}  // namespace varve::sql
