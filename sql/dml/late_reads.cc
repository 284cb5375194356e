#include "sql/dml/late_reads.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "sql/limits/limits.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// A name that is not found is a query of WITH, or fails later, as too many `views` do.
bool MayReadTable(const PgQuery__RangeVar& read, std::string_view table, const QueryNames& names,
                  size_t* views) {
  if (TextOf(read.relname) == table) return true;
  const TableRef found = names.FindTable(read).value_or(nullptr);
  const ViewQuery* const view = found == nullptr ? nullptr : found->view();
  if (view == nullptr || ++*views > kMaxViewReferences) return false;
  return AnyMessage<PgQuery__RangeVar>(view->select->base, pg_query__range_var__descriptor,
                                       [&](const PgQuery__RangeVar& inner) {
                                         return MayReadTable(inner, table, *view->names, views);
                                       });
}

}  // namespace

bool NamesQueryOf(const PgQuery__WithClause* with, const PgQuery__RangeVar& read) {
  return with != nullptr &&
         std::ranges::any_of(ListOf(with->n_ctes, with->ctes), [&](const PgQuery__Node* query) {
           return NamesQuery(read, *query->common_table_expr);
         });
}

absl::Status CheckIsUnchanged(const PgQuery__RangeVar& read, const PgQuery__RangeVar& changed,
                              const QueryNames& names) {
  size_t views = 0;
  if (!MayReadTable(read, TextOf(changed.relname), names, &views)) return absl::OkStatus();
  return MakeErrorAt(
      names.PositionOf(read.location), sqlstate::kFeatureNotSupported,
      StrCat("\"", changed.relname, "\" is changed and then read in the same statement"),
      "Use two statements in a transaction.");
}

absl::Status CheckLateReads(std::span<PgQuery__Node* const> parts, const PgQuery__RangeVar* changed,
                            const PgQuery__WithClause* with, const QueryNames& names) {
  for (const PgQuery__Node* part : parts) {
    if (part == nullptr) continue;
    for (const PgQuery__RangeVar* read : TableNamesIn(*part)) {
      if (NamesQueryOf(with, *read)) {
        return MakeErrorAt(names.PositionOf(read->location), sqlstate::kFeatureNotSupported,
                           "RETURNING and DO UPDATE cannot read a query of WITH",
                           "Write it as a subquery.");
      }
      if (changed != nullptr) VARVE_RETURN_IF_ERROR(CheckIsUnchanged(*read, *changed, names));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
