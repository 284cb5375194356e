#include "sql/names/sequence_functions.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr int kMostTries = 20;

absl::Status UsedUp(const SequenceDefinition& sequence) {
  const bool is_rising = sequence.increment > 0;
  return MakeError("2200H", StrCat("nextval: reached ", is_rising ? "maximum" : "minimum",
                                   " value of sequence \"", sequence.name, "\" (",
                                   is_rising ? sequence.max : sequence.min, ")"));
}

// Its own commit is not checked against the user's rights.
absl::Status CheckMayChangeSequence(const FoundSequence& found, Privileges any_of) {
  if ((found.lake->permitted.rights().everywhere & any_of) != 0) return absl::OkStatus();
  return MakeError(sqlstate::kInsufficientPrivilege,
                   StrCat("permission denied for sequence ", found.sequence.name));
}

// Changes a sequence in a commit of its own. false: none is committed under this name and id.
absl::StatusOr<bool> ChangeCommitted(const LakeRef& lake, const SequenceDefinition& wanted,
                                     const SequenceChange& change) {
  for (int tries = 1;; ++tries) {
    const auto transaction = std::make_shared<LakeTransaction>(lake, /*read_only=*/false);
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                           LakeDefinitions::Read(transaction));
    const SequenceDefinition* const found = definitions->FindSequence(wanted.name);
    if (found == nullptr || found->id != wanted.id) return false;
    SequenceDefinition sequence = *found;
    VARVE_RETURN_IF_ERROR(change(&sequence));
    VARVE_RETURN_IF_ERROR(KeepSequence(transaction, sequence));
    const absl::Status status = transaction->rows.Commit().status();
    if (status.ok()) return true;
    // Others take numbers, too.
    if (tries == kMostTries || !(absl::IsAborted(status) || absl::IsAlreadyExists(status))) {
      return WithSqlWords(status, *lake);
    }
  }
}

absl::StatusOr<int64_t> NextOf(FoundSequence* found) {
  VARVE_RETURN_IF_ERROR(CheckMayChangeSequence(*found, privilege::kInsert | privilege::kUpdate));
  SequenceNumbers& numbers = *found->lake->lake->sequences;
  const std::string& name = found->sequence.name;
  if (const std::optional<int64_t> number = numbers.Take(name)) return *number;
  int64_t first = 0;
  const int64_t count = numbers.CountToTake(name);
  VARVE_ASSIGN_OR_RETURN(
      const bool is_committed,
      ChangeCommitted(found->lake->lake, found->sequence, [&](SequenceDefinition* sequence) {
        if (sequence->is_used_up) return UsedUp(*sequence);
        first = sequence->next;
        const int64_t taken = TakeNumbers(sequence, count);
        numbers.Hold(name, first + (taken > 1 ? sequence->increment : 0), sequence->increment,
                     taken - 1);
        return absl::OkStatus();
      }));
  if (is_committed) return first;
  if (found->sequence.is_used_up) return UsedUp(found->sequence);
  first = found->sequence.next;
  TakeNumbers(&found->sequence, 1);
  VARVE_RETURN_IF_ERROR(KeepSequence(found->lake, found->sequence));
  return first;
}

// Of a session: sequences by their oids.
class SessionSequences {
 public:
  SessionSequences(const Database& database, SessionTransaction* transaction,
                   SequenceValues* values)
      : database_(database), transaction_(transaction), values_(values) {}

  absl::StatusOr<int64_t> Next(Oid oid) const {
    VARVE_ASSIGN_OR_RETURN(FoundSequence* const found, FindToChange(oid, "nextval()"));
    VARVE_ASSIGN_OR_RETURN(const int64_t number, NextOf(found));
    values_->last_of[oid] = number;
    values_->last = oid;
    return number;
  }

  absl::StatusOr<int64_t> Current(Oid oid) const {
    VARVE_ASSIGN_OR_RETURN(const FoundSequence* const found, Find(oid));
    const auto value = values_->last_of.find(oid);
    if (value == values_->last_of.end()) {
      return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                       StrCat("currval of sequence \"", found->sequence.name,
                              "\" is not yet defined in this session"));
    }
    return value->second;
  }

  absl::StatusOr<int64_t> Last() const {
    if (values_->last.has_value()) return values_->last_of.at(*values_->last);
    return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                     "lastval is not yet defined in this session");
  }

  absl::Status Set(Oid oid, int64_t value, bool is_called) const {
    VARVE_ASSIGN_OR_RETURN(FoundSequence* const found, FindToChange(oid, "setval()"));
    const std::string name = found->sequence.name;
    const LakeRef lake = found->lake->lake;
    VARVE_RETURN_IF_ERROR(ChangeSequence(found, [&](SequenceDefinition* sequence) {
      if (value < sequence->min || value > sequence->max) {
        return MakeError(sqlstate::kNumericValueOutOfRange,
                         StrCat("setval: value ", value, " is out of bounds for sequence \"", name,
                                "\" (", sequence->min, "..", sequence->max, ")"));
      }
      sequence->next = value;
      sequence->is_used_up = false;
      if (is_called) TakeNumbers(sequence, 1);
      return absl::OkStatus();
    }));
    lake->sequences->Forget(name);
    if (is_called) values_->last_of[oid] = value;
    return absl::OkStatus();
  }

 private:
  // Looked for once a statement.
  absl::StatusOr<FoundSequence*> Find(Oid oid) const {
    const auto known = found_->find(oid);
    if (known != found_->end()) return &known->second;
    for (const LakeRef& lake : database_.lakes()) {
      VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef transaction,
                             transaction_->InLake(lake->schema));
      if (transaction == nullptr || transaction->is_dropped) continue;
      VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                             LakeDefinitions::Read(transaction));
      for (const SequenceDefinition& sequence : definitions->sequences()) {
        if (OidOfView(lake->number, sequence.id) == oid) {
          return &found_->emplace(oid, FoundSequence{transaction, sequence}).first->second;
        }
      }
    }
    return MakeError(sqlstate::kWrongObjectType,
                     StrCat("the relation with oid ", oid, " is not a sequence"));
  }

  absl::StatusOr<FoundSequence*> FindToChange(Oid oid, std::string_view function) const {
    if (transaction_->options().read_only) {
      return MakeError(sqlstate::kReadOnlySqlTransaction,
                       StrCat("cannot execute ", function, " in a read-only transaction"));
    }
    return Find(oid);
  }

  const Database& database_;
  SessionTransaction* transaction_;
  SequenceValues* values_;
  // Shared by the functions of one statement.
  std::shared_ptr<std::map<Oid, FoundSequence>> found_ =
      std::make_shared<std::map<Oid, FoundSequence>>();
};

}  // namespace

int64_t TakeNumbers(SequenceDefinition* sequence, int64_t count) {
  const int64_t increment = sequence->increment;
  const bool is_rising = increment > 0;
  // In 128 bits, where no bound is too far from another.
  const __int128 last = is_rising ? sequence->max : sequence->min;
  const __int128 left = (last - sequence->next) / increment + 1;
  // The last number is taken alone, so that numbers in memory always end at the stored next one.
  const auto taken = static_cast<int64_t>(std::clamp<__int128>(left - 1, 1, count));
  if (taken < left) {
    sequence->next += taken * increment;
  } else if (sequence->is_cyclic) {
    sequence->next = is_rising ? sequence->min : sequence->max;
  } else {
    sequence->is_used_up = true;
  }
  return taken;
}

absl::Status ChangeSequence(FoundSequence* found, const SequenceChange& change) {
  VARVE_RETURN_IF_ERROR(CheckMayChangeSequence(*found, privilege::kUpdate));
  VARVE_ASSIGN_OR_RETURN(const bool is_committed,
                         ChangeCommitted(found->lake->lake, found->sequence, change));
  if (is_committed) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(change(&found->sequence));
  return KeepSequence(found->lake, found->sequence);
}

SystemSequences SequencesOf(const Database& database, SessionTransaction* transaction,
                            SequenceValues* values) {
  const SessionSequences sequences(database, transaction, values);
  return {.next = [sequences](Oid oid) { return sequences.Next(oid); },
          .current = [sequences](Oid oid) { return sequences.Current(oid); },
          .last = [sequences] { return sequences.Last(); },
          .set = [sequences](Oid oid, int64_t value,
                             bool is_called) { return sequences.Set(oid, value, is_called); }};
}

}  // namespace varve::sql
