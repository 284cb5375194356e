// What the XML answers of S3, of Cloud Storage and of STS have in common.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "objects/http_client.h"

namespace varve {

// All are empty if the body is no error document.
struct AwsError {
  std::string code;
  std::string message;
  std::string region;  // the one that the request should have been signed for
};

AwsError AwsErrorOf(const HttpAnswer& answer);

// "403 AccessDenied: Access Denied"
std::string DescribeAwsAnswer(const HttpAnswer& answer);

// A missing bucket, or a proxy's 404, says nothing about the object.
bool SaysNoSuchKey(const HttpAnswer& answer);

// Whether AWS's clients would send the request again.
bool IsTransientAwsAnswer(const HttpAnswer& answer);

}  // namespace varve
