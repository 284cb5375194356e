// The settings that AWS's tools share: variables, and profiles in ~/.aws/config and
// ~/.aws/credentials. Source: AWS SDKs and Tools Reference Guide, "Shared config and credentials
// files" and "Service-specific endpoints".
//
// Thread-safety: immutable once loaded. Ownership: a copy of the files as they were then.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "objects/aws_endpoint.h"

namespace varve {

// Empty if it is not set.
std::string EnvironmentVariable(const std::string& name);

class AwsConfig {
 public:
  // FailedPrecondition: AWS_PROFILE names a profile that neither file has. InvalidArgument: a
  // setting about endpoints is neither true nor false.
  static absl::StatusOr<AwsConfig> Load();

  // The name of the selected profile.
  const std::string& profile() const { return profile_; }
  const std::string& credentials_file() const { return credentials_file_; }
  // FailedPrecondition: neither file has it. `named_by` is the setting that asks for it.
  absl::Status CheckProfile(std::string_view profile, std::string_view named_by) const;
  // FailedPrecondition: one of the files exists and could not be read.
  const absl::Status& readability() const { return readability_; }

  // Empty if it is not set. A nested key is written "s3.addressing_style".
  std::string Value(std::string_view profile, std::string_view key) const;
  // The variable, else the key of the selected profile.
  std::string Setting(const std::string& variable, std::string_view key) const;

  // us-east-1 unless set.
  std::string Region() const;
  // Of "s3" or "sts", without a final '/'. Empty: AWS's own.
  std::string Endpoint(std::string_view service) const;
  // Which of AWS's own. It has no effect on an endpoint that is configured.
  AwsEndpointVariant EndpointVariant(std::string_view service) const;

 private:
  using Section = std::map<std::string, std::string, std::less<>>;

  void ReadFile(const std::string& path, bool has_only_profiles);
  absl::Status ReadEndpointSwitches();
  std::string Find(std::string_view section, std::string_view key) const;

  std::string profile_;
  std::string config_file_;
  std::string credentials_file_;
  absl::Status readability_;
  bool ignores_endpoints_ = false;
  AwsEndpointVariant variant_;
  bool has_dual_stack_s3_ = false;
  std::map<std::string, Section, std::less<>> sections_;  // "profile NAME", "services NAME"
};

}  // namespace varve
