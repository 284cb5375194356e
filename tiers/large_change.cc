#include "tiers/large_change.h"

#include <atomic>
#include <cstdlib>

#include "base/strings.h"

namespace varve {
namespace {

std::atomic<size_t>& LargeChangeSetting() {
  constexpr size_t kDefault = 1'000;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the program never changes its environment
  static const char* const given = std::getenv("VARVE_TEST_LARGE_CHANGE");
  static std::atomic<size_t> rows =
      ParseNumber<size_t>(given == nullptr ? "" : given).value_or(kDefault);
  return rows;
}

}  // namespace

size_t RowsOfLargeChange() {
  return LargeChangeSetting();
}

void SetRowsOfLargeChange(size_t rows) {
  LargeChangeSetting() = rows;
}

}  // namespace varve
