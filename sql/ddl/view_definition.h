// CREATE VIEW, DROP VIEW and ALTER VIEW … RENAME.
//
// A view keeps its query as it was written. The names in it are looked for where they were when it
// was made, and anew each time it is asked: a table may be dropped and made again under it.
//
// Thread-safety: free functions.
#pragma once

#include "absl/status/status.h"
#include "sql/ddl/definition.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

absl::Status CreateView(const PgQuery__ViewStmt& create, const DefinitionContext& context);
absl::Status DropView(const PgQuery__RangeVar& name, bool missing_ok, bool cascade,
                      const DefinitionContext& context);
// Before a table or view is dropped: drops the views that read it, or refuses (2BP01). `kind`:
// "table", for the message.
absl::Status DropViewsOf(const LakeTransactionRef& lake, std::string_view kind,
                         std::string_view name, bool cascade, const DefinitionContext& context);
absl::Status RenameView(const PgQuery__RenameStmt& rename, const DefinitionContext& context);

}  // namespace varve::sql
