#include "tools/serve_config.h"

// Some assertions of toml++ 3.3 fail on input that its parser goes on to refuse, such as a lone
// '['.
#define TOML_ASSERT(condition) static_cast<void>(0)  // NOLINT(cppcoreguidelines-macro-usage)

#include <gflags/gflags.h>
#include <toml++/toml.h>

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "objects/object_store.h"
#include "relations/relation_directory.h"
#include "tools/tilde.h"

namespace varve {
namespace {

std::vector<CommandFlag> ConfigKeys() {
  std::vector<CommandFlag> keys = ServeFlags();
  std::erase_if(keys, [](const CommandFlag& flag) { return flag.name == "config"; });
  return keys;
}

gflags::CommandLineFlagInfo InfoOfFlag(std::string_view name) {
  return gflags::GetCommandLineFlagInfoOrDie(std::string(name).c_str());
}

// A relative path begins at the file's folder.
std::string PathFrom(const std::string& file, const std::string& value) {
  constexpr std::string_view kOfFolder = "file:";
  const std::string path = ExpandTilde(value);
  if (path.starts_with(kOfFolder) && !path.starts_with("file:/")) {
    return StrCat(kOfFolder, PathFrom(file, path.substr(kOfFolder.size())));
  }
  if (path.find("://") != std::string::npos || IsStoreUrl(path)) return path;
  return (std::filesystem::absolute(file).parent_path() / path).lexically_normal();
}

absl::StatusOr<std::string> ValueOfKey(const std::string& file, const CommandFlag& flag,
                                       const toml::node& node) {
  const std::string type = InfoOfFlag(flag.name).type;
  const bool is_number = flag.value == "N";
  if (const auto* const truth = node.as_boolean(); truth != nullptr && flag.value.empty()) {
    return truth->get() ? "true" : "false";
  }
  if (const auto* const number = node.as_integer();
      number != nullptr && is_number && number->get() >= 0) {
    return StrCat(number->get());
  }
  if (const auto* const text = node.as_string();
      text != nullptr && !is_number && type == "string" && !text->get().empty() &&
      text->get() != "file:" && text->get().find('\0') == std::string::npos) {
    const bool is_path = flag.value == "PATH" || flag.value == "DIR" || flag.value == "FILE" ||
                         text->get().starts_with("file:");
    return is_path ? PathFrom(file, text->get()) : text->get();
  }
  return absl::InvalidArgumentError(flag.value.empty() ? "true or false"
                                    : is_number        ? "a whole number that is not negative"
                                                       : StrCat("\"", flag.value, "\", in quotes"));
}

absl::Status SetFlagOfKey(const std::string& file, const std::string& key,
                          const std::string& value) {
  return gflags::SetCommandLineOption(key.c_str(), value.c_str()).empty()
             ? UsageError(StrCat(file, ": ", key, " = ", value, " is out of range"))
             : absl::OkStatus();
}

}  // namespace

absl::StatusOr<ServeConfig::Values> ServeConfig::Read() const {
  if (std::error_code error; !std::filesystem::is_regular_file(path_, error)) {
    return UsageError(StrCat("there is no configuration file ", path_));
  }
  // toml++ recurses once for each part of a dotted key, so the size also limits its stack.
  constexpr uintmax_t kMostKibibytes = 32;
  if (std::error_code error;
      std::filesystem::file_size(path_, error) > kMostKibibytes << 10 && !error) {
    return UsageError(StrCat(path_, ": a configuration file may have ", kMostKibibytes, " KiB"));
  }
  toml::table table;
  try {
    table = toml::parse_file(path_);
  } catch (const toml::parse_error& error) {
    return UsageError(StrCat(path_, ":", error.source().begin.line, ": ", error.description()));
  }
  const std::vector<CommandFlag> keys = ConfigKeys();
  Values values;
  for (const auto& [written, node] : table) {
    std::string key(written.str());
    std::ranges::replace(key, '-', '_');
    const std::string place = StrCat(path_, ":", written.source().begin.line, ": ");
    const auto flag = std::ranges::find(keys, key, &CommandFlag::name);
    if (flag == keys.end()) {
      std::vector<std::string_view> names;
      names.reserve(keys.size());
      for (const CommandFlag& known : keys) names.push_back(known.name);
      return UsageError(
          StrCat(place, "unknown key '", written.str(), "'",
                 node.is_table() ? "; the file has no sections" : DidYouMean(key, names)));
    }
    const absl::StatusOr<std::string> value = ValueOfKey(path_, *flag, node);
    if (!value.ok())
      return UsageError(StrCat(place, key, ": expected ", MessageOf(value.status())));
    if (!values.emplace(key, *value).second)
      return UsageError(StrCat(place, key, " is given twice"));
  }
  if (values.contains("catalog") && values.contains("lakes")) {
    return UsageError(StrCat(path_, ": catalog and lakes exclude each other; give one of them"));
  }
  std::erase_if(values, [&](const auto& value) { return overridden_.contains(value.first); });
  return values;
}

absl::StatusOr<ServeConfig> ServeConfig::Apply(const std::string& path) {
  ServeConfig config;
  config.path_ = path;
  if (path.empty()) return config;
  for (const CommandFlag& flag : ConfigKeys()) {
    if (!InfoOfFlag(flag.name).is_default) config.overridden_.emplace(flag.name);
  }
  if (config.overridden_.contains("catalog")) config.overridden_.insert("lakes");
  VARVE_ASSIGN_OR_RETURN(config.in_force_, config.Read());
  for (const auto& [key, value] : config.in_force_)
    VARVE_RETURN_IF_ERROR(SetFlagOfKey(path, key, value));
  return config;
}

absl::StatusOr<ServeConfig::Reloaded> ServeConfig::Reload() {
  assert(!path_.empty());
  VARVE_ASSIGN_OR_RETURN(const Values read, Read());
  const auto value_in = [](const Values& values, const std::string& key) {
    const auto found = values.find(key);
    return found == values.end() ? InfoOfFlag(key).default_value : found->second;
  };
  Reloaded reloaded;
  for (const CommandFlag& flag : ConfigKeys()) {
    const std::string key(flag.name);
    if (value_in(read, key) == value_in(in_force_, key)) continue;
    (std::ranges::count(LiveSettings::kFlags, key) > 0 ? reloaded.applied : reloaded.need_restart)
        .push_back(key);
  }
  const auto set_flags = [&](const std::vector<std::string>& keys) -> absl::Status {
    for (const std::string& key : keys)
      VARVE_RETURN_IF_ERROR(SetFlagOfKey(path_, key, value_in(read, key)));
    return absl::OkStatus();
  };
  {
    const gflags::FlagSaver in_force;  // the file is checked as at a start
    VARVE_RETURN_IF_ERROR(set_flags(reloaded.applied));
    VARVE_RETURN_IF_ERROR(set_flags(reloaded.need_restart));
    VARVE_ASSIGN_OR_RETURN(const ServeSettings settings, ChosenServeSettings());
    reloaded.live = settings.live;
  }
  VARVE_RETURN_IF_ERROR(set_flags(reloaded.applied));
  for (const std::string& key : reloaded.applied) in_force_[key] = value_in(read, key);
  return reloaded;
}

std::string DescribeServeFlags() {
  std::ostringstream text;
  for (const CommandFlag& flag : ConfigKeys()) {
    const std::string value = InfoOfFlag(flag.name).current_value;
    if (value.empty()) {
      text << "# " << flag.name << ": " << flag.help << "\n";
    } else if (flag.value == "N" || (flag.value.empty() && (value == "true" || value == "false"))) {
      text << flag.name << " = " << value << "\n";
    } else {
      const toml::value<std::string> quoted(value);
      text << flag.name << " = "
           << toml::toml_formatter(quoted, toml::format_flags::allow_unicode_strings) << "\n";
    }
  }
  return text.str();
}

}  // namespace varve
