#include "catalog/upkeep/manifest_edits.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "tiers/columnar_set.h"

namespace varve {
namespace {

template <typename IsTaken>
void TakeTables(proto::ColumnarManifest* manifest, const IsTaken& is_taken) {
  for (proto::ColumnarFileEntry& file : *manifest->mutable_files()) {
    for (proto::ColumnarTableEntry& table : *file.mutable_tables()) {
      if (is_taken(file, table)) {
        table.clear_ranges();
      }
    }
  }
}

template <typename IsTaken>
void TakeOffLists(proto::ColumnarManifest* manifest, const IsTaken& is_taken) {
  for (auto* const list : {manifest->mutable_incomplete(), manifest->mutable_unreadable(),
                           manifest->mutable_outdated()}) {
    list->erase(std::remove_if(list->begin(), list->end(), is_taken), list->end());
  }
}

}  // namespace

void TakeFromL1(RelationId relation, const HandleRange& range, proto::ColumnarManifest* manifest) {
  for (proto::ColumnarFileEntry& file : *manifest->mutable_files()) {
    for (proto::ColumnarTableEntry& table : *file.mutable_tables()) {
      if (file.level() != 1 || table.relation() != relation) {
        continue;
      }
      const std::vector<HandleRange> left = Without(AnsweredRanges(table), range);
      table.clear_ranges();
      for (const HandleRange& rest : left) {
        AddRange(rest, &table);
      }
    }
  }
}

void EraseRange(RelationId relation, const HandleRange& range, proto::ColumnarManifest* manifest) {
  for (proto::ColumnarFileEntry& file : *manifest->mutable_files()) {
    for (proto::ColumnarTableEntry& table : *file.mutable_tables()) {
      if (table.relation() != relation) continue;
      const std::vector<HandleRange> answered = AnsweredRanges(table);
      if (Without(answered, range) == answered) continue;
      if (table.erased().empty() || table.erased().rbegin()->upper() != range.lower) {
        table.add_erased()->set_lower(range.lower);
      }
      table.mutable_erased()->rbegin()->set_upper(range.upper);
    }
  }
}

void RemoveRelation(RelationId relation, proto::ColumnarManifest* manifest) {
  TakeTables(manifest,
             [&](const auto& /*file*/, const auto& table) { return table.relation() == relation; });
}

void RemoveTable(uint64_t number, RelationId relation, proto::ColumnarManifest* manifest) {
  TakeTables(manifest, [&](const auto& file, const auto& table) {
    return file.number() == number && table.relation() == relation;
  });
}

void RemoveFile(uint64_t number, proto::ColumnarManifest* manifest) {
  TakeTables(manifest,
             [&](const auto& file, const auto& /*table*/) { return file.number() == number; });
}

void RemoveVanished(const RelationDirectory& directory, proto::ColumnarManifest* manifest) {
  TakeTables(manifest, [&](const auto& /*file*/, const auto& table) {
    return directory.FindById(table.relation()) == nullptr;
  });
  TakeOffLists(manifest,
               [&](RelationId relation) { return directory.FindById(relation) == nullptr; });
}

void RemoveEmptyFiles(proto::ColumnarManifest* manifest) {
  google::protobuf::RepeatedPtrField<proto::ColumnarFileEntry> kept;
  for (proto::ColumnarFileEntry& file : *manifest->mutable_files()) {
    google::protobuf::RepeatedPtrField<proto::ColumnarTableEntry> tables;
    for (proto::ColumnarTableEntry& table : *file.mutable_tables()) {
      if (table.ranges_size() > 0) {
        *tables.Add() = std::move(table);
      }
    }
    file.mutable_tables()->Swap(&tables);
    if (file.tables_size() > 0) {
      *kept.Add() = std::move(file);
    }
  }
  manifest->mutable_files()->Swap(&kept);
}

void AddUnreadable(RelationId relation, proto::ColumnarManifest* manifest) {
  MarkComplete(relation, manifest);  // it is on each list once
  manifest->add_incomplete(relation);
  manifest->add_unreadable(relation);
}

void MarkComplete(RelationId relation, proto::ColumnarManifest* manifest) {
  TakeOffLists(manifest, [&](RelationId listed) { return listed == relation; });
}

}  // namespace varve
