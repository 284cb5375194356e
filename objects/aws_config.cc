#include "objects/aws_config.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr std::string_view kDefaultProfile = "default";

std::string SharedFilePath(const std::string& variable, std::string_view name) {
  const std::string home = EnvironmentVariable("HOME");
  const std::string named = EnvironmentVariable(variable);
  if (named.empty()) {
    return StrCat(home, "/.aws/", name);
  }
  return named.starts_with("~/") ? StrCat(home, named.substr(1)) : named;
}

// `title` stands between the brackets. Only the config file says what kind a section is.
std::string SectionName(std::string_view title, bool has_only_profiles) {
  if (has_only_profiles || title == kDefaultProfile) {
    return StrCat("profile ", title);
  }
  const size_t blank = std::min(title.find_first_of(" \t"), title.size());
  return StrCat(title.substr(0, blank), " ", Trimmed(title.substr(blank)));
}

// A comment behind a value begins after white space.
std::string_view WithoutComment(std::string_view value) {
  for (size_t i = 1; i < value.size(); ++i) {
    if ((value[i] == '#' || value[i] == ';') && IsSpace(value[i - 1])) {
      return value.substr(0, i);
    }
  }
  return value;
}

}  // namespace

std::string EnvironmentVariable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): never set
  return value == nullptr ? "" : value;
}

absl::StatusOr<AwsConfig> AwsConfig::Load() {
  AwsConfig config;
  config.config_file_ = SharedFilePath("AWS_CONFIG_FILE", "config");
  config.credentials_file_ = SharedFilePath("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  config.ReadFile(config.config_file_, /*has_only_profiles=*/false);
  config.ReadFile(config.credentials_file_, /*has_only_profiles=*/true);
  config.profile_ = EnvironmentVariable("AWS_PROFILE");
  if (config.profile_.empty()) {
    config.profile_ = kDefaultProfile;
  }
  if (config.profile_ != kDefaultProfile) {
    VARVE_RETURN_IF_ERROR(config.CheckProfile(config.profile_, "AWS_PROFILE"));
  }
  VARVE_RETURN_IF_ERROR(config.ReadEndpointSwitches());
  return config;
}

absl::Status AwsConfig::ReadEndpointSwitches() {
  const auto read = [&](const std::string& variable, std::string_view key, bool* value) {
    const std::string text = Setting(variable, key);
    return text.empty() || absl::SimpleAtob(text, value)
               ? absl::OkStatus()
               : absl::InvalidArgumentError(StrCat(variable, " or the profile's ", key, " is '",
                                                   text, "': expected true or false"));
  };
  VARVE_RETURN_IF_ERROR(read("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                             "ignore_configured_endpoint_urls", &ignores_endpoints_));
  VARVE_RETURN_IF_ERROR(read("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint", &variant_.fips));
  VARVE_RETURN_IF_ERROR(
      read("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint", &variant_.dual_stack));
  // The AWS CLI also has this setting for S3 alone.
  has_dual_stack_s3_ = variant_.dual_stack;
  return read("AWS_USE_DUALSTACK_ENDPOINT", "s3.use_dualstack_endpoint", &has_dual_stack_s3_);
}

// Not plain INI: the lines that are indented below a key without a value are nested in it.
void AwsConfig::ReadFile(const std::string& path, bool has_only_profiles) {
  std::ifstream file(path);
  if (std::error_code error; !file.is_open() && std::filesystem::exists(path, error)) {
    readability_ = absl::FailedPreconditionError(
        StrCat("cannot read ", path, ": give this user permission to read it"));
  }
  Section* section = nullptr;
  std::string parent;
  size_t parent_indent = 0;
  for (std::string line; std::getline(file, line);) {
    const std::string_view text = Trimmed(line);
    const size_t equals = text.find('=');
    if (text.starts_with('[')) {
      const std::string_view title = Trimmed(text.substr(1, text.find(']') - 1));
      section = &sections_[SectionName(title, has_only_profiles)];
      parent.clear();
    } else if (section != nullptr && equals != std::string_view::npos && !text.starts_with('#') &&
               !text.starts_with(';')) {
      const std::string key = AsciiStrToLower(Trimmed(text.substr(0, equals)));
      const std::string_view value = Trimmed(WithoutComment(text.substr(equals + 1)));
      const size_t indent = line.find_first_not_of(" \t");
      if (!parent.empty() && indent > parent_indent) {
        (*section)[StrCat(parent, ".", key)] = value;
      } else {
        (*section)[key] = value;
        parent = value.empty() ? key : "";
        parent_indent = indent;
      }
    }
  }
}

absl::Status AwsConfig::CheckProfile(std::string_view profile, std::string_view named_by) const {
  if (sections_.contains(StrCat("profile ", profile))) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(readability_);
  return absl::FailedPreconditionError(StrCat(named_by, " names the profile '", profile,
                                              "', which does not exist: add [profile ", profile,
                                              "] to ", config_file_, " or [", profile, "] to ",
                                              credentials_file_, ", or name another one"));
}

std::string AwsConfig::Find(std::string_view section, std::string_view key) const {
  const auto keys = sections_.find(section);
  if (keys == sections_.end()) {
    return "";
  }
  const auto found = keys->second.find(key);
  return found == keys->second.end() ? "" : found->second;
}

std::string AwsConfig::Value(std::string_view profile, std::string_view key) const {
  return Find(StrCat("profile ", profile), key);
}

std::string AwsConfig::Setting(const std::string& variable, std::string_view key) const {
  const std::string value = EnvironmentVariable(variable);
  return value.empty() ? Value(profile_, key) : value;
}

std::string AwsConfig::Region() const {
  for (const std::string& region :
       {EnvironmentVariable("AWS_REGION"), Setting("AWS_DEFAULT_REGION", "region")}) {
    if (!region.empty()) {
      return region;
    }
  }
  return "us-east-1";
}

std::string AwsConfig::Endpoint(std::string_view service) const {
  if (ignores_endpoints_) {
    return "";
  }
  for (const std::string& endpoint :
       {EnvironmentVariable(StrCat("AWS_ENDPOINT_URL_", absl::AsciiStrToUpper(ToAbsl(service)))),
        EnvironmentVariable("AWS_ENDPOINT_URL"),
        Find(StrCat("services ", Value(profile_, "services")), StrCat(service, ".endpoint_url")),
        Value(profile_, "endpoint_url")}) {
    if (!endpoint.empty()) {
      return endpoint.substr(0, endpoint.find_last_not_of('/') + 1);
    }
  }
  return "";
}

AwsEndpointVariant AwsConfig::EndpointVariant(std::string_view service) const {
  return {.fips = variant_.fips,
          .dual_stack = service == "s3" ? has_dual_stack_s3_ : variant_.dual_stack};
}

}  // namespace varve
