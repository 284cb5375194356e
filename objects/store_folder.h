// A folder of an object store as a store of its own. All folders share the store's connections and
// credentials.
//
// Thread-safety: any thread. Ownership: shares the store.
#pragma once

#include <cassert>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "objects/object_store.h"

namespace varve {

class StoreFolder : public ObjectStore {
 public:
  // `folder`: "a/b".
  StoreFolder(std::shared_ptr<ObjectStore> store, std::string_view folder)
      : store_(std::move(store)),
        prefix_(StrCat(folder, "/")),
        url_(StrCat(store_->url(), "/", folder)) {
    assert(!folder.empty() && !folder.starts_with('/') && !folder.ends_with('/'));
  }

  const std::string& url() const override { return url_; }
  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    return store_->Create(NameOf(name), bytes);
  }
  absl::Status Put(std::string_view name, std::string_view bytes) override {
    return store_->Put(NameOf(name), bytes);
  }
  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    return store_->Get(NameOf(name), most);
  }
  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    return store_->GetRange(NameOf(name), offset, size);
  }
  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    VARVE_ASSIGN_OR_RETURN(std::vector<std::string> names, store_->List(NameOf(prefix)));
    for (std::string& name : names) name.erase(0, prefix_.size());
    return names;
  }
  absl::Status Delete(std::string_view name) override { return store_->Delete(NameOf(name)); }
  absl::Status Upload(std::string_view name, const std::string& file) override {
    return store_->Upload(NameOf(name), file);
  }
  absl::Status Download(std::string_view name, const std::string& file) override {
    return store_->Download(NameOf(name), file);
  }

 private:
  std::string NameOf(std::string_view name) const { return StrCat(prefix_, name); }

  const std::shared_ptr<ObjectStore> store_;
  const std::string prefix_;
  const std::string url_;
};

}  // namespace varve
