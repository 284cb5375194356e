#include "web/lake_api.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "catalog/upkeep/gc.h"
#include "lake/access/object_rights.h"
#include "lake/inspect/change_summary.h"
#include "lake/inspect/dropped_objects.h"
#include "lake/inspect/health.h"
#include "lake/inspect/listing.h"
#include "lake/inspect/stored_bytes.h"
#include "lake/inspect/table_history.h"
#include "lake/inspect/tier_stats.h"
#include "refs/branch_doubts.h"
#include "refs/ref_name.h"
#include "relations/relation_directory.h"
#include "relations/row_reader.h"
#include "sql/session.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"
#include "web/lake_search.h"

namespace varve {
namespace {

constexpr uint64_t kMostMoments = 1'000;  // of a plot
constexpr uint64_t kMostRows = 1'000;     // of a list that is asked for in parts
constexpr uint64_t kFewRows = 100;

absl::StatusOr<std::optional<uint64_t>> NumberOf(const HttpRequest& request,
                                                 std::string_view name) {
  const std::optional<std::string> text = request.Parameter(name);
  if (!text.has_value() || text->empty()) {
    return std::nullopt;
  }
  const std::optional<uint64_t> number = ParseNumber<uint64_t>(*text);
  if (!number.has_value()) {
    return absl::InvalidArgumentError(StrCat(name, "=", *text, ": expected a number"));
  }
  return number;
}

// How many rows are asked for.
absl::StatusOr<uint64_t> LimitOf(const HttpRequest& request, uint64_t if_none, uint64_t most) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, NumberOf(request, "limit"));
  return std::min(limit.value_or(if_none), most);
}

// The lake at the snapshot that is asked for; else the latest.
absl::StatusOr<ReadView> ViewOf(const LakeVisit& visit, const HttpRequest& request,
                                std::string_view name = "at") {
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> at, NumberOf(request, name));
  return at.has_value() ? visit.lake->catalog->At(*at) : visit.lake->catalog->Current();
}

absl::StatusOr<std::string> NameOf(const HttpRequest& request, std::string_view parameter) {
  std::optional<std::string> name = request.Parameter(parameter);
  if (!name.has_value() || name->empty()) {
    return absl::InvalidArgumentError(StrCat(parameter, "= is missing"));
  }
  return *std::move(name);
}

absl::StatusOr<TableFilter> ReadableTables(const LakeVisit& visit, const ReadView& view) {
  const LakeRights rights = visit.admission.caller.RightsIn(visit.lake->schema);
  if (rights.reads_all()) return TableFilter([](std::string_view) { return true; });
  VARVE_ASSIGN_OR_RETURN(ObjectRights objects, ObjectRights::Load(view, rights));
  return TableFilter([objects = std::move(objects), at = view.snapshot()](std::string_view path) {
    return objects.MaySelect(path, at);
  });
}

// Comes before the lookup, whose errors would suggest the names of hidden tables.
absl::Status CheckTableIsReadable(const LakeVisit& visit, const ReadView& view,
                                  std::string_view path) {
  VARVE_ASSIGN_OR_RETURN(const TableFilter is_readable, ReadableTables(visit, view));
  return is_readable(path)
             ? absl::OkStatus()
             : absl::NotFoundError(StrCat("there is no table '", path, "'; give SCHEMA.TABLE"));
}

// --- In SQL: what schema varve has ---

Json JsonOf(const sql::PgType& type, const Datum& value) {
  if (value.is_null()) {
    return nullptr;
  }
  if (type.oid == sql::kTimestampTzOid) {
    return JsonTime(absl::FromUnixMicros(value.int64_value()));
  }
  if (type.oid == sql::kInt8Oid || type.oid == sql::kInt4Oid) {
    return value.int64_value();
  }
  std::string text;
  sql::AppendValueText(type, value, {}, &text);
  return text;
}

absl::StatusOr<Json> Query(const LakeVisit& visit, std::string_view text) {
  Json rows = Json::array();
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<sql::Session> session,
                         visit.service->OpenSession(visit.login, {}));
  const auto run = [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(
        const sql::StatementRef choice,
        session->Prepare(StrCat("SET search_path = ", QuoteSqlName(visit.lake->schema)), {}));
    VARVE_ASSIGN_OR_RETURN(const auto chosen, session->Execute(choice, Row(), /*is_last=*/true));
    VARVE_RETURN_IF_ERROR(chosen->Finish().status());
    VARVE_ASSIGN_OR_RETURN(const sql::StatementRef statement, session->Prepare(text, {}));
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<sql::RunningStatement> running,
                           session->Execute(statement, Row(), /*is_last=*/true));
    ColumnBatch batch;
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, running->Next(&batch));
      if (!has_rows) {
        return running->Finish().status();
      }
      for (size_t r = 0; r < batch.num_rows(); ++r) {
        Json& row = rows.emplace_back(Json::object());
        for (size_t i = 0; i < batch.num_columns(); ++i) {
          const sql::ResultColumn& column = running->columns()[i];
          row[column.name] = JsonOf(column.type, batch.column(i).at(r));
        }
      }
    }
  };
  const absl::Status status = run();
  const absl::Status ended = session->EndMessage(status);
  VARVE_RETURN_IF_ERROR(status);
  VARVE_RETURN_IF_ERROR(ended);
  return rows;
}

// --- Questions ---

using JsonAnswer = absl::StatusOr<Json>;

// The branches and tags that the visitor may open.
Json RefNames(const LakeVisit& visit) {
  const std::shared_ptr<const RefSet> refs = MainOf(*visit.lake->catalog).LatestState()->refs;
  LoginRequest login = visit.login;
  Json names = Json::array();
  for (const auto& [name, ref] : *refs) {
    login.database = DatabaseName::Split(visit.login.database).WithRef(name);
    if (visit.service->CallerOf(login).value_or(admin::Caller()).may_connect()) {
      names.push_back({{"name", name}, {"kind", ref->kind()}});
    }
  }
  return names;
}

JsonAnswer Overview(const LakeVisit& visit, const HttpRequest& /*request*/) {
  const ReadView view = visit.lake->catalog->Current();
  const CatalogState& state = *view.state();
  Json answer = {{"lake", visit.login.database},
                 {"role", kRoleNames[static_cast<size_t>(visit.admission.role)]},
                 {"has_lake", CheckHasLake(state).ok()},
                 {"last_snapshot", HeadSnapshotOf(state)},
                 {"retained_from", state.retain_from},
                 {"csn", view.csn()},
                 {"bytes", CatalogBytes(view)},
                 {"settings", Json::object()},
                 {"refs", RefNames(visit)}};
  if (!CheckHasLake(state).ok()) {
    return answer;
  }
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kMetadata, {"key", "value", "scope"}, {}, [&](const RowReader& row) {
        if (row.IsNull(2)) {
          answer["settings"][std::string(row.Text(0))] = row.Text(1);
        }
      }));
  return answer;
}

JsonAnswer TimelineAnswer(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const uint64_t most, LimitOf(request, 500, kMostMoments));
  uint64_t all = 0;
  VARVE_ASSIGN_OR_RETURN(const std::vector<TimelinePoint> moments,
                         Timeline(visit.lake->catalog->Current(), most, &all));
  Json shown = Json::array();
  for (const TimelinePoint& moment : moments) {
    shown.push_back({{"id", moment.snapshot}, {"time", JsonTime(moment.time)}});
  }
  return Json{{"snapshots", all}, {"moments", std::move(shown)}};
}

// The newest ones before `before`, newest first.
JsonAnswer Snapshots(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const uint64_t limit, LimitOf(request, kFewRows, kMostRows));
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> before, NumberOf(request, "before"));
  std::vector<int64_t> ids;
  VARVE_RETURN_IF_ERROR(ForEachRow(visit.lake->catalog->Current(), kSnapshot, {"snapshot_id"}, {},
                                   [&](const RowReader& row) {
                                     const int64_t id = row.Int(0);
                                     if (static_cast<uint64_t>(id) < before.value_or(UINT64_MAX)) {
                                       ids.push_back(id);
                                     }
                                   }));
  if (ids.empty() || limit == 0) {
    return Json::array();
  }
  const int64_t first = ids[ids.size() - std::min<size_t>(ids.size(), limit)];
  VARVE_ASSIGN_OR_RETURN(
      Json rows,
      Query(visit, StrCat("SELECT id, time, schema_version, changes, author, message, committer "
                          "FROM varve.snapshots WHERE id BETWEEN ",
                          first, " AND ", ids.back())));
  std::reverse(rows.begin(), rows.end());
  return rows;
}

Json JsonOrNull(const std::optional<std::string>& text) {
  return text.has_value() ? Json(*text) : Json();
}

// Where a merged file spans the snapshot, the catalog knows only bounds of the rows.
template <typename Counts>
void AddRowBounds(const Counts& counts, Json* to) {
  if (counts.maybe_later_rows == 0 && counts.maybe_later_deletes == 0) return;
  (*to)["rows_at_least"] = std::max<int64_t>(counts.rows - counts.maybe_later_rows, 0);
  (*to)["rows_at_most"] = counts.rows + counts.maybe_later_deletes;
}

JsonAnswer Tables(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ViewOf(visit, request));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableListing> tables, ListTables(view, ""));
  VARVE_ASSIGN_OR_RETURN(const std::vector<ViewListing> views, ListViews(view, ""));
  Json answer = {
      {"snapshot", view.snapshot()}, {"tables", Json::array()}, {"views", Json::array()}};
  VARVE_ASSIGN_OR_RETURN(const TableFilter is_readable, ReadableTables(visit, view));
  VARVE_ASSIGN_OR_RETURN(const LakeComments comments, LakeComments::Load(view));
  for (const TableListing& table : tables) {
    const std::string path = PathIn(table.schema, table.name);
    if (!is_readable(path)) continue;
    answer["tables"].push_back({{"path", path},
                                {"columns", table.columns},
                                {"files", table.files},
                                {"rows", table.rows},
                                {"bytes", table.bytes},
                                {"comment", JsonOrNull(comments.On(path))}});
    AddRowBounds(table, &answer["tables"].back());
  }
  for (const ViewListing& listed : views) {
    const std::string path = PathIn(listed.schema, listed.name);
    if (!is_readable(path)) continue;
    Json columns = Json::array();
    for (const auto& [name, comment] : comments.OnColumnsOf(path)) {
      columns.push_back({{"name", name}, {"comment", comment}});
    }
    answer["views"].push_back({{"path", path},
                               {"sql", listed.sql},
                               {"comment", JsonOrNull(comments.On(path))},
                               {"column_comments", std::move(columns)}});
  }
  return answer;
}

JsonAnswer DroppedAnswer(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const uint64_t limit, LimitOf(request, kFewRows, kMostRows));
  VARVE_ASSIGN_OR_RETURN(const std::vector<DroppedObject> objects,
                         ListDroppedObjects(visit.lake->catalog->Current(), limit));
  Json answer = Json::array();
  for (const DroppedObject& object : objects) {
    answer.push_back({{"kind", object.kind},
                      {"path", object.path},
                      {"last_snapshot", object.last_snapshot},
                      {"dropped_in", object.dropped_in},
                      {"time", object.time.has_value() ? Json(JsonTime(*object.time)) : Json()},
                      {"committer", JsonOrNull(object.committer)},
                      {"name_in_use", object.is_name_in_use}});
  }
  return answer;
}

JsonAnswer Search(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const std::string words, NameOf(request, "q"));
  VARVE_ASSIGN_OR_RETURN(const uint64_t limit, LimitOf(request, kFewRows, kMostRows));
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ViewOf(visit, request));
  VARVE_ASSIGN_OR_RETURN(const TableFilter is_readable, ReadableTables(visit, view));
  VARVE_ASSIGN_OR_RETURN(const std::vector<SearchMatch> matches,
                         SearchLake(view, words, is_readable));
  Json shown = Json::array();
  for (const SearchMatch& match : matches) {
    if (shown.size() == limit) break;
    shown.push_back({{"kind", match.kind},
                     {"path", match.path},
                     {"column", JsonOrNull(match.column)},
                     {"comment", JsonOrNull(match.comment)}});
  }
  return Json{
      {"snapshot", view.snapshot()}, {"total", matches.size()}, {"matches", std::move(shown)}};
}

// How many files there are of each size: of 1 byte and more, 2 and more, 4 and more, …
Json SizesOf(const std::vector<int64_t>& bytes) {
  std::map<int64_t, int64_t> counts;
  for (const int64_t size : bytes) {
    int64_t from = 1;
    while (from <= size / 2) {
      from *= 2;
    }
    ++counts[from];
  }
  Json sizes = Json::array();
  for (const auto& [from, files] : counts) {
    sizes.push_back({{"from", from}, {"files", files}});
  }
  return sizes;
}

JsonAnswer Table(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const std::string name, NameOf(request, "name"));
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ViewOf(visit, request));
  VARVE_RETURN_IF_ERROR(CheckTableIsReadable(visit, view, name));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
  VARVE_ASSIGN_OR_RETURN(const TableName table, names->FindTable(name));
  const std::string path = PathText(table.path);
  VARVE_ASSIGN_OR_RETURN(const std::vector<ColumnListing> columns, ListColumns(view, path));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableMoment> history,
                         TableHistory(view, table.id, kMostMoments));
  VARVE_ASSIGN_OR_RETURN(std::string directory, TableDirectory(view, table));
  VARVE_ASSIGN_OR_RETURN(const std::optional<absl::Time> made, TimeOf(view));
  VARVE_ASSIGN_OR_RETURN(const LakeComments comments, LakeComments::Load(view));
  Json answer = {{"path", path},
                 {"snapshot", view.snapshot()},
                 {"time", made.has_value() ? Json(JsonTime(*made)) : Json()},
                 {"directory", directory},
                 {"columns", Json::array()},
                 {"history", Json::array()}};
  for (const ColumnListing& column : columns) {
    answer["columns"].push_back(
        {{"name", column.name},
         {"type", column.type},
         {"nullable", column.nullable.has_value() ? Json(*column.nullable) : Json()},
         {"default", JsonOrNull(column.default_value)},
         {"comment", JsonOrNull(comments.On(path, column.name))}});
  }
  for (const TableMoment& moment : history) {
    answer["history"].push_back({{"snapshot", moment.snapshot},
                                 {"time", JsonTime(moment.time)},
                                 {"files", moment.files},
                                 {"rows", moment.rows},
                                 {"deletes", moment.deletes},
                                 {"bytes", moment.bytes}});
    AddRowBounds(moment, &answer["history"].back());
  }
  std::vector<int64_t> sizes;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDataFile, {"file_size_bytes"},
                                   {.key_prefix = {Datum::Int64(table.id)}},
                                   [&](const RowReader& row) { sizes.push_back(row.Int(0)); }));
  answer["sizes"] = SizesOf(sizes);
  answer["comment"] = JsonOrNull(comments.On(path));
  return answer;
}

JsonAnswer Files(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const std::string name, NameOf(request, "table"));
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ViewOf(visit, request));
  VARVE_ASSIGN_OR_RETURN(const uint64_t limit, LimitOf(request, kFewRows, kMostRows));
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> offset, NumberOf(request, "offset"));
  VARVE_RETURN_IF_ERROR(CheckTableIsReadable(visit, view, name));
  Json files = Json::array();
  uint64_t place = 0;
  const absl::Status listed = ListFiles(view, name, [&](const FileListing& file) {
    if (place++ < offset.value_or(0)) {
      return absl::OkStatus();
    }
    if (files.size() == limit) {
      return absl::CancelledError();
    }
    files.push_back({{"path", file.path},
                     {"rows", file.rows},
                     {"bytes", file.bytes},
                     {"deletes", file.deletes},
                     {"begin", file.begin},
                     {"partition", file.partition}});
    return absl::OkStatus();
  });
  if (!listed.ok() && !absl::IsCancelled(listed)) {
    return listed;
  }
  return files;
}

JsonAnswer Changes(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const ReadView to, ViewOf(visit, request, "to"));
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> from, NumberOf(request, "from"));
  if (!from.has_value()) {
    return absl::InvalidArgumentError("from= is missing: the snapshot to compare with");
  }
  VARVE_RETURN_IF_ERROR(visit.lake->catalog->At(*from).status());
  VARVE_ASSIGN_OR_RETURN(const std::vector<ObjectChange> changes,
                         SummarizeChanges(ReadView(to.state(), *from), to));
  Json answer = Json::array();
  for (const ObjectChange& change : changes) {
    answer.push_back({{"kind", change.kind}, {"name", change.name}, {"changes", change.changes}});
  }
  return answer;
}

JsonAnswer Storage(const LakeVisit& visit, const HttpRequest& /*request*/) {
  const TierStats stats = CollectTierStats(visit.lake->catalog->Current());
  Json answer = {{"csn", stats.csn},
                 {"flushed_csn", stats.flushed_csn},
                 {"levels", Json::array()},
                 {"relations", Json::array()}};
  for (const LevelStats& level : stats.levels) {
    answer["levels"].push_back(
        {{"files", level.files}, {"rows", level.rows}, {"bytes", level.bytes}});
  }
  for (const RelationTierStats& relation : stats.relations) {
    answer["relations"].push_back({{"relation", relation.relation->name},
                                   {"live_rows", relation.live_rows},
                                   {"ended_rows", relation.ended_rows},
                                   {"memory_rows", relation.memory_rows.value_or(0)},
                                   {"bytes", relation.bytes},
                                   {"packs", relation.packs},
                                   {"clean_packs", relation.clean_packs},
                                   {"complete", relation.complete},
                                   {"damage", relation.damage}});
  }
  return answer;
}

// What giving up all but the newest snapshots would do.
JsonAnswer Retention(const LakeVisit& visit, const HttpRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> keep, NumberOf(request, "keep_last"));
  if (!keep.has_value()) {
    return absl::InvalidArgumentError("keep_last= is missing: how many snapshots to keep");
  }
  VARVE_ASSIGN_OR_RETURN(const GcPlan plan, PlanGc(*visit.lake->catalog, {.keep_last = keep}));
  Json held = Json::array();
  for (const HeldBack& holder : plan.held_back) {
    held.push_back({{"what", holder.what}, {"snapshot", holder.snapshot}});
  }
  return Json{{"retained_from", plan.floor},
              {"retained_from_before", plan.floor_before},
              {"given_up", plan.given_up.size()},
              {"rows", TotalRows(plan.becoming.rows)},
              {"held_back", std::move(held)}};
}

Json JsonOfChecks(const std::vector<HealthCheck>& checks) {
  Json answer = Json::array();
  for (const HealthCheck& check : checks) {
    answer.push_back({{"about", check.about},
                      {"health", kHealthNames[static_cast<size_t>(check.health)]},
                      {"found", check.found},
                      {"advice", check.advice}});
  }
  return answer;
}

JsonAnswer HealthAnswer(const LakeVisit& visit, const HttpRequest& request) {
  const Catalog& catalog = *visit.lake->catalog;
  std::vector<HealthCheck> checks = visit.service->FindingsFor(visit.login);
  if (const std::optional<std::string> scope = request.Parameter("scope")) {
    if (*scope != "server") return absl::InvalidArgumentError("scope must be 'server'");
    return JsonOfChecks(checks);
  }
  const auto add = [&](const std::vector<HealthCheck>& more) {
    checks.insert(checks.end(), more.begin(), more.end());
  };
  // The fault that makes these checks fail is still to be shown.
  const absl::StatusOr<std::vector<HealthCheck>> stored = CheckHealth(catalog.Current());
  add(stored.value_or(std::vector<HealthCheck>{
      {"catalog", Health::kBad, std::string(MessageOf(stored.status())), "run 'varve verify'"}}));
  add(KnownAbandonments(catalog));
  return JsonOfChecks(checks);
}

template <const char* query>
JsonAnswer RowsOf(const LakeVisit& visit, const HttpRequest& /*request*/) {
  return Query(visit, query);
}
constexpr char kPinRows[] = "SELECT * FROM varve.pins";
constexpr char kGuardRows[] = "SELECT * FROM varve.guard";
constexpr char kAuditRows[] = "SELECT * FROM varve.audit";
constexpr char kRefRows[] = "SELECT * FROM varve.refs";
constexpr char kMergeRows[] =
    "SELECT * FROM varve.audit WHERE action = 'merge branch' ORDER BY csn DESC LIMIT 100";
constexpr char kTableHealthRows[] =
    "SELECT * FROM varve.table_health ORDER BY jobs_due DESC, small_files DESC";
constexpr char kMaintenanceRows[] =
    "SELECT * FROM varve.maintenance_log ORDER BY time DESC LIMIT 100";
constexpr char kSessionRows[] = "SELECT * FROM varve.sessions";

struct Question {
  std::string_view name;
  JsonAnswer (*answer)(const LakeVisit&, const HttpRequest&);
  std::vector<std::string_view> parameters;
  std::optional<Role> role = Role::kReader;  // who may ask
  bool needs_lake = true;                    // else a blank catalog has an answer as well
};
// The answer leaves out hidden tables, so a privilege on any table suffices.
constexpr std::optional<Role> kFiltered;
const Question kQuestions[] = {
    {"", Overview, {}, kFiltered, false},
    {"timeline", TimelineAnswer, {"limit"}, kFiltered},
    {"snapshots", Snapshots, {"limit", "before"}, kFiltered},
    {"tables", Tables, {"at"}, kFiltered},
    {"search", Search, {"q", "at", "limit"}, kFiltered},
    {"table", Table, {"name", "at"}, kFiltered},
    {"files", Files, {"table", "at", "limit", "offset"}, kFiltered},
    {"dropped", DroppedAnswer, {"limit"}},
    {"changes", Changes, {"from", "to"}},
    {"storage", Storage},
    {"health", HealthAnswer, {"scope"}, Role::kReader, false},
    {"retention", Retention, {"keep_last"}},
    {"pins", RowsOf<kPinRows>},
    {"guard", RowsOf<kGuardRows>},
    {"audit", RowsOf<kAuditRows>},
    {"refs", RowsOf<kRefRows>},
    {"merges", RowsOf<kMergeRows>},
    {"table_health", RowsOf<kTableHealthRows>},
    {"maintenance_log", RowsOf<kMaintenanceRows>},
    {"sessions", RowsOf<kSessionRows>, {}, Role::kAdmin, false},  // with the statements of others
};

}  // namespace

absl::StatusOr<Json> AnswerAbout(const LakeVisit& visit, std::string_view question,
                                 const HttpRequest& request) {
  for (const Question& known : kQuestions) {
    if (known.name == question) {
      const admin::Caller& caller = visit.admission.caller;
      if (known.role.has_value() ||
          (caller.RightsIn(visit.lake->schema).anywhere() & privilege::kOnTables) == 0) {
        VARVE_RETURN_IF_ERROR(admin::Authorize({.lake_role = caller.RoleIn(visit.lake->schema)},
                                               known.role.value_or(Role::kReader)));
      }
      if (known.needs_lake) {
        VARVE_RETURN_IF_ERROR(CheckHasLake(*visit.lake->catalog->LatestState()));
      }
      VARVE_RETURN_IF_ERROR(CheckQueryParameters(request, known.parameters));
      return known.answer(visit, request);
    }
  }
  return absl::NotFoundError(StrCat("unknown API resource '", question, "'"));
}

bool IsQuestion(std::string_view name) {
  return std::ranges::count(kQuestions, name, &Question::name) > 0;
}

std::string JsonTime(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", time, absl::UTCTimeZone());
}

absl::Status CheckQueryParameters(const HttpRequest& request,
                                  const std::vector<std::string_view>& known) {
  for (const auto& [name, value] : request.query) {
    if (std::ranges::find(known, name) == known.end()) {
      return absl::InvalidArgumentError(StrCat(
          "unknown query parameter '", name, "'",
          request.method == "POST" ? "; arguments go in the JSON body" : DidYouMean(name, known)));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
