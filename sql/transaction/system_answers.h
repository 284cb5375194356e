// Answers of pg_catalog that are kept: clients ask the same of every table again and again, and
// nothing of it changes until a relation does.
//
// An answer is known by the text of its query and by what it was made from: the descriptions of the
// schemas, who asked, and where names are looked for. Queries that ask for more than that (times,
// settings, sessions) are not kept.
//
// Thread-safety: any thread. Memory: at most kMostBytes of answers; all go when it is full.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/column_batch.h"
#include "sql/tables/system/system_context.h"
#include "sql/tables/table.h"

namespace varve::sql {

class SystemAnswers {
 public:
  static constexpr size_t kMostBytes = size_t{16} << 20;

  struct Answer {
    std::vector<ResultColumn> columns;
    std::vector<ColumnBatch> batches;
    std::vector<SystemSchemaRef> schemas;  // kept, so that no other gets their address
  };
  using AnswerRef = std::shared_ptr<const Answer>;

  // Whether answers to the query may be kept at all. Quick.
  static bool IsKept(std::string_view query);
  static std::string KeyOf(std::string_view query, const SystemContext& context);

  AnswerRef Find(const std::string& key) const;
  void Keep(std::string key, AnswerRef answer);

 private:
  mutable std::mutex mutex_;
  std::map<std::string, AnswerRef> answers_;
  size_t bytes_ = 0;
};

// The rows of an answer again.
std::unique_ptr<BatchReader> ReadAnswer(SystemAnswers::AnswerRef answer);

// Passes rows on, and keeps them when the last one was read.
std::unique_ptr<BatchReader> KeepWhileReading(std::unique_ptr<BatchReader> rows,
                                              std::vector<ResultColumn> columns, std::string key,
                                              SystemContextRef context,
                                              std::shared_ptr<SystemAnswers> answers);

}  // namespace varve::sql
