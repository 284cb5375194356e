#include "catalog/duplicate_key.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/cord.h"
#include "base/identifier.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/handle.h"

namespace varve {
namespace {

constexpr std::string_view kPayload = "varve.DuplicateKey";

// Table, constraint and detail, a zero byte between them.
void Attach(const DuplicateKey& key, absl::Status* status) {
  status->SetPayload(ToAbsl(kPayload),
                     absl::Cord(ToAbsl(StrCat(key.table, std::string_view("\0", 1), key.constraint,
                                              std::string_view("\0", 1), key.detail))));
}

DuplicateKey KeyOfHandle(const RelationSchema& relation, std::string_view handle) {
  DecodedHandle decoded;
  std::string names;
  std::string values;
  if (DecodeHandle(relation, handle, &decoded).ok()) {
    for (const size_t column : PrimaryKeyOf(relation)) {
      const auto place = std::find(relation.handle.begin(), relation.handle.end(), column);
      const ColumnSchema& schema = relation.columns.column(column);
      StrAppend(&names, names.empty() ? "" : ", ", schema.name);
      values.append(values.empty() ? "" : ", ");
      AppendText(schema.type, decoded.key[static_cast<size_t>(place - relation.handle.begin())],
                 &values);
    }
  }
  return {.table = relation.name,
          .constraint = PrimaryKeyName(relation.name),
          .detail = StrCat("Key (", names, ")=(", values, ") already exists.")};
}

}  // namespace

std::vector<size_t> PrimaryKeyOf(const RelationSchema& relation) {
  if (relation.unique_column.has_value()) {
    return {*relation.unique_column};
  }
  return relation.declared_key ? relation.handle : std::vector<size_t>();
}

std::vector<std::string> DeclaredKeyOf(const RelationSchema& relation) {
  std::vector<std::string> names;
  for (const size_t column :
       relation.declared_key ? PrimaryKeyOf(relation) : std::vector<size_t>()) {
    names.push_back(relation.columns.column(column).name);
  }
  return names;
}

std::string PrimaryKeyName(std::string_view table) {
  return DerivedIdentifier(table, "", "pkey");
}

absl::StatusOr<std::optional<int64_t>> UniqueIdOf(const RelationSchema& relation,
                                                  std::string_view handle) {
  thread_local DecodedHandle decoded;  // for its buffers: each changed row comes here several times
  VARVE_RETURN_IF_ERROR(DecodeHandle(relation, handle, &decoded));
  for (size_t i = 0; i < relation.handle.size(); ++i) {
    if (relation.handle[i] == *relation.unique_column && !decoded.key[i].is_null()) {
      return decoded.key[i].int64_value();
    }
  }
  return std::nullopt;
}

absl::Status DuplicateKeyError(const DuplicateKey& key) {
  absl::Status status = absl::AlreadyExistsError(
      StrCat("duplicate key value violates unique constraint \"", key.constraint, "\""));
  Attach(key, &status);
  return status;
}

absl::Status DuplicateKeyError(const RelationSchema& relation, std::string_view handle) {
  return DuplicateKeyError(KeyOfHandle(relation, handle));
}

absl::Status DuplicateRelationError(std::string_view name) {
  return DuplicateKeyError(DuplicateKey{
      .table = "pg_type",
      .constraint = "pg_type_typname_nsp_index",
      .detail = StrCat("Key (typname, typnamespace)=(", name, ", 2200) already exists.")});
}

absl::Status WithDuplicateKey(absl::Status status, const RelationSchema& relation,
                              std::string_view handle) {
  Attach(KeyOfHandle(relation, handle), &status);
  return status;
}

std::optional<DuplicateKey> DuplicateKeyOf(const absl::Status& status) {
  const absl::optional<absl::Cord> payload = status.GetPayload(ToAbsl(kPayload));
  if (!payload.has_value()) {
    return std::nullopt;
  }
  const std::string text(*payload);
  std::array<std::string, 3> parts;
  std::string_view rest = text;
  for (std::string& part : parts) {
    const size_t end = rest.find('\0');
    part = rest.substr(0, end);
    rest = end == std::string_view::npos ? std::string_view() : rest.substr(end + 1);
  }
  return DuplicateKey{.table = std::move(parts[0]),
                      .constraint = std::move(parts[1]),
                      .detail = std::move(parts[2])};
}

}  // namespace varve
