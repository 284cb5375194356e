#include "lake/commit/inlined_structs.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

class StructRespeller {
 public:
  // `is_inserted`: it is no copy of a stored value, so a backslash stands for itself.
  explicit StructRespeller(std::string_view text, bool is_inserted = false)
      : rest_(text), is_inserted_(is_inserted) {}

  // nullopt: the text is not certain to consist of SQL constants.
  std::optional<std::string> Run() && {
    while (!rest_.empty()) {
      if (!TakeToken()) return std::nullopt;
    }
    return is_sql_ ? std::optional(std::move(text_)) : std::nullopt;
  }

 private:
  bool Skip(std::string_view token) {
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  void Copy() {
    text_.push_back(rest_.front());
    rest_.remove_prefix(1);
  }

  bool TakeToken() {
    if (Skip("CAST(")) {
      is_sql_ = true;
      if (!TakeSqlString() || !Skip(" AS ")) return false;
      rest_.remove_prefix(std::min(rest_.find(')'), rest_.size()));
      return Skip(")");
    }
    if (rest_.starts_with('\'')) return TakeSqlString();
    if (rest_.starts_with('[') || (rest_.starts_with('{') && !StartsStruct())) {
      return CopyListOrMap();
    }
    Copy();
    return true;
  }

  // A struct has ": " after its first name, and a map "=" after its first key.
  bool StartsStruct() const {
    StructRespeller ahead(rest_.substr(1));
    return ahead.TakeSqlString() && ahead.Skip(": ");
  }

  bool TakeSqlString() {
    if (!Skip("'")) return false;
    text_.push_back('\'');
    while (!rest_.empty()) {
      if (Skip("''")) {
        is_sql_ = true;
        text_.append("\\'");
      } else if (Skip("'")) {
        text_.push_back('\'');
        return rest_.find_first_of(":,} ") == 0;
      } else {
        if (rest_.starts_with('\\')) {
          is_sql_ |= is_inserted_;
          text_.push_back('\\');
        }
        Copy();
      }
    }
    return false;
  }

  // These are written as the cast reads them, with all that they hold.
  bool CopyListOrMap() {
    int depth = 0;
    bool is_quoted = false;
    while (!rest_.empty()) {
      const char next = rest_.front();
      Copy();
      if (is_quoted && next == '\\' && !rest_.empty()) Copy();
      if (next == '\'') is_quoted = !is_quoted;
      if (is_quoted) continue;
      if (next == '[' || next == '{') ++depth;
      if ((next == ']' || next == '}') && --depth == 0) return true;
    }
    return false;
  }

  std::string_view rest_;
  const bool is_inserted_;
  std::string text_;
  bool is_sql_ = false;
};

absl::StatusOr<bool> IsStructColumn(const CommitView& commit, const RelationSchema& inlined,
                                    size_t position) {
  return commit.AnyRow(
      CommitView::Side::kAfter, kColumn, {ParseInlinedName(inlined.name)->table_id},
      VersionSet::kLive, [&](const VisitedRow& column) {
        return column.Value("parent_column").is_null() &&
               EqualsIgnoreCase(column.Text("column_type"), "struct") &&
               EqualsIgnoreCase(column.Text("column_name"), inlined.columns.column(position).name);
      });
}

absl::Status RespellRows(const CommitView& commit, const RelationRef& relation,
                         RowTransaction* rows) {
  struct Respelled {
    std::string name;
    SnapshotId begin = 0;
    Row row;
  };
  std::vector<Respelled> respelled;
  const bool is_insert = commit.last_snapshot(CommitView::Side::kAfter) ==
                         commit.last_snapshot(CommitView::Side::kBefore) + 1;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachWritten(relation->id, [&](const VisitedRow& row) -> absl::Status {
        if (row.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) return absl::OkStatus();
        std::optional<Row> changed;
        for (size_t i = 0; i < relation->columns.num_columns(); ++i) {
          if (relation->columns.column(i).type.kind() != TypeKind::kVarchar ||
              !row.Text(i).starts_with("{'")) {
            continue;
          }
          const std::optional<std::string> text = StructRespeller(row.Text(i), is_insert).Run();
          if (!text.has_value()) continue;
          VARVE_ASSIGN_OR_RETURN(const bool is_struct, IsStructColumn(commit, *relation, i));
          if (!is_struct) continue;
          if (!changed.has_value()) changed.emplace(row.values());
          changed->SetBytes(i, *text);
        }
        if (changed.has_value()) {
          respelled.push_back(
              {std::string(row.version().handle), row.begin(), *std::move(changed)});
        }
        return absl::OkStatus();
      }));
  for (const auto& [name, begin, row] : respelled) {
    VARVE_RETURN_IF_ERROR(rows->Update(relation, {.handle = name, .begin = begin}, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RespellInlinedStructs(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_snapshot()) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (relation->dynamic && IsInlinedRowsRelation(*relation)) {
      VARVE_RETURN_IF_ERROR(RespellRows(commit, relation, rows));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
