#include "tools/server_log.h"

#include <spdlog/formatter.h>
#include <spdlog/spdlog.h>

#include <memory>
#include <string_view>

#include "absl/time/time.h"
#include "base/json_text.h"
#include "base/log_scope.h"
#include "base/strings.h"
#include "tools/exit_codes.h"

namespace varve {
namespace {

// The logger calls it on the thread that logs.
class JsonLogFormatter : public spdlog::formatter {
 public:
  void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& out) override {
    std::string line;
    const auto add = [&](std::string_view key, std::string_view value) {
      if (value.empty()) return;
      StrAppend(&line, line.empty() ? "{\"" : ",\"", key, "\":");
      AppendJsonString(value, &line);
    };
    const spdlog::string_view_t level = spdlog::level::to_string_view(message.level);
    add("time", absl::FormatTime("%Y-%m-%dT%H:%M:%E3S%Ez", absl::FromChrono(message.time), zone_));
    add("level", {level.data(), level.size()});
    add("lake", LogScope::Lake());
    add("user", LogScope::User());
    add("message", {message.payload.data(), message.payload.size()});
    line += "}\n";
    out.append(line.data(), line.data() + line.size());
  }

  std::unique_ptr<spdlog::formatter> clone() const override {
    return std::make_unique<JsonLogFormatter>();
  }

 private:
  const absl::TimeZone zone_ = absl::LocalTimeZone();
};

}  // namespace

absl::StatusOr<LogSettings> LogSettings::Parse(const std::string& level,
                                               const std::string& format) {
  const LogSettings settings{.level = spdlog::level::from_str(level), .is_json = format == "json"};
  if (settings.level == spdlog::level::off && level != "off") {
    return UsageError(
        StrCat("--log-level=", level, ": expected trace, debug, info, warn, error or off"));
  }
  if (!settings.is_json && format != "text") {
    return UsageError(StrCat("--log-format=", format, ": expected text or json"));
  }
  return settings;
}

void LogSettings::Apply() const {
  spdlog::set_level(level);
  if (is_json) {
    spdlog::set_formatter(std::make_unique<JsonLogFormatter>());
  } else {
    spdlog::set_pattern("%Y-%m-%d %H:%M:%S.%e %l: %v");
  }
}

}  // namespace varve
