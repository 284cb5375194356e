// Finds rows by columns that are not their key: the delete files of a data file, the files with a
// path, the objects with a name, the partitionings of a table.
//
// The index is kept in memory, about 20 bytes a row. Files are read table by table, the first time
// a table is asked about; after that the change feed keeps all tables current, and each commit is
// read once. (PathIndex reads it once per table.) Results are candidates: the caller checks the
// rows.
//
// A small commit never waits for the files of a large table to be read. Scans with a predicate
// answer it, which skip most packs since DuckDB names files by time, while another thread reads.
//
// Thread-safety: requires the commit lock. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_view.h"

namespace varve {

// Rows are indexed by their owner (a table or a schema) and a term:
//
//   data_file                   table_id                      path
//   delete_file                 table_id                      data_file_id
//   schema, table, view, macro  parent_schema_id, schema_id   name, in any case
//   partition_info, sort_info   table_id                      none
struct IndexProbe {
  RelationId relation = 0;
  int64_t owner = -1;         // NULL is -1
  std::optional<Datum> term;  // nullopt: any
};

// The entries of a set of rows.
class IndexEntries {
 public:
  // `sign`: 1 adds the row, -1 removes it. Requires: the relation is indexed.
  void Apply(const RelationSchema& relation, int sign, absl::FunctionRef<Datum(size_t)> value_at);
  // Appends the ids of the candidates.
  void Find(const IndexProbe& probe, std::vector<int64_t>* ids) const;
  // Takes in those of `other` whose relation and owner are `wanted`.
  void Merge(const IndexEntries& other,
             const absl::flat_hash_set<std::pair<RelationId, int64_t>>& wanted);
  // Requires: it has no entries of the owners in `other`.
  void Adopt(IndexEntries other);
  size_t size() const { return size_; }

 private:
  using Terms = absl::btree_multiset<std::pair<uint64_t, int64_t>>;  // hash of the term, and id
  absl::flat_hash_map<std::pair<RelationId, int64_t>, Terms> by_owner_;
  size_t size_ = 0;
};

class ReverseIndex : public CommitListener {
 public:
  // Appends the ids of the candidates among the rows before the commit.
  absl::Status Find(const CommitView& commit, const IndexProbe& probe, std::vector<int64_t>* ids);
  // `written`: the entries of the commit's data files. If it only appends them, and is the one
  // commit before the next Find, they save reading it from the change feed.
  void Stage(const CommitView& commit, IndexEntries written);

 private:
  // Relation and table for files; relation and -1 for the others, which are read whole.
  using Unit = std::pair<RelationId, int64_t>;
  struct Loading {
    Unit unit;
    Csn csn = 0;
    std::future<std::optional<IndexEntries>> entries;  // nullopt: they cannot be read
  };
  // A commit can still fail after it is checked. Its snapshot row tells whether it did.
  struct Staged {
    IndexEntries entries;
    std::string snapshot_payload;
  };
  absl::StatusOr<bool> WasCommitted(const CommitView& commit, const Staged& staged) const;
  absl::Status CatchUp(const CommitView& commit);
  absl::Status ApplyChanges(const CommitView& commit);
  // false: the files are many, and not read yet.
  absl::StatusOr<bool> TryLoad(const CommitView& commit, Unit unit);
  // Waits for `loading_`, and takes its entries if the change feed can bring them up to date.
  void FinishLoading(const CommitView& commit);

  Csn csn_ = 0;
  std::optional<Staged> staged_;
  IndexEntries entries_;
  absl::flat_hash_set<Unit> loaded_;
  absl::flat_hash_set<Unit> large_;
  std::optional<Loading> loading_;
  int scans_ = 0;  // in place of look-ups, at `csn_`
};

}  // namespace varve
