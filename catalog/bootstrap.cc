#include "catalog/bootstrap.h"

#include <array>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "base/uuid.h"
#include "base/version.h"
#include "catalog/lineage.h"
#include "store/load/bulk_loader.h"

namespace varve {
namespace {

absl::Status StampNewLake(RowStore* store) {
  return StampLineage(CatalogOrigin::kNewLake, store);
}

constexpr std::string_view kMainSchema = "main";

absl::Status AddSetting(BulkLoader* loader, std::string_view key, std::string_view value) {
  const std::array<Datum, 4> row = {Datum::Bytes(key), Datum::Bytes(value), Datum::Null(),
                                    Datum::Null()};
  return loader->AddRow(*BuiltinRelationById(kMetadata), row, 0, 0);
}

}  // namespace

absl::Status CreateCatalog(const std::string& path, const NewCatalogOptions& options) {
  if (options.data_path.find('\0') != std::string::npos || !IsValidUtf8(options.data_path)) {
    return absl::InvalidArgumentError("the data path is no valid UTF-8 text");
  }
  if (options.ducklake_version != "1.0" && options.ducklake_version != "1.1") {
    return absl::InvalidArgumentError(StrCat("a new catalog can be of DuckLake 1.0 or 1.1, not '",
                                             options.ducklake_version, "'"));
  }
  VARVE_ASSIGN_OR_RETURN(const DuckLakeVersion version,
                         ParseDuckLakeVersion(options.ducklake_version, path));
  std::string data_path = options.data_path;
  if (!data_path.empty() && data_path.back() != '/') {
    data_path.push_back('/');
  }
  const std::string uuid = options.schema_uuid.empty() ? RandomUuid() : options.schema_uuid;
  std::string scratch;
  Datum uuid_value;
  VARVE_RETURN_IF_ERROR(ParseDatum(TypeKind::kUuid, uuid, BlobText::kHex, &scratch, &uuid_value));

  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BulkLoader> loader,
                         BulkLoader::Create(path, {.finish_store = StampNewLake}));
  for (const RelationRef& relation : BuiltinRelations()) {
    VARVE_RETURN_IF_ERROR(loader->AddRelation(RelationOfVersion(*relation, version)).status());
  }
  const std::array<Datum, 5> snapshot = {Datum::Int64(0),
                                         Datum::Int64(absl::ToUnixMicros(options.now)),
                                         Datum::Int64(0), Datum::Int64(1), Datum::Int64(0)};
  VARVE_RETURN_IF_ERROR(loader->AddRow(*BuiltinRelationById(kSnapshot), snapshot, 0, 0));
  const std::array<Datum, 5> changes = {Datum::Int64(0), Datum::Bytes("created_schema:\"main\""),
                                        Datum::Null(), Datum::Null(), Datum::Null()};
  VARVE_RETURN_IF_ERROR(loader->AddRow(*BuiltinRelationById(kSnapshotChanges), changes, 0, 0));
  VARVE_RETURN_IF_ERROR(AddSetting(loader.get(), "version", version.text));
  VARVE_RETURN_IF_ERROR(AddSetting(loader.get(), "created_by", StrCat("Varve ", kVarveVersion)));
  VARVE_RETURN_IF_ERROR(AddSetting(loader.get(), "data_path", data_path));
  VARVE_RETURN_IF_ERROR(
      AddSetting(loader.get(), "encrypted", options.encrypted ? "true" : "false"));
  const std::array<Datum, 8> schema = {Datum::Int64(0),           uuid_value,
                                       Datum::Int64(0),           Datum::Null(),
                                       Datum::Bytes(kMainSchema), Datum::Bytes("main/"),
                                       Datum::Bool(true),         Datum::Null()};
  VARVE_RETURN_IF_ERROR(loader->AddRow(*BuiltinRelationById(kSchema), schema, 0, 0));
  return loader->Finish().status();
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
