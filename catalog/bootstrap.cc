#include "catalog/bootstrap.h"

#include <array>
#include <cassert>
#include <filesystem>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "base/uuid.h"
#include "base/version.h"
#include "catalog/lineage.h"
#include "catalog/row_transaction.h"
#include "store/load/bulk_loader.h"

namespace varve {
namespace {

absl::Status StampNewLake(RowStore* store) {
  return StampLineage(CatalogOrigin::kNewLake, store);
}

constexpr std::string_view kMainSchema = "main";

// Checks the options, and returns the version that they name.
absl::StatusOr<DuckLakeVersion> VersionOfNewLake(const NewCatalogOptions& options) {
  if (options.data_path.find('\0') != std::string::npos || !IsValidUtf8(options.data_path)) {
    return absl::InvalidArgumentError("the data path is no valid UTF-8 text");
  }
  if (options.ducklake_version != "1.0" && options.ducklake_version != "1.1") {
    return absl::InvalidArgumentError(StrCat("a new catalog can be of DuckLake 1.0 or 1.1, not '",
                                             options.ducklake_version, "'"));
  }
  return ParseDuckLakeVersion(options.ducklake_version, "a new lake");
}

// Passes each row that a new lake has to `add`.
absl::Status ForEachFirstRow(
    const NewCatalogOptions& options,
    absl::FunctionRef<absl::Status(RelationId, std::span<const Datum>)> add) {
  std::string data_path = options.data_path;
  if (!data_path.empty() && data_path.back() != '/') {
    data_path.push_back('/');
  }
  const std::string uuid = options.schema_uuid.empty() ? RandomUuid() : options.schema_uuid;
  std::string scratch;
  Datum uuid_value;
  VARVE_RETURN_IF_ERROR(ParseDatum(TypeKind::kUuid, uuid, BlobText::kHex, &scratch, &uuid_value));

  const std::array<Datum, 5> snapshot = {Datum::Int64(0),
                                         Datum::Int64(absl::ToUnixMicros(options.now)),
                                         Datum::Int64(0), Datum::Int64(1), Datum::Int64(0)};
  VARVE_RETURN_IF_ERROR(add(kSnapshot, snapshot));
  const std::array<Datum, 5> changes = {Datum::Int64(0), Datum::Bytes("created_schema:\"main\""),
                                        Datum::Null(), Datum::Null(), Datum::Null()};
  VARVE_RETURN_IF_ERROR(add(kSnapshotChanges, changes));
  const auto add_setting = [&](std::string_view key, std::string_view value) {
    return add(kMetadata,
               std::array{Datum::Bytes(key), Datum::Bytes(value), Datum::Null(), Datum::Null()});
  };
  VARVE_RETURN_IF_ERROR(add_setting("version", options.ducklake_version));
  VARVE_RETURN_IF_ERROR(add_setting("created_by", StrCat("Varve ", kVarveVersion)));
  VARVE_RETURN_IF_ERROR(add_setting("data_path", data_path));
  VARVE_RETURN_IF_ERROR(add_setting("encrypted", options.encrypted ? "true" : "false"));
  const std::array<Datum, 8> schema = {Datum::Int64(0),           uuid_value,
                                       Datum::Int64(0),           Datum::Null(),
                                       Datum::Bytes(kMainSchema), Datum::Bytes("main/"),
                                       Datum::Bool(true),         Datum::Null()};
  return add(kSchema, schema);
}

}  // namespace

absl::Status CreateCatalog(const std::string& path, const NewCatalogOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const DuckLakeVersion version, VersionOfNewLake(options));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BulkLoader> loader,
                         BulkLoader::Create(path, {.finish_store = StampNewLake}));
  for (const RelationRef& relation : BuiltinRelations()) {
    VARVE_RETURN_IF_ERROR(loader->AddRelation(RelationOfVersion(*relation, version)).status());
  }
  VARVE_RETURN_IF_ERROR(ForEachFirstRow(options, [&](RelationId id, std::span<const Datum> row) {
    return loader->AddRow(*BuiltinRelationById(id), row, 0, 0);
  }));
  return loader->Finish().status();
}

absl::Status CreateLakeIn(Catalog* catalog, const NewCatalogOptions& options) {
  assert(catalog != nullptr);
  VARVE_ASSIGN_OR_RETURN(const DuckLakeVersion version, VersionOfNewLake(options));
  RowTransaction transaction(catalog);
  for (const RelationRef& builtin : BuiltinRelations()) {
    const RelationSchema relation = RelationOfVersion(*builtin, version);
    if (relation.absent) continue;
    std::vector<ColumnSchema> columns;
    for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
      if (!relation.IsAbsentColumn(i)) columns.push_back(relation.columns.column(i));
    }
    VARVE_RETURN_IF_ERROR(
        transaction.CreateRelation(relation.name, std::move(columns), {}).status());
  }
  VARVE_RETURN_IF_ERROR(ForEachFirstRow(options, [&](RelationId id, std::span<const Datum> row) {
    return transaction.Insert(transaction.directory()->FindById(id), row);
  }));
  return transaction.Commit().status();
}

absl::Status CreateBlankCatalog(const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<BulkLoader> loader,
      BulkLoader::Create(path, {.without_lake = true, .finish_store = StampNewLake}));
  for (const RelationRef& relation : BuiltinRelations()) {
    RelationSchema absent = *relation;
    absent.absent = true;
    VARVE_RETURN_IF_ERROR(loader->AddRelation(std::move(absent)).status());
  }
  return loader->Finish().status();
}

std::string DataPathBeside(const std::string& catalog) {
  std::error_code error;
  std::filesystem::path whole = std::filesystem::absolute(catalog, error).lexically_normal();
  if (!whole.has_filename()) {
    whole = whole.parent_path();  // a slash at the end
  }
  return StrCat(error ? catalog : whole.string(), ".files/");
}

}  // namespace varve
