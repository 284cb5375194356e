// What a lake keeps for SQL beside its relations: views, sequences, unique indexes, column defaults
// and comments.
//
// They are rows of a relation of the lake itself, varve_definition, which is made for the first of
// them and goes with the last. So they belong to transactions, lie in checkpoints and exports, and
// come back with an import. Listings of the lake leave the relation out.
//
// Thread-safety: what was read is immutable. Ownership: functions borrow the transaction.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/tables/source.h"
#include "sql/transaction/lake_table.h"
#include "sql/transaction/unique_index.h"

namespace varve::sql {

struct ViewDefinition {
  int64_t id = 0;
  std::string name;
  std::vector<ResultColumn> columns;
  std::string query;  // a SELECT, as it was written; its columns are called like the view's
  std::string search_path;
};

struct SequenceDefinition : SystemSequence {
  int64_t id = 0;
  std::string name;
  std::string owner;         // the table that it goes with; empty: none
  int64_t next = 1;          // the number nobody has had
  bool is_used_up = false;   // there is no next number
  std::string owner_column;  // empty: none, or not recorded
  bool is_identity = false;
  bool is_always = false;  // GENERATED ALWAYS
};

struct DefaultDefinition {
  std::string relation;
  std::string column;
  std::string expression;
};

class LakeDefinitions {
 public:
  // As the transaction sees them. Quick where a lake has none.
  static absl::StatusOr<std::shared_ptr<const LakeDefinitions>> Read(
      const LakeTransactionRef& transaction);

  const std::vector<ViewDefinition>& views() const { return views_; }
  const ViewDefinition* FindView(std::string_view name) const;
  const std::vector<SequenceDefinition>& sequences() const { return sequences_; }
  const SequenceDefinition* FindSequence(std::string_view name) const;
  const std::vector<UniqueIndexDefinition>& indexes() const { return indexes_; }
  const UniqueIndexDefinition* FindIndex(std::string_view name) const;
  // Whether a view, a sequence or an index has the name, which no relation can have then.
  bool HasName(std::string_view name) const;
  // Empty: the column has none.
  std::string DefaultOf(std::string_view relation, std::string_view column) const;
  // nullptr: it is no identity column.
  const SequenceDefinition* IdentityOf(std::string_view relation, std::string_view column) const;
  // Without a column, the relation's; without either, the schema's. Empty: there is none.
  std::string CommentOf(const std::string& relation, const std::string& column) const;
  // A default that calls the sequence; nullptr: none does.
  const DefaultDefinition* UserOf(std::string_view sequence) const;
  // Everything but the numbers of sequences in one text: the same text, the same definitions.
  const std::string& text() const { return text_; }

 private:
  std::vector<ViewDefinition> views_;
  std::vector<SequenceDefinition> sequences_;
  std::vector<UniqueIndexDefinition> indexes_;
  std::vector<DefaultDefinition> defaults_;
  std::map<std::pair<std::string, std::string>, std::string> comments_;
  std::string text_;
};

struct StoredUniqueIndex {
  UniqueIndexDefinition definition;
  Csn defined_at = 0;  // the commit that last wrote it; 0: this one
};
// The indexes after a commit, whatever the user's rights.
absl::StatusOr<std::vector<StoredUniqueIndex>> ReadUniqueIndexes(const CommitView& commit);

// What clients see of a lake: DescriptionOf with its views and defaults.
absl::StatusOr<LakeDescription> DescribeWithDefinitions(const LakeTransactionRef& transaction);

// Adds a view, in the place of one of its name. Sets its id.
absl::Status KeepView(const LakeTransactionRef& transaction, ViewDefinition view);
absl::Status ForgetView(const LakeTransactionRef& transaction, std::string_view name);
absl::Status KeepSequence(const LakeTransactionRef& transaction,
                          const SequenceDefinition& sequence);
absl::Status ForgetSequence(const LakeTransactionRef& transaction, std::string_view name);
absl::Status KeepUniqueIndex(const LakeTransactionRef& transaction,
                             const UniqueIndexDefinition& index);
absl::Status ForgetUniqueIndex(const LakeTransactionRef& transaction, std::string_view name);
// An empty expression: no default.
absl::Status KeepDefault(const LakeTransactionRef& transaction, std::string_view relation,
                         std::string_view column, std::string_view expression);
// Names as for CommentOf. An empty text removes the comment.
absl::Status KeepComment(const LakeTransactionRef& transaction, std::string_view relation,
                         std::string_view column, std::string_view text);
// What belongs to a relation follows it, or one of its columns, to another name; an empty one: it
// is gone.
absl::Status RenameOwner(const LakeTransactionRef& transaction, std::string_view relation,
                         std::string_view new_name);
absl::Status RenameDefault(const LakeTransactionRef& transaction, std::string_view relation,
                           std::string_view column, std::string_view new_name);

}  // namespace varve::sql
