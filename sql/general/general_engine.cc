#include "sql/general/general_engine.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "base/interval.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "sql/general/duckdb_database.h"
#include "sql/general/duckdb_error.h"
#include "sql/general/duckdb_values.h"
#include "sql/general/plan_cache.h"
#include "sql/general/translator.h"
#include "sql/limits/query_guard.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The plans of all queries.
PlanCache& Plans() {
  static PlanCache& plans = *new PlanCache;
  return plans;
}

absl::Status Bind(const DuckDbLibrary& library, duckdb_prepared_statement statement, idx_t place,
                  Oid type, const Datum& value) {
  duckdb_state state = DuckDBSuccess;
  const auto bind = [&](duckdb_value bound) {
    state = library.bind_value(statement, place, bound);
    library.destroy_value(&bound);
  };
  if (value.is_null()) {
    state = library.bind_null(statement, place);
  } else {
    switch (DuckDbTypeOf(type)) {
      case DUCKDB_TYPE_BOOLEAN:
        state = library.bind_boolean(statement, place, value.bool_value());
        break;
      case DUCKDB_TYPE_SMALLINT:
      case DUCKDB_TYPE_INTEGER:
      case DUCKDB_TYPE_BIGINT:
        state = library.bind_int64(statement, place, value.int64_value());
        break;
      case DUCKDB_TYPE_FLOAT:
      case DUCKDB_TYPE_DOUBLE:
        state = library.bind_double(statement, place, value.float64_value());
        break;
      case DUCKDB_TYPE_BLOB:
        state = library.bind_blob(statement, place, value.bytes().data(), value.bytes().size());
        break;
      case DUCKDB_TYPE_INTERVAL: {
        const Interval interval = UnpackInterval(value.int128_value());
        bind(library.create_interval({interval.months, interval.days, interval.micros}));
        break;
      }
      default: {
        std::string text;
        if (type == kDateOid || type == kTimestampOid || type == kTimestampTzOid) {
          text = ToText(*FindPgType(type)->value_type, value);  // DuckDB ignores PostgreSQL's BC
        } else if (value.physical() != PhysicalType::kBytes) {
          AppendValueText({type}, value, FormatSettings(), &text);
        }
        const std::string_view bytes = text.empty() ? value.bytes() : std::string_view(text);
        state = library.bind_varchar_length(statement, place, bytes.data(), bytes.size());
      }
    }
  }
  return state == DuckDBSuccess
             ? absl::OkStatus()
             : absl::InternalError(StrCat("parameter $", place, " is not taken"));
}

// Rows of a run; gives the plan back at its end.
class Rows : public BatchReader {
 public:
  Rows(std::unique_ptr<Plan> plan, std::string key, std::vector<PgType> types, bool is_own_text)
      : plan_(std::move(plan)),
        key_(std::move(key)),
        types_(std::move(types)),
        is_own_text_(is_own_text) {}
  ~Rows() override {
    run().Open();
    if (is_open_) {
      plan_->library().destroy_result(&result_);
    }
    plan_->run().EndHelp();
    if (!has_failed_ && !key_.empty() && (has_ended_ || EndQuery())) {
      Plans().Keep(key_, std::move(plan_));
    }
  }

  RunContext& run() { return plan_->run(); }

  absl::Status Start() {
    const DuckDbLibrary& library = plan_->library();
    duckdb_pending_result pending = nullptr;
    // DuckDB plans again once it knows the parameters.
    absl::Status status = plan_->Guarded(Plan::Stage::kPlanning, [&] {
      return library.pending_prepared_streaming(plan_->statement(), &pending) == DuckDBSuccess
                 ? absl::OkStatus()
                 : Failed(library.pending_error(pending));
    });
    if (status.ok()) {
      status = plan_->Guarded(Plan::Stage::kExecution, [&]() -> absl::Status {
        VARVE_RETURN_IF_ERROR(Work(pending));
        run().EndHelp();  // the rows come one after the other
        is_open_ = true;
        return library.execute_pending(pending, &result_) == DuckDBSuccess
                   ? absl::OkStatus()
                   : Failed(library.result_error(&result_));
      });
    }
    has_failed_ = !status.ok();
    library.destroy_pending(&pending);
    run().Close();
    return status;
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    run().Open();
    bool has_rows = true;
    const absl::Status status = plan_->Guarded(Plan::Stage::kExecution, [&]() -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(has_rows, Fetch(batch));
      return absl::OkStatus();
    });
    has_ended_ = !has_rows;
    has_failed_ = has_failed_ || !status.ok();
    run().Close();
    VARVE_RETURN_IF_ERROR(status);
    return has_rows;
  }

 private:
  // DuckDB keeps a query that was not read to its end, with its scans and their catalog, until the
  // next one of the connection.
  bool EndQuery() {
    return plan_->library().query(plan_->connection(), "SELECT 1", nullptr) == DuckDBSuccess;
  }

  absl::StatusOr<bool> Fetch(ColumnBatch* batch) {
    const DuckDbLibrary& library = plan_->library();
    std::vector<PhysicalType> physical;
    for (const PgType& type : types_) {
      physical.push_back(PhysicalOf(type));
    }
    batch->Reset(physical);
    for (;;) {
      if (plan_->run().is_cancelled()) {
        return Cancelled();
      }
      duckdb_data_chunk chunk = library.fetch_chunk(result_);
      if (chunk == nullptr) {
        if (const char* error = library.result_error(&result_); error != nullptr && *error != 0) {
          return Failed(error);
        }
        if (absl::Status error = plan_->run().TakeError(); !error.ok()) {
          has_failed_ = true;
          return error;
        }
        return false;
      }
      const absl::Cleanup destroy = [&] { library.destroy_data_chunk(&chunk); };
      const size_t rows = library.data_chunk_get_size(chunk);
      absl::Status status;
      for (size_t i = 0; i < types_.size() && status.ok(); ++i) {
        status = CopyFromDuckDb(library, library.data_chunk_get_vector(chunk, i), rows, types_[i],
                                &batch->mutable_column(i));
      }
      VARVE_RETURN_IF_ERROR(status);
      if (rows > 0) {
        batch->SetNumRows(rows);
        return true;
      }
    }
  }

  absl::Status Failed(const char* message) {
    has_failed_ = true;
    return ErrorOfDuckDb(message == nullptr ? "" : message, &plan_->run(), is_own_text_);
  }
  absl::Status Cancelled() {
    has_failed_ = true;
    plan_->library().interrupt(plan_->connection());
    return MakeError(sqlstate::kQueryCanceled, "canceling statement due to user request");
  }

  // Takes part in the work until there are first rows.
  absl::Status Work(duckdb_pending_result pending) {
    const DuckDbLibrary& library = plan_->library();
    auto pause = std::chrono::microseconds(10);
    for (;;) {
      const duckdb_pending_state state = library.pending_execute_task(pending);
      if (state == DUCKDB_PENDING_ERROR) {
        return Failed(library.pending_error(pending));
      }
      if (library.pending_execution_is_finished(state)) {
        return absl::OkStatus();
      }
      if (plan_->run().is_cancelled()) {
        return Cancelled();
      }
      if (state == DUCKDB_PENDING_NO_TASKS_AVAILABLE) {
        // Other threads have all there is to do.
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, std::chrono::microseconds(1000));
      }
    }
  }

  std::unique_ptr<Plan> plan_;
  std::string key_;
  std::vector<PgType> types_;
  bool is_own_text_;
  bool is_open_ = false;
  bool has_failed_ = false;
  bool has_ended_ = false;
  duckdb_result result_ = {};
};

// What the conditions of a statement say of one of its relations.
ScanSource SourceOf(const TranslatedQuery& query, size_t source,
                    const ParameterValues& parameters) {
  const TranslatedSource& translated = query.sources[source];
  ScanSource scan{.table = translated.table};
  const auto column_of = [&](const PgQuery__ColumnRef& reference) -> std::optional<size_t> {
    const auto it = query.references.find(&reference);
    return it != query.references.end() && it->second.source == static_cast<int>(source)
               ? std::optional(it->second.column)
               : std::nullopt;
  };
  // The same may be said twice, of columns that are equal.
  const auto add = [&](Term term) {
    if (std::none_of(scan.terms.begin(), scan.terms.end(), [&](const Term& other) {
          return other.column == term.column && other.op == term.op &&
                 other.constants == term.constants;
        })) {
      scan.terms.push_back(std::move(term));
    }
  };
  absl::flat_hash_set<const PgQuery__ColumnRef*> settled;  // by visible_at
  for (const TranslatedSource::Condition& condition : translated.conditions) {
    ScanConditions taken =
        TakeScanConditions(condition.node, *translated.table, column_of, parameters);
    scan.is_empty = scan.is_empty || taken.never;
    if (taken.visible_at.has_value() && !scan.visible_at.has_value()) {
      scan.visible_at = taken.visible_at;
    }
    if (taken.visible_at == scan.visible_at) {
      settled.insert(taken.lifetime_references.begin(), taken.lifetime_references.end());
    }
    for (Term& term : taken.terms) {
      // A row of NULLs, made by an outer join, is one without a partner: the scan must not hide
      // partners by asking for NULLs.
      if (!condition.is_padded || term.op != Comparison::kIsNull) {
        add(std::move(term));
      }
    }
    if (condition.equal.empty()) {
      continue;
    }
    const auto equal_column = [&](const PgQuery__ColumnRef& reference) -> std::optional<size_t> {
      const auto it = query.references.find(&reference);
      for (const auto& [other, column] : condition.equal) {
        if (it != query.references.end() && it->second == other) {
          return column;
        }
      }
      return std::nullopt;
    };
    taken = TakeScanConditions(condition.node, *translated.table, equal_column, parameters);
    for (Term& term : taken.terms) {
      // A NULL is equal to nothing.
      if (term.op != Comparison::kIsNull) {
        add(std::move(term));
      }
    }
  }
  scan.is_lifetime_settled =
      scan.visible_at.has_value() &&
      std::all_of(translated.lifetime_references.begin(), translated.lifetime_references.end(),
                  [&](const PgQuery__ColumnRef* reference) { return settled.contains(reference); });
  return scan;
}

class TranslatedGeneralQuery : public GeneralQuery {
 public:
  TranslatedGeneralQuery(DuckDbDatabase* database, TranslatedQuery query, std::string key,
                         SystemContextRef system, const FormatSettings& format,
                         std::unique_ptr<Plan> plan)
      : database_(database),
        query_(std::move(query)),
        key_(std::move(key)),
        system_(std::move(system)),
        format_(format),
        plan_(std::move(plan)) {}
  ~TranslatedGeneralQuery() override {
    if (plan_ != nullptr) {
      Plans().Keep(key_, std::move(plan_));
    }
  }

  std::span<const ResultColumn> columns() const override { return query_.columns; }
  std::span<const Oid> parameters() const override { return query_.parameters; }

  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const override {
    VARVE_ASSIGN_OR_RETURN(std::unique_ptr<Rows> rows,
                           Start(parameters, std::move(cancelled), /*is_explained=*/false));
    return std::unique_ptr<BatchReader>(std::move(rows));
  }

  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<Rows> rows,
                           Start(parameters, nullptr, /*is_explained=*/true));
    ColumnBatch batch;
    for (;;) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
      if (!has_rows) break;
    }
    std::vector<std::string> lines = {"DuckDB runs the query over these scans"};
    for (size_t i = 0; i < query_.sources.size(); ++i) {
      for (const std::string& line : rows->run().ExplanationOf(i)) {
        lines.push_back(StrCat("  ", line));
      }
    }
    return lines;
  }

 private:
  absl::StatusOr<std::unique_ptr<Rows>> Start(const Row& parameters,
                                              std::function<bool()> cancelled,
                                              bool is_explained) const {
    if (parameters.size() < query_.parameters.size()) {
      return MakeError(sqlstate::kUndefinedParameter,
                       StrCat("there is no value for parameter $", parameters.size() + 1));
    }
    std::vector<ScanSource> sources;
    for (size_t i = 0; i < query_.sources.size(); ++i) {
      VARVE_RETURN_IF_ERROR(CheckCancellation());
      sources.push_back(SourceOf(query_, i, {query_.parameters, &parameters}));
    }
    std::unique_ptr<Plan> plan = TakePlan();
    if (plan == nullptr) {
      VARVE_ASSIGN_OR_RETURN(plan, Plan::Make(database_, query_.sql, sources));
    }
    RunContext& run = plan->run();
    run.sources = std::move(sources);
    run.system = system_;
    run.sequence_calls = {};
    run.format = format_;
    run.cancelled = std::move(cancelled);
    run.is_explained = is_explained;
    const DuckDbLibrary& library = plan->library();
    for (size_t i = 0; i < query_.bound.size(); ++i) {
      const size_t place = query_.bound[i];
      VARVE_RETURN_IF_ERROR(
          Bind(library, plan->statement(), i + 1, query_.parameters[place], parameters[place]));
    }
    std::vector<PgType> types;
    for (const ResultColumn& column : query_.columns) {
      types.push_back(column.type);
    }
    // A plan that was explained is not used again: it keeps what it said.
    auto rows = std::make_unique<Rows>(std::move(plan), is_explained ? std::string() : key_,
                                       std::move(types), false);
    VARVE_RETURN_IF_ERROR(rows->Start());
    return rows;
  }

  std::unique_ptr<Plan> TakePlan() const {
    {
      const std::lock_guard lock(mutex_);
      if (plan_ != nullptr) {
        return std::move(plan_);
      }
    }
    return Plans().Take(key_);
  }

  DuckDbDatabase* database_;
  TranslatedQuery query_;
  std::string key_;
  SystemContextRef system_;
  FormatSettings format_;
  mutable std::mutex mutex_;
  mutable std::unique_ptr<Plan> plan_;  // for the next run
};

// A text that DuckDB reads itself. Its plan serves one run; others make a new one.
class TextGeneralQuery : public GeneralQuery {
 public:
  TextGeneralQuery(std::unique_ptr<Plan> plan, std::vector<ResultColumn> columns)
      : plan_(std::move(plan)), columns_(std::move(columns)) {}
  std::span<const ResultColumn> columns() const override { return columns_; }
  std::span<const Oid> parameters() const override { return {}; }
  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& /*parameters*/, std::function<bool()> cancelled) const override {
    const std::lock_guard lock(mutex_);
    if (plan_ == nullptr) {
      return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                       "a statement in DuckDB's grammar runs once: prepare it again");
    }
    plan_->run().cancelled = std::move(cancelled);
    std::vector<PgType> types;
    for (const ResultColumn& column : columns_) {
      types.push_back(column.type);
    }
    auto rows = std::make_unique<Rows>(std::move(plan_), "", std::move(types), true);
    VARVE_RETURN_IF_ERROR(rows->Start());
    return rows;
  }

 private:
  mutable std::mutex mutex_;
  mutable std::unique_ptr<Plan> plan_;
  std::vector<ResultColumn> columns_;
};

// What a plan depends on besides its text: the types of what it scans.
std::string KeyOf(const TranslatedQuery& query) {
  std::string key = query.sql;
  for (const TranslatedSource& source : query.sources) {
    key.push_back('\n');
    for (const ResultColumn& column : source.table->columns()) {
      key.push_back(static_cast<char>('A' + DuckDbTypeOf(column.type.oid)));
    }
  }
  return key;
}

class DuckDbEngine : public GeneralEngine {
 public:
  explicit DuckDbEngine(DuckDbDatabase* database) : database_(database) {}

  absl::StatusOr<std::unique_ptr<GeneralQuery>> Prepare(
      const PgQuery__SelectStmt& select, const QueryNames& names,
      std::span<const Oid> parameter_types) override {
    Translator translator(names, parameter_types);
    TranslatedQuery query;
    const absl::Status status = QueryGuard::Run({}, [&]() -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(query, translator.Translate(select));
      return absl::OkStatus();
    });
    if (!status.ok()) {
      SqlError error = SqlErrorOf(status);
      if (error.position >= kFirstLocation) {
        error.position = names.PositionOf(error.position - kFirstLocation);
      }
      return error.ToStatus();
    }
    std::string key = KeyOf(query);
    std::unique_ptr<Plan> plan = Plans().Take(key);
    if (plan == nullptr) {
      std::vector<ScanSource> sources;
      for (const TranslatedSource& source : query.sources) {
        sources.push_back({.table = source.table});
      }
      VARVE_ASSIGN_OR_RETURN(plan, Plan::Make(database_, query.sql, std::move(sources)));
    }
    FormatSettings format = names.Format();
    format.transaction_time = names.TransactionTime();
    SystemContextRef system = AsksSystem(query.sql) ? names.System() : nullptr;
    return std::make_unique<TranslatedGeneralQuery>(database_, std::move(query), std::move(key),
                                                    std::move(system), format, std::move(plan));
  }

  absl::StatusOr<std::unique_ptr<GeneralQuery>> PrepareText(std::string_view text,
                                                            const QueryNames& names) override {
    std::string query(text.substr(0, text.find_last_not_of("; \t\r\n") + 1));
    VARVE_ASSIGN_OR_RETURN(std::unique_ptr<Plan> plan, Plan::MakeOfText(database_, query, names));
    const DuckDbLibrary& library = plan->library();
    if (library.nparams(plan->statement()) > 0) {
      return MakeError(sqlstate::kUndefinedParameter,
                       "parameters are not supported in AT, or in a query in DuckDB's dialect",
                       "Write the value as a constant.");
    }
    std::vector<ResultColumn> columns;
    std::string targets;
    std::string names_of_columns;
    bool needs_texts = false;
    const idx_t count = library.prepared_statement_column_count(plan->statement());
    for (idx_t i = 0; i < count; ++i) {
      duckdb_logical_type type =
          library.prepared_statement_column_logical_type(plan->statement(), i);
      PgType pg_type = PgTypeOfDuckDb(library, type);
      library.destroy_logical_type(&type);
      const bool is_text = pg_type.oid == kNoType;
      needs_texts = needs_texts || is_text;
      StrAppend(&targets, i == 0 ? "" : ", ", is_text ? "CAST(c" : "c", i,
                is_text ? " AS VARCHAR)" : "");
      StrAppend(&names_of_columns, i == 0 ? "c" : ", c", i);
      const char* name = library.prepared_statement_column_name(plan->statement(), i);
      columns.push_back(
          {.name = name == nullptr ? "" : name, .type = is_text ? PgType{kTextOid} : pg_type});
      library.free(const_cast<char*>(name));
    }
    if (needs_texts) {
      query = StrCat("SELECT ", targets, " FROM (", query, "\n) AS q(", names_of_columns, ")");
      VARVE_ASSIGN_OR_RETURN(plan, Plan::MakeOfText(database_, query, names));
    }
    plan->run().format = names.Format();
    return std::make_unique<TextGeneralQuery>(std::move(plan), std::move(columns));
  }

 private:
  DuckDbDatabase* database_;
};

}  // namespace

absl::StatusOr<GeneralEngine*> GeneralEngine::Get() {
  VARVE_ASSIGN_OR_RETURN(DuckDbDatabase* const database, DuckDbDatabase::Get());
  static auto* const engine = new DuckDbEngine(database);
  return engine;
}

}  // namespace varve::sql
