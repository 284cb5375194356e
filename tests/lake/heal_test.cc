// Healing what verify finds: every rule that says so is mended, alone, and nothing else changes.

#include "lake/heal/heal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/strings.h"
#include "catalog/audit.h"
#include "relations/row_reader.h"
#include "tests/lake/verify_cases.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::IsSubsetOf;
using ::testing::Not;
using ::testing::SizeIs;

// "error repeated-key ducklake_tag | …"
const RuleInfo& RuleOf(const std::string& finding) {
  const size_t start = finding.find(' ') + 1;
  return *FindRule(finding.substr(start, finding.find(' ', start) - start));
}

std::set<int64_t> DataFilesOf(const Catalog& catalog) {
  std::set<int64_t> files;
  const absl::Status read =
      ForEachRow(catalog.Current(), kDataFile, {"data_file_id"}, {.rows = ScanRows::kAllVersions},
                 [&](const RowReader& row) { files.insert(row.Int(0)); });
  EXPECT_TRUE(read.ok()) << read;
  return files;
}

std::vector<std::string> NamesOf(const HealingReport& report) {
  std::vector<std::string> names;
  for (const HealingQuestion& question : report.questions) {
    names.push_back(question.name);
  }
  return names;
}

class HealRuleTest : public ::testing::TestWithParam<VerifyCase> {};

TEST_P(HealRuleTest, MendsWhatVerifySaysItMends) {
  const VerifyCase& c = GetParam();
  const TempDir dir;
  const std::unique_ptr<Catalog> catalog = OpenBroken(c, dir / "lake");
  ASSERT_NE(catalog, nullptr);
  const std::set<int64_t> files = DataFilesOf(*catalog);
  const absl::StatusOr<HealingReport> report = Heal(catalog.get());
  ASSERT_TRUE(report.ok()) << report.status();
  const std::vector<std::string> left = FindingsOf(*catalog);
  EXPECT_THAT(left, IsSubsetOf(c.findings)) << "healing broke something";
  EXPECT_EQ(DataFilesOf(*catalog), files);
  for (const std::string& finding : c.findings) {
    const RuleInfo& rule = RuleOf(finding);
    const bool is_note = finding.starts_with("note ") && rule.severity == Severity::kError;
    if (rule.rule == Rule::kOrphan && !report->questions.empty()) {
      continue;  // it may be the evidence for the question
    }
    if (!is_note && rule.cure == Cure::kHeal) {
      EXPECT_THAT(left, Not(Contains(finding)));
    } else if (rule.cure == Cure::kNone || is_note) {
      EXPECT_THAT(left, Contains(finding)) << "then the table of rules should say that it heals";
    }
  }
  const absl::StatusOr<HealingReport> again = Heal(catalog.get());
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_THAT(again->acts, IsEmpty());
  EXPECT_EQ(again->csn, 0U);
}

INSTANTIATE_TEST_SUITE_P(All, HealRuleTest, ::testing::ValuesIn(VerifyCases()),
                         [](const ::testing::TestParamInfo<VerifyCase>& info) {
                           return StrCat(info.param.name, "_", info.index);
                         });

class HealTest : public ::testing::Test {
 protected:
  void Break(const std::vector<std::string>& edits) {
    catalog_ = OpenBroken({.name = "", .edits = edits, .findings = {}}, dir_ / "lake");
    ASSERT_NE(catalog_, nullptr);
  }
  HealingReport MustHeal(const HealingOptions& options = {}) {
    absl::StatusOr<HealingReport> report = Heal(catalog_.get(), options);
    EXPECT_TRUE(report.ok()) << report.status();
    return report.ok() ? *std::move(report) : HealingReport();
  }
  std::vector<std::string> Errors() const {
    std::vector<std::string> errors = FindingsOf(*catalog_);
    std::erase_if(errors, [](const std::string& finding) { return finding.starts_with("note "); });
    return errors;
  }

  TempDir dir_;
  std::unique_ptr<Catalog> catalog_;
};

TEST_F(HealTest, ACleanLakeIsLeftAsItIs) {
  Break({});
  const Csn before = catalog_->Current().csn();
  const HealingReport report = MustHeal();
  EXPECT_THAT(report.acts, IsEmpty());
  EXPECT_THAT(report.questions, IsEmpty());
  EXPECT_EQ(catalog_->Current().csn(), before);
}

// ALTER and RENAME in one transaction: both names live (duckdb/ducklake #1332).
TEST_F(HealTest, TheNameBeforeEndsWhereTheNextBegins) {
  Break({"+ table table_id=2 begin_snapshot=11 schema_id=1 table_name=t2 path=t/"});
  const HealingReport report = MustHeal();
  ASSERT_THAT(report.acts, SizeIs(1));
  EXPECT_EQ(TextOf(report.acts[0]),
            "end_snapshot=NULL -> end_snapshot=11: the next version begins there");
  EXPECT_EQ(report.acts[0].key, "table_id=2 begin_snapshot=2");
  EXPECT_THAT(Errors(), IsEmpty());
}

TEST_F(HealTest, EachActIsInTheAuditLog) {
  Break({"+ table table_id=2 begin_snapshot=11 schema_id=1 table_name=t2 path=t/",
         "+ file_column_stats data_file_id=7 table_id=2 column_id=1"});
  const HealingReport report = MustHeal();
  std::vector<std::string> entries;
  ASSERT_TRUE(ReadAudit(*catalog_->LatestState(), [&](const AuditEntry& entry) {
                EXPECT_EQ(entry.csn, report.csn);
                entries.push_back(StrCat(entry.action, " ", entry.object, ": ", entry.detail));
                return absl::OkStatus();
              }).ok());
  EXPECT_THAT(entries, ElementsAre(AllOf(HasSubstr("heal ducklake_table table_id=2"),
                                         HasSubstr("overlapping-intervals: end_snapshot=NULL")),
                                   AllOf(HasSubstr("heal ducklake_file_column_stats"),
                                         HasSubstr("orphan: removed"))));
}

TEST_F(HealTest, ADryRunOnlyTells) {
  Break({"+ table table_id=2 begin_snapshot=11 schema_id=1 table_name=t2 path=t/"});
  const Csn before = catalog_->Current().csn();
  const std::vector<std::string> errors = Errors();
  EXPECT_THAT(MustHeal({.dry_run = true}).acts, SizeIs(1));
  EXPECT_EQ(catalog_->Current().csn(), before);
  EXPECT_EQ(Errors(), errors);
}

// Of two live rows from one snapshot the one written last stays (duckdb/ducklake #683).
TEST_F(HealTest, OfADoubledColumnTheLastStays) {
  Break({"= column column_id=1 : column_type=int16",
         "+ column table_id=2 column_id=1 begin_snapshot=2 column_order=1 column_name=id "
         "column_type=int32"});
  EXPECT_THAT(MustHeal().acts, SizeIs(1));
  EXPECT_THAT(Errors(), IsEmpty());
  std::vector<std::string> types;
  ASSERT_TRUE(ForEachRow(catalog_->Current(), kColumn, {"column_id", "column_type"}, {},
                         [&](const RowReader& row) {
                           if (row.Int(0) == 1) {
                             types.emplace_back(row.Text(1));
                           }
                         })
                  .ok());
  EXPECT_THAT(types, ElementsAre("int32"));
}

// Clients give a column its id as its place: any other could be that of their next new column.
TEST_F(HealTest, AColumnGetsThePlaceOfItsId) {
  Break({"= column column_id=2 begin_snapshot=11 : column_order=1"});
  const HealingReport report = MustHeal();
  ASSERT_THAT(report.acts, SizeIs(1));
  EXPECT_THAT(TextOf(report.acts[0]), HasSubstr("column_order=1 -> column_order=2:"));
}

TEST_F(HealTest, BoundsOfATableBecomeThoseOfItsRows) {
  Break({"= table_column_stats column_id=1 : min_value=149 max_value=-3"});
  const HealingReport report = MustHeal();
  ASSERT_THAT(report.acts, SizeIs(1));
  EXPECT_THAT(TextOf(report.acts[0]),
              HasSubstr("min_value=149 max_value=-3 -> min_value=-9 max_value=149:"));
  EXPECT_THAT(Errors(), IsEmpty());
}

TEST_F(HealTest, BoundsOfATableAreUnknownIfThoseOfAFileAre) {
  Break({"= file_column_stats data_file_id=0 column_id=1 : min_value=NULL max_value=NULL",
         "= table_column_stats column_id=1 : min_value=149 max_value=-3"});
  const HealingReport report = MustHeal();
  ASSERT_THAT(report.acts, SizeIs(1));
  EXPECT_THAT(TextOf(report.acts[0]), HasSubstr("-> min_value=NULL max_value=NULL:"));
  EXPECT_THAT(Errors(), IsEmpty());
}

TEST_F(HealTest, TwoTablesOfOneIdAreAskedAbout) {
  const std::vector<std::string> edits = {
      "= table table_id=2 : table_uuid=00000000-0000-4000-8000-00000000000a",
      "+ table table_id=2 begin_snapshot=11 schema_id=1 table_name=other path=o/ "
      "table_uuid=00000000-0000-4000-8000-00000000000b"};
  Break(edits);
  const HealingReport asked = MustHeal();
  EXPECT_THAT(NamesOf(asked), ElementsAre("table:2"));
  EXPECT_THAT(asked.acts, IsEmpty());
  const absl::Status wrong = Heal(catalog_.get(), {.choices = {{"table:2", "both"}}}).status();
  EXPECT_TRUE(absl::IsInvalidArgument(wrong)) << wrong;
  EXPECT_THAT(std::string(MessageOf(wrong)), HasSubstr("choose older or newer"));
  const absl::Status unasked = Heal(catalog_.get(), {.choices = {{"table:9", "newer"}}}).status();
  EXPECT_TRUE(absl::IsInvalidArgument(unasked)) << unasked;

  EXPECT_THAT(MustHeal({.choices = {{"table:2", "older"}}}).acts, SizeIs(1));
  EXPECT_THAT(Errors(), IsEmpty());
}

// The schema's name is in what the snapshot says it did.
TEST_F(HealTest, ALostSchemaIsMadeAgain) {
  Break({"- schema schema_id=1",
         "= snapshot_changes snapshot_id=2 : changes_made='created_table:\"sales\".\"t\"'",
         "= snapshot_changes snapshot_id=6 : changes_made='created_view:\"sales\".\"v\"'"});
  MustHeal();
  EXPECT_THAT(Errors(), IsEmpty());
  std::vector<std::string> names;
  ASSERT_TRUE(ForEachRow(catalog_->Current(), kSchema, {"schema_name", "path"}, {},
                         [&](const RowReader& row) {
                           names.push_back(StrCat(row.Text(0), " ", row.Text(1)));
                         })
                  .ok());
  EXPECT_THAT(names, ElementsAre("main main/", "sales sales/"));
}

TEST_F(HealTest, FilesOfNoTableAreAskedAbout) {
  Break(
      {"+ data_file data_file_id=3 table_id=9 begin_snapshot=4 path=e.parquet "
       "file_format=parquet record_count=50 file_size_bytes=500 row_id_start=0"});
  EXPECT_THAT(NamesOf(MustHeal()), ElementsAre("files:9"));
  MustHeal({.choices = {{"files:9", "give-up"}}});
  EXPECT_THAT(Errors(), IsEmpty());
  EXPECT_TRUE(DataFilesOf(*catalog_).contains(3)) << "a clean-up has to find the file";
}

TEST_F(HealTest, ALostInlinedTableIsForgottenWhereFilesHaveAllRows) {
  const std::string lost =
      "+ inlined_data_tables table_id=2 table_name=ducklake_inlined_data_2_7 schema_version=7";
  Break({lost});
  EXPECT_THAT(NamesOf(MustHeal()), ElementsAre("inlined:2.7"));
  catalog_.reset();
  std::filesystem::remove_all(dir_ / "lake");
  Break({lost, "= table_stats table_id=2 : next_row_id=150", "- inlined_data_2_6 row_id=150",
         "- inlined_data_2_6 row_id=151"});
  EXPECT_THAT(MustHeal().questions, IsEmpty());
  EXPECT_THAT(Errors(), IsEmpty());
}

TEST(HealChoices, AreParsed) {
  const auto choices = ParseChoices("table:4=newer,inlined:1.2=give-up,data-path=s3://b/a=b/");
  ASSERT_TRUE(choices.ok()) << choices.status();
  EXPECT_THAT(*choices, SizeIs(3));
  EXPECT_EQ(choices->at("data-path"), "s3://b/a=b/");
  EXPECT_TRUE(ParseChoices("")->empty());
  EXPECT_TRUE(absl::IsInvalidArgument(ParseChoices("table:4").status()));
}

}  // namespace
}  // namespace varve
