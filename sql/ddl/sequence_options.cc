#include "sql/ddl/sequence_options.h"

#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/ddl/table_alteration.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

absl::Status Invalid(std::string message) {
  return MakeError(sqlstate::kInvalidParameterValue, std::move(message));
}

std::optional<int64_t> NumberOf(const PgQuery__DefElem& option) {
  if (option.arg == nullptr) return std::nullopt;
  switch (option.arg->node_case) {
    case PG_QUERY__NODE__NODE_INTEGER: return option.arg->integer->ival;
    case PG_QUERY__NODE__NODE_FLOAT: return ParseNumber<int64_t>(TextOf(option.arg->float_->fval));
    case PG_QUERY__NODE__NODE_BOOLEAN: return option.arg->boolean->boolval;
    default: return std::nullopt;
  }
}

}  // namespace

absl::Status ApplySequenceOptions(std::span<PgQuery__Node* const> options,
                                  SequenceDefinition* sequence) {
  std::optional<int64_t> start;
  std::optional<int64_t> next;  // RESTART
  const int64_t least = sequence->min;
  const int64_t most = sequence->max;
  bool has_min = false;
  bool has_max = false;
  bool resets_min = false;  // ALTER with NO MINVALUE
  bool resets_max = false;
  bool restarts = sequence->id == 0;
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    const std::string_view name = TextOf(option.defname);
    const std::optional<int64_t> number = NumberOf(option);
    if (option.arg != nullptr && option.arg->node_case == PG_QUERY__NODE__NODE_FLOAT &&
        !number.has_value()) {
      return Invalid(StrCat("the sequence's ", name, " must be a bigint"));
    }
    if (name == "increment" && number.has_value()) {
      if (*number == 0) return Invalid("INCREMENT must not be zero");
      sequence->increment = *number;
    } else if (name == "start") {
      start = number;
    } else if (name == "restart") {
      restarts = true;
      next = number;
    } else if (name == "minvalue" && number.has_value()) {
      sequence->min = *number;
      has_min = true;
    } else if (name == "maxvalue" && number.has_value()) {
      sequence->max = *number;
      has_max = true;
    } else if (name == "cycle") {
      sequence->is_cyclic = number.value_or(0) != 0;
    } else if (name == "minvalue") {
      resets_min = sequence->id != 0;
    } else if (name == "maxvalue") {
      resets_max = sequence->id != 0;
    } else if (name == "sequence_name" && sequence->id == 0) {
      sequence->name = LastName(option.arg->list->n_items, option.arg->list->items);
    } else if (name != "owned_by" && (name != "as" || sequence->id != 0)) {
      VARVE_RETURN_IF_ERROR(CheckMayIgnore(StrCat("SEQUENCE ", name),
                                           "Set MINVALUE and MAXVALUE, or create a new sequence."));
    }
  }
  if (resets_min) sequence->min = sequence->increment > 0 ? 1 : INT64_MIN;
  if (resets_max) sequence->max = sequence->increment > 0 ? INT64_MAX : -1;
  if (sequence->id == 0) {
    // A new one that falls ends at the least number of its type, and begins at -1.
    if (sequence->increment < 0 && !has_min) sequence->min = -most - 1;
    if (sequence->increment < 0 && !has_max) sequence->max = -1;
    if (sequence->increment > 0 && !has_min) sequence->min = least;
    sequence->start = sequence->increment > 0 ? sequence->min : sequence->max;
  }
  if (sequence->min >= sequence->max) {
    return Invalid(
        StrCat("MINVALUE (", sequence->min, ") must be less than MAXVALUE (", sequence->max, ")"));
  }
  if (start.has_value()) sequence->start = *start;
  if (restarts && !next.has_value()) next = sequence->start;
  for (const int64_t value :
       {sequence->start, next.value_or(sequence->is_used_up ? sequence->start : sequence->next)}) {
    if (value < sequence->min || value > sequence->max) {
      const bool is_low = value < sequence->min;
      return Invalid(StrCat(value == sequence->start ? "START" : "RESTART", " value (", value,
                            ") cannot be ",
                            is_low ? "less than MINVALUE (" : "greater than MAXVALUE (",
                            is_low ? sequence->min : sequence->max, ")"));
    }
  }
  if (next.has_value()) {
    sequence->next = *next;
    sequence->is_used_up = false;
  }
  return absl::OkStatus();
}

absl::Status ApplySequenceOwner(std::span<PgQuery__Node* const> options,
                                const LakeTransactionRef& lake, const DefinitionContext& context,
                                SequenceDefinition* sequence) {
  for (const PgQuery__Node* option : options) {
    if (TextOf(option->def_elem->defname) != "owned_by") continue;
    const PgQuery__List& list = *option->def_elem->arg->list;
    const auto parts = ListOf(list.n_items, list.items);
    if (parts.size() == 1) {
      if (StringOf(parts[0]) != "none") return Invalid("OWNED BY takes table.column or NONE");
      sequence->owner.clear();
      sequence->owner_column.clear();
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const auto table,
                           FindLakeTable(RelationNameOf(parts.first(parts.size() - 1)),
                                         /*missing_ok=*/false, context));
    VARVE_RETURN_IF_ERROR(TargetColumns(parts.last(1), *table, context.statement).status());
    if (table->transaction() != lake) {
      return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                       "sequence must be in same schema as table it is linked to");
    }
    sequence->owner = table->name();
    sequence->owner_column = StringOf(parts.back());
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
