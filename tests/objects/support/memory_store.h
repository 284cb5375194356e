// An object store in memory. Thread-safety: any thread.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "objects/object_store.h"

namespace varve {

class MemoryStore : public ObjectStore {
 public:
  const std::string& url() const override { return url_; }

  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    const std::lock_guard lock(objects_mutex_);
    return objects_.emplace(name, bytes).second;
  }
  absl::Status Put(std::string_view name, std::string_view bytes) override {
    const std::lock_guard lock(objects_mutex_);
    objects_.insert_or_assign(std::string(name), std::string(bytes));
    return absl::OkStatus();
  }
  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    const std::lock_guard lock(objects_mutex_);
    const auto found = objects_.find(name);
    return found == objects_.end() ? std::nullopt : std::optional(found->second.substr(0, most));
  }
  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    const std::lock_guard lock(objects_mutex_);
    std::vector<std::string> names;
    for (auto it = objects_.lower_bound(prefix);
         it != objects_.end() && it->first.starts_with(prefix); ++it) {
      names.push_back(it->first);
    }
    return names;
  }
  absl::Status Delete(std::string_view name) override {
    const std::lock_guard lock(objects_mutex_);
    if (const auto found = objects_.find(name); found != objects_.end()) {
      objects_.erase(found);
    }
    return absl::OkStatus();
  }
  absl::Status Upload(std::string_view /*name*/, const std::string& /*file*/) override {
    return absl::UnimplementedError("there are no files here");
  }
  absl::Status Download(std::string_view /*name*/, const std::string& /*file*/) override {
    return absl::UnimplementedError("there are no files here");
  }

 private:
  const std::string url_ = "memory:";
  std::mutex objects_mutex_;
  std::map<std::string, std::string, std::less<>> objects_;
};

}  // namespace varve
