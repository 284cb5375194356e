// The versions of DuckLake's catalog, and how their tables differ.
//
// A catalog says its version in ducklake_metadata. What a development stage (0.4-dev1) holds lies
// anywhere between the release before it and its own, so a stage may lack what the release before
// it lacks (DuckLake: ducklake_metadata_manager.cpp, the migrations from one version to the next).
// entities.proto describes the newest version and dates what came after the first one accepted.
//
// Thread-safety: free functions over constants.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "relations/relation.h"

namespace varve {

// What new catalogs are, and what entities.proto describes.
inline constexpr std::string_view kNewestDuckLake = "1.1";
// The newest version that every supported client reads and writes. The server creates lakes in it.
inline constexpr std::string_view kCommonDuckLake = "1.0";
// What a catalog has whose relation directory does not describe a built-in relation.
inline constexpr std::string_view kUndescribedDuckLake = "1.0";

// Ends the errors that a client meets when it creates or migrates to a later version.
inline constexpr std::string_view kLaterDuckLakeAdvice =
    "this release serves DuckLake up to 1.1. To create a lake, add the option DUCKLAKE_VERSION "
    "'1.0' to ATTACH, or start the server with 'varve serve --data-path=PATH'. To open a lake that "
    "exists, attach it without AUTOMATIC_MIGRATION. For a later version, use a newer varve";

// Position of a version on the line 0.3-dev < 0.3 < 0.4-dev < 0.4 < 1.0 < 1.1-dev < 1.1.
struct DuckLakeVersion {
  std::string text;       // as the catalog says it
  int release = 0;        // 3, 4, 10, 11
  bool is_stage = false;  // …-devN

  // Whether a catalog of this version must have what `since` (a release, or empty) brought.
  bool Has(std::string_view since) const;
};

// Error: FailedPrecondition for a version outside 0.3 … 1.1, saying what is accepted. `source_name`
// is whose version it is, for the message.
absl::StatusOr<DuckLakeVersion> ParseDuckLakeVersion(std::string_view text,
                                                     std::string_view source_name);

// The first columns of tables of inlined rows, by position: since DuckLake 1.1, and before. Columns
// of the user's table follow, which may be called like the other ones.
inline constexpr std::array<std::string_view, 3> kInlinedColumnNames = {
    "_ducklake_row_id", "_ducklake_begin_snapshot", "_ducklake_end_snapshot"};
inline constexpr std::array<std::string_view, 3> kInlinedColumnNamesBefore11 = {
    "row_id", "begin_snapshot", "end_snapshot"};

// A built-in relation as catalogs of the version have it: what came later is absent.
RelationSchema RelationOfVersion(const RelationSchema& relation, const DuckLakeVersion& version);

// A column that older versions had and the newest has not: kept as an extra column.
struct RetiredColumn {
  RelationId relation;
  std::string_view name;
  std::string_view type;
  // The column it stood before. DuckLake inserts rows by position, so an export puts it there
  // again.
  std::string_view before;
  std::string_view until;  // the first release without it
};
const RetiredColumn* FindRetiredColumn(const RelationSchema& relation, std::string_view column);

}  // namespace varve
