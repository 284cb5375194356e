#include "sql/names/session_names.h"

#include <algorithm>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "base/interval.h"
#include "base/process_start.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "lake/inspect/stored_bytes.h"
#include "refs/ref_name.h"
#include "relations/relation_directory.h"
#include "sql/names/privilege_inquiry.h"
#include "sql/names/sequence_functions.h"
#include "sql/names/shown_grants.h"
#include "sql/names/stored_facts.h"
#include "sql/names/view_names.h"
#include "sql/names/view_table.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/lake_description.h"
#include "sql/tables/system/system_tables.h"
#include "sql/tables/system/table_listing.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/transaction/dump_session.h"
#include "sql/transaction/flushed_tables.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"

namespace varve::sql {

namespace {

// The same day of another month, or its last one; in UTC, as all times with a zone.
absl::Time Plus(absl::Time time, const Interval& interval, int sign) {
  const absl::TimeZone utc = absl::UTCTimeZone();
  const absl::CivilSecond before = absl::ToCivilSecond(time, utc);
  const absl::Duration fraction = time - absl::FromCivil(before, utc);
  const absl::CivilMonth month = absl::CivilMonth(before) + sign * interval.months;
  const int last_day = (absl::CivilDay(month + 1) - 1).day();
  const absl::CivilSecond moved(month.year(), month.month(), std::min(before.day(), last_day),
                                before.hour(), before.minute(), before.second());
  return absl::FromCivil(moved, utc) + fraction +
         sign * (absl::Hours(24) * interval.days + absl::Microseconds(interval.micros));
}

absl::StatusOr<SnapshotId> SnapshotAtTime(const Catalog& catalog, std::string_view text,
                                          std::span<const AtClause::Shift> shifts,
                                          const FormatSettings& format) {
  std::string scratch;
  Datum value;
  VARVE_RETURN_IF_ERROR(ParseValueText({kTimestampTzOid}, text, format, &scratch, &value));
  absl::Time time = absl::FromUnixMicros(value.int64_value());
  for (const AtClause::Shift& shift : shifts) {
    VARVE_RETURN_IF_ERROR(ParseValueText({kIntervalOid}, shift.interval, format, &scratch, &value));
    time = Plus(time, UnpackInterval(value.int128_value()), shift.is_back ? -1 : 1);
  }
  VARVE_ASSIGN_OR_RETURN(const ReadView view, catalog.AtTime(time));
  return view.snapshot();
}

// The bytes of a lake's relation; 0: it has none of its own, as a view.
int64_t SizeOf(const std::vector<LakeRef>& lakes, Oid oid) {
  for (const LakeRef& lake : lakes) {
    const ReadView view = lake->catalog->Current();
    for (const RelationRef& relation : view.relations().relations()) {
      if (OidOfRelation(lake->number, relation->id) != oid) continue;
      return static_cast<int64_t>(StoredBytes(view, relation->id).value_or(0));
    }
  }
  return 0;
}

// Without the relations that are hidden from the user. `only`: as DescribeLakeWithOnly, if given.
SystemSchemaRef DescribePermitted(const LakeTransactionRef& lake, std::string_view only,
                                  const RelationRef& also_shown = nullptr) {
  const RelationDirectory& all = *lake->rows.directory();
  std::vector<RelationRef> shown;
  if (only.empty()) {
    shown = all.relations();
  } else if (const RelationRef named = all.FindByName(only)) {
    shown.push_back(named);
  }
  std::erase_if(shown, [&](const RelationRef& relation) {
    return relation == also_shown || !lake->permitted.Shows(*relation);
  });
  if (also_shown != nullptr) shown.push_back(also_shown);
  const RelationDirectory permitted(std::move(shown));
  return only.empty() ? DescribeLake(permitted, DescriptionOf(lake))
                      : DescribeLakeWithOnly(only, permitted, DescriptionOf(lake));
}

SystemSchemaRef DescribeTemporary(const TemporaryTables& tables) {
  std::vector<SystemRelation> relations;
  RelationId number = 1;
  for (const auto& [name, table] : tables) {
    SystemRelation relation;
    relation.oid = OidOfRelation(kTemporaryLakeNumber, number++);
    relation.name = name;
    for (size_t i = 0; i < table->columns().size(); ++i) {
      relation.columns.push_back({.name = table->columns()[i].name,
                                  .type = table->columns()[i].type,
                                  .not_null = table->is_not_null(i),
                                  .default_expression = table->default_expression(i).value_or("")});
    }
    SystemKey key{.oid = relation.oid + 1, .name = PrimaryKeyName(name), .is_primary = true};
    for (const size_t column : table->primary_key())
      key.columns.push_back(static_cast<int16_t>(column + 1));
    if (!key.columns.empty()) relation.keys.push_back(std::move(key));
    relations.push_back(std::move(relation));
  }
  auto schema = std::make_shared<SystemSchema>(OidOfRelation(kTemporaryLakeNumber, 0), "pg_temp_1",
                                               std::move(relations));
  schema->is_temporary = true;
  return schema;
}

// Whether the text may have one of these words. The users are read only for queries that may show
// them; the answers to others, such as DuckDB's, can be kept. `skips_changes`: for every statement
// of a commit it would take too long to search all of them.
bool MayMention(const SyntaxTree& tree, std::initializer_list<std::string_view> words,
                bool skips_changes) {
  return tree.statements().empty() ||
         std::ranges::any_of(tree.statements(), [&](const PgQuery__RawStmt* statement) {
           const PgQuery__Node__NodeCase kind = statement->stmt->node_case;
           if (skips_changes && tree.statements().size() > 1 &&
               kind != PG_QUERY__NODE__NODE_SELECT_STMT) {
             return false;
           }
           const std::string text = AsciiStrToLower(tree.TextOf(*statement));
           return std::ranges::any_of(
               words, [&](std::string_view word) { return text.find(word) != std::string::npos; });
         });
}

std::function<std::vector<HealthCheck>()> FindingsOf(const SessionNames::State& session) {
  if (session.authority == nullptr) return nullptr;
  return std::bind_front(&Authority::Findings, session.authority);
}

// VarveContext::reads_ref.
std::function<bool(std::string_view)> RefFilterOf(const SessionNames::State& session,
                                                  const LakeTransaction& lake) {
  if (!lake.permitted.rights().is_confined_to_ref) return nullptr;
  return [&session, schema = lake.lake->schema](std::string_view ref) {
    const absl::StatusOr<admin::Caller> caller = session.authority->RightsOf(
        session.user, DatabaseName::Split(session.database_name).WithRef(ref));
    return caller.ok() && caller->RoleIn(schema).has_value();
  };
}

}  // namespace

std::string SessionNames::search_path() const {
  return state_.settings->Get("search_path").value_or("public");
}

bool SessionNames::is_dump_session() const {
  return IsDumpSession(*state_.settings);
}

std::vector<std::string> SessionNames::SessionPath() const {
  return SchemasOf(search_path());
}

std::vector<std::string> SessionNames::SearchPath() const {
  return view_.has_value() ? SchemasOf(view_->search_path) : SessionPath();
}

std::vector<std::string> SessionNames::SchemasOf(std::string_view search_path) const {
  return ExistingSchemas(SchemasOnSearchPath(*state_.database, search_path));
}

std::vector<std::string> SessionNames::ExistingSchemas(std::vector<std::string> names) const {
  std::vector<std::string> path;
  for (std::string& name : names) {
    const bool is_user = name == "$user";
    if (is_user) name = state_.user;  // who may be called as a schema that is no lake
    if (state_.database->FindLake(name) != nullptr ||
        (!is_user && (name == kCurrentSchema || name == kVarveSchema))) {
      path.push_back(std::move(name));
    }
  }
  return path;
}

SystemContextRef SessionNames::System() const {
  if (system_ != nullptr) return system_;
  // After each definition, describing all relations would take time for every one of them.
  const std::string_view only = state_.temporary->empty() ? OnlyRelationListedBy(*tree_) : "";
  has_found_others_ |= !only.empty();  // no later query has the same descriptions
  auto context = std::make_shared<SystemContext>();
  context->database = state_.database_name;
  context->user = state_.user;
  context->search_path = SessionPath();
  if (const auto before = PathBeforeTemporary()) context->schemas_before_temporary = before->size();
  if (!state_.temporary->empty()) context->schemas.push_back(DescribeTemporary(*state_.temporary));
  std::vector<LakeRef> readable;
  const auto lake_of = [this](std::string_view path) {
    const auto chosen = ChooseLake(*state_.database, {.search_path = path, .user = state_.user});
    return chosen.value_or(state_.database->DefaultLake())->schema;
  };
  for (const LakeRef& lake : state_.database->lakes()) {
    const absl::StatusOr<LakeTransactionRef> transaction = transaction_->InLake(lake->schema);
    if (!transaction.ok() || *transaction == nullptr || (*transaction)->is_dropped) continue;
    if (const RelationRef flushed = FlushedTableAskedFor(*transaction, *tree_)) {
      context->schemas.push_back(DescribePermitted(*transaction, only, flushed));
      has_found_others_ = true;
      continue;
    }
    if (const LakeRights& rights = (*transaction)->permitted.rights(); !rights.reads_all()) {
      if (is_dump_session()) {
        // As in PostgreSQL, pg_dump finds a table that it may not lock, and fails.
        context->schemas.push_back(DescribePermitted(
            *transaction, only, (*transaction)->rows.directory()->FindById(kSnapshot)));
        has_found_others_ = true;
      } else if (rights.anywhere() != 0) {
        context->schemas.push_back(DescribePermitted(*transaction, only));
        has_found_others_ = true;  // the answer must not be cached
      }
      continue;
    }
    readable.push_back(lake);
    LakeDescription description =
        DescribeWithDefinitions(*transaction).value_or(DescriptionOf(*transaction));
    // A view that cannot be qualified is shown as it was written.
    QualifyViews(*transaction, transaction_, search_path(),
                 std::bind_front(&SessionNames::SchemasOf, this), &description, lake_of)
        .IgnoreError();
    const std::shared_ptr<const RelationDirectory>& relations = (*transaction)->rows.directory();
    context->schemas.push_back(only.empty() ? lake->description->Get(relations, description)
                                            : DescribeLakeWithOnly(only, *relations, description));
  }
  context->setting = [settings = state_.settings](std::string_view name) {
    return settings->Get(name);
  };
  context->settings = [settings = state_.settings] {
    std::vector<SystemSetting> all;
    for (SettingInfo& info : settings->All()) {
      all.push_back({.name = std::move(info.name),
                     .value = std::move(info.value),
                     .description = std::move(info.description)});
    }
    return all;
  };
  context->sessions = [database = state_.database] { return database->Sessions(); };
  if (state_.authority != nullptr) {
    context->sessions = std::bind_front(&Authority::Sessions, state_.authority);
    context->other_databases = std::bind_front(&Authority::OtherDatabases, state_.authority);
    context->signal = std::bind_front(&Authority::Signal, state_.authority);
    context->has_privilege = std::bind_front(HasPrivilege, std::cref(state_));
    context->is_superuser = state_.caller->server_role == varve::Role::kAdmin;
  }
  // These take or give the oids of roles.
  if (MayMention(*tree_, {"regrole", "has_role", "userbyid", "_privilege"}, true) &&
      ShowsGrants()) {
    has_found_others_ = true;
    context->other_users = DescribeAccounts(state_.authority->KnownUsers().value_or(Users()))
                               .AccountsBeside(state_.user);
  }
  context->database_size = [readable] {
    uint64_t bytes = 0;
    for (const LakeRef& lake : readable) bytes += CatalogBytes(lake->catalog->Current());
    return static_cast<int64_t>(bytes);
  };
  context->relation_size = [readable](Oid oid) { return SizeOf(readable, oid); };
  context->sequences = SequencesOf(*state_.database, transaction_, state_.sequences);
  if (state_.cursors != nullptr) context->cursors = state_.cursors();
  context->locks = state_.locks;
  context->backend_pid = state_.backend_pid;
  context->server_started = kProcessStart;
  system_ = std::move(context);
  return system_;
}

FormatSettings SessionNames::Format() const {
  FormatSettings format;
  format.transaction_time = transaction_->start_time();
  const std::string zone = state_.settings->Get("timezone").value_or("UTC");
  if (zone != "UTC") {
    absl::StatusOr<TimeZone> parsed = TimeZone::Parse(zone);  // checked when it was set
    if (parsed.ok()) format.time_zone = *std::move(parsed);
  }
  format.date_order = DateOrderOf(state_.settings->Get("datestyle").value_or(""));
  format.escape_bytea = state_.settings->Get("bytea_output") == "escape";
  format.extra_float_digits =
      ParseNumber<int32_t>(state_.settings->Get("extra_float_digits").value_or("1")).value_or(1);
  return format;
}

absl::StatusOr<std::optional<SnapshotId>> SessionNames::SnapshotOf(
    const PgQuery__RangeVar& name) const {
  const AtClause* at = tree_->AtOf(name);
  std::string value;
  bool is_version = true;
  if (at != nullptr) {
    value = at->value;
    is_version = at->is_version;
  } else if (view_.has_value() && view_->at.has_value()) {
    return view_->at;
  } else {
    value = state_.settings->Get("varve.snapshot").value_or("");
    if (value.empty()) return std::nullopt;
  }
  const auto number = ParseNumber<SnapshotId>(value);
  if (is_version && number.has_value()) return number;
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, FindLake(name));
  if (is_version || lake == nullptr) {
    return MakeErrorAt(PositionOf(name.location), sqlstate::kInvalidParameterValue,
                       StrCat("\"", value, "\" is no snapshot"));
  }
  VARVE_ASSIGN_OR_RETURN(
      const SnapshotId snapshot,
      SnapshotAtTime(*lake->lake->catalog, value,
                     at != nullptr ? at->shifts : std::vector<AtClause::Shift>(), Format()));
  return snapshot;
}

absl::Status SessionNames::CheckHasNoAt(const PgQuery__RangeVar& name) const {
  if (tree_ == nullptr || tree_->AtOf(name) == nullptr) return absl::OkStatus();
  return MakeErrorAt(PositionOf(name.location), sqlstate::kWrongObjectType,
                     StrCat("\"", TextOf(name.relname), "\" has no snapshots, so it takes no AT"));
}

absl::StatusOr<LakeTransactionRef> SessionNames::InSchema(std::string_view schema) const {
  if (schema != kCurrentSchema && schema != kVarveSchema) return transaction_->InLake(schema);
  const std::string path = view_.has_value() ? view_->search_path : search_path();
  VARVE_ASSIGN_OR_RETURN(const LakeRef chosen,
                         ChooseLake(*state_.database, {.search_path = path, .user = state_.user}));
  VARVE_ASSIGN_OR_RETURN(LakeTransactionRef lake, transaction_->InLake(chosen->schema));
  if (lake != nullptr) return lake;
  return MakeError(sqlstate::kInvalidSchemaName,
                   StrCat("schema \"", chosen->schema, "\" does not exist"));
}

absl::StatusOr<LakeTransactionRef> SessionNames::FindLake(const PgQuery__RangeVar& name) const {
  std::string schema(TextOf(name.schemaname));
  if (schema.empty()) {
    schema = kPublicSchema;
    for (const std::string& candidate : SearchPath()) {
      if (candidate == kCurrentSchema || state_.database->FindLake(candidate) != nullptr) {
        schema = candidate;
        break;
      }
    }
  }
  VARVE_ASSIGN_OR_RETURN(LakeTransactionRef lake, schema == kCurrentSchema
                                                      ? InSchema(schema)
                                                      : transaction_->InLake(schema));
  if (lake == nullptr || lake->is_dropped) {
    return MakeErrorAt(PositionOf(name.location), sqlstate::kInvalidSchemaName,
                       StrCat("schema \"", schema, "\" does not exist"));
  }
  return lake;
}

absl::StatusOr<std::shared_ptr<LakeTable>> SessionNames::FindInLake(
    std::string_view schema, std::string_view name, std::optional<SnapshotId> at) const {
  const bool is_current = schema == kCurrentSchema;
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, InSchema(schema));
  if (lake == nullptr || lake->is_dropped) return nullptr;
  const RelationRef relation = lake->rows.FindRelation(name);
  if (relation == nullptr || !lake->permitted.Shows(*relation)) return nullptr;
  if (is_current && !at.has_value()) at = lake->rows.last_snapshot();
  auto table = std::make_shared<LakeTable>(lake, relation, at);
  if (table->columns().empty() && !relation->dynamic) {
    return absl::UnavailableError(StrCat("cannot read the column order of ", relation->name));
  }
  return table;
}

absl::StatusOr<TableRef> SessionNames::FindView(std::string_view schema, std::string_view name,
                                                std::optional<SnapshotId> at) const {
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, transaction_->InLake(schema));
  if (lake == nullptr || lake->is_dropped) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(lake));
  const ViewDefinition* const view = definitions->FindView(name);
  if (view == nullptr) return nullptr;
  constexpr int kMostViews = 50;
  const int depth = view_.has_value() ? view_->depth + 1 : 1;
  if (depth > kMostViews) {
    return MakeError("42P17", StrCat("infinite recursion detected in view \"", name, "\""));
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const SyntaxTree> tree, SyntaxTree::Parse(view->query));
  VARVE_RETURN_IF_ERROR(tree->CheckAtClauses());
  auto names = std::make_unique<SessionNames>(
      &state_, transaction_, tree.get(),
      InView{.search_path = view->search_path, .at = at, .depth = depth});
  return ViewTable::Make(*view, lake->lake->number, std::move(tree), std::move(names));
}

absl::Status SessionNames::Lock(const LakeTable& table, LockModes mode, IfLocked if_locked) const {
  if (state_.locks == nullptr) return absl::OkStatus();
  return state_.locks->TakeTable(table.transaction()->lake->schema, table.name(), mode, if_locked);
}

absl::StatusOr<TableRef> SessionNames::FindTable(const PgQuery__RangeVar& name) const {
  VARVE_ASSIGN_OR_RETURN(TableRef found, FindWithoutLock(name));
  if (const auto* const stored = dynamic_cast<const LakeTable*>(found.get())) {
    VARVE_RETURN_IF_ERROR(Lock(*stored, lock_mode::kRead));
    const RelationSchema& relation = *stored->relation();
    if (relation.id == kSnapshot && is_dump_session() &&
        state_.settings->Get("transaction_read_only") == "on") {
      VARVE_RETURN_IF_ERROR(CheckMayDumpRows(*stored->transaction()));
    }
    const bool reads_parent = stored->at() && relation.versioning == Versioning::kViaParent;
    VARVE_RETURN_IF_ERROR(
        stored->transaction()->rows.ExpandRangeEnds(reads_parent ? relation.parent : relation.id));
  }
  return found;
}

std::vector<std::string> SessionNames::LookupPathOf(std::string_view table) const {
  std::vector<std::string> names =
      SchemasOnSearchPath(*state_.database, view_.has_value() ? view_->search_path : search_path());
  if (std::ranges::count(names, kPgCatalog) == 0) names.emplace(names.begin(), kPgCatalog);
  std::vector<std::string> path;
  for (std::string& name : names) {
    // The names in pg_catalog all begin so.
    if ((name == kPgCatalog && table.starts_with("pg_")) ||
        (name == kInformationSchema && InformationSchema().Find(table) != nullptr)) {
      path.push_back(std::move(name));
    } else {
      std::ranges::move(ExistingSchemas({std::move(name)}), std::back_inserter(path));
    }
  }
  return path;
}

std::optional<std::vector<std::string>> SessionNames::PathBeforeTemporary() const {
  std::vector<std::string> names = SchemasOnSearchPath(*state_.database, search_path());
  const auto temporary = std::ranges::find_if(names, IsTemporarySchema);
  if (temporary == names.end()) return std::nullopt;
  names.erase(temporary, names.end());
  return ExistingSchemas(std::move(names));
}

bool SessionNames::CreatesTemporaryTables() const {
  return PathBeforeTemporary() == std::vector<std::string>();
}

std::string SessionNames::FirstSchemaWith(std::string table,
                                          std::vector<std::string> schemas) const {
  PgQuery__RangeVar name = PG_QUERY__RANGE_VAR__INIT;
  name.relname = table.data();
  name.location = -1;
  for (std::string& schema : schemas) {
    name.schemaname = schema.data();
    if (FindWithoutLock(name).ok()) return schema;
  }
  return "";
}

// Views are made of what outlives a session.
bool SessionNames::MeansTemporaryTable(const PgQuery__RangeVar& name) const {
  if (view_.has_value() || !state_.temporary->contains(TextOf(name.relname))) return false;
  if (!TextOf(name.schemaname).empty()) return IsTemporarySchema(name.schemaname);
  return FirstSchemaWith(name.relname, PathBeforeTemporary().value_or(std::vector<std::string>()))
      .empty();
}

std::string SessionNames::SchemaOf(const PgQuery__RangeVar& name) const {
  if (MeansTemporaryTable(name)) return "pg_temp";
  if (!TextOf(name.schemaname).empty()) return name.schemaname;
  return FirstSchemaWith(name.relname, LookupPathOf(name.relname));
}

absl::StatusOr<TableRef> SessionNames::FindInSystem(std::string_view schema,
                                                    std::string_view name) const {
  StoredFacts facts;
  if (FindStoredRows(name) != nullptr) {
    has_found_others_ = true;
    VARVE_ASSIGN_OR_RETURN(facts, ReadStoredFacts(*state_.database, transaction_));
  }
  const GrantRows* const rows = FindGrantRows(name);
  if (rows != nullptr && (!rows->has_other_uses ||
                          MayMention(*tree_, {"acl", "rowsecurity", "*", "table pg_"}, false))) {
    has_found_others_ = true;
    if (ShowsGrants()) {
      VARVE_ASSIGN_OR_RETURN(const Users users, state_.authority->KnownUsers());
      facts.grants = DescribeGrants(users, *System());
    }
  }
  return FindSystemTable(schema, name, System(), std::move(facts));
}

absl::StatusOr<TableRef> SessionNames::FindWithoutLock(const PgQuery__RangeVar& name) const {
  const std::string_view schema = TextOf(name.schemaname);
  const std::string_view table = TextOf(name.relname);
  if (MeansTemporaryTable(name)) {
    has_found_others_ = true;
    VARVE_RETURN_IF_ERROR(CheckHasNoAt(name));
    return TableRef(state_.temporary->find(table)->second);
  }
  for (const std::string& candidate :
       schema.empty() ? LookupPathOf(table) : std::vector<std::string>{std::string(schema)}) {
    if (candidate == kPgCatalog || candidate == kInformationSchema) {
      VARVE_ASSIGN_OR_RETURN(TableRef found, FindInSystem(candidate, table));
      if (found != nullptr) {
        VARVE_RETURN_IF_ERROR(CheckHasNoAt(name));
        return found;
      }
    }
    has_found_others_ = true;
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> at, SnapshotOf(name));
    if (candidate == kVarveSchema) {
      if (VarveSchema()->Find(table) == nullptr) continue;
      VARVE_ASSIGN_OR_RETURN(
          const LakeTransactionRef lake,
          InSchema(IsAboutSessions(table) ? std::string_view(state_.database->DefaultLake()->schema)
                                          : kVarveSchema));
      ReadView view = lake->rows.base();
      if (at.has_value()) {
        VARVE_ASSIGN_OR_RETURN(view, lake->lake->catalog->At(*at));
      }
      std::shared_ptr<const ObjectRights> objects;
      if (!lake->permitted.rights().reads_all() && !IsAboutSessions(table)) {
        if (!lake->permitted.may_read() || !FiltersByRights(table)) {
          return lake->permitted.CheckReadsAll(StrCat("varve.", table));
        }
        VARVE_ASSIGN_OR_RETURN(objects, lake->permitted.Objects());
      }
      const TableRef found = FindVarveTable(table, {.catalog = lake->lake->catalog,
                                                    .view = std::move(view),
                                                    .system = System(),
                                                    .objects = std::move(objects),
                                                    .reads_ref = RefFilterOf(state_, *lake),
                                                    .server_findings = FindingsOf(state_)});
      if (found == nullptr) continue;
      if (lake->reads != nullptr && !IsAboutSessions(table)) lake->reads->AddWholeLake();
      return found;
    }
    VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, transaction_->InLake(candidate));
    if (lake != nullptr && tree_ != nullptr) {
      VARVE_ASSIGN_OR_RETURN(const TableRef probed, FindProbedDeletes(lake, *tree_, table));
      if (probed != nullptr) return probed;
    }
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<LakeTable> found,
                           FindInLake(candidate, table, at));
    if (found != nullptr) return TableRef(found);
    VARVE_ASSIGN_OR_RETURN(const TableRef view, FindView(candidate, table, at));
    if (view != nullptr) return view;
    if (lake == nullptr) continue;
    VARVE_ASSIGN_OR_RETURN(const TableRef flushed, FindFlushedTable(lake, *tree_, table));
    if (flushed != nullptr) return flushed;
    VARVE_ASSIGN_OR_RETURN(const TableRef sequence, FindSequenceTable(lake, table));
    if (sequence == nullptr) continue;
    VARVE_RETURN_IF_ERROR(CheckHasNoAt(name));
    return sequence;
  }
  return UnknownTable(name);
}

absl::Status SessionNames::UnknownTable(const PgQuery__RangeVar& name) const {
  const std::string_view schema = TextOf(name.schemaname);
  std::vector<std::string_view> names;
  std::vector<RelationRef> relations;
  const absl::StatusOr<LakeTransactionRef> lake = FindLake(name);
  if (lake.ok() && *lake != nullptr) relations = (*lake)->rows.directory()->relations();
  for (const RelationRef& relation : relations) {
    if (!relation->absent && (*lake)->permitted.Shows(*relation)) names.push_back(relation->name);
  }
  const std::string_view nearest = NearestName(TextOf(name.relname), names);
  const std::string full = schema.empty() ? std::string(TextOf(name.relname))
                                          : StrCat(schema, ".", TextOf(name.relname));
  return MakeErrorAt(PositionOf(name.location), sqlstate::kUndefinedTable,
                     StrCat("relation \"", full, "\" does not exist"),
                     nearest.empty() ? "" : StrCat("Perhaps you meant \"", nearest, "\"."));
}

absl::StatusOr<std::shared_ptr<WritableTable>> SessionNames::FindWritable(
    const PgQuery__RangeVar& name) const {
  VARVE_ASSIGN_OR_RETURN(const TableRef found, FindWithoutLock(name));
  // Tables are made for this statement, or the session's own.
  auto table = std::dynamic_pointer_cast<const WritableTable>(found);
  if (found->view() != nullptr) {
    return MakeErrorAt(PositionOf(name.location), sqlstate::kFeatureNotSupported,
                       StrCat("cannot change rows through view \"", TextOf(name.relname), "\""),
                       "Change the tables that it reads.");
  }
  if (table == nullptr) {
    return MakeErrorAt(PositionOf(name.location), sqlstate::kWrongObjectType,
                       StrCat("cannot change \"", TextOf(name.relname), "\""),
                       "It shows what Varve knows and has no rows of its own.");
  }
  // Who may not write is refused by the statement, and holds nobody up.
  if (const auto* const stored = dynamic_cast<const LakeTable*>(table.get());
      stored != nullptr && table->CheckWritable().ok()) {
    VARVE_RETURN_IF_ERROR(Lock(*stored, lock_mode::kRowExclusive));
  }
  return std::const_pointer_cast<WritableTable>(table);
}

absl::StatusOr<TableRef> SessionNames::FindTableFunction(
    std::string_view schema, std::string_view name, std::span<const std::string> arguments) const {
  has_found_others_ = true;
  if (schema != kVarveSchema) {
    const TableRef found = FindSystemTableFunction(schema, name);
    return found != nullptr ? absl::StatusOr<TableRef>(found)
                            : MakeError(sqlstate::kUndefinedFunction,
                                        StrCat("function ", name, " does not exist"));
  }
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, InSchema(kVarveSchema));
  VARVE_RETURN_IF_ERROR(lake->permitted.CheckReadsAll(StrCat("varve.", name)));
  if (lake->reads != nullptr) lake->reads->AddWholeLake();
  return FindVarveTableFunction(
      name, arguments,
      {.catalog = lake->lake->catalog, .view = lake->rows.base(), .system = System()});
}

std::optional<QueryNames::Value> SessionNames::SessionFunction(
    std::string_view name, std::span<const std::string> arguments) const {
  if (name == "current_user" || name == "session_user" || name == "user" ||
      name == "current_role") {
    return Value{.text = state_.user, .type = {kNameOid}};
  }
  if (name == "current_database" || name == "current_catalog") {
    return Value{.text = state_.database_name, .type = {kNameOid}};
  }
  if (name == "current_schema") {
    const std::vector<std::string> path = SessionPath();
    return path.empty() ? Value{.type = {kNameOid}, .is_null = true}
                        : Value{.text = path.front(), .type = {kNameOid}};
  }
  if (name == "current_setting" && !arguments.empty()) {
    const std::optional<std::string> value = state_.settings->Get(arguments[0]);
    return value.has_value() ? Value{.text = *value, .type = {kTextOid}}
                             : Value{.type = {kTextOid}, .is_null = true};
  }
  return std::nullopt;
}

}  // namespace varve::sql
