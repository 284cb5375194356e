// Queries through the general engine alone, without the planner that answers simple ones by itself.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/general/general_engine.h"
#include "sql/names/session_names.h"
#include "sql/transaction/database.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

struct QueryAnswer {
  std::vector<std::string> columns;  // "table_id bigint"
  std::vector<std::string> rows;
};

enum class RowStyle : uint8_t {
  kCsv,    // as COPY … CSV writes them, with \N for NULL
  kPlain,  // values as they are, a | behind each
};

class GeneralQueries {
 public:
  // Over the lakes of a directory.
  static absl::StatusOr<std::unique_ptr<GeneralQueries>> Open(const std::string& path);

  // One SELECT. `parameters`: texts, or nullptr for NULL.
  absl::StatusOr<QueryAnswer> Run(std::string_view text,
                                  const std::vector<const char*>& parameters = {},
                                  RowStyle style = RowStyle::kCsv);
  // What DuckDB's grammar takes.
  absl::StatusOr<QueryAnswer> RunText(std::string_view text);

  // Asked while queries run.
  std::function<bool()> cancelled;

  SessionTransaction& transaction() { return *transaction_; }
  Settings& settings() { return settings_; }

 private:
  GeneralQueries() : settings_([](std::string_view, std::string_view) {}) {}
  absl::StatusOr<QueryAnswer> Answer(const GeneralQuery& query, const Row& parameters,
                                     RowStyle style);

  Settings settings_;
  TemporaryTables temporary_;
  std::unique_ptr<SessionTransaction> transaction_;
  SessionNames::State state_;
};

}  // namespace varve::sql
