#include "lake/heal/healing.h"

#include <algorithm>
#include <array>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "relations/handle.h"
#include "relations/id_columns.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// "column=value", as messages name keys.
void AppendValue(const RelationSchema& relation, size_t column, const Datum& value,
                 std::string* out) {
  const ColumnSchema& schema = relation.columns.column(column);
  StrAppend(out, out->empty() ? "" : " ", schema.name, "=");
  if (value.is_null()) {
    out->append("NULL");
  } else {
    AppendText(schema.type, value, out);
  }
}

std::string ValuesOf(const RelationSchema& relation, const Row& row) {
  std::string text;
  for (size_t column = 0; column < row.size(); ++column) {
    if (!row[column].is_null()) {
      AppendValue(relation, column, row[column], &text);
    }
  }
  return text;
}

absl::StatusOr<int64_t> HighestId(const Healing& healing, std::span<const IdColumn> columns) {
  int64_t highest = -1;
  for (const IdColumn& of : columns) {
    VARVE_RETURN_IF_ERROR(
        healing.ForEach(healing.Find(of.relation), {of.column}, [&](const RowReader& row) {
          const int64_t id = row.Int(0, -1);
          highest = IsDiscardedFile(of.relation, id) ? highest : std::max(highest, id);
        }));
  }
  return highest;
}

}  // namespace

Datum SnapshotDatum(SnapshotId snapshot) {
  return IsCurrent(snapshot) ? Datum() : Datum::Int64(static_cast<int64_t>(snapshot));
}

RelationRef Healing::Find(RelationId id) const {
  const RelationRef relation = directory().FindById(id);
  return relation == nullptr || relation->absent ? nullptr : relation;
}

absl::StatusOr<Row> Healing::Read(const FaultyRow& row) const {
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> values,
                         rows_.Read(row.relation, {.handle = row.handle, .begin = row.begin}));
  if (!values.has_value()) {
    return absl::InternalError(StrCat(row.relation->name, " ", KeyOf(row), " was healed twice"));
  }
  return *std::move(values);
}

std::string Healing::KeyOf(const FaultyRow& row) const {
  const RelationSchema& relation = *row.relation;
  std::string key = HandleToText(relation, HandleWithoutOrdinal(relation, row.handle));
  if (relation.versioning == Versioning::kInterval) {
    StrAppend(&key, " ", relation.columns.column(*relation.begin_column).name, "=", row.begin);
  }
  return key;
}

// `row`: null for the whole relation.
bool Healing::IsHeld(const RelationSchema& relation, const Row* row) const {
  if (held_.empty()) {
    return false;
  }
  if (const std::optional<InlinedName> inlined = ParseInlinedName(relation.name)) {
    return held_.contains(inlined->table_id);
  }
  if (row == nullptr || relation.dynamic) {
    return false;
  }
  const std::optional<size_t> owner = OwnerColumnOf(relation);
  // Other writers number schemas apart from tables.
  return owner.has_value() && relation.id != kSchema && !(*row)[*owner].is_null() &&
         (relation.id == kNameMapping ? held_mappings_ : held_)
             .contains((*row)[*owner].int64_value());
}

bool Healing::IsAsked(std::string_view question) const {
  return std::ranges::count(report_.questions, question, &HealingQuestion::name) > 0;
}

absl::Status Healing::Change(Rule rule, const FaultyRow& row, std::span<const NewValue> values,
                             std::string why) {
  VARVE_ASSIGN_OR_RETURN(Row changed, Read(row));
  if (IsHeld(*row.relation, &changed)) {
    return absl::OkStatus();
  }
  HealingAct act{
      .rule = rule, .relation = row.relation->name, .key = KeyOf(row), .why = std::move(why)};
  for (const NewValue& value : values) {
    const std::optional<size_t> column = row.relation->columns.Find(value.column);
    if (!column.has_value() || row.relation->IsAbsentColumn(*column) ||
        changed[*column] == value.value) {
      continue;
    }
    AppendValue(*row.relation, *column, changed[*column], &act.before);
    AppendValue(*row.relation, *column, value.value, &act.after);
    changed.Set(*column, value.value);
  }
  if (act.after.empty()) {
    return absl::OkStatus();  // it is so already
  }
  VARVE_RETURN_IF_ERROR(
      rows_.Update(row.relation, {.handle = row.handle, .begin = row.begin}, changed.values()));
  report_.acts.push_back(std::move(act));
  return absl::OkStatus();
}

absl::Status Healing::Refile(Rule rule, const FaultyRow& row, std::string why) {
  VARVE_ASSIGN_OR_RETURN(const Row values, Read(row));
  if (IsHeld(*row.relation, &values)) {
    return absl::OkStatus();
  }
  report_.acts.push_back({.rule = rule,
                          .relation = row.relation->name,
                          .key = KeyOf(row),
                          .before = "duplicate of another row",
                          .after = "replaces that row",
                          .why = std::move(why)});
  return rows_.Update(row.relation, {.handle = row.handle, .begin = row.begin}, values.values());
}

absl::Status Healing::Remove(Rule rule, const FaultyRow& row, std::string why) {
  VARVE_ASSIGN_OR_RETURN(const Row values, Read(row));
  if (IsHeld(*row.relation, &values)) {
    return absl::OkStatus();
  }
  report_.acts.push_back({.rule = rule,
                          .relation = row.relation->name,
                          .key = KeyOf(row),
                          .before = ValuesOf(*row.relation, values),
                          .why = std::move(why)});
  VARVE_RETURN_IF_ERROR(rows_.Delete(row.relation, {.handle = row.handle, .begin = row.begin}));
  return RemoveParts(rule, row);
}

absl::Status Healing::RemoveParts(Rule rule, const FaultyRow& row) {
  RelationId parts = 0;
  switch (row.relation->id) {
    case kPartitionInfo: parts = kPartitionColumn; break;
    case kSortInfo: parts = kSortExpression; break;
    case kColumnMapping: parts = kNameMapping; break;
    default: return absl::OkStatus();
  }
  DecodedHandle decoded;
  VARVE_RETURN_IF_ERROR(
      DecodeHandle(*row.relation, HandleWithoutOrdinal(*row.relation, row.handle), &decoded));
  const RelationRef relation = Find(parts);
  return ForEachOf(relation, decoded.key, {}, [&](const RowReader& part) {
    return Remove(rule, FaultyRow::Of(relation, part), "it belongs to a removed row");
  });
}

absl::Status Healing::Add(Rule rule, const RelationRef& relation,
                          std::initializer_list<NewValue> values, std::string why,
                          const Row* like) {
  Row row = like == nullptr ? Row(relation->columns.num_columns()) : *like;
  for (const NewValue& value : values) {
    const std::optional<size_t> column = relation->columns.Find(value.column);
    if (column.has_value() && !relation->IsAbsentColumn(*column)) {
      row.Set(*column, value.value);
    }
  }
  if (IsHeld(*relation, &row)) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(rows_.Insert(relation, row.values()));
  std::string key;
  for (const size_t column : relation->handle) {
    AppendValue(*relation, column, row[column], &key);
  }
  report_.acts.push_back({.rule = rule,
                          .relation = relation->name,
                          .key = std::move(key),
                          .after = ValuesOf(*relation, row),
                          .why = std::move(why)});
  return absl::OkStatus();
}

absl::Status Healing::Drop(Rule rule, const RelationRef& relation, std::string why) {
  if (IsHeld(*relation, nullptr)) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(rows_.DropRelation(relation));
  report_.acts.push_back({.rule = rule,
                          .relation = relation->name,
                          .before = "the whole table",
                          .why = std::move(why)});
  return absl::OkStatus();
}

std::optional<std::string> Healing::Ask(HealingQuestion question) {
  const auto answer = options_.choices.find(question.name);
  if (answer == options_.choices.end()) {
    report_.questions.push_back(std::move(question));
    return std::nullopt;
  }
  used_answers_.insert(question.name);
  const bool fits = std::any_of(
      question.choices.begin(), question.choices.end(), [&](const HealingQuestion::Choice& choice) {
        const bool is_any = AsciiStrToLower(choice.name) != choice.name;
        return is_any ? !answer->second.empty() : choice.name == answer->second;
      });
  if (!fits) {
    if (wrong_answer_.empty()) {
      wrong_answer_ = StrCat("'", answer->second, "' is not a valid answer to ", question.name,
                             ": ", question.what, "; choose ");
      for (size_t i = 0; i < question.choices.size(); ++i) {
        StrAppend(&wrong_answer_, i == 0 ? "" : " or ", question.choices[i].name);
      }
    }
    return std::nullopt;
  }
  return answer->second;
}

std::vector<std::string> Healing::UnusedAnswers() const {
  std::vector<std::string> unused;
  for (const auto& [name, answer] : options_.choices) {
    if (!used_answers_.contains(name)) {
      unused.push_back(name);
    }
  }
  return unused;
}

absl::StatusOr<int64_t> HighestCatalogId(const Healing& healing) {
  return HighestId(healing, kCatalogIds);
}

absl::StatusOr<int64_t> HighestFileId(const Healing& healing) {
  return HighestId(healing, kFileIds);
}

absl::StatusOr<int64_t> Healing::NewCatalogId() {
  if (!next_catalog_id_.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const int64_t highest, HighestCatalogId(*this));
    VARVE_ASSIGN_OR_RETURN(const int64_t next,
                           HighestId(*this, std::array{IdColumn{kSnapshot, "next_catalog_id"}}));
    next_catalog_id_ = std::max(highest + 1, next);
  }
  return (*next_catalog_id_)++;
}

absl::StatusOr<int64_t> Healing::NewFileId() {
  if (!next_file_id_.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const int64_t highest, HighestFileId(*this));
    VARVE_ASSIGN_OR_RETURN(const int64_t next,
                           HighestId(*this, std::array{IdColumn{kSnapshot, "next_file_id"}}));
    next_file_id_ = std::max(highest + 1, next);
  }
  return (*next_file_id_)++;
}

}  // namespace varve
