// The settings of a session: SET, SET LOCAL, RESET, SHOW.
//
// setting_rules.h decides which values are accepted. Names with a dot, outside of "varve.", are the
// client's own variables.
//
// Thread-safety: none. Ownership: owns its values.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "sql/limits/duration_setting.h"

namespace varve::sql {

struct SettingInfo {
  std::string name;  // in lower case, but for DateStyle and its like
  std::string value;
  std::string description;
};

// Checks the value of a setting that is a duration. Errors: 22023.
absl::StatusOr<absl::Duration> ParseDurationSetting(std::string_view name, std::string_view value);

class Settings {
 public:
  // `changed` is told of every change to a built-in setting.
  explicit Settings(std::function<void(std::string_view name, std::string_view value)> changed);

  // The value as SHOW gives it; nullopt: no such setting.
  std::optional<std::string> Get(std::string_view name) const;
  // As the server starts with it; no transaction takes it back.
  void SetDefault(std::string_view name, std::string value);
  // Makes a positive `limit` the default of a timeout and its largest value. A longer timeout, or
  // none, is shortened to it, and `warn` is told.
  void SetLimit(std::string_view name, absl::Duration limit,
                std::function<void(std::string_view message)> warn);
  // `local`: until the transaction ends. Errors: 42704 (no such setting), 22023 (not such a value),
  // 55P02 (not at run time), 0A000 (it would have no effect).
  absl::Status Set(std::string_view name, std::string value, bool local);
  absl::Status Reset(std::string_view name, bool local = false);
  void ResetAll();
  // The current values become those that Reset returns to.
  void EndLogin();

  // A rollback takes back what was set since BeginTransaction; a commit only what is local.
  void BeginTransaction();
  void EndTransaction(bool committed);

  struct Value {
    std::string value;
    std::string initial;
  };
  using Values = absl::flat_hash_map<std::string, Value>;  // each statement looks up several
  struct Savepoint {
    std::optional<Values> values;  // nullopt: as the transaction began
    std::map<std::string, std::string, std::less<>> local;
  };
  Savepoint Save() const;
  void RollbackTo(const Savepoint& savepoint);

  std::vector<SettingInfo> All() const;

 private:
  Values::const_iterator Find(std::string_view name) const;
  void Change(const std::string& key, std::string value);
  std::string WithinLimit(const std::string& key, std::string value) const;

  struct Limit {
    absl::Duration longest;
    std::function<void(std::string_view)> warn;
  };

  std::function<void(std::string_view, std::string_view)> changed_;
  Values values_;
  std::map<std::string, Limit, std::less<>> limits_;
  bool is_logged_in_ = false;
  bool in_transaction_ = false;
  std::optional<Values> before_;                           // its first change
  std::map<std::string, std::string, std::less<>> local_;  // what a local value hides
};

}  // namespace varve::sql
