#include "objects/aws_answer.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include <pugixml.hpp>

#include "base/strings.h"
#include "objects/retry.h"

namespace varve {
namespace {

// These come with status 400. Sources: botocore's retry rules; STS API Reference, "Errors".
constexpr std::string_view kTransientAwsCodes[] = {"BadDigest",
                                                   "IDPCommunicationError",
                                                   "IncompleteBody",
                                                   "PriorRequestNotComplete",
                                                   "RequestThrottled",
                                                   "RequestTimeout",
                                                   "RequestTimeoutException",
                                                   "SlowDown",
                                                   "Throttling",
                                                   "ThrottlingException"};

}  // namespace

AwsError AwsErrorOf(const HttpAnswer& answer) {
  pugi::xml_document document;
  document.load_buffer(answer.body.data(), answer.body.size());  // a part of it may tell enough
  const pugi::xml_node in_response = document.child("ErrorResponse").child("Error");
  const pugi::xml_node error = in_response.empty() ? document.child("Error") : in_response;
  return {.code = error.child_value("Code"),
          .message = error.child_value("Message"),
          .region = error.child_value("Region")};
}

std::string DescribeAwsAnswer(const HttpAnswer& answer) {
  const AwsError error = AwsErrorOf(answer);
  return StrCat(answer.status, error.code.empty() ? "" : " ", error.code,
                error.message.empty() ? "" : ": ", error.message);
}

bool SaysNoSuchKey(const HttpAnswer& answer) {
  return answer.status == 404 && AwsErrorOf(answer).code == "NoSuchKey";
}

bool IsTransientAwsAnswer(const HttpAnswer& answer) {
  return IsTransientHttpStatus(answer.status) ||
         (answer.status == 400 && std::ranges::find(kTransientAwsCodes, AwsErrorOf(answer).code) !=
                                      std::end(kTransientAwsCodes));
}

}  // namespace varve
