// Rows of what a server has besides relations: databases, settings, sessions.

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "base/strings.h"
#include "sql/limits/duration_setting.h"
#include "sql/tables/system/databases.h"
#include "sql/tables/system/grant_rows.h"
#include "sql/tables/system/roles.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_rows.h"

namespace varve::sql {
namespace {

constexpr Oid kDefaultTablespace = 1663;
constexpr int kUtf8 = 6;

struct Quantity {
  int64_t amount = 0;
  std::string_view unit;
};

// pg_settings has timeouts and sizes as numbers of a fixed unit, where SHOW says "90s" or "4MB".
std::optional<Quantity> QuantityOf(const SystemSetting& setting) {
  constexpr auto kSizes =
      std::to_array<Quantity>({{1, "kB"}, {1 << 10, "MB"}, {1 << 20, "GB"}, {1 << 30, "TB"}});
  if (setting.name.ends_with("_timeout") && setting.name.find('.') == std::string::npos) {
    return Quantity{absl::ToInt64Milliseconds(DurationOfSetting(setting.value)), "ms"};
  }
  const bool is_in_pages = setting.name == "temp_buffers";
  if (!is_in_pages && setting.name != "work_mem") return std::nullopt;
  const std::string_view text = setting.value;
  const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::optional<int32_t> number = ParseNumber<int32_t>(text.substr(0, digits));
  if (!number.has_value()) return std::nullopt;
  const std::string_view base = is_in_pages ? "8kB" : kSizes.front().unit;
  if (digits == text.size()) return Quantity{*number, base};
  const auto* const unit = std::ranges::find(kSizes, Trimmed(text.substr(digits)), &Quantity::unit);
  if (unit == kSizes.end()) return std::nullopt;
  return Quantity{*number * unit->amount / (is_in_pages ? 8 : 1), base};
}

void SettingRows(const SystemContext& context, RowWriter* rows) {
  if (context.settings == nullptr) {
    return;
  }
  for (const SystemSetting& setting : context.settings()) {
    const bool is_switch = setting.value == "on" || setting.value == "off";
    rows->Begin();
    rows->Set("name", setting.name);
    const std::optional<Quantity> quantity = QuantityOf(setting);
    rows->Set("setting", quantity.has_value() ? StrCat(quantity->amount) : setting.value);
    if (quantity.has_value()) rows->Set("unit", quantity->unit);
    rows->Set("category",
              setting.category.empty() ? std::string_view("Customized Options") : setting.category);
    rows->Set("short_desc", setting.description);
    rows->Set("context", "user");
    rows->Set("vartype", is_switch ? "bool" : quantity.has_value() ? "integer" : "string");
    rows->Set("source", setting.value == setting.default_value ? "default" : "session");
    rows->Set("boot_val", setting.default_value);
    rows->Set("reset_val", setting.default_value);
    rows->Set("pending_restart", false);
  }
}

void ActivityRows(const SystemContext& context, RowWriter* rows) {
  if (context.sessions == nullptr) {
    return;
  }
  const std::vector<ListedDatabase> databases =
      rows->Wants("datid") ? DatabasesOf(context) : std::vector<ListedDatabase>();
  for (const SystemSession& session : context.sessions()) {
    if (session.user.empty()) continue;  // it has not logged in
    rows->Begin();
    const auto database = std::ranges::find(databases, session.database, &ListedDatabase::name);
    if (database != databases.end()) rows->Set("datid", database->oid);
    rows->Set("datname", session.database);
    rows->Set("pid", session.pid);
    if (session.user == context.user) rows->Set("usesysid", kSuperuser);
    rows->Set("usename", session.user);
    rows->Set("application_name", session.application_name);
    if (!session.client_address.empty()) {
      rows->Set("client_addr", session.client_address);
    }
    rows->Set("client_port", session.client_port);
    rows->Set("backend_start", session.started);
    rows->Set("xact_start", session.transaction_started);
    rows->Set("query_start", session.query_started);
    rows->Set("state_change", session.state_changed);
    if (!session.wait_event.empty()) {
      rows->Set("wait_event_type", session.wait_event_type);
      rows->Set("wait_event", session.wait_event);
    }
    rows->Set("state", session.state);
    rows->Set("query", session.query);
    rows->Set("backend_type", "client backend");
  }
}

void CursorRows(const SystemContext& context, RowWriter* rows) {
  for (const SystemCursor& cursor : context.cursors) {
    rows->Begin();
    rows->Set("name", cursor.name);
    rows->Set("statement", cursor.statement);
    rows->Set("is_holdable", cursor.is_holdable);
    rows->Set("is_binary", false);
    rows->Set("is_scrollable", cursor.is_scrollable);
    rows->Set("creation_time", cursor.created);
  }
}

void AccessMethodRows(const SystemContext&, RowWriter* rows) {
  struct Method {
    Oid oid;
    std::string_view name;
    std::string_view handler;
    char type;
  };
  constexpr auto kMethods = std::to_array<Method>({{2, "heap", "heap_tableam_handler", 't'},
                                                   {403, "btree", "bthandler", 'i'},
                                                   {405, "hash", "hashhandler", 'i'},
                                                   {783, "gist", "gisthandler", 'i'},
                                                   {2742, "gin", "ginhandler", 'i'},
                                                   {4000, "spgist", "spghandler", 'i'},
                                                   {3580, "brin", "brinhandler", 'i'}});
  for (const Method& method : kMethods) {
    rows->Begin();
    rows->Set("oid", method.oid);
    rows->Set("amname", method.name);
    rows->Set("amhandler", method.handler);
    rows->Set("amtype", method.type);
  }
}

void CollationRows(const SystemContext&, RowWriter* rows) {
  struct Collation {
    Oid oid;
    std::string_view name;
    char provider;
  };
  constexpr auto kCollations =
      std::to_array<Collation>({{100, "default", 'd'}, {950, "C", 'c'}, {951, "POSIX", 'c'}});
  for (const Collation& collation : kCollations) {
    rows->Begin();
    rows->Set("oid", collation.oid);
    rows->Set("collname", collation.name);
    rows->Set("collnamespace", kPgCatalogOid);
    rows->Set("collowner", kSuperuser);
    rows->Set("collprovider", collation.provider);
    rows->Set("collisdeterministic", true);
    rows->Set("collencoding", -1);
    if (collation.provider == 'c') {
      rows->Set("collcollate", collation.name);
      rows->Set("collctype", collation.name);
    }
  }
}

void TablespaceRows(const SystemContext&, RowWriter* rows) {
  rows->Begin();
  rows->Set("oid", kDefaultTablespace);
  rows->Set("spcname", "pg_default");
  rows->Set("spcowner", kSuperuser);
  rows->Begin();
  rows->Set("oid", kDefaultTablespace + 1);
  rows->Set("spcname", "pg_global");
  rows->Set("spcowner", kSuperuser);
}

}  // namespace

void DatabaseRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  for (const auto& [oid, name] : DatabasesOf(context)) {
    rows->Begin();
    rows->Set("oid", oid);
    rows->Set("datname", name);
    rows->Set("datdba", kSuperuser);
    rows->Set("encoding", kUtf8);
    rows->Set("datlocprovider", 'c');
    rows->Set("datallowconn", true);
    rows->Set("datconnlimit", -1);
    rows->Set("dattablespace", kDefaultTablespace);
    rows->Set("datcollate", "C");
    rows->Set("datctype", "C");
    if (const auto acl = grants.on_databases.find(name); acl != grants.on_databases.end()) {
      rows->Set("datacl", AclText(acl->second, context));
    }
  }
}

std::span<const SystemRows> ServerRows() {
  static constexpr SystemRows kRows[] = {
      {"pg_settings", SettingRows},      {"pg_stat_activity", ActivityRows},
      {"pg_cursors", CursorRows},        {"pg_locks", LockRows},
      {"pg_am", AccessMethodRows},       {"pg_collation", CollationRows},
      {"pg_tablespace", TablespaceRows}, {"pg_timezone_names", TimeZoneRows},
  };
  return kRows;
}

}  // namespace varve::sql
