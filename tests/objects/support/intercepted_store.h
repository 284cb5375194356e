// A store whose requests go through the hands of a test, which may hold, lose or repeat them.
//
// Thread-safety: any thread.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "objects/object_store.h"

namespace varve {

struct StoreRequest {
  std::string method;  // as ObjectStore calls it
  std::string name;
  // Lets it reach the store: now or later, never or often.
  std::function<void()> deliver;

  bool CreatesEntry() const { return method == "Create" && name.starts_with("log/"); }
};

// The way from a process to its stores.
class StoreLine {
 public:
  // Returns whether the answer comes back, for which it has delivered the request.
  using Handler = std::function<bool(const StoreRequest&)>;
  static bool Passes(const StoreRequest& request) {
    request.deliver();
    return true;
  }
  static bool IsCut(const StoreRequest& /*request*/) { return false; }

  void Set(Handler handler) {
    const std::lock_guard lock(mutex_);
    handler_ = std::move(handler);
  }
  bool Handle(const StoreRequest& request) const {
    std::unique_lock lock(mutex_);
    const Handler handler = handler_;
    lock.unlock();
    return handler(request);
  }

 private:
  mutable std::mutex mutex_;
  Handler handler_ = Passes;
};

class InterceptedStore : public ObjectStore {
 public:
  // In the place of OpenObjectStore. The line outlives the stores.
  static auto Opener(const StoreLine* line) {
    return [line](std::string_view url) -> absl::StatusOr<std::unique_ptr<ObjectStore>> {
      VARVE_ASSIGN_OR_RETURN(std::shared_ptr<ObjectStore> store, OpenObjectStore(url));
      return std::make_unique<InterceptedStore>(std::move(store), line);
    };
  }
  InterceptedStore(std::shared_ptr<ObjectStore> store, const StoreLine* line)
      : store_(std::move(store)), line_(*line) {}

  const std::string& url() const override { return store_->url(); }
  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    return Send("Create", &ObjectStore::Create, name, std::string(bytes));
  }
  absl::Status Put(std::string_view name, std::string_view bytes) override {
    return Send("Put", &ObjectStore::Put, name, std::string(bytes));
  }
  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    return Send("Get", &ObjectStore::Get, name, most);
  }
  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    return Send("List", &ObjectStore::List, prefix);
  }
  absl::Status Delete(std::string_view name) override {
    return Send("Delete", &ObjectStore::Delete, name);
  }
  absl::Status Upload(std::string_view name, const std::string& file) override {
    return Send("Upload", &ObjectStore::Upload, name, file);
  }
  absl::Status Download(std::string_view name, const std::string& file) override {
    return Send("Download", &ObjectStore::Download, name, file);
  }

 private:
  template <typename Answer, typename... Parameters, typename... More>
  Answer Send(const char* method, Answer (ObjectStore::*call)(Parameters...), std::string_view name,
              More... more) {
    const auto answer = std::make_shared<Answer>();
    const auto deliver = [answer, call, store = store_, key = std::string(name), more...] {
      *answer = (*store.*call)(key, more...);
    };
    return line_.Handle({.method = method, .name = std::string(name), .deliver = deliver})
               ? *answer
               : Answer(absl::UnavailableError("the store does not answer"));
  }

  const std::shared_ptr<ObjectStore> store_;
  const StoreLine& line_;
};

}  // namespace varve
