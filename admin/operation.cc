#include "admin/operation.h"

#include <algorithm>
#include <utility>

namespace varve::admin {

Datum Column::ValueOf(std::string_view cell) const {
  if (type == TypeKind::kInt64) {
    const std::optional<int64_t> number = ParseNumber<int64_t>(cell);
    return number.has_value() ? Datum::Int64(*number) : Datum();
  }
  if (type == TypeKind::kTimestampTz) {
    const std::optional<absl::Time> time = ParseTime(cell);
    return time.has_value() ? Datum::Int64(absl::ToUnixMicros(*time)) : Datum();
  }
  return Datum::Bytes(cell);
}

Verdict VerdictOfOutcomes(const Report& report) {
  const auto has_failed = [](const std::vector<std::string>& row) { return row[0] == "failed"; };
  return std::ranges::any_of(report.rows, has_failed) ? Verdict::kFindings : Verdict::kOk;
}

const Parameter* Operation::FindParameter(std::string_view parameter) const {
  const auto found = std::ranges::find_if(parameters, [&](const Parameter& candidate) {
    return parameter.empty() ? candidate.is_positional : candidate.name == parameter;
  });
  return found == parameters.end() ? nullptr : &*found;
}

const Parameter* Operation::FindFlag(std::string_view flag) const {
  const auto found = std::ranges::find(parameters, flag, &Parameter::flag_name);
  return found == parameters.end() ? nullptr : &*found;
}

const std::vector<Operation>& Operations() {
  static const auto& table = *new std::vector<Operation>([] {
    std::vector<Operation> all;
    for (const auto section :
         {PinOperations, RefOperations, MergeOperations, RetentionOperations, MaintenanceOperations,
          EraseOperations, FileOperations, RecoveryOperations, StorageOperations, ServerOperations,
          IcebergOperations}) {
      for (Operation& operation : section()) {
        if (operation.on_ref == OnRef::kRuns) {
          operation.parameters.push_back(kRef);
        }
        if (operation.target == Target::kLake) {
          operation.parameters.push_back(kMetadataSchema);
        }
        all.push_back(std::move(operation));
      }
    }
    return all;
  }());
  return table;
}

const Operation* FindOperation(std::string_view name) {
  const auto found = std::ranges::find_if(Operations(), [&](const Operation& operation) {
    return operation.name == name || (!name.empty() && operation.alias == name);
  });
  return found == Operations().end() ? nullptr : &*found;
}

}  // namespace varve::admin
