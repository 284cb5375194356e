// What every store does, shown with a directory and with an imitation of S3 on this machine.

#include "objects/object_store.h"

#include <civetweb.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <openssl/crypto.h>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_replace.h"
#include "base/strings.h"
#include "objects/directory_store.h"
#include "objects/s3_store.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

const S3Credentials kCredentials = {.access_key = "KEY", .secret_key = "secret"};

// S3 as far as it is used: PUT with If-None-Match, GET with a range, DELETE, ListObjectsV2 in pages
// of two names, uploads in parts. Refuses what is not signed with kCredentials.
class S3Imitation {
 public:
  S3Imitation() {
    OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, nullptr);  // first, so that it ends last
    const char* options[] = {"listening_ports", "127.0.0.1:0", "num_threads", "4",
                             "decode_url",      "no",          nullptr};
    const mg_callbacks callbacks{};
    context_ = mg_start(&callbacks, this, options);
    mg_set_request_handler(context_, "**", &S3Imitation::Handle, this);
    mg_server_port port{};
    mg_get_server_ports(context_, 1, &port);
    endpoint_ = StrCat("http://127.0.0.1:", port.port);
  }
  ~S3Imitation() { mg_stop(context_); }
  S3Imitation(const S3Imitation&) = delete;
  S3Imitation& operator=(const S3Imitation&) = delete;

  const std::string& endpoint() const { return endpoint_; }
  // The next requests are answered by 503.
  void FailNext(int requests) { to_fail_ = requests; }
  // The next completion of an upload does its work, and is answered by 503.
  void LoseAnswerOfCompletion() { loses_completion_ = true; }
  // Parts of uploads are answered by 503.
  void FailAllParts(bool fail) { fails_parts_ = fail; }
  size_t unfinished_uploads() {
    const std::lock_guard lock(mutex_);
    return uploads_.size();
  }

 private:
  struct Answer {
    int status = 200;
    std::string body;
    std::string headers;
  };

  static int Handle(mg_connection* connection, void* self) {
    const Answer answer = static_cast<S3Imitation*>(self)->Serve(connection);
    const std::string head =
        StrCat("HTTP/1.1 ", answer.status, " -\r\nContent-Length: ", answer.body.size(), "\r\n",
               answer.headers, "Connection: close\r\n\r\n");
    mg_write(connection, head.data(), head.size());
    mg_write(connection, answer.body.data(), answer.body.size());
    return 1;
  }

  Answer Serve(mg_connection* connection) {
    const mg_request_info& info = *mg_get_request_info(connection);
    const std::string method = info.request_method;
    std::string body;
    std::vector<char> piece(65'536);
    for (int n = 0; (n = mg_read(connection, piece.data(), piece.size())) > 0;) {
      body.append(piece.data(), static_cast<size_t>(n));
    }
    if (to_fail_ > 0) {
      --to_fail_;
      return {.status = 503, .body = "<Error><Code>SlowDown</Code></Error>"};
    }
    if (!IsSigned(connection, info, body)) {
      return {.status = 403,
              .body = "<Error><Code>SignatureDoesNotMatch</Code><Message>No.</Message></Error>"};
    }
    const std::string path = info.request_uri;
    const std::lock_guard lock(mutex_);
    const std::string query = info.query_string == nullptr ? "" : info.query_string;
    if (query.starts_with("uploads") || query.find("uploadId=") != std::string::npos) {
      return ServeUpload(method, path, query, body);
    }
    if (method == "PUT") {
      if (mg_get_header(connection, "if-none-match") != nullptr && objects_.contains(path)) {
        return {.status = 412};
      }
      objects_[path] = body;
      return {};
    }
    if (method == "DELETE") {
      objects_.erase(path);
      return {.status = 204};
    }
    if (info.query_string != nullptr) {
      return ListPage(path, info.query_string);
    }
    const auto found = objects_.find(path);
    if (found == objects_.end()) {
      return {.status = 404, .body = "<Error><Code>NoSuchKey</Code></Error>"};
    }
    size_t first = 0;
    size_t last = 0;
    const char* const range = mg_get_header(connection, "range");
    if (range != nullptr && std::sscanf(range, "bytes=%zu-%zu", &first, &last) == 2) {
      return first >= found->second.size()
                 ? Answer{.status = 416}
                 : Answer{.status = 206, .body = found->second.substr(first, last + 1 - first)};
    }
    return {.body = found->second};
  }

  // Parts are numbered from 1, and named by their sizes.
  Answer ServeUpload(const std::string& method, const std::string& path, const std::string& query,
                     const std::string& body) {
    const std::string id = query.substr(query.find("uploadId=") + 9);
    if (query.starts_with("uploads")) {
      uploads_[StrCat(++last_upload_)];
      return {.body = StrCat("<R><UploadId>", last_upload_, "</UploadId></R>")};
    }
    const auto upload = uploads_.find(id);
    if (upload == uploads_.end()) {
      return {.status = 404, .body = "<Error><Code>NoSuchUpload</Code></Error>"};
    }
    if (method == "PUT" && fails_parts_) {
      return {.status = 503};
    }
    if (method == "PUT") {
      upload->second.push_back(body);
      return {.headers = StrCat("ETag: \"", body.size(), "\"\r\n")};
    }
    if (method == "POST") {
      std::string object;
      size_t from = 0;
      for (const std::string& part : upload->second) {
        from = body.find(StrCat("<ETag>\"", part.size(), "\"</ETag>"), from);
        if (from++ == std::string::npos) {
          return {.status = 400, .body = "<Error><Code>InvalidPart</Code></Error>"};
        }
        object += part;
      }
      objects_[path] = object;
    }
    uploads_.erase(upload);
    return {.status = method == "POST" && loses_completion_.exchange(false) ? 503 : 200};
  }

  Answer ListPage(const std::string& bucket, const std::string& query) const {
    const auto parameter = [&](const char* name) {
      std::vector<char> value(1'000);
      const int size = mg_get_var(query.data(), query.size(), name, value.data(), value.size());
      return size < 0 ? std::string() : std::string(value.data(), static_cast<size_t>(size));
    };
    const std::string prefix = StrCat(bucket, "/", parameter("prefix"));
    const std::string after = parameter("continuation-token");
    std::string names;
    int count = 0;
    for (const auto& [path, bytes] : objects_) {
      if (!path.starts_with(prefix) || path <= after) {
        continue;
      }
      if (++count > 2) {
        return {.body = StrCat("<R>", names, "<NextContinuationToken>", last_,
                               "</NextContinuationToken></R>")};
      }
      last_ = path;
      StrAppend(&names, "<Contents><Key>", path.substr(bucket.size() + 1), "</Key></Contents>");
    }
    return {.body = StrCat("<R>", names, "</R>")};
  }

  // Signs the request once more, from what has arrived.
  static bool IsSigned(mg_connection* connection, const mg_request_info& info,
                       const std::string& body) {
    const auto header = [&](const char* name) {
      const char* const value = mg_get_header(connection, name);
      return std::string(value == nullptr ? "" : value);
    };
    const std::string given = header("authorization");
    constexpr std::string_view kSigned = "SignedHeaders=";
    const size_t from = given.find(kSigned) + kSigned.size();
    S3Request request = {.method = info.request_method, .path = info.request_uri};
    std::string names = given.substr(from, given.find(',', from) - from);
    for (size_t end = 0; !names.empty(); names.erase(0, end == std::string::npos ? end : end + 1)) {
      end = names.find(';');
      const std::string name = names.substr(0, end);
      request.headers[name] = header(name.c_str());
    }
    const std::string query = info.query_string == nullptr ? "" : info.query_string;
    for (const char* const name :
         {"list-type", "prefix", "continuation-token", "uploads", "uploadId", "partNumber"}) {
      std::vector<char> value(1'000);
      const int size = mg_get_var(query.data(), query.size(), name, value.data(), value.size());
      if (size >= 0) {
        request.query[name] = std::string(value.data(), static_cast<size_t>(size));
      }
    }
    absl::Time at;
    const std::string hash = header("x-amz-content-sha256");
    return absl::ParseTime("%E4Y%m%dT%H%M%SZ", header("x-amz-date"), &at, nullptr) &&
           (hash == Sha256Hex(body) || hash == "UNSIGNED-PAYLOAD") &&
           SignS3Request(request, kCredentials, "us-east-1", at) == given;
  }

  mg_context* context_;
  std::string endpoint_;
  std::atomic<int> to_fail_ = 0;
  std::atomic<bool> loses_completion_ = false;
  std::atomic<bool> fails_parts_ = false;
  std::mutex mutex_;
  std::map<std::string, std::vector<std::string>> uploads_;  // by id: the parts that have come
  int last_upload_ = 0;
  std::map<std::string, std::string> objects_;
  mutable std::string last_;
};

enum class Tried { kDirectory, kS3, kService };

// kService: the S3 service that the environment names, where VARVE_TEST_STORE is a URL in it.
std::vector<Tried> StoresToTry() {
  std::vector<Tried> tried = {Tried::kDirectory, Tried::kS3};
  if (std::getenv("VARVE_TEST_STORE") != nullptr) {  // NOLINT(concurrency-mt-unsafe)
    tried.push_back(Tried::kService);
  }
  return tried;
}

class Stores : public ::testing::TestWithParam<Tried> {
 protected:
  void SetUp() override {
    directory_ = StrCat(::testing::TempDir(), "varve-objects-", ::getpid());
    std::filesystem::remove_all(directory_);
    std::filesystem::create_directories(directory_);
    store_ = GetParam() == Tried::kDirectory ? *OpenDirectoryStore(StrCat(directory_, "/store"))
             : GetParam() == Tried::kS3      ? OpenS3Store(OptionsOf(kCredentials))
                                             : OpenService();
  }
  // In the smallest parts that Amazon allows.
  std::unique_ptr<ObjectStore> OpenService() const {
    const std::string url = std::getenv("VARVE_TEST_STORE");  // NOLINT(concurrency-mt-unsafe)
    absl::StatusOr<S3StoreOptions> options = S3OptionsFromEnvironment(StrCat(url, "/", bucket_));
    EXPECT_TRUE(options.ok()) << options.status();
    options->part_size = uint64_t{5} << 20;
    return OpenS3Store(*std::move(options));
  }

  void TearDown() override { std::filesystem::remove_all(directory_); }

  S3StoreOptions OptionsOf(const S3Credentials& credentials) const {
    return {.bucket = absl::StrReplaceAll(bucket_, {{"/", "-"}}),
            .prefix = "one/",
            .endpoint = Service().endpoint(),
            .credentials = [credentials] { return credentials; },
            .pause = absl::Milliseconds(1)};
  }

  // One for all tests, since it takes two seconds to stop; each has a bucket of its own.
  static S3Imitation& Service() {
    static S3Imitation service;
    return service;
  }

  const std::string bucket_ =
      ::testing::UnitTest::GetInstance()->current_test_info()->test_suite_name() +
      std::string("-") + ::testing::UnitTest::GetInstance()->current_test_info()->name();
  std::string directory_;
  std::unique_ptr<ObjectStore> store_;
};

TEST_P(Stores, CreateOnceOnly) {
  EXPECT_TRUE(*store_->Create("log/1", "first"));
  EXPECT_FALSE(*store_->Create("log/1", "second"));
  EXPECT_EQ(**store_->Get("log/1"), "first");
  EXPECT_EQ(**store_->Get("log/1", 2), "fi");
  EXPECT_EQ(*store_->Get("log/2"), std::nullopt);
}

TEST_P(Stores, GiveRanges) {
  ASSERT_TRUE(store_->Put("file/a", "0123456789").ok());
  EXPECT_EQ(**store_->GetRange("file/a", 0, 1), "0");
  EXPECT_EQ(**store_->GetRange("file/a", 3, 4), "3456");
  EXPECT_EQ(**store_->GetRange("file/a", 8, 100), "89");
  EXPECT_EQ(**store_->GetRange("file/a", 10, 1), "");
  EXPECT_EQ(*store_->GetRange("file/b", 0, 1), std::nullopt);
}

TEST_P(Stores, OfManyAtOnceOneCreates) {
  for (int round = 0; round < 20; ++round) {
    std::atomic<int> winners = 0;
    std::vector<std::thread> threads;
    for (int i = 0; i < 4; ++i) {
      threads.emplace_back(
          [&] { winners += *store_->Create(StrCat("race/", round), "x") ? 1 : 0; });
    }
    for (std::thread& thread : threads) {
      thread.join();
    }
    EXPECT_EQ(winners, 1);
  }
}

TEST_P(Stores, ReplaceListAndDelete) {
  for (const std::string_view name : {"log/3", "log/1", "log/2", "base/1", "log/5", "log/4"}) {
    ASSERT_TRUE(store_->Put(name, "a").ok());
  }
  ASSERT_TRUE(store_->Put("log/1", "b").ok());
  EXPECT_EQ(**store_->Get("log/1"), "b");
  EXPECT_TRUE(store_->Delete("log/2").ok());
  EXPECT_TRUE(store_->Delete("log/2").ok());
  EXPECT_THAT(*store_->List("log/"), ElementsAre("log/1", "log/3", "log/4", "log/5"));
  EXPECT_THAT(*store_->List("none/"), IsEmpty());
}

TEST_P(Stores, TakeFilesOfAnySize) {
  const std::string sent = StrCat(directory_, "/sent");
  const std::string got = StrCat(directory_, "/got");
  std::string bytes;
  bytes.resize(12'000'017, 'x');
  bytes[1'234'567] = 'y';
  std::ofstream(sent) << bytes;
  ASSERT_TRUE(store_->Upload("file/a", sent).ok());
  ASSERT_TRUE(store_->Download("file/a", got).ok());
  std::ifstream file(got, std::ios::binary);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), bytes);
  EXPECT_EQ(store_->Download("file/b", got).code(), absl::StatusCode::kNotFound);
}

INSTANTIATE_TEST_SUITE_P(Objects, Stores, ::testing::ValuesIn(StoresToTry()),
                         [](const auto& tried) {
                           return tried.param == Tried::kDirectory ? "Directory"
                                  : tried.param == Tried::kS3      ? "S3"
                                                                   : "Service";
                         });

using S3 = Stores;

TEST_P(S3, RepeatsWhatMayBeRepeated) {
  Service().FailNext(3);
  EXPECT_TRUE(store_->Put("a", "1").ok());
  Service().FailNext(1);
  EXPECT_EQ(store_->Create("b", "1").status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(*store_->Get("b"), std::nullopt) << "whoever creates decides what comes next";
  Service().FailNext(5);
  EXPECT_THAT(std::string(MessageOf(store_->Get("a").status())), HasSubstr("503 SlowDown"));
}

TEST_P(S3, SendsLargeFilesInParts) {
  S3StoreOptions options = OptionsOf(kCredentials);
  options.part_size = 1'000;
  const auto store = OpenS3Store(options);
  const std::string sent = StrCat(directory_, "/sent");
  std::string bytes;
  for (int i = 0; bytes.size() < 3'500; ++i) {
    StrAppend(&bytes, i, " ");
  }
  std::ofstream(sent) << bytes;
  ASSERT_TRUE(store->Upload("whole", sent).ok());
  EXPECT_EQ(**store->Get("whole"), bytes);

  Service().FailNext(2);  // a part or the beginning: repeated
  ASSERT_TRUE(store->Upload("repeated", sent).ok());
  EXPECT_EQ(**store->Get("repeated"), bytes);

  Service().LoseAnswerOfCompletion();
  ASSERT_TRUE(store->Upload("unclear", sent).ok());
  EXPECT_EQ(**store->Get("unclear"), bytes);

  Service().FailAllParts(true);
  EXPECT_EQ(store->Upload("failed", sent).code(), absl::StatusCode::kUnavailable);
  Service().FailAllParts(false);
  EXPECT_EQ(*store->Get("failed"), std::nullopt);
  EXPECT_EQ(Service().unfinished_uploads(), 0U) << "its parts are given up";
}

TEST_P(S3, SaysWhoIsRefused) {
  const auto stranger = OpenS3Store(OptionsOf({.access_key = "KEY", .secret_key = "guessed"}));
  const absl::Status status = stranger->Put("a", "1");
  EXPECT_EQ(status.code(), absl::StatusCode::kPermissionDenied);
  EXPECT_EQ(MessageOf(status), StrCat("writing ", store_->url(),
                                      "/a: the service answers 403 SignatureDoesNotMatch: No."));
}

INSTANTIATE_TEST_SUITE_P(OfAmazonsKind, S3, ::testing::Values(Tried::kS3));

TEST(ObjectStore, IsNamedByItsUrl) {
  EXPECT_TRUE(IsStoreUrl("s3://lakes/one"));
  EXPECT_TRUE(IsStoreUrl("file:/srv/store"));
  EXPECT_FALSE(IsStoreUrl("lake.varve"));
  EXPECT_THAT(std::string(MessageOf(OpenObjectStore("gs://lakes").status())),
              HasSubstr("expected s3://BUCKET/PREFIX or file:DIRECTORY"));
}

}  // namespace
}  // namespace varve
