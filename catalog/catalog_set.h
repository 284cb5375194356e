// The catalogs of one directory, each of which clients see as a schema.
//
//   DIRECTORY                      the catalog of schema public, number 0
//   DIRECTORY/schemas/NUMBER.NAME  one that a client has made (CREATE SCHEMA, METADATA_SCHEMA)
//
// They are this process' alone (OpenCatalogSet), or shared with other machines
// (replication/shared_catalog_set.h).
//
// Thread-safety: any thread. Ownership: shares the catalogs; who holds one keeps it open, also
// after it has left the set.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

inline constexpr std::string_view kPublicSchema = "public";
inline constexpr std::string_view kSchemasDirectory = "schemas";

struct LakeSchema {
  uint32_t number = 0;
  std::string name = std::string(kPublicSchema);

  // "3.my%20lake": letters, digits, - and _ as they are, else %XX.
  std::string Folder() const;
  // nullopt: that is no schema's; working names beside one are not.
  static std::optional<LakeSchema> OfFolder(std::string_view folder);
  // Where its catalog is, among those of `directory`.
  std::string PathIn(const std::string& directory) const;

  bool operator==(const LakeSchema&) const = default;
};

// Those that have a folder, public not among them.
std::vector<LakeSchema> SchemasIn(const std::string& directory);

class CatalogSet {
 public:
  struct Member {
    LakeSchema schema;
    std::shared_ptr<Catalog> catalog;
  };
  using Members = std::shared_ptr<const std::vector<Member>>;

  virtual ~CatalogSet() = default;

  // In the order of their numbers, so public first. The same pointer until one comes, goes, or is
  // opened anew.
  Members members() const;
  // Whether another process writes to them, and this one follows.
  virtual bool is_standby() const { return false; }

  // Whether a catalog that was dropped from this schema's folder is still open. Requires: the
  // schema is no member.
  bool IsClosing(const LakeSchema& schema) const;

  // The number of the last dropped schema of this name, whose folder another machine may still be
  // reading; 0: there is none.
  virtual absl::StatusOr<uint32_t> LastNumberOf(std::string_view /*name*/) const { return 0; }

  // Adds a blank catalog. Requires: neither number nor name is taken; not IsClosing.
  virtual absl::Status Create(const LakeSchema& schema) = 0;
  // Takes a catalog away, with its files. Requires: it is not that of public.
  virtual absl::Status Drop(const LakeSchema& schema) = 0;

 protected:
  // Called before the members are listed, for a set that is derived from another.
  virtual void Update() const {}
  // The schema has this catalog from now on; null: it is gone. Returns whether that is new.
  bool SetMember(const LakeSchema& schema, std::shared_ptr<Catalog> catalog) const;

 private:
  mutable std::mutex members_mutex_;
  mutable Members members_ = std::make_shared<std::vector<Member>>();
};

// Opens all that are there, and later new ones, by `open`, whose errors it passes on.
using OpenCatalogAt =
    std::function<absl::StatusOr<std::unique_ptr<Catalog>>(const std::string& path)>;
absl::StatusOr<std::shared_ptr<CatalogSet>> OpenCatalogSet(const std::string& directory,
                                                           OpenCatalogAt open);

}  // namespace varve
