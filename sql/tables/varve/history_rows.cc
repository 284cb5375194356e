// Rows of varve.snapshots, files, pins and audit, and of the function changes.

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "catalog/change_feed.h"
#include "catalog/committers.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/files/other_lakes.h"
#include "lake/files/ownership.h"
#include "lake/inspect/listing.h"
#include "refs/ref_id.h"
#include "refs/ref_summary.h"
#include "relations/handle.h"
#include "relations/row_json.h"
#include "relations/row_reader.h"
#include "sql/tables/varve/changes_text.h"
#include "sql/tables/varve/varve_rows.h"

namespace varve::sql {
namespace {

std::optional<std::string_view> NullIfEmpty(std::string_view text) {
  return text.empty() ? std::nullopt : std::optional(text);
}

absl::Status SnapshotRows(const VarveContext& context, RowWriter* rows) {
  const ReadView& view = context.view;
  const RelationRef changes = view.relations().FindById(kSnapshotChanges);
  const size_t made = changes->columns.Find("changes_made").value();
  const size_t author = changes->columns.Find("author").value();
  const size_t message = changes->columns.Find("commit_message").value();
  const bool wants_changes = rows->Wants("changes");
  const bool wants_committer = rows->Wants("committer");
  VARVE_ASSIGN_OR_RETURN(const ObjectNames names,
                         wants_changes ? ObjectNames::Load(view) : ObjectNames());
  PointReader reader(view);
  VersionedRow row;
  return ForEachRow(
      view, kSnapshot, {"snapshot_id", "snapshot_time", "schema_version"}, {},
      [&](const RowReader& snapshot) -> absl::Status {
        const Datum id = snapshot.value(0);
        if (rows->Excludes("id", id.int64_value())) {
          return absl::OkStatus();
        }
        VARVE_ASSIGN_OR_RETURN(const bool found, reader.Get(*changes, {&id, 1}, &row));
        rows->Begin();
        rows->Set("id", id.int64_value());
        rows->Set("time", snapshot.IntOrNull(1));
        rows->Set("schema_version", snapshot.IntOrNull(2));
        if (found) {
          const auto text = [&](size_t column) {
            const Datum& value = row.values[column];
            return value.is_null() ? std::nullopt : std::optional(value.bytes());
          };
          if (context.objects != nullptr) {
            const auto shown =
                context.objects->FilterChanges(text(made).value_or(""), id.int64_value());
            if (!shown.is_whole) {
              rows->Set("changes", ChangesInWords(shown.text, names));
              return absl::OkStatus();
            }
          }
          if (wants_changes) {
            rows->Set("changes", ChangesInWords(text(made).value_or(""), names));
          }
          rows->Set("author", text(author));
          rows->Set("message", text(message));
        }
        // Without the changes, nothing says whether a limited user may know of them.
        if (wants_committer && (found || context.objects == nullptr)) {
          VARVE_ASSIGN_OR_RETURN(
              const std::optional<std::string> committer,
              ReadCommitter(*view.state(), static_cast<SnapshotId>(id.int64_value())));
          rows->Set("committer", committer);
        }
        return absl::OkStatus();
      });
}

absl::Status FileRows(const VarveContext& context, RowWriter* rows) {
  return ListFiles(context.view, "", [&](const FileListing& file) {
    if (context.objects != nullptr &&
        !context.objects->MaySelect(StrCat(file.schema, ".", PathText(Within({}, file.table))),
                                    context.view.snapshot())) {
      return absl::OkStatus();
    }
    rows->Begin();
    rows->Set("schema_name", file.schema);
    rows->Set("table_name", file.table);
    rows->Set("path", file.path);
    rows->Set("row_count", file.rows);
    rows->Set("bytes", file.bytes);
    rows->Set("deleted_rows", file.deletes);
    rows->Set("begin_snapshot", file.begin);
    rows->Set("partition_values", NullIfEmpty(file.partition));
    return absl::OkStatus();
  });
}

absl::Status PinRows(const VarveContext& context, RowWriter* rows) {
  const absl::Time now = absl::Now();
  const std::shared_ptr<const PinSet> pins = context.catalog->LatestState()->pins;
  for (const auto& [name, pin] : *pins) {
    rows->Begin();
    rows->Set("name", name);
    rows->Set("kind", !pin.expires.has_value() ? "pin" : IsExpired(pin, now) ? "expired" : "lease");
    rows->Set("snapshot", pin.snapshot);
    rows->Set("placed", pin.placed);
    rows->Set("expires", pin.expires);
    rows->Set("holder", pin.holder);
    rows->Set("note", NullIfEmpty(pin.note));
  }
  return absl::OkStatus();
}

absl::Status HeldFileRows(const VarveContext& context, RowWriter* rows) {
  std::vector<FileHolder> holders =
      FindHolders(*context.catalog, *context.view.state(), absl::Now());
  std::ranges::stable_sort(holders, {}, &FileHolder::csn);
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership,
                         ReadOwnershipIfSeen(*context.catalog, context.view));
  if (ownership.holder.has_value()) holders.push_back(*ownership.holder);
  VARVE_ASSIGN_OR_RETURN(holders.emplace_back(),
                         HolderOfOtherLakes(*context.catalog, context.view));
  VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> queue,
                         ReadQueueWithHolds(context.view, holders));
  for (const QueuedFile& file : queue) {
    if (file.hold == FileHold::kNone) continue;
    rows->Begin();
    rows->Set("path", file.path);
    rows->Set("scheduled", file.scheduled);
    rows->Set("held_by", file.hold == FileHold::kHolder  ? holders[file.holder].description
                         : file.hold == FileHold::kRow   ? "a file row"
                         : file.hold == FileHold::kRef   ? "a branch or tag"
                         : file.hold == FileHold::kMoved ? std::string(kMovedFileHolder)
                                                         : "the clone's origin");
  }
  return absl::OkStatus();
}

absl::Status RefRows(const VarveContext& context, RowWriter* rows) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefSummary> summaries,
                         SummarizeRefs(MainOf(*context.catalog).LatestState()));
  for (const RefSummary& summary : summaries) {
    if (context.reads_ref != nullptr && !context.reads_ref(summary.ref->name)) continue;
    rows->Begin();
    rows->Set("name", summary.ref->name);
    rows->Set("kind", summary.ref->kind());
    rows->Set("snapshot", summary.ref->snapshot);
    rows->Set("head", summary.head);
    rows->Set("ahead", summary.ahead);
    rows->Set("behind", summary.behind);
    rows->Set("bytes_held", summary.bytes_held);
    rows->Set("owner", summary.ref->owner);
    rows->Set("created", summary.ref->created);
    rows->Set("expires", summary.ref->expires);
    rows->Set("id", IdOfRef(*summary.ref));
  }
  return absl::OkStatus();
}

absl::Status AuditRows(const VarveContext& context, RowWriter* rows) {
  return ReadAudit(*context.catalog->LatestState(), [&](const AuditEntry& entry) {
    rows->Begin();
    rows->Set("csn", entry.csn);
    rows->Set("time", entry.time);
    rows->Set("actor", entry.actor);
    rows->Set("action", entry.action);
    rows->Set("object", NullIfEmpty(entry.object));
    rows->Set("first_snapshot", entry.first_snapshot);
    rows->Set("last_snapshot", entry.last_snapshot);
    rows->Set("row_count", TotalRows(entry.rows));
    rows->Set("detail", NullIfEmpty(entry.detail));
    return absl::OkStatus();
  });
}

}  // namespace

absl::Status MakeChangeRows(const VarveContext& context, SnapshotId from, SnapshotId to,
                            RowWriter* rows) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ChangeReader> reader,
                         ChangesBetween(context.view, from, to));
  ChangeBatch batch;
  std::vector<Datum> values;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool more, reader->Next(&batch));
    if (!more) {
      return absl::OkStatus();
    }
    const RelationSchema& relation = *batch.relation;
    for (size_t i = 0; i < batch.num_rows(); ++i) {
      values.clear();
      for (size_t column = 0; column < batch.columns.num_columns(); ++column) {
        values.push_back(batch.columns.column(column).at(i));
      }
      rows->Begin();
      rows->Set("csn", batch.csn);
      rows->Set("relation", relation.name);
      rows->Set("change", FeedKindName(batch.kinds[i]));
      if (batch.kinds[i] == FeedKind::kRelationDropped) {
        continue;
      }
      if (relation.begin_column.has_value()) {
        rows->Set("begin_snapshot", batch.begins[i]);
      }
      if (batch.ends[i] != kNoEnd) {
        rows->Set("end_snapshot", batch.ends[i]);
      }
      rows->Set("key", JsonKey(relation, values, batch.handles[i]));
      if (batch.kinds[i] != FeedKind::kErased) {
        rows->Set("row", JsonObject(relation, values, TellingColumns(relation, values)));
      }
    }
  }
}

std::span<const VarveRows> HistoryRows() {
  static constexpr VarveRows kRows[] = {
      {"snapshots",
       "int8: id; timestamptz: time; int8: schema_version; text: changes author message committer",
       SnapshotRows},
      {"files",
       "text: schema_name table_name path; int8: row_count bytes deleted_rows begin_snapshot; "
       "text: partition_values",
       FileRows},
      {"pins", "text: name kind; int8: snapshot; timestamptz: placed expires; text: holder note",
       PinRows},
      {"audit",
       "int8: csn; timestamptz: time; text: actor action object; int8: first_snapshot "
       "last_snapshot row_count; text: detail",
       AuditRows},
      {"held_files", "text: path; timestamptz: scheduled; text: held_by", HeldFileRows},
      {"refs",
       "text: name kind; int8: snapshot head ahead behind bytes_held; text: owner; "
       "timestamptz: created expires; int8: id",
       RefRows},
  };
  return kRows;
}

}  // namespace varve::sql
