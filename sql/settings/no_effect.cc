#include "sql/settings/no_effect.h"

#include <algorithm>
#include <string>

#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

struct NoEffect {
  std::string_view features;  // separated by commas; a final * matches any ending
  std::string_view reason;
};

// None can change a result or a right.
constexpr NoEffect kNoEffect[] = {
    {"VACUUM, ANALYZE, CHECKPOINT", "Varve flushes, compacts and keeps statistics by itself."},
    {"CREATE INDEX, DROP INDEX, REINDEX, INCLUDE, CLUSTER ON",
     "Scans use no secondary indexes; at most their definitions are stored."},
    {"CREATE FUNCTION varve_keep_*, CREATE TRIGGER varve_keep_*, DROP FUNCTION varve_keep_*, DROP "
     "TRIGGER varve_keep_*",
     "They guard the files of a dump or an export, which the server always does."},
    {"TABLESPACE, USING heap, COMPRESSION, SET STORAGE, SET STATISTICS, COPY FREEZE, SET "
     "default_tablespace",
     "They tune PostgreSQL's storage."},
    {"WITH fillfactor, WITH autovacuum_*, WITH vacuum_*, WITH log_autovacuum_min_duration, WITH "
     "toast_tuple_target, WITH parallel_workers, WITH user_catalog_table",
     "They tune PostgreSQL's heap tables."},
    {"UNLOGGED, SET synchronous_commit", "A session cannot lower the durability of its commits."},
    {"SEQUENCE cache", "Varve chooses how many numbers to reserve."},
    {"DISCARD PLANS, SET constraint_exclusion, SET enable_hashjoin, SET enable_indexscan, SET "
     "enable_seqscan, SET geqo, SET jit, SET synchronize_seqscans, SET temp_buffers, SET work_mem",
     "They tune PostgreSQL's planner and executor."},
    {"EXPLAIN verbose, EXPLAIN costs, EXPLAIN settings, EXPLAIN buffers, EXPLAIN wal, EXPLAIN "
     "timing, EXPLAIN summary",
     "They select details of PostgreSQL's plans; Varve prints its own report."},
    {"SET transaction_deferrable, SET default_transaction_deferrable",
     "A transaction that only reads one lake never fails to serialize."},
    {"SET CONSTRAINTS ALL", "No constraint is deferrable."},
    {"CONSTRAINT name",
     "Only UNIQUE keeps its name; a primary key is named TABLE_pkey, numbered if taken."},
    {"WITH security_barrier, WITH security_invoker, SET row_security",
     "A view reads with its caller's rights, and there are no row policies."},
    {"SET check_function_bodies, SET session_replication_role, SET default_text_search_config, SET "
     "xmloption",
     "There are no SQL functions, triggers, text search or XML."},
    {"SET escape_string_warning", "It applies only when standard_conforming_strings is off."},
};

}  // namespace

std::optional<std::string_view> WhyNoEffect(std::string_view feature) {
  for (const NoEffect& entry : kNoEffect) {
    for (size_t begin = 0; begin < entry.features.size();) {
      const size_t end = std::min(entry.features.find(',', begin), entry.features.size());
      const std::string_view listed = Trimmed(entry.features.substr(begin, end - begin));
      if (listed.ends_with('*') ? feature.starts_with(listed.substr(0, listed.size() - 1))
                                : feature == listed) {
        return entry.reason;
      }
      begin = end + 1;
    }
  }
  return std::nullopt;
}

absl::Status CheckMayIgnore(std::string_view feature, std::string_view hint) {
  return WhyNoEffect(feature).has_value() ? absl::OkStatus() : RefuseFeature(feature, hint);
}

absl::Status RefuseFeature(std::string_view feature, std::string_view hint) {
  return MakeError(sqlstate::kFeatureNotSupported, StrCat(feature, " is not supported"),
                   std::string(hint));
}

}  // namespace varve::sql
