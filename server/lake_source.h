// Where the lakes of a folder (--lakes) come from: the folder alone (local_lakes.h), or a store
// (shared_lakes.h). The pool (lake_pool.h) decides which are open.
//
// Thread-safety: any thread; Open, Close, SetAside and Remove of one lake follow each other. Errors
// are for clients, with the state 3D000 if there is no such lake.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/transaction/database.h"

namespace varve {

class LakeSource {
 public:
  enum class Purpose : uint8_t {
    kVisit,     // of the server, for its jobs
    kClient,    // who should get what there is, even without the store
    kCreation,  // the same, and a missing lake is made
  };
  struct News {
    std::set<std::string> to_visit;
    std::set<std::string> to_reopen;
  };
  enum class Activity : uint8_t {
    kNone,
    kCatchingUp,  // if it is closed now, it is soon to be visited
    kSending,     // it has acknowledged commits that are nowhere else
  };

  virtual ~LakeSource() = default;

  // In order.
  virtual std::vector<std::string> Names() const = 0;
  virtual bool Contains(const std::string& name) const = 0;
  // Since the last call; the first one has all lakes.
  virtual News TakeNews() = 0;

  virtual absl::StatusOr<std::shared_ptr<sql::Database>> Open(const std::string& name,
                                                              Purpose purpose) = 0;
  virtual Activity ActivityOf(const std::string& /*name*/) const { return Activity::kNone; }
  // Starts what should follow the last client of a lake, without waiting. True: that is done.
  virtual bool PrepareToClose(const std::string& /*name*/) { return true; }
  // Nobody commits to it any more.
  virtual void Close(const std::string& /*name*/) {}

  // If not, that is a fault of the whole server.
  virtual bool is_reachable() const { return true; }

  // Whether a damaged directory can be made anew. SetAside then gets it out of the way.
  virtual bool can_rebuild() const { return false; }
  virtual absl::Status SetAside(const std::string& /*name*/) { return absl::OkStatus(); }

  // Requires: it has just been closed.
  virtual absl::Status Remove(const std::string& name) = 0;
};

absl::Status NoSuchDatabase(std::string_view name, std::string_view hint = "");
bool IsNoSuchDatabase(const absl::Status& status);
inline constexpr std::string_view kHowLakesAreMade =
    "To create it, connect to the database postgres, and run CREATE DATABASE.";

// Of directories that replication and commands make beside a catalog.
bool IsWorkingName(const std::string& name);
// The lakes that have a catalog in the folder, also a damaged one.
std::set<std::string> FindCatalogsIn(const std::string& folder);

}  // namespace varve
