#include "objects/aws_endpoint.h"

#include "base/strings.h"

namespace varve {
namespace {

struct AwsPartition {
  std::string_view domain;
  std::string_view dual_stack_domain;
};

AwsPartition AwsPartitionOf(std::string_view region) {
  if (region.starts_with("eusc-")) {
    return {"amazonaws.eu", "api.amazonwebservices.eu"};
  }
  if (region.starts_with("cn-")) {
    return {"amazonaws.com.cn", "api.amazonwebservices.com.cn"};
  }
  return {"amazonaws.com", "api.aws"};
}

}  // namespace

std::string_view AwsDomainOf(std::string_view region) {
  return AwsPartitionOf(region).domain;
}

// Unlike other services, S3 has its dual-stack endpoints in the partition's ordinary domain.
std::string AwsS3Endpoint(std::string_view region, std::string_view zone,
                          AwsEndpointVariant variant) {
  return StrCat("https://", zone.empty() ? "s3" : "s3express", variant.fips ? "-fips" : "",
                zone.empty() ? "" : "-", zone, variant.dual_stack ? ".dualstack." : ".", region,
                ".", AwsDomainOf(region));
}

std::string AwsStsEndpoint(std::string_view region, AwsEndpointVariant variant) {
  const AwsPartition partition = AwsPartitionOf(region);
  // In GovCloud the ordinary endpoint is the FIPS endpoint.
  const bool has_suffix = variant.fips && (variant.dual_stack || !region.starts_with("us-gov-"));
  return StrCat("https://sts", has_suffix ? "-fips." : ".", region, ".",
                variant.dual_stack ? partition.dual_stack_domain : partition.domain);
}

}  // namespace varve
