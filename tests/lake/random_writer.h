// Writers of random transactions, and the record of what each has attempted.
//
// Thread-safety: a Writer belongs to one thread. Attempts is read once all have ended.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/strings.h"
#include "lake/transaction.h"
#include "tests/lake/model_lines.h"
#include "tests/lake/random_lake.h"
#include "tests/lake/support/lake_operation.h"
#include "tests/lake/support/lake_script.h"

namespace varve::model {

// A transaction that was begun, and what came of it.
struct Attempt {
  int writer = 0;
  Csn base_csn = 0;
  SnapshotId base_snapshot = 0;
  std::vector<LakeOperation> operations;
  // What a relation looked like in the transaction after some of its operations.
  struct Sight {
    size_t operations = 0;
    std::string relation;
    Lines lines;
  };
  std::vector<Sight> sights;
  CommitMessage message;
  std::optional<CommitResult> result;  // committed
  bool conflict = false;
};

class Attempts {
 public:
  void Add(Attempt attempt) {
    const MutexLock lock(&mutex_);
    attempts_.push_back(std::move(attempt));
  }
  const std::vector<Attempt>& attempts() const {
    const MutexLock lock(&mutex_);
    return attempts_;
  }

  size_t commits() const {
    return std::ranges::count_if(attempts(), [](const Attempt& a) { return a.result.has_value(); });
  }
  size_t conflicts() const { return std::ranges::count_if(attempts(), &Attempt::conflict); }

 private:
  mutable Mutex mutex_;
  std::vector<Attempt> attempts_ ABSL_GUARDED_BY(mutex_);
};

inline std::string Describe(const Attempt& attempt) {
  std::string text =
      StrCat("writer ", attempt.writer, ", base snapshot ", attempt.base_snapshot,
             attempt.result.has_value() ? StrCat(", committed as ", attempt.result->snapshot)
                                        : std::string());
  for (const LakeOperation& operation : attempt.operations) {
    StrAppend(&text, "\n    ", ToText(operation));
  }
  return text;
}

// Draws transactions of one writer and performs them.
class Writer {
 public:
  Writer(Catalog* catalog, uint64_t seed, int number, Attempts* history)
      : catalog_(*catalog), lake_(seed, number), number_(number), history_(*history) {}

  void RunOne() {
    Begin([] {});
    if (is_open()) End();
  }

  bool is_open() const { return open_.has_value(); }

  // A transaction with retries ends at once; `meanwhile` is called before each of its commits.
  void Begin(const std::function<void()>& meanwhile) {
    if (lake_.OneIn(4)) {
      RunWithRetries(meanwhile);
      return;
    }
    absl::StatusOr<Transaction> transaction = BeginTransaction(&catalog_);
    ASSERT_TRUE(transaction.ok()) << transaction.status();
    open_ = *std::move(transaction);
    Fill(*open_, &attempt_);
  }

  void End() {
    std::optional<Transaction> transaction = std::exchange(open_, std::nullopt);
    Attempt attempt = std::exchange(attempt_, {});
    if (lake_.OneIn(10)) {
      transaction->Abort();
      ExpectEnded(*transaction);
      history_.Add(std::move(attempt));
      return;
    }
    if (lake_.OneIn(20)) {
      const auto refused = transaction->Commit({.author = "w", .message = std::string("a\0b", 3)});
      ASSERT_EQ(refused.status().code(), absl::StatusCode::kInvalidArgument) << refused.status();
      ASSERT_TRUE(transaction->is_open());
    }
    const absl::StatusOr<CommitResult> result = transaction->Commit(attempt.message);
    Finish(result, std::move(attempt));
    ExpectEnded(*transaction);
  }

 private:
  void RunWithRetries(const std::function<void()>& meanwhile) {
    std::optional<Attempt> last;
    CommitMessage message = Message();
    const absl::StatusOr<CommitResult> result =
        RunInTransaction(&catalog_,
                         [&](Transaction& transaction) {
                           if (last.has_value()) {
                             last->conflict = true;
                             history_.Add(std::exchange(*last, {}));
                           }
                           last.emplace();
                           Fill(transaction, &*last);
                           last->message = message;
                           meanwhile();
                           return absl::OkStatus();
                         },
                         message, {.max_retries = 20, .first_wait = absl::Milliseconds(1)});
    Finish(result, *std::move(last));
  }

  void Finish(const absl::StatusOr<CommitResult>& result, Attempt attempt) {
    if (result.ok()) {
      attempt.result = *result;
    } else {
      EXPECT_TRUE(absl::IsAborted(result.status())) << result.status() << "\n" << Describe(attempt);
      EXPECT_THAT(std::string(MessageOf(result.status())), ::testing::HasSubstr("conflict"));
      EXPECT_THAT(std::string(MessageOf(result.status())),
                  ::testing::Not(::testing::HasSubstr("\n")));
      attempt.conflict = true;
    }
    history_.Add(std::move(attempt));
  }

  CommitMessage Message() {
    CommitMessage message;
    if (lake_.OneIn(2)) {
      message = {.author = StrCat("writer ", number_),
                 .message = StrCat("thing ", lake_.Below(1000), " | ä")};
    }
    return message;
  }

  void Fill(Transaction& transaction, Attempt* attempt) {
    lake_.Begin();
    attempt->writer = number_;
    attempt->base_csn = transaction.base().csn();
    attempt->base_snapshot = transaction.base().last_snapshot();
    attempt->message = Message();
    for (uint64_t count = 1 + lake_.Below(6); count > 0; --count) {
      if (lake_.OneIn(5)) {
        Mistake(transaction);
      }
      std::optional<LakeOperation> operation = lake_.Draw(transaction);
      if (!operation.has_value()) {
        continue;
      }
      const absl::Status status = Perform(&*operation, &transaction);
      // Whether another reader needs a file is not the transaction's to know.
      const bool may_fail = operation->kind == LakeOperation::Kind::kRemoveScheduledFiles &&
                            absl::IsFailedPrecondition(status);
      if (!status.ok()) {
        EXPECT_TRUE(may_fail) << status << "\n    " << ToText(*operation) << "\n  after "
                              << Describe(*attempt);
        continue;
      }
      lake_.Performed(*operation);
      attempt->operations.push_back(*std::move(operation));
      if (lake_.OneIn(3)) {
        Look(transaction, attempt);
      }
    }
  }

  // An operation that is refused changes nothing.
  void Mistake(Transaction& transaction) {
    std::optional<RandomLake::Mistake> mistake = lake_.DrawMistake(transaction);
    if (!mistake.has_value()) {
      return;
    }
    const Lines before = Everything(transaction);
    const absl::Status status = Perform(&mistake->operation, &transaction);
    EXPECT_THAT(mistake->codes, ::testing::Contains(status.code()))
        << status << "\n    " << ToText(mistake->operation);
    EXPECT_THAT(std::string(MessageOf(status)), ::testing::Not(::testing::HasSubstr("\n")));
    EXPECT_TRUE(transaction.is_open());
    const Lines after = Everything(transaction);
    EXPECT_TRUE(before == after) << ToText(mistake->operation) << " was refused, but changed\n"
                                 << Difference(after, before);
  }

  static Lines Everything(const Transaction& transaction) {
    Lines lines;
    for (const RelationRef& relation : BuiltinRelations()) {
      for (const LakeRow& row : ReadRows(transaction, relation)) {
        lines.push_back(StrCat(relation->name, " ", LineOf(row)));
      }
    }
    std::ranges::sort(lines);
    return lines;
  }

  void Look(const Transaction& transaction, Attempt* attempt) {
    const RelationRef& relation = BuiltinRelations()[lake_.Below(BuiltinRelations().size())];
    if (!NameInModel(relation->name).empty()) {
      attempt->sights.push_back(
          {.operations = attempt->operations.size(),
           .relation = relation->name,
           .lines = LinesOf(relation->name, ReadRows(transaction, relation))});
    }
  }

  void ExpectEnded(Transaction& transaction) {
    EXPECT_FALSE(transaction.is_open());
    EXPECT_TRUE(absl::IsFailedPrecondition(transaction.CreateSchema("late").status()));
    EXPECT_TRUE(absl::IsFailedPrecondition(transaction.Commit().status()));
    EXPECT_TRUE(
        absl::IsFailedPrecondition(transaction.Scan(BuiltinRelationById(kTable), {}).status()));
  }

  Catalog& catalog_;
  RandomLake lake_;
  const int number_;
  Attempts& history_;
  std::optional<Transaction> open_;
  Attempt attempt_;  // of that one
};

}  // namespace varve::model
