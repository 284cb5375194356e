#include "catalog/ref_state.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/refs.pb.h"
#include "relations/relation_directory.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/refs/ref_view.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Keeps releases that know only the fork from merging a ref with another base.
constexpr std::string_view kObstacleOfOtherBase = "only a later release knows its merge base";

using StoredCounts = google::protobuf::RepeatedPtrField<proto::StoredAncestry::Count>;

std::map<std::string, int64_t> ParseCounts(const StoredCounts& stored) {
  std::map<std::string, int64_t> counts;
  for (const auto& one : stored) counts[one.object()] = one.count();
  return counts;
}

void StoreCounts(const std::map<std::string, int64_t>& counts, StoredCounts* stored) {
  for (const auto& [object, count] : counts) {
    auto& added = *stored->Add();
    added.set_object(object);
    added.set_count(count);
  }
}

RefAncestry ParseAncestry(const proto::StoredAncestry& stored, Csn fork) {
  RefAncestry ancestry{.line = stored.line() == 0 ? fork : stored.line(),
                       .skipped = stored.skipped(),
                       .squashed = stored.squashed(),
                       .discarded = ParseCounts(stored.discarded()),
                       .skipped_rows = ParseCounts(stored.skipped_rows())};
  for (const auto& run : stored.inherited())
    ancestry.inherited.push_back({run.line(), run.until(), ParseCounts(run.rows())});
  for (const auto& part : stored.published())
    ancestry.published.push_back({part.until(), {part.except().begin(), part.except().end()}});
  for (const auto& steps : stored.joined())
    ancestry.joined.push_back({steps.first(), steps.last(), steps.name()});
  for (const auto& span : stored.merged_rows())
    ancestry.merged_rows[span.table()].push_back({span.begin(), span.end(), span.id()});
  return ancestry;
}

proto::StoredAncestry StoredAncestryOf(const RefAncestry& ancestry, Csn fork) {
  proto::StoredAncestry stored;
  if (ancestry.line != fork) stored.set_line(ancestry.line);
  for (const RefAncestry::Run& run : ancestry.inherited) {
    auto& added = *stored.add_inherited();
    added.set_line(run.line);
    added.set_until(run.until);
    StoreCounts(run.rows, added.mutable_rows());
  }
  stored.set_skipped(ancestry.skipped);
  stored.set_squashed(ancestry.squashed);
  for (const RefAncestry::Publication& part : ancestry.published) {
    auto& added = *stored.add_published();
    added.set_until(part.until);
    added.mutable_except()->Add(part.except.begin(), part.except.end());
  }
  StoreCounts(ancestry.discarded, stored.mutable_discarded());
  for (const RefAncestry::Joined& steps : ancestry.joined) {
    auto& added = *stored.add_joined();
    added.set_first(steps.first);
    added.set_last(steps.last);
    added.set_name(steps.name);
  }
  StoreCounts(ancestry.skipped_rows, stored.mutable_skipped_rows());
  for (const auto& [table, spans] : ancestry.merged_rows) {
    for (const RefAncestry::RowSpan& span : spans) {
      auto& added = *stored.add_merged_rows();
      added.set_table(table);
      added.set_begin(span.begin);
      added.set_end(span.end);
      added.set_id(span.id);
    }
  }
  return stored;
}

absl::StatusOr<std::shared_ptr<const Ref>> ParseRef(const StoreSnapshot& rows,
                                                    std::string_view bytes) {
  proto::StoredRef stored;
  if (!stored.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::DataLossError(
        StrCat("catalog ", rows.store->path(), ": the record of a branch or tag is malformed"));
  }
  Ref ref{.name = stored.name(),
          .is_tag = stored.is_tag(),
          .fork = stored.fork(),
          .snapshot = stored.snapshot(),
          .flushed_csn = stored.flushed_csn(),
          .columnar_files = {stored.columnar_files().begin(), stored.columnar_files().end()},
          .owner = stored.owner(),
          .created = absl::FromUnixMicros(stored.created())};
  if (stored.has_expires()) ref.expires = absl::FromUnixMicros(stored.expires());
  if (stored.has_start()) ref.start = stored.start();
  if (stored.has_shared()) ref.shared = stored.shared();
  if (stored.has_base()) ref.base = stored.base();
  if (stored.has_family()) ref.family = stored.family();
  ref.ancestry = ParseAncestry(stored.ancestry(), ref.fork);
  ref.keeps_base = stored.keeps_base();
  if (!ref.has_other_base() || stored.merge_obstacle() != kObstacleOfOtherBase) {
    ref.merge_obstacle = stored.merge_obstacle();
  }
  return std::make_shared<const Ref>(std::move(ref));
}

absl::StatusOr<std::shared_ptr<const CatalogState>> ReadViewOfRef(const CatalogState& main,
                                                                  const RefViewOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const auto state, ReadState(ViewOfRef(main, options)));
  return WithColumnar(*state, std::make_shared<const ColumnarSet>());
}

}  // namespace

std::string SerializeRef(const Ref& ref) {
  proto::StoredRef stored;
  stored.set_name(ref.name);
  stored.set_is_tag(ref.is_tag);
  stored.set_fork(ref.fork);
  stored.set_snapshot(ref.snapshot);
  stored.set_flushed_csn(ref.flushed_csn);
  stored.mutable_columnar_files()->Add(ref.columnar_files.begin(), ref.columnar_files.end());
  stored.set_owner(ref.owner);
  stored.set_created(absl::ToUnixMicros(ref.created));
  if (ref.expires.has_value()) stored.set_expires(absl::ToUnixMicros(*ref.expires));
  if (ref.start != ref.snapshot) stored.set_start(ref.start);
  if (ref.shared != ref.snapshot) stored.set_shared(ref.shared);
  if (ref.base != ref.fork) stored.set_base(ref.base);
  if (ref.family != ref.fork) stored.set_family(ref.family);
  stored.set_merge_obstacle(ref.has_other_base() && ref.merge_obstacle.empty()
                                ? std::string(kObstacleOfOtherBase)
                                : ref.merge_obstacle);
  if (auto ancestry = StoredAncestryOf(ref.ancestry, ref.fork); ancestry.ByteSizeLong() > 0) {
    *stored.mutable_ancestry() = std::move(ancestry);
  }
  stored.set_keeps_base(ref.keeps_base);
  return stored.SerializeAsString();
}

absl::Status LoadRefs(CatalogState* state) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> own, state->GetDefault(kThisRefKey));
  if (own.has_value()) {
    VARVE_ASSIGN_OR_RETURN(state->ref, ParseRef(*state, *own));
  }
  RefSet refs;
  VARVE_RETURN_IF_ERROR(
      ForEachWithPrefix(*state, Family::kDefault, kRefKeyPrefix,
                        [&](std::string_view, std::string_view value) -> absl::StatusOr<bool> {
                          VARVE_ASSIGN_OR_RETURN(const auto ref, ParseRef(*state, value));
                          refs.emplace(ref->name, ref);
                          return true;
                        }));
  state->refs = std::make_shared<const RefSet>(std::move(refs));
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const Ref>> FindRef(const CatalogState& main,
                                                   std::string_view name) {
  if (const auto found = main.refs->find(name); found != main.refs->end()) return found->second;
  std::vector<std::string_view> names;
  for (const auto& [known, ref] : *main.refs) names.push_back(known);
  return absl::NotFoundError(
      StrCat("there is no branch or tag '", name, "'", DidYouMean(name, names)));
}

absl::StatusOr<std::shared_ptr<const Ref>> FindRefOfKind(const CatalogState& main,
                                                         std::string_view name, bool is_tag) {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const Ref> ref, FindRef(main, name));
  if (ref->is_tag == is_tag) return ref;
  return absl::FailedPreconditionError(
      StrCat("'", name, "' is a ", ref->kind(), ", not a ", is_tag ? "tag" : "branch"));
}

bool ListsRef(const RefSet& refs, const Ref& ref) {
  const auto found = refs.find(ref.name);
  return found != refs.end() && found->second->fork == ref.fork;
}

absl::StatusOr<std::shared_ptr<const CatalogState>> ReadRefState(const CatalogState& main,
                                                                 const Ref& ref) {
  return ReadViewOfRef(main, {.name = ref.name, .fork = ref.fork, .base = ref.base});
}

absl::StatusOr<std::shared_ptr<const CatalogState>> ReadForkState(const CatalogState& main,
                                                                  const Ref& ref) {
  return ReadViewOfRef(main, {.name = ref.name, .fork = ref.base, .with_own_writes = false});
}

absl::StatusOr<std::shared_ptr<const CatalogState>> ReadBaseState(const CatalogState& main,
                                                                  const Ref& ref) {
  if (!ref.keeps_base) return ReadForkState(main, ref);
  return ReadViewOfRef(main, {.name = ref.name, .fork = OwnerOfBase(ref.fork), .base = ref.base});
}

absl::StatusOr<Csn> HeadCsnOf(const StoreSnapshot& main, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                         main.GetDefault(OwnKey(ref.fork, Family::kDefault, kLastCsnKey)));
  const std::string bytes = stored.value_or("");
  const std::optional<Csn> csn = ParseNumber<Csn>(DecodeOwnValue(bytes).value_or(""));
  if (csn.has_value()) return *csn;
  return absl::DataLossError(StrCat("the last commit of ", ref.Label(), " is not recorded"));
}

SnapshotId HeadSnapshotOf(const CatalogState& state) {
  return state.ref != nullptr && state.ref->is_tag ? state.ref->snapshot : state.last_snapshot;
}

absl::Status CheckHasNoRefs(const CatalogState& state, std::string_view action) {
  if (state.ref != nullptr) {
    return absl::FailedPreconditionError(StrCat("cannot ", action, " on ", state.ref->Label()));
  }
  if (state.refs->empty()) return absl::OkStatus();
  std::vector<std::string> labels;
  for (const auto& [name, ref] : *state.refs) labels.push_back(ref->Label());
  return absl::FailedPreconditionError(StrCat("cannot ", action,
                                              " while the lake has branches or tags; drop ",
                                              StrJoin(labels, ", "), " first"));
}

void HoldFilesOfRefs(const CatalogState& main, proto::ColumnarManifest* next) {
  std::set<uint64_t> held;
  for (const auto& [name, ref] : *main.refs) {
    held.insert(ref->columnar_files.begin(), ref->columnar_files.end());
  }
  for (const proto::ColumnarFileEntry& entry : next->files()) held.erase(entry.number());
  for (const proto::ColumnarFileEntry& entry : main.columnar->manifest().files()) {
    // One that cannot be opened is given up; the row store answers for the ref.
    if (!held.contains(entry.number()) || !main.columnar->files().contains(entry.number()))
      continue;
    proto::ColumnarFileEntry* const added = next->add_files();
    *added = entry;
    added->clear_tables();
  }
}

uint32_t FormatOfRefs(const RefSet& refs) {
  if (refs.empty()) return kFormatVersion;
  const auto is_derived = [](const auto& entry) { return entry.second->is_derived(); };
  return std::ranges::any_of(refs, is_derived) ? kFormatWithDerivedRefs : kFormatWithRefs;
}

absl::Status MatchFormatToRefs(const CatalogState& main) {
  return main.store->SetFormat(FormatOfRefs(*main.refs));
}

}  // namespace varve
