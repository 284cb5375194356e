// A session over a catalog in a temporary directory, whose answers are texts.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "sql/session.h"
#include "sql/transaction/database.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"
#include "tests/catalog/support/catalog_fixture.h"

namespace varve::sql {

class SessionFixture : public ::testing::Test {
 protected:
  void SetUp() override {
    CopyNewCatalog(path(), "1.1");
    OpenDatabase();
  }

  std::string path() const { return dir_ / "catalog"; }

  void OpenDatabase(const DatabaseOptions& options = {}) {
    session_.reset();
    database_.reset();
    absl::StatusOr<std::shared_ptr<Database>> database = Database::Open(path(), options);
    ASSERT_TRUE(database.ok()) << database.status();
    database_ = *std::move(database);
    session_ = NewSession();
  }

  std::unique_ptr<Session> NewSession(SessionOptions options = {}) {
    absl::StatusOr<std::unique_ptr<Session>> session = Session::Open(database_, std::move(options));
    EXPECT_TRUE(session.ok()) << session.status();
    return session.ok() ? *std::move(session) : nullptr;
  }

  // Runs a message and returns, a line each: rows with "|" between their values and NULL as "-",
  // tags, and of an error its SQLSTATE and text, which end the message.
  std::vector<std::string> Run(std::string_view text) { return RunOn(session_.get(), text); }

  static std::vector<std::string> RunOn(Session* session, std::string_view text) {
    std::vector<std::string> lines;
    absl::Status outcome;
    const absl::StatusOr<std::vector<StatementRef>> statements = session->Parse(text);
    if (!statements.ok()) {
      outcome = statements.status();
    } else {
      for (size_t i = 0; i < statements->size() && outcome.ok(); ++i) {
        outcome =
            RunStatement(session, (*statements)[i], Row(), i + 1 == statements->size(), &lines);
      }
    }
    const absl::Status ended = session->EndMessage(outcome);
    if (outcome.ok()) outcome = ended;
    if (!outcome.ok()) {
      const SqlError error = SqlErrorOf(outcome);
      lines.push_back(StrCat("ERROR ", error.state, ": ", error.message));
    }
    return lines;
  }

  static absl::Status RunStatement(Session* session, StatementRef statement, Row parameters,
                                   bool is_last, std::vector<std::string>* lines) {
    absl::StatusOr<std::unique_ptr<RunningStatement>> running =
        session->Execute(std::move(statement), std::move(parameters), is_last);
    if (!running.ok()) return running.status();
    if ((*running)->delivery() == Delivery::kRows) {
      const absl::Status status = AppendRows(running->get(), lines);
      if (!status.ok()) return status;
    } else if ((*running)->delivery() == Delivery::kCopyOut) {
      std::string bytes;
      std::vector<size_t> ends;
      for (;;) {
        const absl::StatusOr<bool> more = (*running)->NextCopyData(&bytes, &ends);
        if (!more.ok()) return more.status();
        if (!*more) break;
      }
      size_t begin = 0;
      for (const size_t end : ends) {
        lines->push_back(bytes.substr(begin, end - begin));
        if (lines->back().ends_with('\n')) lines->back().pop_back();
        begin = end;
      }
    }
    const absl::StatusOr<std::string> tag = (*running)->Finish();
    if (!tag.ok()) return tag.status();
    lines->push_back(*tag);
    return absl::OkStatus();
  }

  static absl::Status AppendRows(RunningStatement* running, std::vector<std::string>* lines) {
    ColumnBatch batch;
    for (;;) {
      const absl::StatusOr<bool> has_rows = running->Next(&batch);
      if (!has_rows.ok()) return has_rows.status();
      if (!*has_rows) return absl::OkStatus();
      for (size_t row = 0; row < batch.num_rows(); ++row) {
        std::string line;
        for (size_t i = 0; i < batch.num_columns(); ++i) {
          if (i > 0) line += "|";
          const Datum value = batch.column(i).at(row);
          if (value.is_null()) {
            line += "-";
          } else {
            AppendValueText(running->columns()[i].type, value, {}, &line);
          }
        }
        lines->push_back(std::move(line));
      }
    }
  }

  TempDir dir_;
  std::shared_ptr<Database> database_;
  std::unique_ptr<Session> session_;
};

}  // namespace varve::sql
