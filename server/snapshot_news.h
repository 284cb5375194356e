// Tells of each new snapshot of a catalog, as soon as it can be read.
//
// Thread-safety: any thread. Ownership: owns its thread; keeps the catalogs it watches open.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "catalog/catalog.h"
#include "mvcc/visibility.h"

namespace varve {

class SnapshotNews {
 public:
  // Called by the thread of the news, for one snapshot after the other.
  using Tell = std::function<void(SnapshotId snapshot)>;
  explicit SnapshotNews(Tell tell);
  // The same, with the name that Watch was given. `is_wanted`, if given, is asked by the thread
  // that publishes a commit; snapshots that nobody wants are not told, which spares waking a
  // thread.
  using TellOfLake = std::function<void(const std::string& lake, SnapshotId snapshot)>;
  explicit SnapshotNews(TellOfLake tell, std::function<bool()> is_wanted = nullptr);
  // The same, with the metadata schema.
  using TellOfSchema =
      std::function<void(const std::string& lake, const std::string& schema, SnapshotId snapshot)>;
  SnapshotNews(TellOfSchema tell, std::function<bool()> is_wanted);
  ~SnapshotNews();
  SnapshotNews(const SnapshotNews&) = delete;
  SnapshotNews& operator=(const SnapshotNews&) = delete;

  // From the next snapshot on. A catalog that was opened anew takes the place of the one before,
  // and is told of from where that one was.
  void Watch(std::shared_ptr<Catalog> catalog, std::string lake = "");
  // The same for all metadata schemas of a database. One that is new since the last call is told of
  // from its start, and one that is gone is forgotten.
  using Catalogs = std::map<std::string, std::shared_ptr<Catalog>>;
  void WatchDatabase(std::string_view lake, const Catalogs& by_schema);
  // Lets go of the lake's catalogs.
  void Forget(std::string_view lake);
  // Like Watch, for a branch of a watched lake, told as LAKE@REF, for as long as the result lives.
  // A later branch of the same name takes its place.
  std::shared_ptr<void> WatchRef(std::string_view lake, std::string_view ref,
                                 std::string_view schema = "public");

 private:
  struct Signal;
  struct WatchedRef;
  class Bell;
  void WatchSchema(std::shared_ptr<Catalog> catalog, std::string lake, const std::string& schema,
                   bool from_start);
  void ForgetAllBut(std::string_view lake, const Catalogs& kept);
  void Run();
  // Null if the ref is not there now.
  std::shared_ptr<const CatalogState> LatestStateOf(const WatchedRef& ref) const;
  void TellOf(WatchedRef* ref) const;

  const TellOfSchema tell_;
  const std::shared_ptr<Signal> signal_;
  std::thread thread_;
};

}  // namespace varve
