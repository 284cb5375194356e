#include "lake/client/client_kind.h"

#include <cstddef>

#include "base/strings.h"

namespace varve {
namespace {

bool InsertsSnapshotAsDuckDb15(std::string_view text) {
  // The statement is short, which spares the search in the long ones that insert files and rows.
  constexpr size_t kLongestStatement = 400;
  if (text.size() > kLongestStatement || !text.starts_with("INSERT INTO ")) return false;
  const size_t values = text.find(".ducklake_snapshot VALUES (");
  return values != std::string_view::npos &&
         text.find(", NOW(), ", values) != std::string_view::npos;
}

}  // namespace

void ClientRecognizer::NoteStatement(std::string_view text) {
  text = Trimmed(text);  // one message can hold several statements
  // DuckDB sends the short form if it is attached with ISOLATION_LEVEL 'read committed'.
  const bool begins =
      text.starts_with("BEGIN TRANSACTION ISOLATION LEVEL ") || text == "BEGIN TRANSACTION";
  if (begins || !is_in_transaction_) {
    is_duckdb_ |= begins;
    is_in_transaction_ = begins;
    kind_ = ClientKind::kUnknown;
    return;
  }
  is_in_transaction_ = text != "COMMIT" && text != "ROLLBACK";
  if (kind_ != ClientKind::kUnknown) return;
  if (text.starts_with("SET LOCAL extra_float_digits")) {
    kind_ = ClientKind::kDuckDb20;
  } else if (InsertsSnapshotAsDuckDb15(text)) {
    kind_ = ClientKind::kDuckDb15;
  }
}

}  // namespace varve
