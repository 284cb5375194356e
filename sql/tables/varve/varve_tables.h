// Schema varve: what Varve knows of itself, in SQL.
//
//   snapshots      id, time, schema_version, changes in words, author, message, committer
//   files          every data file at the snapshot, with the names of its table and schema
//   relations      what the catalog holds, how many rows, in which tier
//   packs          the packs of the columnar files
//   memrowsets     what was committed since the last flush
//   pins, audit    what retention keeps, and what was done to history
//   table_health, maintenance_log   what maintenance has to do, and has done
//   held_files     scheduled files that may not be deleted yet, and why
//   metrics        one figure a row
//   settings, sessions
//   changes(from, to)   what was committed between two snapshots
//
// They are made from the library that the commands of the same names use. Thread-safety: any
// thread. Ownership: a table shares its context.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/access/object_rights.h"
#include "lake/inspect/health.h"
#include "sql/tables/system/system_context.h"
#include "sql/tables/system/system_tables.h"
#include "sql/tables/table.h"

namespace varve::sql {

inline constexpr std::string_view kVarveSchema = "varve";

struct VarveContext {
  std::shared_ptr<const Catalog> catalog;
  ReadView view;  // the snapshot that the session or AT says
  SystemContextRef system;
  std::shared_ptr<const ObjectRights> objects;  // null: the user reads the whole lake
  // Whether the user may read a branch or tag. Null: it reads main, and so all of them.
  std::function<bool(std::string_view ref)> reads_ref;
  std::function<std::vector<HealthCheck>()> server_findings;  // null: there is no server
};

// Whether the table shows nothing of the lake.
bool IsAboutSessions(std::string_view table);
// Whether the table obeys VarveContext::objects.
bool FiltersByRights(std::string_view table);

// The table of this name, in small letters; null: there is none.
TableRef FindVarveTable(std::string_view name, const VarveContext& context);

// A table function with its arguments as text. Errors: 42883 (no such function, or not with so many
// arguments), 22023 (a snapshot that is none).
absl::StatusOr<TableRef> FindVarveTableFunction(std::string_view name,
                                                std::span<const std::string> arguments,
                                                const VarveContext& context);

// The schema with all of them, as pg_catalog describes others. Sessions do not list it there.
const SystemSchemaRef& VarveSchema();

}  // namespace varve::sql
