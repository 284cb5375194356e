// A catalog's source together with whatever else its database holds: the owner's tables, views,
// indexes, grants and so on. An import copies each of these or names it as left behind.
//
// Thread-safety: none. Ownership: as for CatalogSource.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "interchange/tables/source.h"

namespace varve {

// Something in the source that is no table of the catalog.
struct SourceObject {
  std::string name;  // with its kind: "view growth"
  // The SQL statements that recreate it in Varve; none if that is impossible.
  std::vector<std::string> statements;
  std::string reason;  // why it is left behind, if it has no statements
};

inline constexpr std::string_view kNotSupportedByVarve = "Varve does not support it";

// Whether an export made the table, index, trigger or function for its own purposes. An import
// neither copies nor reports these, because the next export makes them anew.
inline bool IsMadeByExport(std::string_view name) {
  return name == "varve_declared_types" || name == "varve_shared_files" ||
         name == "varve_shared_files_path" || name == "varve_keep_files" ||
         name == "varve_keep_schemas";
}

class SourceDatabase : public CatalogSource {
 public:
  const std::vector<SourceTable>& tables() const final { return tables_; }
  // The tables that are not the catalog's. Read takes them too, and an error in one of them leaves
  // the source usable.
  const std::vector<SourceTable>& user_tables() const { return user_tables_; }
  // Everything else.
  const std::vector<SourceObject>& objects() const { return objects_; }
  // What was assumed about the source, for the user to check.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // The METADATA_SCHEMA that its clients name; empty: they need none.
  virtual std::string metadata_schema() const { return ""; }

 protected:
  // Files the table under tables() or user_tables(), by its name.
  void AddTable(SourceTable table) {
    if (IsMadeByExport(table.name)) return;
    (IsCatalogTableName(table.name) ? tables_ : user_tables_).push_back(std::move(table));
  }
  void AddObjects(const std::vector<SourceObject>& objects) {
    objects_.insert(objects_.end(), objects.begin(), objects.end());
  }
  void LeaveBehind(std::string name, std::string_view reason) {
    objects_.push_back({.name = std::move(name), .reason = std::string(reason)});
  }
  void Warn(std::string warning) { warnings_.push_back(std::move(warning)); }

 private:
  std::vector<SourceTable> tables_;
  std::vector<SourceTable> user_tables_;
  std::vector<SourceObject> objects_;
  std::vector<std::string> warnings_;
};

}  // namespace varve
