// What there is to show of a database to clients that ask about the database itself.
//
// A session fills it; pg_catalog, information_schema and the functions of pg_catalog read it. What
// is dear to make is a function, called when it is first asked for.
//
// Oids are the same after a restart: a relation's follow from the number of its lake and its id in
// the catalog. As in PostgreSQL they are unique within one system relation, not among all.
//
// Thread-safety: immutable once built; the functions may be called from any thread. Ownership:
// shared, also by the tables made from it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "relations/relation_directory.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

class SessionLocks;  // sql/locks/session_locks.h

struct SystemColumn {
  std::string name;
  PgType type;
  bool not_null = false;
  std::string default_expression;  // SQL text; empty: none
  std::string comment;
  std::string owned_sequence;  // its name; empty: none
};

// A primary key, a unique constraint or an index. Columns by their number, from 1.
struct SystemKey {
  Oid oid = 0;       // of the index in pg_class, and of the constraint in pg_constraint
  std::string name;  // "ducklake_snapshot_pkey"
  std::vector<int16_t> columns;
  bool is_primary = false;
  bool is_unique = true;
  bool is_constraint = true;  // false: made by CREATE INDEX
  bool nulls_are_distinct = true;
  std::string condition;  // of a partial index
  // By column, as pg_index.indoption; empty: all ascend.
  static constexpr int kDescending = 1;
  static constexpr int kNullsFirst = 2;
  std::vector<int> options;
};

// As pg_class.relkind has them.
enum class SystemRelationKind : char { kTable = 'r', kView = 'v', kSequence = 'S' };

struct SystemSequence {
  int64_t start = 1;
  int64_t increment = 1;
  int64_t min = 1;
  int64_t max = INT64_MAX;
  bool is_cyclic = false;
};

struct SystemRelation {
  Oid oid = 0;
  std::string name;
  SystemRelationKind kind = SystemRelationKind::kTable;
  std::vector<SystemColumn> columns;  // numbered from 1 in this order
  std::vector<SystemKey> keys;
  int64_t estimated_rows = -1;  // -1: not known, as in a table nobody has analysed
  std::string definition;       // kView: its SELECT
  SystemSequence sequence;      // kSequence
  std::string comment;
  // In pg_type: of its rows, and of arrays of them. 0: the relation's own oid, and the one after.
  Oid row_type = 0;
  Oid row_array_type = 0;
  std::string option;  // in reloptions, as NAME=VALUE; empty: none
};

class SystemSchema {
 public:
  // `relations` in any order, with oids and names of their own.
  SystemSchema(Oid oid, std::string name, std::vector<SystemRelation> relations);

  Oid oid() const { return oid_; }  // 2200 for public
  const std::string& name() const { return name_; }
  const std::vector<SystemRelation>& relations() const { return relations_; }  // by oid
  // nullptr: none of this name, of this oid.
  const SystemRelation* Find(std::string_view name) const;
  const SystemRelation* Find(Oid oid) const;

  std::string comment;
  bool is_temporary = false;

 private:
  Oid oid_;
  std::string name_;
  std::vector<SystemRelation> relations_;
  absl::flat_hash_map<std::string, size_t> by_name_;
};
using SystemSchemaRef = std::shared_ptr<const SystemSchema>;

struct SystemSetting {
  std::string name;
  std::string value;  // as SHOW gives it
  std::string description;
  std::string category;  // empty: "Customized Options"
  std::string default_value;
};

struct SystemSession {
  int32_t pid = 0;
  std::string database;
  std::string user;
  std::string application_name;
  std::string client_address;  // empty: a Unix socket
  int32_t client_port = -1;
  std::string state;  // "active", "idle", "idle in transaction", "idle in transaction (aborted)"
  std::string query;
  absl::Time started;
  std::optional<absl::Time> transaction_started;
  std::optional<absl::Time> query_started;
  std::optional<absl::Time> state_changed = std::nullopt;
  std::string_view wait_event_type = {};  // constants; empty: it does not wait
  std::string_view wait_event = {};
};

struct SystemCursor {
  std::string name;
  std::string statement;
  bool is_holdable = false;
  bool is_scrollable = false;
  absl::Time created;
};

// What sequences give, by their oids.
struct SystemSequences {
  std::function<absl::StatusOr<int64_t>(Oid sequence)> next;
  std::function<absl::StatusOr<int64_t>(Oid sequence)> current;
  std::function<absl::StatusOr<int64_t>()> last;
  std::function<absl::Status(Oid sequence, int64_t value, bool is_called)> set;
};

enum class BackendSignal : uint8_t { kCancel, kTerminate };

// The arguments of has_table_privilege and its relatives.
struct PrivilegeInquiry {
  enum class Kind : uint8_t { kRelation, kNamespace, kDatabase, kRole };
  Kind kind = Kind::kRelation;
  std::string user;
  std::string object;  // a name; of a relation or namespace also its oid in digits
  std::string privileges;
};

struct SystemContext {
  std::string database = "lake";
  std::function<std::vector<std::string>()> other_databases;  // null: none
  std::string user = "varve";
  std::vector<std::string> other_users;
  std::vector<std::string> search_path = {"public"};  // schemas that exist, without pg_catalog
  size_t schemas_before_temporary = 0;                // of those
  std::vector<SystemSchemaRef> schemas;  // a lake each, and the session's temporary one first
  std::function<std::vector<SystemSetting>()> settings;  // null: none
  std::function<std::vector<SystemSession>()> sessions;  // null: none
  // The value of a setting as SHOW gives it; nullopt: no such setting. Null: looked up in settings.
  std::function<std::optional<std::string>(std::string_view name)> setting;
  // In bytes; null: 0. Of a relation by its oid.
  std::function<int64_t()> database_size;
  std::function<int64_t(Oid relation)> relation_size;
  std::vector<SystemCursor> cursors;
  SystemSequences sequences;  // null: there are none
  int32_t backend_pid = 0;
  int64_t transaction_id = 0;
  absl::Time server_started;
  bool is_superuser = true;
  // Null: the user has every privilege.
  std::function<absl::StatusOr<bool>(const SystemContext&, const PrivilegeInquiry&)> has_privilege;
  // Returns whether there is such a session. Null: there is none.
  std::function<absl::StatusOr<bool>(int32_t pid, BackendSignal signal)> signal;
  SessionLocks* locks = nullptr;  // borrowed for the statement; null: there is no session
};
using SystemContextRef = std::shared_ptr<const SystemContext>;

// --- Oids --------------------------------------------------------------------------------------

// A process numbers its lakes from 0, this one among them always the same; 250 is the highest.
inline constexpr uint32_t kMaxLakeNumber = 250;
// … and has numbers left for what is temporary, and for schema varve.
inline constexpr uint32_t kTemporaryLakeNumber = 251;
inline constexpr uint32_t kVarveLakeNumber = 252;

// The oid of a relation; `part` 1, 2, 3: of what belongs to it (its keys, the array of its row
// type). Relation 0 is the lake's schema itself, unless it is public.
Oid OidOfRelation(uint32_t lake_number, RelationId relation, uint32_t part = 0);
// The oid of a view, whose numbers are its lake's own and begin at 1.
Oid OidOfView(uint32_t lake_number, int64_t view);

// --- Lakes -------------------------------------------------------------------------------------

struct LakeDescription {
  std::string name = "public";  // of its schema
  uint32_t number = 0;
  std::string comment;
  // The columns a relation is shown with; null: all that the catalog has, with PgTypeOf.
  std::function<std::vector<SystemColumn>(const RelationSchema& relation)> columns_of;
  // Beside the relations: views. One relation may stand for them, and is not shown then.
  std::vector<SystemRelation> views;
  std::string_view hidden_relation;
  // Views and defaults of columns as a text, which differs when any of them does.
  std::string definitions;
};

// What clients see of a lake whose relations are these: all that are not absent.
SystemSchemaRef DescribeLake(const RelationDirectory& relations, const LakeDescription& lake);

// One relation as DescribeLake shows it, for tables made from the same description.
SystemRelation DescribeRelation(const RelationSchema& relation, const LakeDescription& lake);

// Keeps the description of a lake for as long as its relations and definitions stay the same.
// Thread-safe.
class LakeDescriptionCache {
 public:
  // The lake must be described in the same way each time.
  SystemSchemaRef Get(const std::shared_ptr<const RelationDirectory>& relations,
                      const LakeDescription& lake);

 private:
  std::mutex mutex_;  // of what follows
  std::shared_ptr<const RelationDirectory> relations_;
  std::string definitions_;
  SystemSchemaRef schema_;
};

}  // namespace varve::sql
