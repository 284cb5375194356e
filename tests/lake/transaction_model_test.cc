// Long random histories of transactions by several writers, told to a plain in-memory model of the
// lake (lake_model.h) in the order of their commits: the catalog must show the same at every
// snapshot, and in every open transaction.
//
// VARVE_MODEL_SEED=N repeats a run; VARVE_MODEL_ITERATIONS=N has each writer begin N transactions;
// VARVE_MODEL_TRACE=1 prints what was committed. With VARVE_MODEL_THREADS=1, several writers run in
// threads, so that they also commit in groups; the seed then does not repeat how they met.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "lake/transaction.h"
#include "lake/verify/verify.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/environment.h"
#include "tests/lake/lake_model.h"
#include "tests/lake/model_lines.h"
#include "tests/lake/random_writer.h"
#include "tests/lake/support/lake_operation.h"
#include "tests/lake/support/lake_script.h"
#include "tests/seed.h"

namespace varve {
namespace {

using model::Attempt;
using model::Attempts;
using model::Describe;
using model::Difference;
using model::Lines;
using model::LinesOf;
using model::NameInModel;
using model::Writer;

uint64_t Seed() {
  static const uint64_t seed = [] {
    const uint64_t drawn = NumberFromEnvironment("VARVE_MODEL_SEED", TestSeed());
    std::printf("VARVE_MODEL_SEED=%llu\n", static_cast<unsigned long long>(drawn));
    return drawn;
  }();
  return seed;
}

// The words of changes_made, split at the commas outside of quotes.
std::set<std::string> WordsOf(std::string_view text) {
  std::set<std::string> words;
  std::string word;
  bool quoted = false;
  for (const char c : text) {
    quoted ^= c == '"';
    if (c == ',' && !quoted) {
      words.insert(std::exchange(word, ""));
    } else {
      word.push_back(c);
    }
  }
  EXPECT_FALSE(quoted) << text;
  words.insert(word);
  return words;
}

// Whether the one may be refused because of the other. Of operations only options are told apart:
// they meet nothing but the same option.
bool MayConflict(const Attempt& mine, const Attempt& theirs) {
  const auto is_option = [](const LakeOperation& operation) {
    return operation.kind == LakeOperation::Kind::kSetOption;
  };
  const auto& ours = mine.operations;
  return !std::all_of(ours.begin(), ours.end(), is_option) ||
         std::any_of(ours.begin(), ours.end(), [&](const LakeOperation& a) {
           return std::any_of(theirs.operations.begin(), theirs.operations.end(),
                              [&](const LakeOperation& b) {
                                return is_option(b) && a.scope == b.scope && a.object == b.object &&
                                       a.name == b.name;
                              });
         });
}

// --- The comparison ------------------------------------------------------------------------------

class TransactionModel : public CatalogFixture {
 protected:
  static constexpr int kWriters = 4;

  void NewLake() {
    catalog_.reset();
    std::filesystem::remove_all(path());
    const std::string version = (Seed() + lakes_++) % 2 == 0 ? "1.1" : "1.0";
    CopyNewCatalog(path(), version);
    Reopen({.sync = SyncMode::kOff});
    history_ = std::make_unique<Attempts>();
    model_ = LakeModel(version);
    by_snapshot_.clear();
    first_csn_ = catalog_->Current().csn();
  }

  void Run(uint64_t seed, uint64_t transactions, bool overlap) {
    std::vector<Writer> writers;
    for (int i = 0; i < kWriters; ++i) {
      writers.emplace_back(catalog_.get(), seed * kWriters + static_cast<uint64_t>(i), i,
                           history_.get());
    }
    if (!overlap) {
      for (uint64_t i = 0; i < transactions; ++i) {
        for (Writer& writer : writers) {
          writer.RunOne();
        }
      }
      return;
    }
    if (NumberFromEnvironment("VARVE_MODEL_THREADS", 0) == 0) {
      Interleave(seed, transactions * kWriters, writers);
      return;
    }
    std::vector<std::thread> running;
    for (Writer& writer : writers) {
      running.emplace_back([&writer, transactions] {
        for (uint64_t i = 0; i < transactions && !::testing::Test::HasFailure(); ++i) {
          writer.RunOne();
        }
      });
    }
    for (std::thread& thread : running) {
      thread.join();
    }
  }

  static void Interleave(uint64_t seed, uint64_t transactions, std::vector<Writer>& writers) {
    std::mt19937_64 random(seed);
    const auto end_one = [&] {
      if (Writer& writer = writers[random() % writers.size()]; writer.is_open()) writer.End();
    };
    while (transactions > 0 && !HasFailure()) {
      Writer& writer = writers[random() % writers.size()];
      if (writer.is_open()) {
        writer.End();
      } else {
        writer.Begin(end_one);
        --transactions;
      }
    }
    for (Writer& writer : writers) {
      if (writer.is_open()) writer.End();
    }
  }

  // Tells the model what happened, and compares what transactions saw on the way.
  void TellModel() {
    std::map<Csn, const Attempt*> commits;
    std::multimap<Csn, const Attempt*> by_base;
    for (const Attempt& attempt : history_->attempts()) {
      by_base.emplace(attempt.base_csn, &attempt);
      if (attempt.result.has_value() && attempt.result->csn > attempt.base_csn) {
        ASSERT_TRUE(commits.emplace(attempt.result->csn, &attempt).second)
            << "two commits have csn " << attempt.result->csn;
      } else if (attempt.result.has_value()) {
        ASSERT_EQ(attempt.result->snapshot, attempt.base_snapshot) << Describe(attempt);
      }
    }
    for (const auto& [base, attempt] : by_base) {
      if (attempt->conflict) {
        EXPECT_TRUE(std::any_of(commits.upper_bound(base), commits.end(),
                                [&, attempt = attempt](const auto& commit) {
                                  return MayConflict(*attempt, *commit.second);
                                }))
            << "a conflict with nobody: " << Describe(*attempt);
      }
    }
    for (Csn csn = first_csn_; csn <= catalog_->Current().csn(); ++csn) {
      if (csn > first_csn_) {
        const auto commit = commits.find(csn);
        ASSERT_NE(commit, commits.end()) << "nobody made commit " << csn;
        TellCommit(*commit->second);
        ASSERT_FALSE(HasFatalFailure());
      }
      const auto [first, last] = by_base.equal_range(csn);
      for (auto attempt = first; attempt != last; ++attempt) {
        CompareSights(*attempt->second);
        ASSERT_FALSE(HasFatalFailure());
      }
    }
  }

  void TellCommit(const Attempt& attempt) {
    model_.Begin(model_.last_snapshot() + 1, false);
    for (LakeOperation operation : attempt.operations) {
      ResolveIds(*attempt.result, &operation);
      model_.Apply(operation);
    }
    const bool made_snapshot = model_.Commit(attempt.message);
    ASSERT_THAT(model_.problems(), ::testing::IsEmpty()) << Describe(attempt);
    ASSERT_EQ(attempt.result->snapshot, model_.last_snapshot()) << Describe(attempt);
    ASSERT_EQ(model_.CheckRowIds(), "") << Describe(attempt);
    if (made_snapshot) {
      by_snapshot_[model_.last_snapshot()] = {.attempt = &attempt,
                                              .words = model_.words(),
                                              .touched = model_.touched(),
                                              .next_catalog_id = model_.next_catalog_id(),
                                              .next_file_id = model_.next_file_id()};
    }
  }

  void CompareSights(const Attempt& attempt) const {
    if (attempt.sights.empty()) {
      return;
    }
    LakeModel model = model_;
    const SnapshotId pending = attempt.base_snapshot + 1;
    model.Begin(pending, true);
    size_t done = 0;
    for (const Attempt::Sight& sight : attempt.sights) {
      for (; done < sight.operations; ++done) {
        model.Apply(attempt.operations[done]);
      }
      const Lines expected = model.Rows(sight.relation, pending);
      ASSERT_TRUE(sight.lines == expected)
          << "after " << done << " operations the transaction saw of " << sight.relation << "\n"
          << Difference(sight.lines, expected) << "\n"
          << Describe(attempt);
    }
    for (; done < attempt.operations.size(); ++done) {
      model.Apply(attempt.operations[done]);
    }
    ASSERT_THAT(model.problems(), ::testing::IsEmpty()) << Describe(attempt);
  }

  // --- Catalog and model ---

  void CompareAll() const {
    const ReadView current = catalog_->Current();
    ASSERT_EQ(current.last_snapshot(), model_.last_snapshot());
    CompareSnapshots(current);
    ASSERT_FALSE(HasFatalFailure());
    for (const LakeRow& row : ReadRows(current, BuiltinRelationById(kTableColumnStats))) {
      ASSERT_EQ(model_.CheckColumnStats(row), "")
          << LineOf(row) << CommitsThatMention(row.at("table_id"));
    }
    for (const LakeRow& row : ReadRows(current, BuiltinRelationById(kTableStats))) {
      ASSERT_GE(NumberOf(row, "record_count"), model_.RecordCount(row.at("table_id")));
    }
    for (SnapshotId at = 0; at <= model_.last_snapshot(); ++at) {
      const auto view = catalog_->At(at);
      ASSERT_TRUE(view.ok()) << view.status();
      CompareAt(*view);
      ASSERT_FALSE(HasFatalFailure());
    }
    EXPECT_THAT(FindingsIn(current), ::testing::IsEmpty());
  }

  std::string CommitsThatMention(const std::string& id) const {
    std::string text;
    for (const auto& [snapshot, made] : by_snapshot_) {
      const std::string commit = Describe(*made.attempt);
      if (commit.find(id) != std::string::npos) {
        StrAppend(&text, "\n", commit);
      }
    }
    return text;
  }

  void CompareAt(const ReadView& view) const {
    std::map<std::string, std::vector<LakeRow>> rows;
    for (const RelationRef& relation : view.relations().relations()) {
      const std::string name = NameInModel(relation->name);
      if (!name.empty()) {
        std::vector<LakeRow>& all = rows[name];
        for (LakeRow& row : ReadRows(view, relation)) {
          all.push_back(std::move(row));
        }
      }
    }
    for (const std::string& name : model_.Relations()) {
      rows[name];
    }
    for (auto& [name, of_relation] : rows) {
      const Lines found = LinesOf(name, std::move(of_relation));
      const Lines expected = model_.Rows(name, view.snapshot());
      ASSERT_TRUE(found == expected) << name << " at snapshot " << view.snapshot() << "\n"
                                     << Difference(found, expected) << "\n"
                                     << TextOfSnapshot(view.snapshot());
    }
  }

  // The rows of snapshots one after the other.
  void CompareSnapshots(const ReadView& current) const {
    const std::vector<LakeRow> snapshots = ReadRows(current, BuiltinRelationById(kSnapshot));
    const std::vector<LakeRow> changes = ReadRows(current, BuiltinRelationById(kSnapshotChanges));
    ASSERT_EQ(snapshots.size(), model_.last_snapshot() + 1);
    ASSERT_EQ(changes.size(), snapshots.size());
    for (size_t i = 1; i < snapshots.size(); ++i) {
      const LakeRow& row = snapshots[i];
      const LakeRow& before = snapshots[i - 1];
      ASSERT_EQ(NumberOf(row, "snapshot_id"), static_cast<int64_t>(i)) << "no gaps";
      ASSERT_LT(TextOf(before, "snapshot_time"), TextOf(row, "snapshot_time"));
      const Made& made = by_snapshot_.at(i);
      for (const auto& [column, next] : {std::pair("next_catalog_id", made.next_catalog_id),
                                         std::pair("next_file_id", made.next_file_id)}) {
        ASSERT_GE(NumberOf(row, column), next) << Describe(*made.attempt);
        ASSERT_GE(NumberOf(row, column), NumberOf(before, column));
      }
      CompareWords(TextOf(changes[i], "changes_made"), made);
      ASSERT_FALSE(HasFatalFailure());
    }
  }

  struct Made {
    const Attempt* attempt = nullptr;
    std::set<std::string> words;
    std::set<int64_t> touched;
    int64_t next_catalog_id = 0;
    int64_t next_file_id = 0;
  };

  static void CompareWords(const std::string& text, const Made& made) {
    const std::set<std::string> words = WordsOf(text);
    for (const std::string& word : made.words) {
      ASSERT_TRUE(words.contains(word)) << "changes_made lacks " << word << ": " << text << "\n"
                                        << Describe(*made.attempt);
    }
    for (const std::string& word : words) {
      const size_t colon = word.find(':');
      ASSERT_NE(colon, std::string::npos) << text;
      const auto id = ParseNumber<int64_t>(std::string_view(word).substr(colon + 1));
      ASSERT_TRUE(!id.has_value() || made.touched.contains(*id))
          << "changes_made speaks of " << word << ": " << text << "\n"
          << Describe(*made.attempt);
      ASSERT_TRUE(id.has_value() || word.starts_with("created_")) << text;
    }
  }

  std::string TextOfSnapshot(SnapshotId snapshot) const {
    const auto made = by_snapshot_.find(snapshot);
    return made == by_snapshot_.end() ? "" : Describe(*made->second.attempt);
  }

  // With VARVE_MODEL_TRACE set: what was committed, with the ids it was given.
  void PrintIfAsked() const {
    if (std::getenv("VARVE_MODEL_TRACE") == nullptr) {
      return;
    }
    std::map<Csn, Attempt> commits;
    for (const Attempt& attempt : history_->attempts()) {
      if (attempt.result.has_value()) {
        Attempt& commit = commits[attempt.result->csn] = attempt;
        for (LakeOperation& operation : commit.operations) {
          ResolveIds(*attempt.result, &operation);
        }
      }
    }
    for (const auto& [csn, commit] : commits) {
      std::printf("csn %llu %s\n", static_cast<unsigned long long>(csn), Describe(commit).c_str());
    }
  }

  // All comparisons of a history that is over: also reopened, and read-only.
  void Compare() {
    PrintIfAsked();
    ASSERT_FALSE(HasFailure());
    TellModel();
    ASSERT_FALSE(HasFailure());
    CompareAll();
    ASSERT_FALSE(HasFailure());
    Reopen();
    CompareAll();
    ASSERT_FALSE(HasFailure()) << "reopened";
    Reopen({.read_only = true});
    CompareAll();
    ASSERT_FALSE(HasFailure()) << "read-only";
    EXPECT_TRUE(absl::IsFailedPrecondition(BeginTransaction(catalog_.get()).status()));
  }

  std::unique_ptr<Attempts> history_;
  LakeModel model_;
  uint64_t lakes_ = 0;
  std::map<SnapshotId, Made> by_snapshot_;
  Csn first_csn_ = 0;
};

constexpr uint64_t kHistory = 40;  // transactions of each writer in one catalog

TEST_F(TransactionModel, OneTransactionAfterTheOtherNeverConflicts) {
  const uint64_t iterations = NumberFromEnvironment("VARVE_MODEL_ITERATIONS", kHistory);
  for (uint64_t i = 0; i < iterations; i += kHistory) {
    NewLake();
    Run(Seed() + i, std::min(kHistory, iterations - i), false);
    EXPECT_EQ(history_->conflicts(), 0U);
    Compare();
    ASSERT_FALSE(HasFailure()) << "in history " << i / kHistory;
  }
  EXPECT_GT(history_->commits(), kHistory);
}

TEST_F(TransactionModel, SeveralWritersLeaveWhatTheirCommitsSayOneAfterTheOther) {
  const uint64_t iterations = NumberFromEnvironment("VARVE_MODEL_ITERATIONS", 2 * kHistory);
  size_t commits = 0;
  size_t conflicts = 0;
  for (uint64_t i = 0; i < iterations; i += kHistory) {
    NewLake();
    Run(Seed() + i, std::min(kHistory, iterations - i), true);
    Compare();
    ASSERT_FALSE(HasFailure()) << "in history " << i / kHistory;
    commits += history_->commits();
    conflicts += history_->conflicts();
  }
  std::printf("%zu commits, %zu conflicts\n", commits, conflicts);
  EXPECT_GT(commits, kHistory);
  EXPECT_GT(conflicts, 0U);
}

}  // namespace
}  // namespace varve
