// COMMENT ON a schema, table, view, sequence or column. Comments are stored with the lake's other
// definitions (lake_definitions.h).
//
// Thread-safety: as the session.
#pragma once

#include "absl/status/status.h"
#include "sql/ddl/definition.h"

namespace varve::sql {

// Errors: 0A000 for other kinds of objects; 3F000, 42P01 or 42703 if the object does not exist.
absl::Status RunComment(const PgQuery__CommentStmt& comment, const DefinitionContext& context);

}  // namespace varve::sql
