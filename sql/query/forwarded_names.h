// Names that mean what others do. A base for those that replace some tables.
//
// Thread-safety: as the names. Ownership: borrows them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sql/general/general_engine.h"

namespace varve::sql {

class ForwardedNames : public QueryNames {
 public:
  explicit ForwardedNames(const QueryNames* names) : names_(*names) {}

  absl::StatusOr<TableRef> FindTable(const PgQuery__RangeVar& name) const override {
    return names_.FindTable(name);
  }
  std::string SchemaOf(const PgQuery__RangeVar& name) const override {
    return names_.SchemaOf(name);
  }
  absl::Status CheckHasNoAt(const PgQuery__RangeVar& name) const override {
    return names_.CheckHasNoAt(name);
  }
  absl::StatusOr<TableRef> FindTableFunction(
      std::string_view schema, std::string_view name,
      std::span<const std::string> arguments) const override {
    return names_.FindTableFunction(schema, name, arguments);
  }
  std::optional<Value> SessionFunction(std::string_view name,
                                       std::span<const std::string> arguments) const override {
    return names_.SessionFunction(name, arguments);
  }
  int64_t TransactionTime() const override { return names_.TransactionTime(); }
  SystemContextRef System() const override { return names_.System(); }
  FormatSettings Format() const override { return names_.Format(); }
  int32_t PositionOf(int32_t location) const override { return names_.PositionOf(location); }

 private:
  const QueryNames& names_;
};

}  // namespace varve::sql
