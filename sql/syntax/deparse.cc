#include "sql/syntax/deparse.h"

#include <pg_query.h>

#include <cassert>
#include <cstdint>
#include <cstring>
#include <memory>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "base/arena.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

std::string Serialize(const ProtobufCMessage& message) {
  std::string bytes(protobuf_c_message_get_packed_size(&message), '\0');
  protobuf_c_message_pack(&message, reinterpret_cast<uint8_t*>(bytes.data()));
  return bytes;
}

// A copy of the whole tree, which may be changed.
absl::StatusOr<PgQuery__Node*> CopyWithoutLocations(const PgQuery__Node& node, Arena* arena) {
  const std::string bytes = Serialize(node.base);
  ProtobufCAllocator allocator = AllocatorOf(arena);
  auto* const copy = reinterpret_cast<PgQuery__Node*>(
      protobuf_c_message_unpack(node.base.descriptor, &allocator, bytes.size(),
                                reinterpret_cast<const uint8_t*>(bytes.data())));
  if (copy == nullptr) return MakeError(sqlstate::kOutOfMemory, "a statement cannot be copied");
  WalkMessages(copy->base, [](const ProtobufCMessage& part) {
    const auto* const field =
        protobuf_c_message_descriptor_get_field_by_name(part.descriptor, "location");
    if (field != nullptr && field->type == PROTOBUF_C_TYPE_INT32) {
      char* const begin = reinterpret_cast<char*>(const_cast<ProtobufCMessage*>(&part));
      std::memset(begin + field->offset, 0, sizeof(int32_t));
    }
    return true;
  });
  return copy;
}

absl::StatusOr<std::string> DeparseByLibrary(const PgQuery__Node& statement) {
  PgQuery__RawStmt raw = PG_QUERY__RAW_STMT__INIT;
  raw.stmt = const_cast<PgQuery__Node*>(&statement);
  PgQuery__RawStmt* raws[] = {&raw};
  PgQuery__ParseResult result = PG_QUERY__PARSE_RESULT__INIT;
  result.version = PG_VERSION_NUM;
  result.n_stmts = 1;
  result.stmts = raws;
  std::string bytes = Serialize(result.base);
  const PgQueryDeparseResult text = pg_query_deparse_protobuf({bytes.size(), bytes.data()});
  const absl::Cleanup free_text = [&text] { pg_query_free_deparse_result(text); };
  if (text.error == nullptr) return std::string(text.query);
  return MakeError(sqlstate::kInternalError,
                   StrCat("a statement cannot be written: ", text.error->message));
}

// Whether the node's text can bind to its neighbours.
bool IsOperation(const PgQuery__Node& node) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_A_EXPR:
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
    case PG_QUERY__NODE__NODE_NULL_TEST: return true;
    case PG_QUERY__NODE__NODE_SUB_LINK: return node.sub_link->testexpr != nullptr;
    case PG_QUERY__NODE__NODE_FUNC_CALL: {
      const PgQuery__FuncCall& call = *node.func_call;
      const std::string_view name = call.funcname[call.n_funcname - 1]->string->sval;
      return call.funcformat == PG_QUERY__COERCION_FORM__COERCE_SQL_SYNTAX &&
             (name == "timezone" || name == "overlaps" || name == "is_normalized");
    }
    default: return false;
  }
}

// No node stands for parentheses, but an implicit row of one value is written as them.
void ParenthesizeOperations(PgQuery__Node* root, NodeArena* arena) {
  std::vector<PgQuery__Node*> operations;
  WalkMessages(root->base, [&](const ProtobufCMessage& part) {
    if (part.descriptor != &pg_query__node__descriptor) return true;
    const auto& node = reinterpret_cast<const PgQuery__Node&>(part);
    if (IsOperation(node)) operations.push_back(const_cast<PgQuery__Node*>(&node));
    return true;
  });
  for (PgQuery__Node* const node : operations) {
    PgQuery__Node* const inner[] = {arena->Copy(*node)};
    node->node_case = PG_QUERY__NODE__NODE_ROW_EXPR;
    node->row_expr = arena->Make(pg_query__row_expr__init);
    node->row_expr->row_format = PG_QUERY__COERCION_FORM__COERCE_IMPLICIT_CAST;
    node->row_expr->n_args = 1;
    node->row_expr->args = arena->List(inner);
  }
}

}  // namespace

std::string_view QueryAfterAs(std::string_view statement) {
  SqlLexer lexer(statement, SqlQuotes::kOfDumps);
  int depth = 0;
  SqlToken token = lexer.Next();
  for (; token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    depth += token.IsSymbol('(') ? 1 : token.IsSymbol(')') ? -1 : 0;
    if (depth == 0 && token.IsWord("as")) break;
  }
  return FromAbsl(absl::StripAsciiWhitespace(ToAbsl(statement.substr(token.end))));
}

absl::StatusOr<std::string> Deparse(const PgQuery__Node& select) {
  assert(select.node_case == PG_QUERY__NODE__NODE_SELECT_STMT);
  Arena copies;
  VARVE_ASSIGN_OR_RETURN(PgQuery__Node* const meant, CopyWithoutLocations(select, &copies));
  VARVE_ASSIGN_OR_RETURN(std::string text, DeparseByLibrary(select));
  if (const auto tree = SyntaxTree::Parse(text); tree.ok()) {
    VARVE_ASSIGN_OR_RETURN(const PgQuery__Node* const read,
                           CopyWithoutLocations(*(*tree)->statements()[0]->stmt, &copies));
    if (Serialize(read->base) == Serialize(meant->base)) return text;
  }
  NodeArena added;
  ParenthesizeOperations(meant, &added);
  return DeparseByLibrary(*meant);
}

}  // namespace varve::sql
