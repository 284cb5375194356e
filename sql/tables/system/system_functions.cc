#include <algorithm>
#include <deque>
#include <sstream>
#include <string>
#include <vector>

#include "base/strings.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/system/function_family.h"
#include "sql/tables/system/system_types.h"

namespace varve::sql {
namespace {

class AllFunctions {
 public:
  AllFunctions() {
    for (const std::span<const FunctionFamily> families :
         {NameFunctions(), DefinitionFunctions(), ServerFunctions(), UserFunctions(),
          ArrayFunctions(), HashFunctions(), LockFunctions()}) {
      for (const FunctionFamily& family : families) {
        Add(family);
      }
    }
    std::stable_sort(
        functions_.begin(), functions_.end(),
        [](const ScalarFunction& a, const ScalarFunction& b) { return a.name < b.name; });
  }

  std::span<const ScalarFunction> functions() const { return functions_; }

 private:
  void Add(const FunctionFamily& family) {
    std::istringstream signatures{std::string(family.signatures)};
    std::string signature;
    while (std::getline(signatures, signature, ',')) {
      std::istringstream words(signature);
      ScalarFunction function = {.name = family.name,
                                 .result = family.result,
                                 .volatility = family.volatility,
                                 .is_strict = family.is_strict,
                                 .call = family.call};
      std::vector<Oid>& arguments = arguments_.emplace_back();
      words >> function.oid;
      for (std::string type; words >> type;) {
        arguments.push_back(FindSystemType(type)->oid);
      }
      function.arguments = arguments;
      functions_.push_back(function);
    }
  }

  std::vector<ScalarFunction> functions_;
  std::deque<std::vector<Oid>> arguments_;
};

}  // namespace

std::span<const ScalarFunction> ScalarFunctions() {
  static const AllFunctions& all = *new AllFunctions;
  return all.functions();
}

std::span<const ScalarFunction> FindScalarFunctions(std::string_view name) {
  const std::span<const ScalarFunction> all = ScalarFunctions();
  const auto [begin, end] = std::equal_range(
      all.begin(), all.end(), ScalarFunction{.name = name},
      [](const ScalarFunction& a, const ScalarFunction& b) { return a.name < b.name; });
  return {begin, end};
}

absl::Status CallScalarFunction(const ScalarFunction& function, const SystemContext& context,
                                std::span<const Datum> arguments, ColumnVector* result) {
  if (function.is_strict && std::any_of(arguments.begin(), arguments.end(),
                                        [](const Datum& value) { return value.is_null(); })) {
    result->AppendNull();
    return absl::OkStatus();
  }
  return function.call(context, arguments, result);
}

}  // namespace varve::sql
