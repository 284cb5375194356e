#include "lake/protect/file_rules.h"

#include <optional>

namespace varve {
namespace {

constinit std::optional<FileRule> disabled_file_rule;

}  // namespace

void Disable(FileRule rule) {
  disabled_file_rule = rule;
}

bool IsEnabled(FileRule rule) {
  return rule != disabled_file_rule;
}

}  // namespace varve
