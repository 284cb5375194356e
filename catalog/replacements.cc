#include "catalog/replacements.h"

#include <google/protobuf/io/coded_stream.h>

#include <cassert>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/payload_codec.h"
#include "store/refs/ref_batches.h"

namespace varve {
namespace {

constexpr std::string_view kReplacementPrefix = "replacement/";
constexpr std::string_view kErasedPrefix = "erased/";

std::string ReplacementKey(std::string_view prefix, std::initializer_list<uint64_t> numbers) {
  std::string key(prefix);
  for (const uint64_t number : numbers) PutBigEndian(&key, number);
  return key;
}

std::string ReplacementKey(std::string_view prefix, const proto::Replacement& replacement) {
  assert(!replacement.replacing().empty());
  return ReplacementKey(prefix,
                        {static_cast<uint64_t>(replacement.table_id()), replacement.last_snapshot(),
                         static_cast<uint64_t>(replacement.replacing(0).id())});
}

absl::Status MalformedReplacement() {
  return absl::DataLossError("the record of a replaced file is malformed");
}

absl::StatusOr<std::vector<proto::Replacement>> ReadReplacementsFrom(const StoreSnapshot& store,
                                                                     std::string_view prefix,
                                                                     std::string_view from) {
  std::vector<proto::Replacement> replacements;
  const auto parse = [&](std::string_view /*key*/, std::string_view value) -> absl::StatusOr<bool> {
    proto::Replacement& replacement = replacements.emplace_back();
    if (!replacement.ParseFromArray(value.data(), static_cast<int>(value.size())) ||
        replacement.replacing().empty()) {
      return MalformedReplacement();
    }
    return true;
  };
  VARVE_RETURN_IF_ERROR(ForEachWithPrefix(store, Family::kDefault, prefix, parse, from));
  return replacements;
}

absl::StatusOr<RelationRef> RelationOfErased(const RelationDirectory& relations,
                                             const proto::ErasedRelation& erased) {
  if (erased.has_description()) {
    VARVE_ASSIGN_OR_RETURN(RelationSchema relation, ParseRelation(erased.description()));
    return std::make_shared<const RelationSchema>(std::move(relation));
  }
  RelationRef builtin = relations.FindById(erased.builtin());
  if (builtin == nullptr || builtin->dynamic) return MalformedReplacement();
  return builtin;
}

absl::Status DecompressVersions(proto::ErasedRelation* erased) {
  Decompressor decompressor;
  proto::ErasedRelation part;
  for (const proto::CompressedVersions& compressed : erased->compressed()) {
    VARVE_ASSIGN_OR_RETURN(const std::string_view plain,
                           decompressor.Decompress(compressed.frame(), compressed.size()));
    if (!part.ParseFromArray(plain.data(), static_cast<int>(plain.size()))) {
      return MalformedReplacement();
    }
    erased->mutable_versions()->MergeFrom(part.versions());
  }
  erased->clear_compressed();
  return absl::OkStatus();
}

}  // namespace

void PutReplacement(Commit* commit, const proto::Replacement& replacement,
                    const proto::ErasedRows& rows) {
  PutReplacement(commit, replacement, rows.SerializeAsString());
}

void PutReplacement(Commit* commit, const proto::Replacement& replacement, std::string rows) {
  commit->PutDefault(ReplacementKey(kReplacementPrefix, replacement),
                     replacement.SerializeAsString());
  commit->PutDefault(ReplacementKey(kErasedPrefix, replacement), std::move(rows));
}

void DropReplacement(Commit* commit, const proto::Replacement& replacement) {
  commit->PutDefault(ReplacementKey(kReplacementPrefix, replacement), std::nullopt);
  commit->PutDefault(ReplacementKey(kErasedPrefix, replacement), std::nullopt);
}

absl::Status DropAllReplacements(Commit* commit) {
  assert(commit->is_first());
  VARVE_ASSIGN_OR_RETURN(const auto replacements, ReadReplacements(commit->base()));
  for (const proto::Replacement& replacement : replacements) DropReplacement(commit, replacement);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<proto::Replacement>> ReadReplacements(const StoreSnapshot& store) {
  return ReadReplacementsFrom(store, kReplacementPrefix, "");
}

absl::StatusOr<std::vector<proto::Replacement>> ReadReplacementsAfter(const StoreSnapshot& store,
                                                                      int64_t table,
                                                                      SnapshotId snapshot) {
  const auto id = static_cast<uint64_t>(table);
  return ReadReplacementsFrom(store, ReplacementKey(kReplacementPrefix, {id}),
                              ReplacementKey(kReplacementPrefix, {id, snapshot}));
}

absl::StatusOr<proto::ErasedRows> ReadErasedRows(const StoreSnapshot& store,
                                                 const proto::Replacement& replacement) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         store.GetDefault(ReplacementKey(kErasedPrefix, replacement)));
  if (!bytes.has_value()) {
    return absl::NotFoundError(
        StrCat("the rows of replaced files of table ", replacement.table_id(), " are gone"));
  }
  proto::ErasedRows rows;
  const size_t start = bytes->starts_with(kCompressedRowsMark) ? 1 : 0;
  if (!rows.ParseFromArray(bytes->data() + start, static_cast<int>(bytes->size() - start))) {
    return MalformedReplacement();
  }
  for (proto::ErasedRelation& relation : *rows.mutable_relations()) {
    VARVE_RETURN_IF_ERROR(DecompressVersions(&relation));
  }
  return rows;
}

proto::ErasedRelation DescribeErased(const RelationSchema& relation) {
  proto::ErasedRelation erased;
  if (relation.dynamic) {
    erased.set_description(SerializeRelation(relation));
  } else {
    erased.set_builtin(relation.id);
  }
  return erased;
}

void AppendErasedVersion(const StoredVersion& version, std::string* erased) {
  using Stream = google::protobuf::io::CodedOutputStream;
  using Version = proto::ErasedVersion;
  constexpr int kVarint = 0;
  constexpr int kLengthDelimited = 2;
  const auto size_of = [](uint64_t number) { return 1 + Stream::VarintSize64(number); };
  const size_t size = size_of(version.handle.size()) + version.handle.size() +
                      size_of(version.begin) + size_of(version.end) +
                      size_of(version.payload.size()) + version.payload.size();
  const size_t start = erased->size();
  erased->resize(start + size_of(size) + size);
  auto* to = reinterpret_cast<uint8_t*>(erased->data() + start);
  const auto put = [&to](int field, int wire_type, uint64_t number, std::string_view bytes = "") {
    to = Stream::WriteVarint64ToArray(number, Stream::WriteTagToArray(field << 3 | wire_type, to));
    to += bytes.copy(reinterpret_cast<char*>(to), bytes.size());
  };
  put(proto::ErasedRelation::kVersionsFieldNumber, kLengthDelimited, size);
  put(Version::kHandleFieldNumber, kLengthDelimited, version.handle.size(), version.handle);
  put(Version::kBeginFieldNumber, kVarint, version.begin);
  put(Version::kEndFieldNumber, kVarint, version.end);
  put(Version::kPayloadFieldNumber, kLengthDelimited, version.payload.size(), version.payload);
}

void AppendCompressedVersions(std::string_view versions, Compressor* compressor,
                              std::string* erased) {
  proto::ErasedRelation part;
  proto::CompressedVersions& compressed = *part.add_compressed();
  compressed.set_size(versions.size());
  if (compressor->Compress(versions, versions.size(), compressed.mutable_frame())) {
    part.AppendToString(erased);
  } else {
    erased->append(versions);
  }
}

void AddErasedVersion(const StoredVersion& version, proto::ErasedRelation* erased) {
  proto::ErasedVersion* const added = erased->add_versions();
  added->mutable_handle()->assign(version.handle);
  added->set_begin(version.begin);
  added->set_end(version.end);
  added->mutable_payload()->assign(version.payload);
}

absl::StatusOr<proto::ErasedRelation> EncodeErasedRows(const RelationSchema& relation,
                                                       std::span<const Row> rows) {
  proto::ErasedRelation erased = DescribeErased(relation);
  EncodedRow encoded;
  for (const Row& row : rows) {
    VARVE_RETURN_IF_ERROR(EncodeRow(relation, row.values(), &encoded));
    AddErasedVersion({.handle = encoded.handle,
                      .begin = encoded.interval.begin,
                      .end = encoded.interval.end,
                      .payload = encoded.payload},
                     &erased);
  }
  return erased;
}

absl::StatusOr<std::vector<RowsOfRelation>> DecodeErasedRows(const RelationDirectory& relations,
                                                             const proto::ErasedRows& erased) {
  std::vector<RowsOfRelation> decoded;
  for (const proto::ErasedRelation& entry : erased.relations()) {
    RowsOfRelation& rows = decoded.emplace_back();
    VARVE_ASSIGN_OR_RETURN(rows.relation, RelationOfErased(relations, entry));
    for (const proto::ErasedVersion& version : entry.versions()) {
      VARVE_ASSIGN_OR_RETURN(
          Row row, DecodeRow(rows.relation, version.handle(),
                             {.begin = version.begin(), .end = version.end()}, version.payload()));
      rows.rows.push_back(std::move(row));
    }
  }
  return decoded;
}

}  // namespace varve
