#include "lake/client/flush_positions.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/ducklake_type.h"
#include "base/interval.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/bucket_hash.h"
#include "lake/codec/inlined_value.h"
#include "lake/guard/violation.h"
#include "lake/inlined_shape.h"
#include "lake/partition_transform.h"
#include "lake/statistics/inlined_values.h"
#include "lake/verify/value_bounds.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr auto kBefore = CommitView::Side::kBefore;
constexpr auto kAfter = CommitView::Side::kAfter;

bool IsStoredAsBytes(std::string_view type) {
  return type == "varchar" || type == "json";
}

bool IsLargeInteger(std::string_view type) {
  return type == "uint64" || type == "int128" || type == "uint128";
}

bool IsStoredAsText(std::string_view type, InlinedStorage storage) {
  if (storage == InlinedStorage::kSqlite &&
      (type.starts_with("float") || type.starts_with("decimal") || type.starts_with("time") ||
       type == "interval")) {
    return true;
  }
  return IsLargeInteger(type) || type == "date" || type.starts_with("timestamp") ||
         IsNestedType(type);
}

// What DuckDB's cast from BLOB to VARCHAR gives.
std::string Escaped(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) {
    if (byte >= ' ' && byte <= '~' && byte != '\\' && byte != '\'' && byte != '"') {
      text.push_back(byte);
    } else {
      absl::StrAppendFormat(&text, "\\x%02X", static_cast<unsigned char>(byte));
    }
  }
  return text;
}

int32_t BucketOfText(std::string_view text, int32_t buckets) {
  return BucketOf(*BucketHash(Type(TypeKind::kVarchar), Datum::Bytes(text)), buckets);
}

// Whether each of `chosen` has the same others before it, in the order of the texts and in that of
// their values.
bool KeepTheirPlaces(const std::set<std::string>& chosen, const std::set<std::string>& texts,
                     std::string_view type) {
  const std::optional<Type> order = BoundType(type);
  const auto is_below = [&](const std::string& first, const std::string& second) {
    BoundValues pair;
    return order.has_value() && pair.Parse(*order, {.min = first, .max = second}) &&
           IsSurelyAbove(pair.max, pair.min);
  };
  const auto each_passes_all_before = [&](auto next, auto end, const auto& passes) {
    const std::string* furthest = nullptr;
    for (; next != end; ++next) {
      const std::string& text = *next;
      if (furthest == nullptr || passes(text, *furthest)) {
        furthest = &text;
      } else if (chosen.contains(text) || !passes(*furthest, text)) {
        return false;
      }
    }
    return true;
  };
  return each_passes_all_before(texts.begin(), texts.end(),
                                [&](auto& a, auto& b) { return is_below(b, a); }) &&
         each_passes_all_before(texts.rbegin(), texts.rend(), is_below);
}

// One pass orders intervals field by field, and the other by their length.
bool AreOrderedAlikeAsIntervals(const std::set<std::string>& texts) {
  constexpr int64_t kDaysOfMonth = 30;
  constexpr int64_t kMicrosOfDay = 86'400'000'000;
  std::map<int128_t, int128_t> lengths;  // by the fields
  for (const std::string& text : texts) {
    Interval value;
    if (ParseInterval(text, &value) != TextFault::kNone) return false;
    lengths[PackInterval(value)] =
        (int128_t{value.months} * kDaysOfMonth + value.days) * kMicrosOfDay + value.micros;
  }
  return std::ranges::adjacent_find(lengths, [](const auto& one, const auto& next) {
           return one.second >= next.second;
         }) == lengths.end();
}

// Likewise times by their clocks, and in UTC.
bool HaveOneOffset(const std::set<std::string>& times) {
  std::set<std::string> offsets;
  for (const std::string& time : times) {
    offsets.insert(time.substr(std::min(time.find_first_of("+-"), time.size())));
  }
  return offsets.size() <= 1;
}

bool CallsVolatileFunction(const std::vector<SqlToken>& expression) {
  constexpr std::array kVolatile = {"random",          "uuid",   "uuidv4", "uuidv7",
                                    "gen_random_uuid", "nextval"};
  const auto is_call = [&](const SqlToken& name, const SqlToken& next) {
    return name.IsName() && next.text == "(" &&
           std::ranges::any_of(kVolatile,
                               [&](const char* one) { return EqualsIgnoreCase(name.text, one); });
  };
  return std::ranges::adjacent_find(expression, is_call) != expression.end();
}

// Of `CAST(column AS a number)`, which undoes the storage as text.
bool IsCastToNumber(const std::vector<SqlToken>& expression) {
  constexpr std::array kNumbers = {"tinyint", "smallint", "integer",   "bigint",
                                   "hugeint", "utinyint", "usmallint", "uinteger",
                                   "ubigint", "uhugeint", "double"};
  return expression.size() == 6 && expression[0].IsWord("cast") &&
         std::ranges::any_of(kNumbers, [&](const char* type) {
           return EqualsIgnoreCase(expression[4].text, type);
         });
}

// Returns the partition ids of the table's new files that begin in the past.
absl::StatusOr<std::set<int64_t>> FindPartitioningsOfFlush(const CommitView& commit,
                                                           int64_t table) {
  std::set<int64_t> partitionings;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    if (file.Key(0) == table && file.begin() <= commit.last_snapshot(kBefore)) {
      partitionings.insert(file.Int("partition_id"));
    }
    return absl::OkStatus();
  }));
  return partitionings;
}

// The rows that a commit removes from one inlined table. With `elsewhere`: all its rows, as stored
// there.
class FlushedRows {
 public:
  FlushedRows(const CommitView* commit, RelationRef relation,
              std::optional<InlinedStorage> elsewhere = {})
      : commit_(*commit),
        relation_(std::move(relation)),
        table_(ParseInlinedName(relation_->name)->table_id),
        elsewhere_(elsewhere) {}

  absl::Status Check() {
    VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> partitionings, FindPartitionings());
    if (partitionings.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(columns_, StoredColumnsOf(commit_, *relation_));
    for (const int64_t partitioning : partitionings) {
      VARVE_RETURN_IF_ERROR(
          commit_.ForEachRow(kAfter, kPartitionColumn, {partitioning}, VersionSet::kLive,
                             [&](const VisitedRow& key) { return CheckPartitionKey(key); }));
    }
    // The transaction may have changed the order before or after its flush.
    for (const CommitView::Side side : {kBefore, kAfter}) {
      VARVE_RETURN_IF_ERROR(
          commit_.ForEachRow(side, kSortInfo, {}, VersionSet::kLive, [&](const VisitedRow& order) {
            return order.Int("table_id") == table_ ? CheckSortOrder(side, order.Key(0))
                                                   : absl::OkStatus();
          }));
    }
    return absl::OkStatus();
  }

 private:
  struct Values {
    std::set<std::string> all;    // but NULL
    std::set<std::string> ended;  // of rows that have ended
    std::set<SnapshotId> ends;    // with one, the position of a row does not matter
    size_t rows = 0;
  };

  // Of the files that the flush writes; -1 stands for none.
  absl::StatusOr<std::set<int64_t>> FindPartitionings() const {
    if (!elsewhere_.has_value()) return FindPartitioningsOfFlush(commit_, table_);
    VARVE_ASSIGN_OR_RETURN(
        const InlinedShape shape,
        FindInlinedShape(commit_, table_, *ParseInlinedName(relation_->name)->schema_version));
    std::set<int64_t> partitionings = {-1};
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(
        kBefore, kPartitionInfo, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
          if (row.Int("table_id") == table_ && IsVisible(row.begin(), row.end(), shape.made_at)) {
            partitionings.insert(row.Key(0));
          }
          return absl::OkStatus();
        }));
    return partitionings;
  }

  absl::Status ForEachFlushedRow(CommitView::Visitor visit) const {
    if (elsewhere_.has_value()) {
      return commit_.ForEachRow(kBefore, relation_->id, {}, VersionSet::kBoth, visit);
    }
    return commit_.ForEachChange(relation_->id,
                                 [&](const VisitedRow* before, const VisitedRow* after) {
                                   return after == nullptr ? visit(*before) : absl::OkStatus();
                                 });
  }

  absl::StatusOr<Values> ValuesOf(const StoredTree& column) const {
    Values values;
    VARVE_RETURN_IF_ERROR(ForEachFlushedRow([&](const VisitedRow& row) {
      ++values.rows;
      values.ends.insert(row.end());
      const Datum& value = row.Value(column.position);
      if (value.is_null()) return absl::OkStatus();
      std::string text = TextOfInlined(relation_->columns.column(column.position).type, value);
      if (!row.is_live()) values.ended.insert(text);
      values.all.insert(std::move(text));
      return absl::OkStatus();
    }));
    return values;
  }

  // Null: the relation is older than the column.
  const StoredTree* Find(int64_t column_id) const {
    const auto found =
        std::ranges::find(columns_, column_id, [](const StoredTree& one) { return one.tree.id; });
    return found == columns_.end() ? nullptr : &*found;
  }

  absl::Status CheckPartitionKey(const VisitedRow& key) const {
    const StoredTree* const column = Find(key.Int("column_id"));
    const std::optional<PartitionTransform> transform =
        PartitionTransform::Parse(key.Text("transform"));
    if (column == nullptr || !transform.has_value() || !IsStoredAsBytes(column->tree.type)) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const Values values, ValuesOf(*column));
    const bool is_bucket = transform->kind == PartitionTransform::Kind::kBucket;
    const auto is_misplaced = [&](const std::string& text) {
      const std::string escaped = Escaped(text);
      return is_bucket ? BucketOfText(text, transform->buckets) !=
                             BucketOfText(escaped, transform->buckets)
                       : text != escaped;
    };
    // A row in the wrong bucket also moves the others.
    const bool moves_others = is_bucket && values.ends.size() > 1;
    return std::ranges::any_of(moves_others ? values.all : values.ended, is_misplaced)
               ? Violation("partitions", *column)
               : absl::OkStatus();
  }

  absl::Status CheckSortOrder(CommitView::Side side, int64_t order) const {
    std::map<int64_t, std::string> keys;
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(
        side, kSortExpression, {order}, VersionSet::kLive, [&](const VisitedRow& key) {
          keys[key.Int("sort_key_index")] = key.Text("expression");
          return absl::OkStatus();
        }));
    for (const auto& [index, expression] : keys) {
      VARVE_ASSIGN_OR_RETURN(const bool decides_all, CheckSortKey(side, expression));
      if (decides_all) break;
    }
    return absl::OkStatus();
  }

  // Returns whether the key is a column in which all rows differ.
  absl::StatusOr<bool> CheckSortKey(CommitView::Side side, std::string_view expression) const {
    std::vector<SqlToken> tokens;
    SqlLexer lexer(expression);
    for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
      tokens.push_back(std::move(token));
    }
    if (CallsVolatileFunction(tokens) && !columns_.empty()) {
      VARVE_ASSIGN_OR_RETURN(const Values values, ValuesOf(columns_.front()));
      if (values.ends.size() > 1) return Violation("sorts the inlined rows twice, by a random key");
    }
    bool decides_all = false;
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(
        side, kColumn, {table_}, VersionSet::kLive, [&](const VisitedRow& live) -> absl::Status {
          const StoredTree* const column = Find(live.Key(1));
          const auto names_it = [&](const SqlToken& token) {
            return token.IsName() && EqualsIgnoreCase(token.text, live.Text("column_name"));
          };
          if (column == nullptr || std::ranges::none_of(tokens, names_it)) return absl::OkStatus();
          VARVE_ASSIGN_OR_RETURN(const Values values, ValuesOf(*column));
          // Two zeros, or two intervals, can be equal although their texts differ.
          const std::string& type = column->tree.type;
          decides_all = tokens.size() == 1 && values.all.size() == values.rows &&
                        !type.starts_with("float") && type != "interval" && type != "timetz";
          return CheckSortColumn(*column, values, tokens);
        }));
    return decides_all;
  }

  absl::Status CheckSortColumn(const StoredTree& column, const Values& values,
                               const std::vector<SqlToken>& expression) const {
    const std::string& type = column.tree.type;
    const bool is_bare = expression.size() == 1;
    if (values.ends.size() > 1 &&
        ((type == "interval" && !AreOrderedAlikeAsIntervals(values.all)) ||
         (type == "timetz" && !HaveOneOffset(values.all)))) {
      return Violation(
          StrCat("sorts the inlined values of column ", column.tree.id, " in two ways"));
    }
    if (!IsStoredAsText(type, elsewhere_.value_or(InlinedStorage::kPostgres)) &&
        (is_bare || !IsStoredAsBytes(type)))
      return absl::OkStatus();
    if (values.ends.size() <= 1 || (IsLargeInteger(type) && IsCastToNumber(expression))) {
      return absl::OkStatus();
    }
    // Most functions do not take the stored type, which fails the flush. The rest cast or compare.
    const auto is_plain = [](const std::string& text) { return text == Escaped(text); };
    const bool is_hashed =
        std::ranges::any_of(expression, [](const SqlToken& token) { return token.IsWord("hash"); });
    const bool is_same =
        IsStoredAsBytes(type)
            ? std::ranges::all_of(values.all, is_plain)
            : !is_hashed && KeepTheirPlaces(is_bare ? values.ended : values.all, values.all, type);
    return is_same ? absl::OkStatus() : Violation("sorts", column);
  }

  absl::Status Violation(std::string_view verb, const StoredTree& column) const {
    return Violation(
        StrCat(verb, " the inlined values of column ", column.tree.id, " in their stored type"));
  }
  absl::Status Violation(std::string_view what_duckdb_does) const {
    return InvalidCommit(kFlushPositionsRule,
                         StrCat("the flush of table ", table_,
                                " would delete the wrong rows, because DuckDB ", what_duckdb_does),
                         "let 'varve maintenance apply' write the table's inlined rows to files, "
                         "on a branch after its merge; or flush them with DuckDB 2.0, or set the "
                         "table's option auto_compact to false");
  }

  const CommitView& commit_;
  const RelationRef relation_;
  const int64_t table_;
  const std::optional<InlinedStorage> elsewhere_;
  std::vector<StoredTree> columns_;
};

}  // namespace

absl::Status CheckFlushPositions(const CommitView& commit) {
  if (!commit.adds_snapshot()) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (IsInlinedRowsRelation(*relation)) {
      VARVE_RETURN_IF_ERROR(FlushedRows(&commit, relation).Check());
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> FlushDependsOnTimeZone(const CommitView& commit, int64_t table) {
  std::set<int64_t> zoned_columns;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachRow(kAfter, kColumn, {table}, VersionSet::kBoth, [&](const VisitedRow& column) {
        if (column.Text("column_type") == "timestamptz") zoned_columns.insert(column.Key(1));
        return absl::OkStatus();
      }));
  const auto is_zoned = [&](const VisitedRow& key) {
    const auto transform = PartitionTransform::Parse(key.Text("transform"));
    return zoned_columns.contains(key.Int("column_id")) && transform.has_value() &&
           transform->kind >= PartitionTransform::Kind::kYear && !transform->is_epoch();
  };
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> partitionings,
                         FindPartitioningsOfFlush(commit, table));
  for (const int64_t partitioning : partitionings) {
    VARVE_ASSIGN_OR_RETURN(
        const bool depends,
        commit.AnyRow(kAfter, kPartitionColumn, {partitioning}, VersionSet::kLive, is_zoned));
    if (depends) return true;
  }
  return false;
}

absl::StatusOr<bool> WouldFlushMisplaceDeletes(const CommitView& lake, const RelationRef& inlined,
                                               InlinedStorage storage) {
  assert(IsInlinedRowsRelation(*inlined));
  VARVE_ASSIGN_OR_RETURN(const bool has_deletes,
                         lake.AnyRow(kBefore, inlined->id, {}, VersionSet::kEnded,
                                     [](const VisitedRow&) { return true; }));
  const absl::Status found =
      has_deletes ? FlushedRows(&lake, inlined, storage).Check() : absl::OkStatus();
  if (ViolatedRule(found).has_value()) return true;
  VARVE_RETURN_IF_ERROR(found);
  return false;
}

}  // namespace varve
