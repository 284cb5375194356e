#include "sql/syntax/syntax_tree.h"

#include <algorithm>
#include <cstring>
#include <exception>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/utf8.h"
#include "sql/limits/cancellation.h"
#include "sql/limits/limits.h"
#include "sql/limits/statement_shape.h"
#include "sql/syntax/at_clauses.h"
#include "sql/syntax/grammar.h"
#include "sql/syntax/long_lists.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/parser_call.h"
#include "sql/syntax/tree_templates.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// The root of a tree, with the memory of all its nodes.
struct OwningRoot : PgQuery__ParseResult {
  Arena unpacked{{.first_chunk_bytes = 1 << 10}};
  std::optional<NodeArena> added;
  std::vector<char> copied;  // from a template
};

constexpr size_t kLongText = 512;

absl::StatusOr<std::unique_ptr<OwningRoot>> ParseWhole(const std::string& text,
                                                       const SyntaxTree& tree) {
  const std::optional<std::string> masked = MaskNewerKeywords(text);
  auto root = std::make_unique<OwningRoot>();
  ParserOutcome parsed = CallParser(masked.has_value() ? *masked : text, &root->unpacked);
  if (parsed.error.has_value()) {
    auto& [message, position] = *parsed.error;
    if (message.starts_with("memory exhausted")) {
      return TooComplex("the parser's stack is exhausted");
    }
    VARVE_RETURN_IF_ERROR(CheckNumbersAreDecimal(text, tree));
    if (masked.has_value()) UnmaskMessage(&message);
    const int32_t location =
        position > 0 ? static_cast<int32_t>(OffsetOfCharacter(text, position - 1)) : -1;
    return MakeErrorAt(tree.PositionOf(location), sqlstate::kSyntaxError, std::move(message));
  }
  if (text.size() > kLongText) VARVE_RETURN_IF_ERROR(CheckCancellation());
  if (parsed.tree == nullptr) {
    return MakeError(sqlstate::kOutOfMemory, "the statement's tree could not be read");
  }
  static_cast<PgQuery__ParseResult&>(*root) = *parsed.tree;
  if (masked.has_value()) UnmaskNames(root.get());
  VARVE_RETURN_IF_ERROR(CheckHasNoNewerSyntax(*root, text, tree));
  return root;
}

TreeTemplates& SharedTemplates() {
  static TreeTemplates& templates = *new TreeTemplates;
  return templates;
}

// nullptr: there is none for the text.
std::unique_ptr<OwningRoot> CopyTemplate(const std::string& text) {
  auto root = std::make_unique<OwningRoot>();
  const PgQuery__ParseResult* const copy = SharedTemplates().Instantiate(text, &root->copied);
  if (copy == nullptr) return nullptr;
  static_cast<PgQuery__ParseResult&>(*root) = *copy;
  return root;
}

absl::StatusOr<std::unique_ptr<OwningRoot>> ParseAndKeep(const std::string& text,
                                                         const SyntaxTree& tree) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<OwningRoot> root, ParseWhole(text, tree));
  SharedTemplates().Keep(text, *root);
  return root;
}

// nullptr: the text has no long lists, or only ParseWhole can tell what it means.
std::unique_ptr<OwningRoot> ParseAroundLongLists(const std::string& text, const SyntaxTree& tree) {
  if (text.size() <= kLongText) return nullptr;
  std::string blanked;
  const std::vector<LongList> lists = BlankLongLists(text, &blanked);
  if (lists.empty()) return nullptr;
  std::unique_ptr<OwningRoot> root = CopyTemplate(blanked);
  if (root == nullptr) root = ParseAndKeep(blanked, tree).value_or(nullptr);
  if (root == nullptr || !RestoreLongLists(text, lists, root.get(), &root->added.emplace())) {
    return nullptr;
  }
  return root;
}

absl::StatusOr<std::unique_ptr<OwningRoot>> RootOf(const std::string& text,
                                                   const SyntaxTree& tree) {
  std::unique_ptr<OwningRoot> root = CopyTemplate(text);
  if (root != nullptr) return root;
  // A shorter text cannot reach any limit.
  if (text.size() >= kMaxNesting) VARVE_RETURN_IF_ERROR(MeasureStatement(text).status());
  root = ParseAroundLongLists(text, tree);
  if (root != nullptr) return root;
  return ParseAndKeep(text, tree);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const SyntaxTree>> SyntaxTree::Parse(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) {
    return MakeError(sqlstate::kSyntaxError, "a statement cannot hold a zero byte");
  }
  std::shared_ptr<SyntaxTree> tree(new SyntaxTree());
  tree->text_ = std::string(text);
  if (text.size() > kLongText) {
    tree->cuts_ = CutLongValues(tree->text_, &tree->shortened_);
  }
  const std::string* parsed = tree->cuts_.empty() ? &tree->text_ : &tree->shortened_;
  // Only a text with an arrow can travel in time.
  std::string cut;
  std::vector<CutAtClause> clauses;
  if (parsed->find("=>") != std::string::npos) {
    cut = *parsed;
    clauses = CutAtClauses(&cut);
    parsed = &cut;
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<OwningRoot> root, RootOf(*parsed, *tree));
  tree->root_ = root.release();
  tree->at_ = AttachAtClauses(*tree->root_, &clauses);
  if (!clauses.empty()) tree->stray_at_ = clauses.front().location;
  return tree;
}

const std::shared_ptr<const SyntaxTree>& SyntaxTree::Empty() {
  static const std::shared_ptr<const SyntaxTree> empty = *Parse("");
  return empty;
}

SyntaxTree::~SyntaxTree() {
  delete static_cast<OwningRoot*>(root_);
}

std::span<PgQuery__RawStmt* const> SyntaxTree::statements() const {
  return {root_->stmts, root_->n_stmts};
}

std::string_view SyntaxTree::TextOf(const PgQuery__RawStmt& statement) const {
  std::string_view text = cuts_.empty() ? text_ : shortened_;
  text.remove_prefix(std::min<size_t>(statement.stmt_location, text.size()));
  // Length 0: to the end.
  return statement.stmt_len > 0 ? text.substr(0, statement.stmt_len) : text;
}

const AtClause* SyntaxTree::AtOf(const PgQuery__RangeVar& table) const {
  if (at_.empty()) return nullptr;
  const auto found = at_.find(table.location);
  return found == at_.end() ? nullptr : &found->second;
}

absl::Status SyntaxTree::CheckAtClauses() const {
  if (stray_at_ < 0) return absl::OkStatus();
  return MakeErrorAt(PositionOf(stray_at_), sqlstate::kSyntaxError,
                     "AT must follow the name or the alias of a table in FROM, once");
}

std::string_view SyntaxTree::CutRowsOf(const PgQuery__InsertStmt& insert) const {
  const auto place = static_cast<size_t>(insert.relation->location);
  // The first cut behind the table's name, if it lies within the statement.
  const auto cut = std::find_if(cuts_.begin(), cuts_.end(), [&](const CutValues& candidate) {
    return candidate.place > place;
  });
  if (cut == cuts_.end()) return {};
  for (const PgQuery__RawStmt* raw : statements()) {
    const auto begin = static_cast<size_t>(raw->stmt_location);
    const size_t end = raw->stmt_len > 0 ? begin + raw->stmt_len : shortened_.size();
    if (begin <= place && place < end) return cut->place <= end ? cut->rows : std::string_view();
  }
  return {};
}

int32_t SyntaxTree::PositionOf(int32_t location) const {
  if (location < 0) return 0;
  auto place = static_cast<size_t>(location);
  for (const CutValues& cut : cuts_) {
    if (cut.place <= static_cast<size_t>(location)) place += cut.rows.size();
  }
  return static_cast<int32_t>(CountCharacters(std::string_view(text_).substr(0, place))) + 1;
}

ProtobufCAllocator AllocatorOf(Arena* memory) {
  return {.alloc = [](void* arena, size_t size) noexcept -> void* {
            try {
              return static_cast<Arena*>(arena)->Allocate(std::max<size_t>(size, 1));
            } catch (const std::exception&) {
              return nullptr;
            }
          },
          .free = [](void* /*arena*/, void* /*block*/) {},
          .allocator_data = memory};
}

void* NodeArena::Allocate(size_t size) {
  if (!arena_.has_value()) arena_.emplace();
  return arena_->Allocate(size);
}

ProtobufCMessage* NodeArena::CopyMessage(const ProtobufCMessage& message) {
  const size_t size = message.descriptor->sizeof_message;
  return static_cast<ProtobufCMessage*>(std::memcpy(Allocate(size), &message, size));
}

char* NodeArena::Text(std::string_view text) {
  char* copy = static_cast<char*>(Allocate(text.size() + 1));
  std::copy(text.begin(), text.end(), copy);
  copy[text.size()] = '\0';
  return copy;
}

PgQuery__Node** NodeArena::List(std::span<PgQuery__Node* const> nodes) {
  auto** list = static_cast<PgQuery__Node**>(
      Allocate(std::max<size_t>(nodes.size(), 1) * sizeof(PgQuery__Node*)));
  std::copy(nodes.begin(), nodes.end(), list);
  return list;
}

std::vector<const PgQuery__RangeVar*> TableNamesIn(const PgQuery__Node& node) {
  std::vector<const PgQuery__RangeVar*> names;
  WalkMessages(node.base, [&](const ProtobufCMessage& message) {
    if (message.descriptor != &pg_query__range_var__descriptor) return true;
    names.push_back(reinterpret_cast<const PgQuery__RangeVar*>(&message));
    return false;
  });
  return names;
}

absl::StatusOr<DefaultExpression> DefaultExpression::Parse(std::string_view text) {
  DefaultExpression expression;
  if (text.empty()) return expression;
  VARVE_ASSIGN_OR_RETURN(expression.tree, SyntaxTree::Parse(StrCat("SELECT ", text)));
  expression.node =
      expression.tree->statements()[0]->stmt->select_stmt->target_list[0]->res_target->val;
  return expression;
}

}  // namespace varve::sql
