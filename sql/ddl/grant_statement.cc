#include "sql/ddl/grant_statement.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "admin/granted_database.h"
#include "admin/user_edits.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/access/object_rights.h"
#include "refs/ref_name.h"
#include "sql/ddl/granted_schema.h"
#include "sql/ddl/public_grants.h"
#include "sql/ddl/revoked_objects.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::string_view kInvalidGrantOperation = "0LP01";
constexpr char kAppliesToExisting[] = "default privileges also apply to the existing tables";

absl::Status UnsupportedGrant(std::string_view what, std::string_view hint) {
  return MakeError(sqlstate::kFeatureNotSupported, StrCat(what, " is not supported"),
                   std::string(hint));
}

// A database as privileges name it. Those of a server's only catalog, which `model` tells, apply
// under every name of the lake.
std::string_view NamedLike(std::string_view model, std::string_view database) {
  if (DatabaseName::Split(model).lake.empty()) {
    database.remove_prefix(DatabaseName::Split(database).lake.size());
  }
  return database;
}

// What a statement grants or revokes on one of the objects that it lists.
struct ListedGrant {
  PrivilegeGrant grant;
  // Set if a REVOKE names a schema or table of the lake. They take the place of the target's
  // object.
  std::shared_ptr<const NameBearers> bearers = nullptr;
};

// Whether `outer` covers the database and the metadata schema of `inner`.
bool CoversLakeOf(const PrivilegeTarget& outer, const PrivilegeTarget& inner) {
  return GrantCovers(outer.database, inner.database) &&
         (outer.metadata_schema.empty() || outer.metadata_schema == inner.metadata_schema);
}

// How the target of a grant relates to that of a REVOKE.
enum class Overlap : uint8_t { kNone, kSame, kNarrower, kWider };

Overlap OverlapOf(const PrivilegeTarget& held, const ListedGrant& revoked) {
  const PrivilegeTarget& target = revoked.grant.target;
  if (revoked.bearers == nullptr) {
    if (held == target) return Overlap::kSame;
    if (CoversLakeOf(target, held)) return Overlap::kNarrower;
    return !held.object.has_value() && CoversLakeOf(held, target) ? Overlap::kWider
                                                                  : Overlap::kNone;
  }
  if (!held.object.has_value())
    return CoversLakeOf(held, target) ? Overlap::kWider : Overlap::kNone;
  const NameBearers& bearers = *revoked.bearers;
  const bool is_named = bearers.named.Contains(*held.object);
  const bool is_inside = bearers.inside.Contains(*held.object);
  if (CoversLakeOf(target, held)) {
    if (is_named) return Overlap::kSame;
    if (is_inside) return Overlap::kNarrower;
  }
  const bool overlaps = is_named || is_inside || bearers.around.Contains(*held.object);
  return overlaps && CoversLakeOf(held, target) ? Overlap::kWider : Overlap::kNone;
}

absl::Status AddPrivileges(const PrivilegeGrant& grant, User* user) {
  const auto held = std::ranges::find(user->privileges, grant.target, &PrivilegeGrant::target);
  if (held == user->privileges.end()) {
    user->privileges.push_back(grant);
  } else {
    held->privileges |= grant.privileges;
  }
  return absl::OkStatus();
}

absl::Status RemovePrivileges(const ListedGrant& listed, User* user) {
  const PrivilegeGrant& revoked = listed.grant;
  const PrivilegeTarget& target = revoked.target;
  // Without CONNECT or USAGE nothing inside can be used.
  const bool closes = (revoked.privileges & (privilege::kConnect | privilege::kUsage)) != 0;
  const Privileges inside = closes ? privilege::kAll : revoked.privileges & privilege::kOnTables;
  const auto is_on_database = [&](const UserGrant& grant) {
    return !grant.lake.empty() &&
           GrantCovers(target.database, NamedLike(target.database, grant.lake));
  };
  if (closes && target.metadata_schema.empty()) std::erase_if(user->grants, is_on_database);
  for (const UserGrant& grant : user->grants) {
    if (GrantCovers(NamedLike(target.database, grant.lake), target.database) &&
        (grant.role >= varve::Role::kWriter || (inside & privilege::kSelect) != 0)) {
      return WiderGrantRemains(*user,
                               StrCat("the role ", kRoleNames[static_cast<size_t>(grant.role)]));
    }
  }
  for (PrivilegeGrant& held : user->privileges) {
    const Overlap overlap = OverlapOf(held.target, listed);
    if (overlap == Overlap::kSame || overlap == Overlap::kNarrower) {
      held.privileges &= ~(overlap == Overlap::kSame ? inside | revoked.privileges : inside);
    } else if (overlap == Overlap::kWider &&
               (held.privileges & inside & privilege::kOnTables) != 0) {
      return WiderGrantRemains(*user, held.ToText());
    }
  }
  std::erase_if(user->privileges, [](const PrivilegeGrant& held) { return held.privileges == 0; });
  return absl::OkStatus();
}

std::string AuditDetail(bool is_grant, std::string_view what, std::string_view database) {
  return StrCat(is_grant ? "" : "revoke ", what, database.empty() ? "" : " of ", database);
}

class GrantPlanner {
 public:
  GrantPlanner(const GrantScope& scope, ObjectRights objects, SnapshotId snapshot)
      : scope_(scope), objects_(std::move(objects)), snapshot_(snapshot) {}

  absl::StatusOr<UserPlan> Grant(const PgQuery__GrantStmt& grant) const {
    VARVE_ASSIGN_OR_RETURN(const Privileges privileges, PrivilegesOf(grant));
    std::vector<ListedGrant> targets;
    std::vector<ListedName> names;
    std::vector<std::string> warnings;
    for (const PgQuery__Node* object : ListOf(grant.n_objects, grant.objects)) {
      if (grant.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE) {
        VARVE_ASSIGN_OR_RETURN(PrivilegeGrant target, OnDatabase(StringOf(object)));
        targets.push_back({std::move(target)});
      } else if (object->node_case == PG_QUERY__NODE__NODE_RANGE_VAR) {
        names.push_back(NameOfTable(*object->range_var));
      } else {
        const std::string_view schema = StringOf(object);
        VARVE_ASSIGN_OR_RETURN(const bool is_whole_lake,
                               NamesMetadataSchema(scope_, schema, grant.is_grant, &warnings));
        if (is_whole_lake) {
          targets.push_back({OnMetadataSchema(schema)});
        } else {
          names.push_back(NameOfSchema(schema));
        }
      }
    }
    if (!names.empty()) VARVE_RETURN_IF_ERROR(scope_.lake_choice);
    if (!grant.is_grant) VARVE_RETURN_IF_ERROR(FindBearers(scope_, names));
    for (ListedName& name : names) {
      VARVE_ASSIGN_OR_RETURN(targets.emplace_back(),
                             grant.is_grant ? OnLiveObject(name) : OnBearers(std::move(name)));
    }
    return Plan(grant, privileges, std::move(targets), /*is_default=*/false, std::move(warnings));
  }

  absl::StatusOr<UserPlan> Defaults(const PgQuery__AlterDefaultPrivilegesStmt& alter) const {
    if (alter.action->objtype != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) {
      return UnsupportedGrant("ALTER DEFAULT PRIVILEGES for this kind of object", "Use ON TABLES.");
    }
    VARVE_ASSIGN_OR_RETURN(const Privileges privileges, PrivilegesOf(*alter.action));
    std::vector<std::string_view> schemas;
    bool names_creator = false;
    for (const PgQuery__Node* option : ListOf(alter.n_options, alter.options)) {
      if (TextOf(option->def_elem->defname) != "schemas") {
        names_creator = true;  // FOR ROLE: tables have no owner
        continue;
      }
      const PgQuery__List& names = *option->def_elem->arg->list;
      for (const PgQuery__Node* name : ListOf(names.n_items, names.items)) {
        schemas.push_back(StringOf(name));
      }
    }
    std::vector<ListedGrant> targets;
    if (schemas.empty()) {
      VARVE_RETURN_IF_ERROR(scope_.lake_choice);
      targets.push_back({OnMetadataSchema(scope_.lake.schema)});
    }
    std::vector<std::string> warnings;
    for (const std::string_view schema : schemas) {
      VARVE_ASSIGN_OR_RETURN(
          const bool is_whole_lake,
          NamesMetadataSchema(scope_, schema, alter.action->is_grant, &warnings));
      if (!is_whole_lake) {
        VARVE_RETURN_IF_ERROR(OnLiveObject(NameOfSchema(schema)).status());
        return UnsupportedGrant("ALTER DEFAULT PRIVILEGES in a schema of the lake",
                                "GRANT ... ON ALL TABLES IN SCHEMA also covers future tables.");
      }
      targets.push_back({OnMetadataSchema(schema)});
    }
    VARVE_ASSIGN_OR_RETURN(UserPlan plan, Plan(*alter.action, privileges, std::move(targets),
                                               /*is_default=*/true, std::move(warnings)));
    const auto is_for_public = [](const UserEdit& edit) { return edit.name == kPublicGrantee; };
    if (snapshot_ > 0 && !std::ranges::all_of(plan.edits, is_for_public)) {
      plan.warnings.emplace_back(kAppliesToExisting);
    }
    const auto may_log_in = [](const auto& entry) { return entry.second.can_log_in(); };
    if (alter.action->is_grant && std::ranges::any_of(plan.edits, is_for_public) &&
        (names_creator || std::ranges::count_if(scope_.users, may_log_in) > 1)) {
      plan.warnings.emplace_back("default privileges apply whichever user creates a table");
    }
    return plan;
  }

 private:
  static absl::StatusOr<Privileges> PrivilegesOf(const PgQuery__GrantStmt& grant) {
    Privileges valid = 0;
    switch (grant.objtype) {
      case PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE:
        valid = privilege::kConnect | privilege::kCreate | privilege::kMerge;
        break;
      case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
        valid = privilege::kUsage | privilege::kCreate;
        break;
      case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE: valid = privilege::kOnTables; break;
      default:
        return UnsupportedGrant("a privilege on this kind of object",
                                "Grant on a database, a schema or a table.");
    }
    // ALL. As in PostgreSQL, it does not let anybody alter or drop a table; nor merge.
    if (grant.n_privileges == 0) {
      return grant.is_grant ? valid & ~(privilege::kAlter | privilege::kDrop | privilege::kMerge)
                            : valid;
    }
    Privileges listed = 0;
    for (const PgQuery__Node* node : ListOf(grant.n_privileges, grant.privileges)) {
      if (node->access_priv->n_cols > 0) {
        return UnsupportedGrant("a privilege on columns", "Grant on the table.");
      }
      const std::string_view name = TextOf(node->access_priv->priv_name);
      const std::optional<Privileges> one = ParsePrivilege(name);
      if (!one.has_value() || (!grant.is_grant && name.starts_with("temp"))) {
        return UnsupportedGrant(StrCat("the privilege ", name),
                                "Privileges are SELECT, INSERT, UPDATE, DELETE, ALTER, DROP, "
                                "CREATE, USAGE, CONNECT and MERGE.");
      }
      if ((*one & valid) == 0) {
        return MakeError(kInvalidGrantOperation,
                         StrCat("invalid privilege type ", name, " for this kind of object"));
      }
      listed |= *one;
    }
    return listed;
  }

  absl::StatusOr<PrivilegeGrant> OnDatabase(std::string_view name) const {
    VARVE_RETURN_IF_ERROR(CheckGrantedDatabase(name));
    return PrivilegeGrant{{.database = std::string(NamedLike(scope_.database_name, name))},
                          StrCat("database ", name)};
  }

  PrivilegeGrant OnMetadataSchema(std::string_view name) const {
    return {{std::string(scope_.database_name), std::string(name)}, StrCat("schema ", name)};
  }

  static ListedName NameOfTable(const PgQuery__RangeVar& name) {
    NamePath path;
    if (!TextOf(name.catalogname).empty()) path.emplace_back(TextOf(name.catalogname));
    path.emplace_back(TextOf(name.schemaname).empty() ? "main" : TextOf(name.schemaname));
    path.emplace_back(TextOf(name.relname));
    return {.kind = kTable,
            .last_part = path.back(),
            .paths = {PathText(path)},
            .label = StrCat("table ", PathText(path))};
  }

  absl::StatusOr<ListedGrant> OnLiveObject(const ListedName& name) const {
    for (const std::string& path : name.paths) {
      if (const std::optional<LakeObject> object = objects_.Find(name.kind, path, snapshot_)) {
        return ListedGrant{
            {{std::string(scope_.database_name), scope_.lake.schema, object}, name.label}};
      }
    }
    return NoSuchObject(name);
  }

  // The target has an object only to tell it from the whole metadata schema.
  absl::StatusOr<ListedGrant> OnBearers(ListedName name) const {
    if (name.bearers.named.empty()) return NoSuchObject(name);
    return ListedGrant{
        {{std::string(scope_.database_name), scope_.lake.schema, LakeObject()}, name.label},
        std::make_shared<const NameBearers>(std::move(name.bearers))};
  }

  absl::Status NoSuchObject(const ListedName& name) const {
    if (name.kind == kSchema) {
      return MakeError(sqlstate::kInvalidSchemaName,
                       StrCat("schema \"", name.last_part, "\" does not exist"));
    }
    if (scope_.lake.catalog->Current().relations().FindByName(name.last_part) != nullptr) {
      return UnsupportedGrant("a privilege on a single table of the metadata schema",
                              "Grant on ALL TABLES IN SCHEMA, or on a table of the lake.");
    }
    return MakeError(sqlstate::kUndefinedTable,
                     StrCat("relation \"", name.paths.front(), "\" does not exist"));
  }

  absl::StatusOr<UserPlan> Plan(const PgQuery__GrantStmt& grant, Privileges privileges,
                                std::vector<ListedGrant> targets, bool is_default,
                                std::vector<std::string> warnings) const {
    if (grant.grant_option || grant.grantor != nullptr) {
      return UnsupportedGrant("GRANT OPTION or GRANTED BY", "Only admins grant privileges.");
    }
    const bool is_grant = grant.is_grant != 0;
    UserPlan plan;
    plan.warnings = std::move(warnings);
    for (const PgQuery__Node* node : ListOf(grant.n_grantees, grant.grantees)) {
      const PgQuery__RoleSpec& grantee = *node->role_spec;
      const bool is_public = grantee.roletype == PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC;
      if (!is_public && grantee.roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CSTRING) {
        return UnsupportedGrant("CURRENT_USER as a grantee",
                                "Name a user, or a group made by CREATE ROLE.");
      }
      for (ListedGrant& listed : targets) {
        PrivilegeGrant& target = listed.grant;
        target.privileges = privileges;
        if (!is_public) {
          plan.edits.push_back(GrantEdit(
              grantee.rolename, AuditDetail(is_grant, target.ToText(), target.target.database),
              [is_grant, listed](User* user) {
                return is_grant ? AddPrivileges(listed.grant, user)
                                : RemovePrivileges(listed, user);
              }));
        } else if (is_grant) {
          VARVE_RETURN_IF_ERROR(GrantToPublic(target, is_default, &plan));
        } else {
          RevokeFromPublic(listed, is_default, &plan);
        }
      }
    }
    return plan;
  }

  // In a schema without tables, the default privileges are those on all its tables.
  absl::Status GrantToPublic(const PrivilegeGrant& grant, bool is_default, UserPlan* plan) const {
    VARVE_RETURN_IF_ERROR(CheckGrantToPublic(grant, scope_.users, &plan->warnings));
    const std::string& database = grant.target.database;
    LakeTransactionRef lake;
    if (is_default) {
      VARVE_ASSIGN_OR_RETURN(lake, scope_.transaction->InLake(grant.target.metadata_schema));
    }
    if (lake == nullptr ||
        std::ranges::all_of(lake->rows.directory()->relations(), &RelationSchema::absent)) {
      plan->edits.push_back(
          PublicGrantEdit(AuditDetail(true, grant.ToText(), database), [grant](User* everybody) {
            EndWithholding(grant, everybody);
            return AddPrivileges(grant, everybody);
          }));
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const LaterTables later, LaterTablesFor(grant, *lake->rows.directory()));
    plan->edits.push_back(
        PublicGrantEdit(AuditDetail(true, later.ToText(), database), [later](User* everybody) {
          if (std::ranges::count(everybody->later_tables, later.target, &LaterTables::target) ==
              0) {
            everybody->later_tables.push_back(later);
          }
          return absl::OkStatus();
        }));
    return absl::OkStatus();
  }

  void RevokeFromPublic(const ListedGrant& listed, bool is_default, UserPlan* plan) const {
    const PrivilegeGrant& revoked = listed.grant;
    const auto holder = scope_.users.find(kPublicGrantee);
    if (is_default && holder != scope_.users.end() &&
        (!holder->second.later_tables.empty() || !holder->second.privileges.empty())) {
      plan->warnings.emplace_back(kAppliesToExisting);
    }
    plan->edits.push_back(PublicGrantEdit(
        AuditDetail(false, revoked.ToText(), revoked.target.database), [listed](User* everybody) {
          ListedGrant remaining = listed;
          remaining.grant.privileges = Withhold(listed.grant, everybody);
          return RemovePrivileges(remaining, everybody);
        }));
  }

  const GrantScope& scope_;
  const ObjectRights objects_;
  SnapshotId snapshot_;
};

}  // namespace

absl::StatusOr<UserPlan> PlanGrant(const PgQuery__Node& statement, const GrantScope& scope) {
  const ReadView view = scope.lake.catalog->Current();
  VARVE_ASSIGN_OR_RETURN(ObjectRights objects, ObjectRights::Load(view, LakeRights::Unlimited()));
  const GrantPlanner planner(scope, std::move(objects), view.last_snapshot());
  return statement.node_case == PG_QUERY__NODE__NODE_GRANT_STMT
             ? planner.Grant(*statement.grant_stmt)
             : planner.Defaults(*statement.alter_default_privileges_stmt);
}

}  // namespace varve::sql
