#include "sql/ddl/sequences.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/identifier.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/ddl/sequence_options.h"
#include "sql/names/sequence_functions.h"
#include "sql/query/expression.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/definition_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

absl::StatusOr<FoundSequence> FindSequence(const PgQuery__RangeVar& name,
                                           const DefinitionContext& context) {
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, context.names.FindLake(name));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(lake));
  const SequenceDefinition* const sequence = definitions->FindSequence(name.relname);
  if (sequence != nullptr) return FoundSequence{lake, *sequence};
  if (lake->rows.FindRelation(name.relname) != nullptr || definitions->HasName(name.relname)) {
    return MakeError(sqlstate::kWrongObjectType,
                     StrCat("\"", name.relname, "\" is not a sequence"));
  }
  return FoundSequence();
}

absl::Status CheckMissing(const PgQuery__RangeVar& name, bool missing_ok,
                          const DefinitionContext& context) {
  const std::string message = StrCat("sequence \"", name.relname, "\" does not exist");
  if (!missing_ok) return MakeError(sqlstate::kUndefinedTable, message);
  context.Tell("00000", StrCat(message, ", skipping"));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SequenceDefinition> SequenceWith(std::span<PgQuery__Node* const> options, Oid type) {
  SequenceDefinition sequence;
  if (type == kInt4Oid) sequence.max = INT32_MAX;
  if (type == kInt2Oid) sequence.max = INT16_MAX;
  VARVE_RETURN_IF_ERROR(ApplySequenceOptions(options, &sequence));
  return sequence;
}

absl::Status CreateSequence(const PgQuery__CreateSeqStmt& create,
                            const DefinitionContext& context) {
  const PgQuery__RangeVar& name = *create.sequence;
  if (TextOf(name.relpersistence) == "t") {
    return MakeError(sqlstate::kFeatureNotSupported, "temporary sequences are not supported");
  }
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, context.names.FindLake(name));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(lake));
  if (lake->rows.FindRelation(name.relname) != nullptr || definitions->HasName(name.relname)) {
    const std::string message = StrCat("relation \"", name.relname, "\" already exists");
    if (!create.if_not_exists) return MakeError(sqlstate::kDuplicateTable, message);
    context.Tell(sqlstate::kDuplicateTable, StrCat(message, ", skipping"));
    return absl::OkStatus();
  }
  Oid type = kInt8Oid;
  for (const PgQuery__Node* option : ListOf(create.n_options, create.options)) {
    if (TextOf(option->def_elem->defname) != "as") continue;
    VARVE_ASSIGN_OR_RETURN(const PgType named,
                           ResolveType(*option->def_elem->arg->type_name, context.statement));
    type = named.oid;
  }
  VARVE_ASSIGN_OR_RETURN(SequenceDefinition sequence,
                         SequenceWith(ListOf(create.n_options, create.options), type));
  sequence.name = name.relname;
  VARVE_RETURN_IF_ERROR(
      ApplySequenceOwner(ListOf(create.n_options, create.options), lake, context, &sequence));
  lake->lake->sequences->Forget(sequence.name);
  return KeepSequence(lake, sequence);
}

absl::Status AlterSequence(const PgQuery__AlterSeqStmt& alter, const DefinitionContext& context) {
  VARVE_ASSIGN_OR_RETURN(FoundSequence found, FindSequence(*alter.sequence, context));
  if (found.lake == nullptr) return CheckMissing(*alter.sequence, alter.missing_ok, context);
  VARVE_RETURN_IF_ERROR(CheckWritable(*found.lake));
  const LakeRef lake = found.lake->lake;
  const auto options = ListOf(alter.n_options, alter.options);
  const bool restarts = std::ranges::any_of(options, [](const PgQuery__Node* option) {
    return TextOf(option->def_elem->defname) == "restart";
  });
  VARVE_RETURN_IF_ERROR(ChangeSequence(&found, [&](SequenceDefinition* sequence) {
    VARVE_RETURN_IF_ERROR(ApplySequenceOwner(options, found.lake, context, sequence));
    // The new options count on from the last number that was given out.
    const int64_t unused = lake->sequences->TakeBack(sequence->name, sequence->next);
    const bool rewinds = !restarts && !sequence->is_used_up && unused != sequence->next;
    if (rewinds) sequence->next = unused - sequence->increment;
    VARVE_RETURN_IF_ERROR(ApplySequenceOptions(options, sequence));
    if (rewinds) TakeNumbers(sequence, 1);
    return absl::OkStatus();
  }));
  lake->sequences->Forget(alter.sequence->relname);
  return absl::OkStatus();
}

absl::Status DropSequence(const PgQuery__RangeVar& name, bool missing_ok, bool cascade,
                          const DefinitionContext& context) {
  VARVE_ASSIGN_OR_RETURN(const FoundSequence found, FindSequence(name, context));
  if (found.lake == nullptr) return CheckMissing(name, missing_ok, context);
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(found.lake));
  if (const DefaultDefinition* const user = definitions->UserOf(name.relname)) {
    if (!cascade) {
      return SqlError{.state = std::string(sqlstate::kDependentObjectsStillExist),
                      .message = StrCat("cannot drop sequence ", name.relname,
                                        " because other objects depend on it"),
                      .detail = StrCat("default value for column ", user->column, " of table ",
                                       user->relation, " depends on sequence ", name.relname),
                      .hint = "Use DROP ... CASCADE to drop the dependent objects too."}
          .ToStatus();
    }
    VARVE_RETURN_IF_ERROR(KeepDefault(found.lake, user->relation, user->column, ""));
  }
  found.lake->lake->sequences->Forget(name.relname);
  return ForgetSequence(found.lake, name.relname);
}

absl::StatusOr<std::string> MakeSequenceOf(const LakeTransactionRef& lake, std::string_view table,
                                           std::string_view column, SequenceDefinition sequence) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(lake));
  const auto is_taken = [&](const std::string& name) {
    return name == table || definitions->HasName(name) || lake->rows.FindRelation(name) != nullptr;
  };
  if (sequence.name.empty()) {
    sequence.name = DerivedIdentifier(table, column, "seq");
    for (int i = 1; is_taken(sequence.name); ++i)
      sequence.name = DerivedIdentifier(table, column, StrCat("seq", i));
  } else if (is_taken(sequence.name)) {
    return MakeError(sqlstate::kDuplicateTable,
                     StrCat("relation \"", sequence.name, "\" already exists"));
  }
  sequence.owner = std::string(table);
  sequence.owner_column = std::string(column);
  lake->lake->sequences->Forget(sequence.name);
  VARVE_RETURN_IF_ERROR(KeepSequence(lake, sequence));
  const std::string name = StrCat(QuoteName(lake->lake->schema), ".", QuoteName(sequence.name));
  return StrCat("nextval(", QuoteSqlString(name), "::regclass)");
}

SequenceDefinition Restarted(SequenceDefinition sequence) {
  sequence.id = 0;
  sequence.next = sequence.start;
  sequence.is_used_up = false;
  return sequence;
}

absl::Status RestartSequencesOf(const LakeTransactionRef& lake, std::string_view table) {
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  for (const SequenceDefinition& sequence : definitions->sequences()) {
    if (sequence.owner != table) continue;
    // With a new id it belongs to this transaction, and the committed one stays as it is.
    VARVE_RETURN_IF_ERROR(KeepSequence(lake, Restarted(sequence)));
    lake->lake->sequences->Forget(sequence.name);
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
