// The URLs of AWS's own services. Source: the endpoint rules of S3 and STS in AWS's SDKs.
//
// Thread-safety: a value and free functions.
#pragma once

#include <string>
#include <string_view>

namespace varve {

// Which of a service's endpoints in a region is meant.
struct AwsEndpointVariant {
  bool fips = false;        // its TLS library is validated under FIPS 140
  bool dual_stack = false;  // it has IPv6 addresses too
};

// "amazonaws.com", or what the region's partition has instead.
std::string_view AwsDomainOf(std::string_view region);

// Without the bucket. `zone` is that of a directory bucket ("use1-az4"), or else empty.
std::string AwsS3Endpoint(std::string_view region, std::string_view zone,
                          AwsEndpointVariant variant);

std::string AwsStsEndpoint(std::string_view region, AwsEndpointVariant variant);

}  // namespace varve
