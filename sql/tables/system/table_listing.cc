#include "sql/tables/system/table_listing.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/strings.h"
#include "sql/tables/system/object_names.h"
#include "sql/tables/system/row_writer.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_types.h"
#include "sql/tables/system/type_rows.h"

namespace varve::sql {
namespace {

// Of PostgresTableSet::GetInitializeQuery in DuckDB 1.5 and 2.0, without conditions and semicolon.
constexpr uint64_t kListingDigest = 0x9348a7f240f7ebdc;
constexpr std::string_view kListingStart = "SELECT pg_namespace.oid AS namespace_id";
// What the conditions follow, in each half of the union.
constexpr std::string_view kBeforeFirstConditions = "'f', 'p') ";
constexpr std::string_view kBeforeSecondConditions = "('p', 'u') ";

// FNV-1a.
uint64_t DigestOf(std::initializer_list<std::string_view> parts) {
  uint64_t digest = 0xcbf29ce484222325;
  for (const std::string_view part : parts) {
    for (const char c : part) digest = (digest ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  }
  return digest;
}

// Takes the text up to and with `end`. Empty: it has none.
std::string_view TakeThrough(std::string_view end, std::string_view* text) {
  const size_t place = text->find(end);
  const std::string_view taken =
      text->substr(0, place == std::string_view::npos ? 0 : place + end.size());
  text->remove_prefix(taken.size());
  return taken;
}

// Takes `before`, a name that needs no escapes, and `after`. Empty: the text begins otherwise.
std::string_view TakeName(std::string_view before, std::string_view after, std::string_view* text) {
  constexpr size_t kLongestName = 63;
  if (!text->starts_with(before)) return {};
  const std::string_view rest = text->substr(before.size());
  const std::string_view name = rest.substr(0, rest.find_first_of("'\\"));
  if (name.empty() || name.size() > kLongestName || !rest.substr(name.size()).starts_with(after)) {
    return {};
  }
  *text = rest.substr(name.size() + after.size());
  return name;
}

TableListing TakeListingConditions(std::string_view* text) {
  const std::string_view schema = TakeName("AND pg_namespace.nspname IN ('", "')", text);
  return {.schema = schema, .table = TakeName("AND relname='", "'", text)};
}

// The result as a relation, for RowWriter.
const SystemRelation& ListingRelation() {
  static const SystemRelation& relation = *new SystemRelation{
      .columns = ParseSystemColumns(
          "oid: namespace_id; name: relname; int4: relpages; name: attname type_name; "
          "int4: type_modifier ndim; int2: attnum; bool: notnull; oid: constraint_id; "
          "char: constraint_type; _int2: constraint_key; name: type_schema; "
          "text: column_comment table_comment",
          /*are_nullable=*/true)};
  return relation;
}

class ListingReader : public BatchReader {
 public:
  ListingReader(const TableListing& listing, SystemContextRef context)
      : context_(std::move(context)) {
    for (size_t i = 0; i < columns_.size(); ++i) scan_.columns.push_back(i);
    for (const SystemSchema* schema : AllSchemas(*context_)) {
      if (!listing.schema.empty() && schema->name() != listing.schema) continue;
      if (listing.table.empty()) {
        for (const SystemRelation& relation : schema->relations()) Choose(schema, &relation);
      } else {
        Choose(schema, schema->Find(listing.table));
      }
    }
    std::ranges::sort(chosen_, {}, [](const FoundRelation& found) {
      return std::pair(found.schema->oid(), found.name());
    });
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    constexpr size_t kColumnsInBatch = 1024;
    RowWriter rows(ListingRelation(), columns_, scan_);
    for (size_t columns = 0; columns < kColumnsInBatch && next_ < chosen_.size(); ++next_) {
      AddColumns(chosen_[next_], &rows);
      AddKeys(chosen_[next_], &rows);
      columns += chosen_[next_].relation->columns.size();
    }
    *batch = rows.Finish();
    return batch->num_rows() > 0;
  }

 private:
  void Choose(const SystemSchema* schema, const SystemRelation* relation) {
    if (relation != nullptr && relation->kind != SystemRelationKind::kSequence) {
      chosen_.push_back({.schema = schema, .relation = relation});
    }
  }

  static void Begin(const FoundRelation& table, RowWriter* rows) {
    rows->Begin();
    rows->Set("namespace_id", table.schema->oid());
    rows->Set("relname", table.name());
  }

  // Returns whether it is an array.
  bool SetType(Oid oid, RowWriter* rows) const {
    if (const SystemType* const type = FindSystemType(oid)) {
      rows->Set("type_name", type->name);
      rows->Set("type_schema", SchemaOfType(*type).name());
      return type->category == 'A';
    }
    if (const RowType type = FindRowType(*context_, oid); type.relation) {
      rows->Set("type_name", StrCat(type.is_array ? "_" : "", type.relation.name()));
      rows->Set("type_schema", type.relation.schema->name());
    }
    return false;  // as pg_attribute has it
  }

  void AddColumns(const FoundRelation& table, RowWriter* rows) const {
    const SystemRelation& relation = *table.relation;
    int number = 0;
    for (const SystemColumn& column : relation.columns) {
      Begin(table, rows);
      rows->Set("relpages", 0);
      rows->Set("attname", column.name);
      const bool is_array = SetType(column.type.oid, rows);
      rows->Set("type_modifier", column.type.modifier);
      rows->Set("ndim", is_array && relation.kind != SystemRelationKind::kView ? 1 : 0);
      rows->Set("attnum", ++number);
      rows->Set("notnull", column.not_null);
      if (!column.comment.empty()) rows->Set("column_comment", column.comment);
      if (!relation.comment.empty()) rows->Set("table_comment", relation.comment);
    }
  }

  static void AddKeys(const FoundRelation& table, RowWriter* rows) {
    std::vector<const SystemKey*> keys;
    for (const SystemKey& key : table.relation->keys) {
      if (key.is_constraint) keys.push_back(&key);
    }
    std::ranges::sort(keys, {}, &SystemKey::oid);
    for (const SystemKey* key : keys) {
      Begin(table, rows);
      rows->Set("constraint_id", key->oid);
      rows->Set("constraint_type", key->is_primary ? 'p' : 'u');
      rows->Set("constraint_key", ArrayText(key->columns));
    }
  }

  const SystemContextRef context_;
  const std::vector<ResultColumn> columns_ = TableListingColumns();
  TableScan scan_;
  std::vector<FoundRelation> chosen_;
  size_t next_ = 0;
};

}  // namespace

std::optional<TableListing> RecognizeTableListing(std::string_view statement) {
  std::string_view rest = FromAbsl(absl::StripAsciiWhitespace(ToAbsl(statement)));
  if (!rest.starts_with(kListingStart)) return std::nullopt;
  const std::string_view head = TakeThrough(kBeforeFirstConditions, &rest);
  const TableListing first = TakeListingConditions(&rest);
  const std::string_view middle = TakeThrough(kBeforeSecondConditions, &rest);
  const TableListing second = TakeListingConditions(&rest);
  const bool is_listing = first.schema == second.schema && first.table == second.table &&
                          DigestOf({head, middle, rest}) == kListingDigest;
  return is_listing ? std::optional(first) : std::nullopt;
}

std::vector<ResultColumn> TableListingColumns() {
  std::vector<ResultColumn> columns;
  for (const SystemColumn& column : ListingRelation().columns) {
    columns.push_back({.name = column.name, .type = column.type});
  }
  return columns;
}

std::unique_ptr<BatchReader> ReadTableListing(const TableListing& listing,
                                              SystemContextRef context) {
  return std::make_unique<ListingReader>(listing, std::move(context));
}

}  // namespace varve::sql
