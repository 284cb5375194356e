#include "replication/writer_sign.h"

#include <unistd.h>

#include <array>
#include <filesystem>
#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"

namespace varve {
namespace {

constexpr std::string_view kWriterSign = "writer";
constexpr std::string_view kSuccessorSign = "successor";

}  // namespace

std::string HomeOf(const std::string& directory) {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  return StrCat(host.data(), ":", std::filesystem::absolute(directory).string());
}

absl::StatusOr<std::optional<proto::WriterSign>> ReadSign(ObjectStore& store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, store.Get(kWriterSign));
  proto::WriterSign sign;
  return bytes.has_value() && sign.ParseFromString(*bytes) ? std::optional(std::move(sign))
                                                           : std::nullopt;
}

absl::StatusOr<std::optional<proto::WriterSign>> ReadHeartbeat(ObjectStore& store) {
  VARVE_ASSIGN_OR_RETURN(std::optional<proto::WriterSign> sign, ReadSign(store));
  if (!sign.has_value() || sign->leader().empty()) return sign;
  const std::string& url = store.url();
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> parent,
                         OpenObjectStore(url.substr(0, url.rfind('/'))));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         parent->Get(StrCat(sign->leader(), "/", kWriterSign)));
  return bytes.has_value() && sign->ParseFromString(*bytes) ? sign : std::nullopt;
}

absl::Status WriteSign(ObjectStore& store, const proto::WriterSign& sign) {
  return store.Put(kWriterSign, sign.SerializeAsString());
}

void RemoveSign(ObjectStore& store) {
  store.Delete(kWriterSign).IgnoreError();
}

absl::Status AskForWay(ObjectStore& store) {
  return store.Put(kSuccessorSign, RandomUuid());
}

void StopAskingForWay(ObjectStore& store) {
  store.Delete(kSuccessorSign).IgnoreError();  // else the next writer pauses once
}

absl::StatusOr<std::optional<std::string>> ReadRequestForWay(ObjectStore& store) {
  return store.Get(kSuccessorSign);
}

}  // namespace varve
