#include "server/statement_log.h"

#include "base/log.h"
#include "base/sql_lexer.h"
#include "base/strings.h"
#include "base/text.h"
#include "server/server_metrics.h"
#include "sql/values/sql_error.h"

namespace varve {
namespace {

// Whether a blank stands between two pieces of a statement, as people write them.
bool NeedsBlank(std::string_view before, std::string_view next) {
  constexpr std::string_view kTight = "(.$";
  constexpr std::string_view kClosing = "),;.";
  const bool is_arrow = before.ends_with('=') && next == ">";
  return !before.empty() && !is_arrow && kTight.find(before.back()) == std::string_view::npos &&
         kClosing.find(next.front()) == std::string_view::npos;
}

}  // namespace

std::string StatementShape(std::string_view text, size_t most) {
  std::string shape;
  SqlLexer lexer(text, SqlQuotes::kOfDumps);
  while (shape.size() <= most) {
    const SqlToken token = lexer.Next();
    std::string piece;
    switch (token.kind) {
      case SqlToken::Kind::kEnd: return shape;
      case SqlToken::Kind::kComment: continue;
      case SqlToken::Kind::kString:
      case SqlToken::Kind::kNumber: piece = "?"; break;
      case SqlToken::Kind::kQuotedName: piece = QuoteSqlName(token.text); break;
      case SqlToken::Kind::kWord:
      case SqlToken::Kind::kSymbol: piece = token.text; break;
    }
    if (piece.empty()) {
      continue;
    }
    // ?, ?, ? is one ?.
    if (piece == "?" && shape.ends_with("?,")) {
      shape.pop_back();
      continue;
    }
    if (NeedsBlank(shape, piece)) {
      shape.push_back(' ');
    }
    shape.append(piece);
  }
  return StrCat(Shown(shape, most).text, "…");
}

void StatementLog::Note(int32_t process, std::string_view text, absl::Duration took,
                        const absl::Status& outcome,
                        std::optional<sql::PruningObstacle> unpruned) const {
  NoteServedStatement(took, outcome);
  const absl::Duration slow = absl::Microseconds(slow_.load(std::memory_order_relaxed));
  const bool is_slow = slow > absl::ZeroDuration() && took >= slow;
  if (is_slow) {
    const std::string remark =
        unpruned.has_value()
            ? StrCat(" (files not pruned: ", sql::InfoOf(*unpruned).explanation, ")")
            : "";
    LogWarning(StrCat("client ", process, ": ", absl::ToInt64Milliseconds(took),
                      " ms: ", StatementShape(text), outcome.ok() ? "" : " (failed)", remark));
  }
  if (!outcome.ok() && LogsDebug()) {
    LogDebug(StrCat("client ", process, ": error ", sql::SqlErrorOf(outcome).state, ": ",
                    StatementShape(text)));
  }
}

}  // namespace varve
