#include "tests/server/replay/recording.h"

#include <zstd.h>

#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "base/status.h"
#include "base/strings.h"
#include "tests/server/messages.h"

namespace varve {
namespace {

absl::StatusOr<std::string> Decompress(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    return absl::NotFoundError(StrCat("there is no recording '", path, "'"));
  }
  std::ostringstream packed;
  packed << file.rdbuf();
  const std::string bytes = packed.str();
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(),
                                                                   ZSTD_freeDCtx);
  std::string text;
  std::vector<char> piece(ZSTD_DStreamOutSize());
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  while (in.pos < in.size) {
    ZSTD_outBuffer out{piece.data(), piece.size(), 0};
    if (ZSTD_isError(ZSTD_decompressStream(context.get(), &out, &in)) != 0) {
      return absl::DataLossError(StrCat("'", path, "' is not compressed by zstd"));
    }
    text.append(piece.data(), out.pos);
  }
  return text;
}

std::string WithStoppedClock(const std::string& sql, double time) {
  const std::string now =
      StrCat("TIMESTAMPTZ '",
             FromAbsl(absl::FormatTime("%Y-%m-%d %H:%M:%E6S+00",
                                       absl::FromUnixMicros(static_cast<int64_t>(time * 1e6)),
                                       absl::UTCTimeZone())),
             "'");
  return absl::StrReplaceAll(sql, {{"NOW()", now}, {"clock_timestamp()", now}});
}

// Settings besides user and database.
std::string SettingsOf(const nlohmann::json& event) {
  std::string more;
  for (const auto& [name, value] : event["params"].items()) {
    if (!name.empty() && name != "user" && name != "database") {
      more.append(name).push_back('\0');
      more.append(value.get<std::string>()).push_back('\0');
    }
  }
  return more;
}

// The messages of one line that a client sent.
std::string BytesOf(const nlohmann::json& event, const std::string& sql) {
  const std::string type = event["m"];
  switch (type[0]) {
    case 'Q': return QueryMessage(sql);
    case 'P': return ParseMessage(event["name"].get<std::string>(), sql);
    case 'D':
      return DescribeMessage(event["what"].get<std::string>()[0], event["name"].get<std::string>());
    default: break;
  }
  if (!event.contains("hex")) return ClientMessage(type[0]);
  std::string bytes;
  for (const std::string payload : event["hex"]) {
    bytes += ClientMessage(type[0], absl::HexStringToBytes(payload));
  }
  return bytes;
}

}  // namespace

absl::StatusOr<std::vector<RecordedEvent>> ReadRecording(const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(const std::string text, Decompress(path));
  std::vector<RecordedEvent> events;
  std::istringstream in(text);
  int line = 0;
  for (std::string row; std::getline(in, row);) {
    const nlohmann::json event = nlohmann::json::parse(row, nullptr, /*allow_exceptions=*/false);
    if (event.is_discarded()) {
      return absl::DataLossError(StrCat(path, ", line ", line + 1, ": no JSON"));
    }
    RecordedEvent next{.connection = event["c"], .line = ++line};
    const std::string type = event["m"];
    if (event["d"] == "B") {
      if (type != "Z" && type != "G") {
        continue;
      }
      next.kind = RecordedEvent::Kind::kAnswer;
    } else if (type == "SSLRequest") {
      continue;
    } else if (type == "Startup") {
      next.kind = RecordedEvent::Kind::kConnect;
      next.bytes = SettingsOf(event);
      next.database = event["params"].value("database", "");
    } else if (type == "X") {
      next.kind = RecordedEvent::Kind::kClose;
    } else {
      next.kind = RecordedEvent::Kind::kSend;
      next.sql = event.contains("sql")
                     ? WithStoppedClock(event["sql"].get<std::string>(), event.value("t", 0.0))
                     : "";
      next.bytes = BytesOf(event, next.sql);
    }
    events.push_back(std::move(next));
  }
  return events;
}

}  // namespace varve
