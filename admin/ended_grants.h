// Which grants name a table, view or schema that has been dropped. They stay stored, since they
// apply to its past, and again if it is restored.
//
// Thread-safety: one thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "admin/privileges.h"
#include "lake/access/object_rights.h"

namespace varve::admin {

class EndedGrants {
 public:
  // `users`: the directory of the catalog that stores the grants.
  explicit EndedGrants(std::string users) : users_(std::move(users)) {}

  // Whether neither main nor a ref has the object now. false if its lake cannot be read here.
  bool HasEnded(const PrivilegeGrant& grant);

 private:
  const std::string users_;
  // By lake and metadata schema.
  std::map<std::pair<std::string, std::string>, std::optional<ObjectSet>> live_;
};

}  // namespace varve::admin
