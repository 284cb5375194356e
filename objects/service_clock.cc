#include "objects/service_clock.h"

#include <ctime>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/strings.h"

namespace varve {
namespace {

// The services' error codes for a wrong time differ, so the times decide. AWS allows five minutes
// for some requests, and fifteen for others.
constexpr absl::Duration kSuspectClockSkew = absl::Minutes(4);

}  // namespace

absl::Time ServiceClock::Now() const {
  return absl::Now() + absl::Seconds(offset_seconds_.load());
}

bool ServiceClock::CorrectBy(const HttpAnswer& answer, absl::Time signed_at) {
  const auto date = answer.headers.find("date");
  if ((answer.status != 400 && answer.status != 403) || date == answer.headers.end()) {
    return false;
  }
  const std::time_t seconds = curl_getdate(date->second.c_str(), nullptr);
  const absl::Time service_time = absl::FromTimeT(seconds);
  if (seconds < 0 || absl::AbsDuration(service_time - signed_at) < kSuspectClockSkew) {
    return false;
  }
  const int64_t offset = absl::ToInt64Seconds(service_time - absl::Now());
  const int64_t before = offset_seconds_.exchange(offset);
  if (absl::AbsDuration(absl::Seconds(offset - before)) >= kSuspectClockSkew) {
    LogWarning(StrCat("the storage service's clock differs from this machine's by ",
                      absl::FormatDuration(absl::Seconds(offset)),
                      "; requests are now signed with the service's time"));
  }
  return true;
}

}  // namespace varve
