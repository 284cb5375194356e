#include "server/notifications.h"

#include <algorithm>
#include <utility>

#include "base/sql_lexer.h"
#include "base/strings.h"

namespace varve {
namespace {

SqlToken NextToken(SqlLexer* lexer) {
  SqlToken token = lexer->Next();
  while (token.kind == SqlToken::Kind::kComment) {
    token = lexer->Next();
  }
  return token;
}

std::string FoldedName(const SqlToken& name) {
  return name.kind == SqlToken::Kind::kQuotedName ? name.text : AsciiStrToLower(name.text);
}

}  // namespace

void Listening::Note(std::string_view tag, std::string_view statement, std::string search_path) {
  SqlLexer lexer(statement, SqlQuotes::kOfDumps);
  NextToken(&lexer);  // the statement's own word
  const SqlToken name = NextToken(&lexer);
  std::string channel = FoldedName(name);
  if (tag == "NOTIFY") {
    Notification notification{.channel = std::move(channel)};
    if (NextToken(&lexer).IsSymbol(',')) {
      notification.payload = NextToken(&lexer).text;
    }
    told_.push_back(std::move(notification));
  } else {
    changes_.push_back({.listens = tag == "LISTEN",
                        .channel = name.IsName() ? channel : "",
                        .search_path = std::move(search_path)});
  }
}

void Listening::NoteTransactionControl(std::string_view tag, std::string_view statement) {
  Mark now{.changes = changes_.size(), .told = told_.size()};
  bool has_to = false;
  SqlLexer lexer(statement);
  for (SqlToken token = NextToken(&lexer); token.IsName(); token = NextToken(&lexer)) {
    has_to = has_to || token.IsWord("to");
    now.savepoint = FoldedName(token);  // the last word
  }
  if (tag == "SAVEPOINT") {
    savepoints_.push_back(std::move(now));
  } else if (tag == "COMMIT") {
    committed_ = std::move(now);
    savepoints_.clear();
  } else if (tag == "ROLLBACK" && !has_to) {
    RollbackTo(committed_);
    savepoints_.clear();
  } else {
    const auto found =
        std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                     [&](const Mark& mark) { return mark.savepoint == now.savepoint; });
    if (found == savepoints_.rend()) {
      return;
    }
    savepoints_.erase(found.base(), savepoints_.end());
    if (tag == "RELEASE") {
      savepoints_.pop_back();
    } else {
      RollbackTo(savepoints_.back());
    }
  }
}

void Listening::RollbackTo(const Mark& mark) {
  changes_.resize(mark.changes);
  told_.resize(mark.told);
}

std::vector<Notification> Listening::EndTransaction(bool committed) {
  if (!committed) {
    RollbackTo(committed_);
  }
  committed_ = {};
  savepoints_.clear();
  std::vector<Change> changes = std::exchange(changes_, {});
  std::vector<Notification> told = std::exchange(told_, {});
  for (Change& change : changes) {
    if (change.listens) {
      if (change.channel == kSnapshotChannel) new_search_path_ = std::move(change.search_path);
      channels_.insert(std::move(change.channel));
    } else if (change.channel.empty()) {
      channels_.clear();
    } else {
      channels_.erase(change.channel);
    }
  }
  return told;
}

}  // namespace varve
