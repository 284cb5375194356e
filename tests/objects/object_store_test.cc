// What every store does, shown with a directory and with an imitation of S3 on this machine.

#include "objects/object_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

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
#include "objects/azure_store.h"
#include "objects/directory_store.h"
#include "objects/s3_client.h"
#include "objects/s3_store.h"
#include "tests/objects/support/s3_imitation.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

enum class Tried { kDirectory, kS3, kService };

// kService: the service that the environment names, where VARVE_TEST_STORE is a URL in it.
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
    if (ParseAzureUrl(url).has_value()) {
      AzureStoreOptions azure = AzureOptionsFromEnvironment(StrCat(url, "/", bucket_)).value();
      azure.block_size = uint64_t{5} << 20;
      azure.page_size = 3;
      return OpenAzureStore(std::move(azure));
    }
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

TEST_P(Stores, AnObjectThatIsBeingCreatedIsAbsentOrWhole) {
  const int rounds = GetParam() == Tried::kDirectory ? 300 : 5;
  for (int round = 0; round < rounds; ++round) {
    const std::string name = StrCat("race/", round);
    std::thread writer([&] { EXPECT_TRUE(*store_->Create(name, "whole")); });
    absl::StatusOr<std::optional<std::string>> read = std::nullopt;
    while (read.ok() && !read->has_value()) read = store_->Get(name);
    writer.join();
    ASSERT_TRUE(read.ok()) << read.status();
    ASSERT_EQ(*read, "whole");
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
  EXPECT_THAT(*store_->List("log/4"), ElementsAre("log/4"));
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

  for (const std::string body : {"\n ", "<CompleteMultipartUploadResult><ETa",
                                 "<Error><Code>InternalError</Code></Error>"}) {
    const std::string name = StrCat("spoiled", body.size());
    Service().SpoilCompletion(body);
    ASSERT_TRUE(store->Upload(name, sent).ok());
    EXPECT_EQ(*store->Get(name), bytes) << body;
  }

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

TEST(BucketEndpoint, HasTheBucketInTheHostOnAwsIfItFitsThere) {
  const auto url = [](const S3StoreOptions& options, std::string_view region) {
    const ServiceEndpoint endpoint = BucketEndpoint(options, region).value();
    return endpoint.Origin() + endpoint.path;
  };
  EXPECT_EQ(url({.bucket = "lakes"}, "eu-west-1"), "https://lakes.s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(url({.bucket = "a.b"}, "cn-north-1"), "https://s3.cn-north-1.amazonaws.com.cn/a.b");
  EXPECT_EQ(url({.bucket = "lakes", .addressing = S3Addressing::kPath}, "us-east-1"),
            "https://s3.us-east-1.amazonaws.com/lakes");
  EXPECT_EQ(url({.bucket = "lakes--usw2-az1--x-s3"}, "us-west-2"),
            "https://lakes--usw2-az1--x-s3.s3express-usw2-az1.us-west-2.amazonaws.com");
  EXPECT_EQ(url({.bucket = "lakes", .endpoint = "http://[::1]:9000/s3/"}, "us-east-1"),
            "http://[::1]:9000/s3/lakes");
}

TEST(ObjectStore, IsNamedByItsUrl) {
  EXPECT_TRUE(IsStoreUrl("s3://lakes/one"));
  EXPECT_TRUE(IsStoreUrl("file:/srv/store"));
  EXPECT_FALSE(IsStoreUrl("lake.varve"));
  EXPECT_THAT(std::string(MessageOf(OpenObjectStore("ftp://lakes").status())),
              HasSubstr("expected s3://BUCKET/PREFIX or file:DIRECTORY"));
}

}  // namespace
}  // namespace varve
