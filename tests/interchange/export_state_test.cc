// Exporting the state at a snapshot, and what an export does not do to what is there already.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <functional>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/name_index.h"
#include "interchange/export_filter.h"
#include "interchange/postgres/postgres_connection.h"
#include "lake/transaction.h"
#include "lake/verify/verify.h"
#include "relations/row_reader.h"
#include "tests/interchange/interchange_fixtures.h"
#include "tests/interchange/postgres_server.h"

namespace varve {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The small catalog, and the state of it at snapshots made into catalogs of their own.
class ExportState : public testing::Test {
 protected:
  void SetUp() override {
    catalog_ = ImportAndOpen("csv:" + SmallCatalogDirectory(), place_ / "catalog");
    ASSERT_NE(catalog_, nullptr);
  }

  // The exported and again imported state; nullptr, with a failure recorded, when that fails.
  std::unique_ptr<Catalog> StateAt(SnapshotId snapshot) {
    const absl::StatusOr<ReadView> view = catalog_->At(snapshot);
    if (!view.ok()) {
      ADD_FAILURE() << view.status();
      return nullptr;
    }
    const std::string directory = place_ / StrCat("at", snapshot);
    const absl::StatusOr<ExportSummary> exported = ExportCatalog(*view, "csv:" + directory);
    if (!exported.ok()) {
      ADD_FAILURE() << exported.status();
      return nullptr;
    }
    return ImportAndOpen("csv:" + directory, place_ / StrCat("state", snapshot));
  }

  TemporaryDirectory place_;
  std::unique_ptr<Catalog> catalog_;
};

// What is exported at any snapshot breaks no rule: no dangling partitioning, no id that would be
// given out again, no bounds that do not cover a file.
TEST_F(ExportState, BreaksNoRuleAtAnySnapshot) {
  for (const SnapshotId snapshot : {0, 1, 5, 17, 27, 34, 37, 48, 60, 79, 93}) {
    const std::unique_ptr<Catalog> state = StateAt(snapshot);
    ASSERT_NE(state, nullptr);
    const absl::StatusOr<VerifySummary> summary =
        Verify(state->Current(), {}, [&](const Finding& finding) {
          EXPECT_EQ(finding.severity, Severity::kNote)
              << "at " << snapshot << ": " << finding.relation << " " << finding.key << " "
              << finding.message;
        });
    ASSERT_TRUE(summary.ok()) << summary.status();
    EXPECT_GT(summary->rows_checked, 0);
  }
}

// Everything with begin and end, and its children, is what was visible, with ends left out.
TEST_F(ExportState, HoldsWhatWasVisibleWithoutLaterEnds) {
  for (const SnapshotId snapshot : {0, 1, 27, 48, 79, 93}) {
    const std::unique_ptr<Catalog> state = StateAt(snapshot);
    ASSERT_NE(state, nullptr);
    const absl::StatusOr<ReadView> original = catalog_->At(snapshot);
    ASSERT_TRUE(original.ok()) << original.status();
    const ReadView exported = state->Current();
    EXPECT_EQ(exported.snapshot(), snapshot);
    for (const RelationRef& relation : exported.relations().relations()) {
      const bool is_versioned = relation->versioning == Versioning::kInterval;
      if (!is_versioned && relation->versioning != Versioning::kViaParent) {
        continue;
      }
      std::vector<std::string> expected = VisibleRows(*original, relation->name);
      if (is_versioned) {
        // Ends that came after the snapshot are not known in its state.
        const size_t end = *relation->end_column;
        for (std::string& row : expected) {
          size_t begin_of_end = 0;
          for (size_t i = 0; i < end; ++i) {
            begin_of_end = row.find('|', begin_of_end) + 1;
          }
          const size_t after = std::min(row.find('|', begin_of_end), row.size());
          row.replace(begin_of_end, after - begin_of_end, "NULL");
        }
      }
      EXPECT_EQ(VisibleRows(exported, relation->name), expected)
          << relation->name << " at " << snapshot;
    }
  }
}

// A client that goes on from snapshot 12 makes a snapshot 13, and sees what a file has of that.
TEST_F(ExportState, IsRefusedWhereFilesHoldRowsOfLaterSnapshots) {
  for (const auto& [snapshot, up_to] : {std::pair(12, 16), std::pair(18, 20), std::pair(71, 79)}) {
    const absl::StatusOr<ReadView> view = catalog_->At(static_cast<SnapshotId>(snapshot));
    ASSERT_TRUE(view.ok()) << view.status();
    const absl::Status status = ExportCatalog(*view, "csv:" + (place_ / "refused")).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
    EXPECT_THAT(std::string(MessageOf(status)),
                testing::ContainsRegex(StrCat("holds rows of snapshots up to ", up_to,
                                              ", .*export the latest snapshot")));
    EXPECT_THAT(place_.Entries(), ElementsAre("catalog"));
  }
}

// A table keeps the schemas that it was in, and those that these lay in.
TEST_F(ExportState, HoldsSchemasWithThoseTheyLieIn) {
  catalog_.reset();
  ASSERT_TRUE(CreateCatalog(place_ / "nested", {.data_path = "/lake/"}).ok());
  absl::StatusOr<std::unique_ptr<Catalog>> opened = Catalog::Open(place_ / "nested");
  ASSERT_TRUE(opened.ok()) << opened.status();
  catalog_ = *std::move(opened);
  const auto commit = [&](const std::function<absl::Status(Transaction&)>& work) {
    const absl::Status status = RunInTransaction(catalog_.get(), work).status();
    ASSERT_TRUE(status.ok()) << status;
  };
  commit([](Transaction& tx) -> absl::Status {
    const int64_t a = tx.CreateSchema("a").value();
    const int64_t b = tx.CreateSchema(a, "b").value();
    const int64_t c = tx.CreateSchema(b, "c").value();
    VARVE_RETURN_IF_ERROR(tx.CreateSchema(a, "beside").status());
    return tx.CreateTable(c, "t", std::vector<ColumnDefinition>{{.name = "id", .type = "int64"}})
        .status();
  });
  commit([](Transaction& tx) -> absl::Status {
    VARVE_RETURN_IF_ERROR(tx.MoveTable(5, 0));
    return tx.DropSchema(1, DropBehavior::kCascade);
  });
  const auto names = [](const Catalog& catalog, ScanRows rows) {
    std::vector<std::string> found;
    const absl::Status status =
        ForEachRow(catalog.Current(), kSchema, {"schema_name"}, {.rows = rows},
                   [&](const RowReader& row) { found.emplace_back(row.Text(0)); });
    EXPECT_TRUE(status.ok()) << status;
    return found;
  };
  const std::unique_ptr<Catalog> before = StateAt(1);
  ASSERT_NE(before, nullptr);
  EXPECT_THAT(names(*before, ScanRows::kVisible), ElementsAre("main", "a", "b", "c", "beside"));
  EXPECT_EQ((*NameIndex::Load(before->Current()))->Tables().front().schema, "a.b.c");
  const std::unique_ptr<Catalog> after = StateAt(2);
  ASSERT_NE(after, nullptr);
  EXPECT_THAT(names(*after, ScanRows::kVisible), ElementsAre("main"));
  EXPECT_THAT(names(*after, ScanRows::kAllVersions), ElementsAre("main", "a", "b", "c"));
}

TEST_F(ExportState, HoldsTheOneSnapshot) {
  const std::unique_ptr<Catalog> state = StateAt(48);
  ASSERT_NE(state, nullptr);
  EXPECT_THAT(VisibleRows(state->Current(), "ducklake_snapshot"), ElementsAre(HasSubstr("'48'|")));
  EXPECT_THAT(VisibleRows(state->Current(), "ducklake_snapshot_changes"),
              ElementsAre(HasSubstr("'48'|")));
  EXPECT_FALSE(state->At(47).ok());
}

TEST_F(ExportState, HoldsStatisticsAndInlinedTablesOfVisibleTablesOnly) {
  const std::unique_ptr<Catalog> early = StateAt(5);
  ASSERT_NE(early, nullptr);
  const ReadView view = early->Current();
  std::vector<std::string> tables;
  for (const std::string& row : VisibleRows(view, "ducklake_table")) {
    tables.push_back(row.substr(0, row.find('|')));
  }
  ASSERT_FALSE(tables.empty());
  for (const std::string& row : VisibleRows(view, "ducklake_table_stats")) {
    EXPECT_THAT(tables, testing::Contains(row.substr(0, row.find('|'))));
  }
  for (const std::string& row : VisibleRows(view, "ducklake_inlined_data_tables")) {
    EXPECT_THAT(tables, testing::Contains(row.substr(0, row.find('|'))));
  }
  EXPECT_EQ(view.relations().FindByName("ducklake_inlined_data_29_50"), nullptr);

  const std::unique_ptr<Catalog> bootstrap = StateAt(0);
  ASSERT_NE(bootstrap, nullptr);
  EXPECT_THAT(VisibleRows(bootstrap->Current(), "ducklake_table_stats"), IsEmpty());
  EXPECT_THAT(VisibleRows(bootstrap->Current(), "ducklake_inlined_data_tables"), IsEmpty());
  EXPECT_THAT(VisibleRows(bootstrap->Current(), "ducklake_name_mapping"), IsEmpty());
}

TEST_F(ExportState, RefusesADirectoryThatIsNotEmptyAndAFileThatIsThere) {
  WriteFile(place_ / "precious", "text");
  std::filesystem::create_directory(place_ / "full");
  WriteFile(place_ / "full/file", "text");
  for (const std::string& target :
       {"csv:" + (place_ / "precious"), "csv:" + (place_ / "full"),
        "sqlite:" + (place_ / "precious"), "sqlite:" + (place_ / "full")}) {
    const absl::Status status = ExportCatalog(catalog_->Current(), target).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kAlreadyExists) << target << ": " << status;
  }
  EXPECT_EQ(ReadFile(place_ / "precious"), "text");
  EXPECT_EQ(ReadFile(place_ / "full/file"), "text");
}

TEST_F(ExportState, TakesAnEmptyDirectoryAndATrailingSlash) {
  std::filesystem::create_directory(place_ / "empty");
  EXPECT_TRUE(ExportCatalog(catalog_->Current(), "csv:" + (place_ / "empty/")).ok());
  EXPECT_TRUE(std::filesystem::exists(place_ / "empty/ducklake_table.csv"));
  EXPECT_THAT(place_.Entries(), ElementsAre("catalog", "empty"));
}

TEST_F(ExportState, NamesAPlaceThatCannotBeWritten) {
  WriteFile(place_ / "file", "text");
  for (const std::string kind : {"csv:", "sqlite:"}) {
    EXPECT_THAT(
        ExportCatalog(catalog_->Current(), kind + (place_ / "file/at/all")).status().ToString(),
        HasSubstr(place_ / "file/at"));
  }
  EXPECT_THAT(ExportCatalog(catalog_->Current(), "parquet:x").status().ToString(),
              HasSubstr("expected csv:DIR"));
}

TEST_F(ExportState, RefusesASchemaThatHoldsACatalogAndLeavesItAsItWas) {
  const absl::StatusOr<PostgresServer*> server = PostgresServer::Shared();
  ASSERT_TRUE(server.ok()) << server.status();
  const absl::StatusOr<std::string> conninfo = (*server)->CreateDatabase();
  ASSERT_TRUE(conninfo.ok()) << conninfo.status();
  const absl::StatusOr<std::unique_ptr<PostgresConnection>> connection =
      PostgresConnection::Connect(*conninfo);
  ASSERT_TRUE(connection.ok()) << connection.status();
  ASSERT_TRUE((*connection)->Query("CREATE TABLE ducklake_view (a int)").ok());
  const absl::Status status = ExportCatalog(catalog_->Current(), "postgres:" + *conninfo).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kAlreadyExists) << status;
  EXPECT_THAT(std::string(MessageOf(status)), HasSubstr("schema public has a table ducklake_view"));
  const absl::StatusOr<PostgresResult> tables =
      (*connection)
          ->Query("SELECT string_agg(relname, ' ') FROM pg_class WHERE relname LIKE 'ducklake%'");
  EXPECT_EQ(tables->text(0, 0), "ducklake_view");
}

}  // namespace
}  // namespace varve
