// Inlined rows; and tables, schemas and macros, which go as a whole.
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/key_codec.h"
#include "base/strings.h"
#include "catalog/upkeep/reclaim_walk.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

// Whose inlined rows or deletes the relation has.
std::optional<int64_t> TableOfInlined(const RelationSchema& relation) {
  const auto name = relation.dynamic ? ParseInlinedName(relation.name) : std::nullopt;
  return name.has_value() ? std::optional(name->table_id) : std::nullopt;
}

// What hangs on a table by an id of its own, with the rows that belong to it.
struct Part {
  RelationId relation = 0;
  RelationId rows = 0;
};

std::vector<Part> PartsWithOwnIds() {
  std::vector<Part> parts;
  for (const Ownership& part : PartsOf(kTable)) {
    if (part.is_keyed_by_owner) continue;
    for (const RelationId details : DetailsOf(part.relation))
      parts.push_back({part.relation, details});
  }
  return parts;
}

// The other relations that define a table, whose keys begin with its id. Its own rows go last.
std::vector<RelationId> DefinitionsKeyedByTable() {
  std::vector<RelationId> relations;
  for (const Ownership& part : PartsOf(kTable)) {
    if (part.is_keyed_by_owner && BuiltinRelationById(part.relation)->definition) {
      relations.insert(relations.begin(), part.relation);
    }
  }
  relations.push_back(kTable);
  return relations;
}

// Rows of an object that is gone, all in one unit.
class ObjectEmitter {
 public:
  ObjectEmitter(ReclaimWalk* walk, ReclaimMask by) : walk_(walk), by_(by), unit_(walk->NewUnit()) {}

  // Those whose handles begin with the id.
  absl::Status Rows(RelationId id, int64_t object) {
    const RelationRef relation = walk_->relation(id);
    std::string prefix;
    const Datum key = Datum::Int64(object);
    VARVE_RETURN_IF_ERROR(AppendHandlePrefix(*relation, {&key, 1}, &prefix));
    return walk_->ForEachVersion(
        relation, VersionSet::kBoth, prefix,
        [&](const StoredVersion& version) { return walk_->Emit(relation, version, by_, unit_); });
  }
  // By their handles.
  absl::Status Options(const std::vector<std::string>& handles) {
    for (const std::string& handle : handles) {
      VARVE_RETURN_IF_ERROR(
          walk_->Emit(walk_->relation(kMetadata), {.handle = handle}, by_, unit_));
    }
    return absl::OkStatus();
  }
  absl::Status Relation(const RelationRef& relation) {
    return walk_->EmitRelation(relation, by_, unit_);
  }

 private:
  ReclaimWalk* walk_;
  ReclaimMask by_;
  uint64_t unit_;
};

// The ids of the parts of gone tables, by table.
using IdsByTable = absl::flat_hash_map<int64_t, std::vector<int64_t>>;

absl::StatusOr<IdsByTable> FindPartsOfGoneTables(ReclaimWalk* walk, RelationId id) {
  const RelationRef relation = walk->relation(id);
  const RowDecoder decoder(relation, {relation->handle[0], *relation->columns.Find("table_id")});
  DecodedHandle scratch;
  Datum ids[2];
  IdsByTable found;
  const auto note = [&](const StoredVersion& version) -> absl::Status {
    VARVE_RETURN_IF_ERROR(
        decoder.Decode(version.handle, version.begin, version.end, version.payload, &scratch, ids));
    if (!ids[1].is_null() && walk->TableGone(ids[1].int64_value()) != 0) {
      std::vector<int64_t>& of_table = found[ids[1].int64_value()];
      if (of_table.empty() || of_table.back() != ids[0].int64_value()) {
        of_table.push_back(ids[0].int64_value());
      }
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(walk->ForEachVersion(relation, VersionSet::kBoth, "", note));
  return found;
}

// Settings of tables and schemas that are gone, by scope and id.
class OptionsOfGone {
 public:
  static absl::StatusOr<OptionsOfGone> Find(ReclaimWalk* walk) {
    OptionsOfGone options;
    if (walk->gone_tables().empty() && walk->gone_schemas().empty()) {
      return options;
    }
    const RelationRef relation = walk->relation(kMetadata);
    DecodedHandle handle;
    VARVE_RETURN_IF_ERROR(walk->ForEachVersion(
        relation, VersionSet::kLive, "", [&](const StoredVersion& version) -> absl::Status {
          VARVE_RETURN_IF_ERROR(DecodeHandle(*relation, version.handle, &handle));
          const Datum& scope = handle.key[1];
          const Datum& id = handle.key[2];
          if (!scope.is_null() && !id.is_null()) {
            options.handles_[{AsciiStrToLower(scope.bytes()), id.int64_value()}].emplace_back(
                version.handle);
          }
          return absl::OkStatus();
        }));
    return options;
  }

  const std::vector<std::string>& Of(std::string_view scope, int64_t id) const {
    static const auto& none = *new std::vector<std::string>();
    const auto found = handles_.find({std::string(scope), id});
    return found == handles_.end() ? none : found->second;
  }

 private:
  std::map<std::pair<std::string, int64_t>, std::vector<std::string>> handles_;
};

absl::Status WalkTables(ReclaimWalk* walk, const OptionsOfGone& options) {
  absl::flat_hash_map<int64_t, std::vector<RelationRef>> inlined;
  for (const RelationRef& relation : walk->state().directory->relations()) {
    if (const std::optional<int64_t> table = TableOfInlined(*relation);
        table.has_value() && walk->TableGone(*table) != 0) {
      inlined[*table].push_back(relation);
    }
  }
  const std::vector<Part> with_own_ids = PartsWithOwnIds();
  const std::vector<RelationId> definitions = DefinitionsKeyedByTable();
  std::vector<IdsByTable> parts;
  for (const Part& part : with_own_ids) {
    VARVE_ASSIGN_OR_RETURN(parts.emplace_back(), FindPartsOfGoneTables(walk, part.relation));
  }
  for (const auto& [table, by] : walk->gone_tables()) {
    ObjectEmitter emit(walk, by);
    for (size_t i = 0; i < parts.size(); ++i) {
      for (const int64_t part : parts[i][table]) {
        VARVE_RETURN_IF_ERROR(emit.Rows(with_own_ids[i].rows, part));
        VARVE_RETURN_IF_ERROR(emit.Rows(with_own_ids[i].relation, part));
      }
    }
    VARVE_RETURN_IF_ERROR(emit.Options(options.Of("table", table)));
    for (const RelationRef& relation : inlined[table]) {
      VARVE_RETURN_IF_ERROR(emit.Relation(relation));
    }
    for (const RelationId relation : definitions) {
      VARVE_RETURN_IF_ERROR(emit.Rows(relation, table));
    }
  }
  return absl::OkStatus();
}

// Rows whose handles begin with the id of something that is not there at all.
absl::Status WalkOrphans(ReclaimWalk* walk, RelationId id, RelationId parent) {
  const RelationRef relation = walk->relation(id);
  const RelationRef parents = walk->relation(parent);
  std::optional<int64_t> previous;
  bool is_orphan = false;
  DecodedHandle handle;
  return walk->ForEachVersion(
      relation, VersionSet::kBoth, "", [&](const StoredVersion& version) -> absl::Status {
        VARVE_RETURN_IF_ERROR(DecodeHandle(*relation, version.handle, &handle));
        const Datum& key = handle.key[0];
        if (key.is_null()) {
          return absl::OkStatus();
        }
        if (previous != key.int64_value()) {
          previous = key.int64_value();
          std::string prefix;
          VARVE_RETURN_IF_ERROR(AppendHandlePrefix(*parents, {&key, 1}, &prefix));
          VersionCursor cursor(walk->state(), parents, VersionSet::kBoth, prefix);
          VARVE_RETURN_IF_ERROR(cursor.Start());
          is_orphan = !cursor.valid();
        }
        return walk->Emit(relation, version, is_orphan ? walk->all() : ReclaimMask{0});
      });
}

// Relations of inlined rows whose table is not there at all: older clients left them when they
// expired it.
absl::Status WalkInlinedOrphans(ReclaimWalk* walk) {
  const RelationRef tables = walk->relation(kTable);
  for (const RelationRef& relation : walk->state().directory->relations()) {
    const std::optional<int64_t> table = TableOfInlined(*relation);
    if (!table.has_value() || walk->TableGone(*table) != 0) {
      continue;
    }
    std::string prefix;
    const Datum key = Datum::Int64(*table);
    VARVE_RETURN_IF_ERROR(AppendHandlePrefix(*tables, {&key, 1}, &prefix));
    VersionCursor cursor(walk->state(), tables, VersionSet::kBoth, prefix);
    VARVE_RETURN_IF_ERROR(cursor.Start());
    if (!cursor.valid()) {
      VARVE_RETURN_IF_ERROR(ObjectEmitter(walk, walk->all()).Relation(relation));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WalkInlinedRows(ReclaimWalk* walk) {
  for (const RelationRef& relation : walk->state().directory->relations()) {
    if (!relation->dynamic || relation->versioning != Versioning::kInterval) {
      continue;
    }
    // With its table the whole relation goes.
    const std::optional<int64_t> table = TableOfInlined(*relation);
    const ReclaimMask gone = table.has_value() ? walk->TableGone(*table) : ReclaimMask{0};
    if (gone == walk->all()) {
      continue;
    }
    VARVE_RETURN_IF_ERROR(
        walk->ForEachVersion(relation, VersionSet::kEnded, "", [&](const StoredVersion& version) {
          return walk->Emit(relation, version, Without(walk->Of(version.begin, version.end), gone));
        }));
  }
  return absl::OkStatus();
}

absl::Status WalkObjects(ReclaimWalk* walk) {
  for (const Part& part : PartsWithOwnIds()) {
    VARVE_RETURN_IF_ERROR(WalkOrphans(walk, part.rows, part.relation));
  }
  for (const RelationId of_table : {kInlinedDataTables, kTableColumnStats, kTableStats}) {
    VARVE_RETURN_IF_ERROR(WalkOrphans(walk, of_table, kTable));
  }
  VARVE_RETURN_IF_ERROR(WalkInlinedOrphans(walk));
  VARVE_ASSIGN_OR_RETURN(const OptionsOfGone options, OptionsOfGone::Find(walk));
  VARVE_RETURN_IF_ERROR(WalkTables(walk, options));
  for (const RelationId part : DetailsOf(kMacro)) {
    VARVE_RETURN_IF_ERROR(WalkOrphans(walk, part, kMacro));
  }
  for (const auto& [macro, by] : walk->gone_macros()) {
    ObjectEmitter emit(walk, by);
    for (const RelationId relation : DetailsOf(kMacro)) {
      VARVE_RETURN_IF_ERROR(emit.Rows(relation, macro));
    }
    VARVE_RETURN_IF_ERROR(emit.Rows(kMacro, macro));
  }
  // Later ones first: they may lie in earlier ones.
  const GoneObjects& schemas = walk->gone_schemas();
  for (auto schema = schemas.rbegin(); schema != schemas.rend(); ++schema) {
    ObjectEmitter emit(walk, schema->second);
    VARVE_RETURN_IF_ERROR(emit.Options(options.Of("schema", schema->first)));
    VARVE_RETURN_IF_ERROR(emit.Rows(kSchema, schema->first));
  }
  return absl::OkStatus();
}

}  // namespace varve
