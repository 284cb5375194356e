#include "sql/syntax/at_clauses.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "sql/syntax/message_walk.h"

namespace varve::sql {
namespace {

class AtClauseCutter {
 public:
  explicit AtClauseCutter(std::string* text) : text_(text), original_(*text), lexer_(original_) {}

  std::vector<CutAtClause> Cut() && {
    std::vector<CutAtClause> found;
    CutAtClause next;
    bool follows_dot = false;
    for (Advance(); token_.kind != SqlToken::Kind::kEnd;) {
      next.location = static_cast<int32_t>(token_.begin);
      if (token_.IsWord("at") && next.name >= 0 && !follows_dot) {
        if (Take(&next.clause)) {
          std::fill(text_->data() + next.location, text_->data() + end_, ' ');
          found.push_back(next);
        }
        next = {};
        continue;  // the token behind AT is read already
      }
      if (!token_.IsName() && !token_.IsSymbol('.')) {
        next = {};
      } else if (token_.IsName() && !follows_dot && !token_.IsWord("as")) {
        next.aliased = std::exchange(next.name, next.location);
      }
      follows_dot = token_.IsSymbol('.');
      Advance();
    }
    return found;
  }

 private:
  void Advance() {
    do {
      token_ = lexer_.Next();
    } while (token_.kind == SqlToken::Kind::kComment);
  }

  // Reads `AT (VERSION => 3)` from AT on. false: it is something else.
  bool Take(AtClause* clause) {
    Advance();
    if (!token_.IsSymbol('(')) return false;
    Advance();
    if (!token_.IsWord("version") && !token_.IsWord("timestamp")) return false;
    clause->is_version = token_.IsWord("version");
    Advance();
    // "=>" comes as two symbols.
    if (!token_.IsSymbol('=')) return false;
    Advance();
    if (!token_.IsSymbol('>')) return false;
    Advance();
    if (!TakeValue(clause)) return false;
    while (token_.IsSymbol('+') || token_.IsSymbol('-')) {
      AtClause::Shift shift{.is_back = token_.IsSymbol('-')};
      Advance();
      if (!token_.IsWord("interval")) return false;
      Advance();
      if (token_.kind != SqlToken::Kind::kString) return false;
      shift.interval = token_.text;
      Advance();
      if (token_.IsName()) {  // interval '1' week
        StrAppend(&shift.interval, " ", token_.text);
        Advance();
      }
      clause->shifts.push_back(std::move(shift));
    }
    if (!token_.IsSymbol(')') || (clause->is_version && !clause->shifts.empty())) return false;
    end_ = token_.end;
    Advance();
    return true;
  }

  // A number, the text of a time, or now().
  bool TakeValue(AtClause* clause) {
    if (token_.IsWord("now") || token_.IsWord("current_timestamp")) {
      const bool is_call = token_.IsWord("now");
      clause->value = "now";
      Advance();
      if (!is_call) return true;
      if (!token_.IsSymbol('(')) return false;
      Advance();
      if (!token_.IsSymbol(')')) return false;
      Advance();
      return true;
    }
    if (token_.IsWord("timestamp") || token_.IsWord("timestamptz")) Advance();
    if (token_.kind != SqlToken::Kind::kNumber && token_.kind != SqlToken::Kind::kString) {
      return false;
    }
    clause->value = token_.text;
    Advance();
    while (token_.IsSymbol(':')) {  // '…'::timestamptz
      Advance();
      if (token_.IsName()) Advance();
    }
    return true;
  }

  std::string* text_;
  std::string original_;
  SqlLexer lexer_;
  SqlToken token_;
  size_t end_ = 0;
};

// By location. These are looked up with their AT clause; other names, as in DDL, are not.
absl::flat_hash_map<int32_t, const PgQuery__RangeVar*> FindScannedTables(
    const PgQuery__ParseResult& root) {
  absl::flat_hash_map<int32_t, const PgQuery__RangeVar*> tables;
  const auto add = [&](const PgQuery__RangeVar* target, std::span<PgQuery__Node* const> from) {
    if (target != nullptr) tables[target->location] = target;
    for (const PgQuery__Node* item : from) {
      if (item->node_case == PG_QUERY__NODE__NODE_RANGE_VAR)
        tables[item->range_var->location] = item->range_var;
    }
  };
  WalkMessages(root.base, [&](const ProtobufCMessage& message) {
    if (message.descriptor == &pg_query__select_stmt__descriptor) {
      const auto& select = reinterpret_cast<const PgQuery__SelectStmt&>(message);
      add(nullptr, {select.from_clause, select.n_from_clause});
    } else if (message.descriptor == &pg_query__join_expr__descriptor) {
      const auto& join = reinterpret_cast<const PgQuery__JoinExpr&>(message);
      add(nullptr, {{join.larg, join.rarg}});
    } else if (message.descriptor == &pg_query__update_stmt__descriptor) {
      const auto& update = reinterpret_cast<const PgQuery__UpdateStmt&>(message);
      add(update.relation, {update.from_clause, update.n_from_clause});
    } else if (message.descriptor == &pg_query__delete_stmt__descriptor) {
      const auto& deletion = reinterpret_cast<const PgQuery__DeleteStmt&>(message);
      add(deletion.relation, {deletion.using_clause, deletion.n_using_clause});
    } else if (message.descriptor == &pg_query__copy_stmt__descriptor) {
      add(reinterpret_cast<const PgQuery__CopyStmt&>(message).relation, {});
    }
    return true;
  });
  return tables;
}

}  // namespace

std::vector<CutAtClause> CutAtClauses(std::string* text) {
  return AtClauseCutter(text).Cut();
}

absl::flat_hash_map<int32_t, AtClause> AttachAtClauses(const PgQuery__ParseResult& root,
                                                       std::vector<CutAtClause>* clauses) {
  absl::flat_hash_map<int32_t, AtClause> attached;
  if (clauses->empty()) return attached;
  const auto tables = FindScannedTables(root);
  std::erase_if(*clauses, [&](const CutAtClause& cut) {
    if (tables.contains(cut.name)) return attached.emplace(cut.name, cut.clause).second;
    const auto table = tables.find(cut.aliased);
    return table != tables.end() && table->second->alias != nullptr &&
           attached.emplace(cut.aliased, cut.clause).second;
  });
  return attached;
}

}  // namespace varve::sql
