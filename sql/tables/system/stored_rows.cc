#include "sql/tables/system/stored_rows.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/syntax/nodes.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/roles.h"
#include "sql/tables/system/system_rows.h"
#include "sql/tables/system/system_tables.h"
#include "sql/values/array_text.h"

namespace varve::sql {
namespace {

// Calls visit(schema, relation), which returns a status, for the relations of one kind.
template <typename Visit>
absl::Status ForEachUserRelation(const SystemContext& context, SystemRelationKind kind,
                                 const Visit& visit) {
  for (const SystemSchemaRef& schema : context.schemas) {
    for (const SystemRelation& relation : schema->relations()) {
      if (relation.kind == kind) VARVE_RETURN_IF_ERROR(visit(*schema, relation));
    }
  }
  return absl::OkStatus();
}

// Calls visit(schema, table, trigger, body) for the guards that the lakes need.
template <typename Visit>
absl::Status ForEachGuard(const SystemContext& context, const StoredFacts& facts,
                          const Visit& visit) {
  if (facts.guard_body == nullptr) return absl::OkStatus();
  for (const SystemSchemaRef& schema : context.schemas) {
    for (const GuardTrigger& trigger : {kFilesTrigger, kSchemasTrigger}) {
      const SystemRelation* const table = schema->Find(trigger.table);
      if (table == nullptr) continue;
      VARVE_ASSIGN_OR_RETURN(const std::string body, facts.guard_body(table->oid));
      if (!body.empty()) visit(*schema, *table, trigger, body);
    }
  }
  return absl::OkStatus();
}

absl::Status GuardFunctionRows(const SystemContext& context, const StoredFacts& facts,
                               RowWriter* rows) {
  return ForEachGuard(
      context, facts,
      [&](const SystemSchema& schema, const SystemRelation& table, const GuardTrigger& trigger,
          const std::string& body) {
        ArrayValue settings;
        settings.dimensions.push_back({.size = 1});
        settings.elements.emplace_back(StrCat("search_path=", QuoteName(schema.name())));
        std::string settings_text;
        AppendArray(settings, &settings_text);
        rows->Begin();
        rows->Set("oid", table.oid + kGuardPart);
        rows->Set("proname", trigger.name);
        rows->Set("pronamespace", schema.oid());
        rows->Set("proowner", kSuperuser);
        rows->Set("prolang", kPlpgsqlLanguage);
        rows->Set("procost", 100);
        rows->Set("prosupport", "-");
        rows->Set("prokind", 'f');
        rows->Set("provolatile", 'v');
        rows->Set("proparallel", 'u');
        rows->Set("prorettype", Oid{kTriggerOid});
        rows->Set("prosrc", body);
        rows->Set("proconfig", settings_text);
      });
}

absl::Status GuardTriggerRows(const SystemContext& context, const StoredFacts& facts,
                              RowWriter* rows) {
  return ForEachGuard(context, facts,
                      [&](const SystemSchema& /*schema*/, const SystemRelation& table,
                          const GuardTrigger& trigger, const std::string& /*body*/) {
                        rows->Begin();
                        rows->Set("oid", table.oid + kGuardPart);
                        rows->Set("tgrelid", table.oid);
                        rows->Set("tgname", trigger.name);
                        rows->Set("tgfoid", table.oid + kGuardPart);
                        rows->Set("tgtype", trigger.type);
                        rows->Set("tgenabled", 'O');
                      });
}

void AddDependency(Oid in, Oid object, Oid relation, size_t column, char type, RowWriter* rows) {
  rows->Begin();
  rows->Set("classid", in);
  rows->Set("objid", object);
  rows->Set("refclassid", kPgClass);
  rows->Set("refobjid", relation);
  rows->Set("refobjsubid", column);
  rows->Set("deptype", type);
}

void AddOwnerOf(const SequenceFacts& sequence, const SystemContext& context, RowWriter* rows) {
  const FoundRelation found = FindRelation(context, sequence.oid);
  const SystemRelation* const table = found ? found.schema->Find(sequence.table) : nullptr;
  if (table == nullptr) return;
  for (size_t i = 0; i < table->columns.size(); ++i) {
    if (table->columns[i].name != sequence.column) continue;
    AddDependency(kPgClass, sequence.oid, table->oid, i + 1, sequence.is_identity ? 'i' : 'a',
                  rows);
  }
}

// A view depends on what it reads through its rule, which has the view's oid.
absl::Status AddSourcesOf(const SystemRelation& view, const SystemContext& context,
                          RowWriter* rows) {
  AddDependency(kPgRewrite, view.oid, view.oid, 0, 'i', rows);
  VARVE_ASSIGN_OR_RETURN(const auto tree, SyntaxTree::Parse(view.definition));
  for (const PgQuery__RangeVar* name : TableNamesIn(*tree->statements()[0]->stmt)) {
    const std::string_view schema = TextOf(name->schemaname);
    const FoundRelation read =
        FindRelation(context, schema == kCurrentSchema ? "public" : schema, TextOf(name->relname));
    if (read && read.relation->oid >= kFirstUserOid && read.relation != &view) {
      AddDependency(kPgRewrite, view.oid, read.relation->oid, 0, 'n', rows);
    }
  }
  return absl::OkStatus();
}

void AddDefaultsOf(const SystemSchema& schema, const SystemRelation& table, RowWriter* rows) {
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (!HasDefault(table.columns[i])) continue;
    AddDependency(kPgAttrdef, OidOfDefault(table, i), table.oid, i + 1, 'a', rows);
    for (const SequenceCall& call : SequenceCallsIn(table.columns[i].default_expression, schema)) {
      AddDependency(kPgAttrdef, OidOfDefault(table, i), call.sequence->oid, 0, 'n', rows);
    }
  }
}

absl::Status DependencyRows(const SystemContext& context, const StoredFacts& facts,
                            RowWriter* rows) {
  for (const SequenceFacts& sequence : facts.sequences) AddOwnerOf(sequence, context, rows);
  for (const SystemSchemaRef& schema : context.schemas) {
    for (const SystemRelation& relation : schema->relations()) {
      AddDefaultsOf(*schema, relation, rows);
      if (relation.kind == SystemRelationKind::kView && !rows->Excludes("classid", kPgRewrite)) {
        VARVE_RETURN_IF_ERROR(AddSourcesOf(relation, context, rows));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status SequenceStateRows(const SystemContext& context, const StoredFacts& facts,
                               RowWriter* rows) {
  return ForEachUserRelation(
      context, SystemRelationKind::kSequence,
      [&](const SystemSchema& schema, const SystemRelation& relation) {
        const SystemSequence& sequence = relation.sequence;
        rows->Begin();
        rows->Set("schemaname", schema.name());
        rows->Set("sequencename", relation.name);
        rows->Set("sequenceowner", context.user);
        rows->Set("data_type", sequence.max == INT32_MAX ? "integer" : "bigint");
        rows->Set("start_value", sequence.start);
        rows->Set("min_value", sequence.min);
        rows->Set("max_value", sequence.max);
        rows->Set("increment_by", sequence.increment);
        rows->Set("cycle", sequence.is_cyclic);
        rows->Set("cache_size", 1);
        const auto state = std::ranges::find(facts.sequences, relation.oid, &SequenceFacts::oid);
        if (state != facts.sequences.end()) rows->Set("last_value", state->last_value);
        return absl::OkStatus();
      });
}

absl::Status UserStatisticsRows(const SystemContext& context, const StoredFacts& facts,
                                RowWriter* rows) {
  const bool counts = facts.count_rows != nullptr && rows->Wants("n_live_tup");
  return ForEachUserRelation(
      context, SystemRelationKind::kTable,
      [&](const SystemSchema& schema, const SystemRelation& table) -> absl::Status {
        if (rows->Excludes("relname", table.name)) return absl::OkStatus();
        rows->Begin();
        rows->Set("relid", table.oid);
        rows->Set("schemaname", schema.name());
        rows->Set("relname", table.name);
        if (!counts) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> count, facts.count_rows(table.oid));
        rows->Set("n_live_tup", count);
        return absl::OkStatus();
      });
}

}  // namespace

const GuardTrigger* GuardTriggerOn(std::string_view table) {
  if (table == kFilesTrigger.table) return &kFilesTrigger;
  return table == kSchemasTrigger.table ? &kSchemasTrigger : nullptr;
}

FoundRelation FindGuardedTable(const SystemContext& context, Oid guard) {
  for (const SystemSchemaRef& schema : context.schemas) {
    const SystemRelation* const table = schema->Find(guard - kGuardPart);
    if (table != nullptr && GuardTriggerOn(table->name) != nullptr) return {schema.get(), table};
  }
  return {};
}

AddStoredRows FindStoredRows(std::string_view relation) {
  constexpr std::pair<std::string_view, AddStoredRows> kRows[] = {
      {"pg_depend", DependencyRows},
      {"pg_proc", GuardFunctionRows},
      {"pg_sequences", SequenceStateRows},
      {"pg_stat_all_tables", UserStatisticsRows},
      {"pg_stat_user_tables", UserStatisticsRows},
      {"pg_trigger", GuardTriggerRows},
  };
  for (const auto& [name, add] : kRows) {
    if (name == relation) return add;
  }
  return nullptr;
}

}  // namespace varve::sql
