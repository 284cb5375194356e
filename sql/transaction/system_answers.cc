#include "sql/transaction/system_answers.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/transaction/batch_bytes.h"

namespace varve::sql {

namespace {

// An answer larger than this is not worth its place.
constexpr size_t kMostBytesOfOne = size_t{1} << 20;

class AnswerReader : public BatchReader {
 public:
  explicit AnswerReader(SystemAnswers::AnswerRef answer) : answer_(std::move(answer)) {}
  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    if (next_ == answer_->batches.size()) {
      batch->Clear();
      return false;
    }
    *batch = answer_->batches[next_++];
    return true;
  }

 private:
  SystemAnswers::AnswerRef answer_;
  size_t next_ = 0;
};

class KeepingReader : public BatchReader {
 public:
  KeepingReader(std::unique_ptr<BatchReader> rows, std::vector<ResultColumn> columns,
                std::string key, const SystemContextRef& context,
                std::shared_ptr<SystemAnswers> answers)
      : rows_(std::move(rows)), key_(std::move(key)), answers_(std::move(answers)) {
    answer_->columns = std::move(columns);
    answer_->schemas = context->schemas;
  }
  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(batch));
    if (answer_ == nullptr) return has_rows;
    if (!has_rows) {
      answers_->Keep(std::move(key_), std::move(answer_));
      answer_ = nullptr;
      return false;
    }
    bytes_ += BytesOfBatch(*batch);
    if (bytes_ > kMostBytesOfOne) {
      answer_ = nullptr;
    } else {
      answer_->batches.push_back(*batch);
    }
    return true;
  }

 private:
  std::unique_ptr<BatchReader> rows_;
  std::string key_;
  std::shared_ptr<SystemAnswers> answers_;
  std::shared_ptr<SystemAnswers::Answer> answer_ = std::make_shared<SystemAnswers::Answer>();
  size_t bytes_ = 0;
};

}  // namespace

bool SystemAnswers::IsKept(std::string_view query) {
  if (query.find("pg_") == std::string_view::npos) return false;
  // What depends on more than the schemas.
  constexpr std::string_view kOthers[] = {"now(",
                                          "current_",
                                          "setting",
                                          "timestamp",
                                          "random",
                                          "_pid",
                                          "txid",
                                          "activity",
                                          "_size(",
                                          "varve.",
                                          "val(",
                                          "nextval",
                                          "setval",
                                          "set_config",
                                          "into ",
                                          "_backend",
                                          "_privilege",
                                          "has_role",
                                          "_lock",
                                          "advisory",
                                          "pg_cursors",
                                          "pg_database",
                                          "pg_export_snapshot"};
  const std::string lower = AsciiStrToLower(query);
  return std::none_of(std::begin(kOthers), std::end(kOthers), [&](std::string_view other) {
    return lower.find(other) != std::string_view::npos;
  });
}

std::string SystemAnswers::KeyOf(std::string_view query, const SystemContext& context) {
  std::string key =
      StrCat(context.database, "\n", context.user, context.is_superuser ? "\n+" : "\n-");
  for (const std::string& schema : context.search_path) StrAppend(&key, schema, ",");
  for (const SystemSchemaRef& schema : context.schemas) {
    StrAppend(&key, reinterpret_cast<uintptr_t>(schema.get()), ",");
  }
  StrAppend(&key, "\n", query);
  return key;
}

SystemAnswers::AnswerRef SystemAnswers::Find(const std::string& key) const {
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto found = answers_.find(key);
  return found == answers_.end() ? nullptr : found->second;
}

void SystemAnswers::Keep(std::string key, AnswerRef answer) {
  size_t bytes = key.size();
  for (const ColumnBatch& batch : answer->batches) bytes += BytesOfBatch(batch);
  const std::lock_guard<std::mutex> lock(mutex_);
  if (bytes_ + bytes > kMostBytes) {
    answers_.clear();
    bytes_ = 0;
  }
  if (answers_.emplace(std::move(key), std::move(answer)).second) bytes_ += bytes;
}

std::unique_ptr<BatchReader> ReadAnswer(SystemAnswers::AnswerRef answer) {
  return std::make_unique<AnswerReader>(std::move(answer));
}

std::unique_ptr<BatchReader> KeepWhileReading(std::unique_ptr<BatchReader> rows,
                                              std::vector<ResultColumn> columns, std::string key,
                                              SystemContextRef context,
                                              std::shared_ptr<SystemAnswers> answers) {
  return std::make_unique<KeepingReader>(std::move(rows), std::move(columns), std::move(key),
                                         context, std::move(answers));
}

}  // namespace varve::sql
