// Which URL the AWS settings lead to. No request is sent.

#include "objects/aws_endpoint.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <optional>
#include <string>

#include "base/strings.h"
#include "objects/data_bucket.h"
#include "objects/s3_client.h"

namespace varve {
namespace {

class AwsEndpointSettings : public testing::Test {
 protected:
  AwsEndpointSettings() {
    for (const char* const name :
         {"AWS_PROFILE", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_S3_ADDRESSING_STYLE",
          "AWS_USE_FIPS_ENDPOINT", "AWS_USE_DUALSTACK_ENDPOINT",
          "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"}) {
      Set(name, "");
    }
    Set("AWS_CONFIG_FILE", "/dev/null");
    Set("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
    Set("AWS_ACCESS_KEY_ID", "KEY");
    Set("AWS_SECRET_ACCESS_KEY", "secret");
    Set("AWS_REGION", "us-east-2");
  }

  // NOLINTBEGIN(concurrency-mt-unsafe): the test has one thread
  ~AwsEndpointSettings() override {
    for (const auto& [name, value] : saved_) {
      value.has_value() ? setenv(name.c_str(), value->c_str(), 1) : unsetenv(name.c_str());
    }
  }

  void Set(const char* name, const char* value) {
    const char* const old = std::getenv(name);
    saved_.emplace(name, old == nullptr ? std::nullopt : std::optional<std::string>(old));
    setenv(name, value, 1);
  }
  // NOLINTEND(concurrency-mt-unsafe)

  // Or the error.
  static std::string OriginOf(std::string_view url) {
    const absl::StatusOr<S3StoreOptions> options = S3OptionsFromEnvironment(url);
    return options.ok() ? BucketEndpoint(*options, options->region).value().Origin()
                        : std::string(MessageOf(options.status()));
  }

 private:
  std::map<std::string, std::optional<std::string>> saved_;
};

TEST_F(AwsEndpointSettings, ChooseFipsAndDualStack) {
  EXPECT_EQ(OriginOf("s3://b"), "https://b.s3.us-east-2.amazonaws.com");
  Set("AWS_USE_FIPS_ENDPOINT", "true");
  EXPECT_EQ(OriginOf("s3://b"), "https://b.s3-fips.us-east-2.amazonaws.com");
  Set("AWS_USE_DUALSTACK_ENDPOINT", "TRUE");
  EXPECT_EQ(OriginOf("s3://b"), "https://b.s3-fips.dualstack.us-east-2.amazonaws.com");
  EXPECT_EQ(OriginOf("s3://b--use2-az1--x-s3"),
            "https://b--use2-az1--x-s3.s3express-fips-use2-az1.dualstack.us-east-2.amazonaws.com");
  Set("AWS_USE_FIPS_ENDPOINT", "false");
  EXPECT_EQ(OriginOf("s3://b"), "https://b.s3.dualstack.us-east-2.amazonaws.com");
}

TEST_F(AwsEndpointSettings, AConfiguredEndpointHoldsUnlessItIsIgnored) {
  Set("AWS_ENDPOINT_URL", "http://127.0.0.1:9");
  Set("AWS_USE_FIPS_ENDPOINT", "true");
  EXPECT_EQ(OriginOf("s3://b"), "http://127.0.0.1:9");
  Set("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true");
  EXPECT_EQ(OriginOf("s3://b"), "https://b.s3-fips.us-east-2.amazonaws.com");
}

TEST_F(AwsEndpointSettings, AValueThatIsNeitherTrueNorFalseIsRefused) {
  Set("AWS_USE_FIPS_ENDPOINT", "please");
  EXPECT_THAT(OriginOf("s3://b"), testing::HasSubstr("is 'please': expected true or false"));
}

TEST(AwsStsEndpoint, FollowsThePartition) {
  EXPECT_EQ(AwsStsEndpoint("us-east-2", {}), "https://sts.us-east-2.amazonaws.com");
  EXPECT_EQ(AwsStsEndpoint("us-east-2", {.fips = true}),
            "https://sts-fips.us-east-2.amazonaws.com");
  EXPECT_EQ(AwsStsEndpoint("us-east-2", {.fips = true, .dual_stack = true}),
            "https://sts-fips.us-east-2.api.aws");
  EXPECT_EQ(AwsStsEndpoint("us-gov-west-1", {.fips = true}),
            "https://sts.us-gov-west-1.amazonaws.com");
  EXPECT_EQ(AwsStsEndpoint("cn-north-1", {.dual_stack = true}),
            "https://sts.cn-north-1.api.amazonwebservices.com.cn");
}

TEST_F(AwsEndpointSettings, ADataBucketIsOpenedOnceWithItsCredentials) {
  Set("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
  ASSERT_TRUE(OpenDataBucket("s3://opened").ok());
  Set("AWS_PROFILE", "missing");
  EXPECT_TRUE(OpenDataBucket("s3://opened").ok());
  EXPECT_FALSE(OpenDataBucket("s3://other").ok());
  Set("AWS_PROFILE", "");
  EXPECT_TRUE(OpenDataBucket("s3://other").ok());
}

}  // namespace
}  // namespace varve
