// varve ls: schemas, tables, views, macros, columns, tags and files by name.

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "lake/inspect/listing.h"
#include "relations/relation_directory.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

Datum Text(std::string_view text) {
  return Datum::Bytes(text);
}
Datum OptionalText(const std::optional<std::string>& text) {
  return text.has_value() ? Datum::Bytes(*text) : Datum();
}

ResultColumn Count(std::string name) {
  return {std::move(name), TypeKind::kInt64};
}
ResultColumn Size(std::string name) {
  return {std::move(name), TypeKind::kInt64, Rendering::kByteSize};
}

// What one listing needs: the view, the name to narrow to, and where its rows go.
struct Listing {
  const ReadView& view;
  std::string_view name;
  OutputFormat format;
  Stdout* out;

  std::unique_ptr<ResultWriter> Start(std::vector<ResultColumn> columns) const {
    return MakeResultWriter(format, std::move(columns), out);
  }
};

absl::Status Schemas(const Listing& to) {
  VARVE_ASSIGN_OR_RETURN(const auto schemas, ListSchemas(to.view, to.name));
  const auto writer = to.Start({{"schema"}, {"path"}, Count("tables"), Count("views")});
  for (const SchemaListing& s : schemas) {
    VARVE_RETURN_IF_ERROR(writer->Row(std::vector<Datum>{
        Text(s.name), Text(s.path), Datum::Int64(s.tables), Datum::Int64(s.views)}));
  }
  return writer->Finish();
}

absl::Status Tables(const Listing& to) {
  VARVE_ASSIGN_OR_RETURN(const auto tables, ListTables(to.view, to.name));
  // The catalog does not say how many rows of a merged file belong to each of its snapshots.
  const auto is_exact = [](const TableListing& table) {
    return table.maybe_later_rows == 0 && table.maybe_later_deletes == 0;
  };
  std::vector<ResultColumn> columns = {{"schema"},     {"table"},     Count("columns"),
                                       Count("files"), Count("rows"), Size("size")};
  if (!std::ranges::all_of(tables, is_exact)) {
    columns.insert(columns.end(), {Count("rows_at_least"), Count("rows_at_most")});
  }
  const auto writer = to.Start(columns);
  for (const TableListing& t : tables) {
    std::vector<Datum> row = {Text(t.schema),
                              Text(t.name),
                              Datum::Int64(t.columns),
                              Datum::Int64(t.files),
                              is_exact(t) ? Datum::Int64(t.rows) : Datum(),
                              Datum::Int64(t.bytes),
                              Datum::Int64(std::max<int64_t>(t.rows - t.maybe_later_rows, 0)),
                              Datum::Int64(t.rows + t.maybe_later_deletes)};
    row.resize(columns.size());
    VARVE_RETURN_IF_ERROR(writer->Row(row));
  }
  return writer->Finish();
}

absl::Status Views(const Listing& to) {
  VARVE_ASSIGN_OR_RETURN(const auto views, ListViews(to.view, to.name));
  const auto writer = to.Start({{"schema"}, {"view"}, {"columns"}, {"dialect"}, {"sql"}});
  for (const ViewListing& v : views) {
    VARVE_RETURN_IF_ERROR(
        writer->Row(std::vector<Datum>{Text(v.schema), Text(v.name), OptionalText(v.column_aliases),
                                       Text(v.dialect), Text(v.sql)}));
  }
  return writer->Finish();
}

absl::Status Macros(const Listing& to) {
  VARVE_ASSIGN_OR_RETURN(const auto macros, ListMacros(to.view, to.name));
  const auto writer =
      to.Start({{"schema"}, {"macro"}, {"kind"}, {"parameters"}, {"dialect"}, {"sql"}});
  for (const MacroListing& m : macros) {
    VARVE_RETURN_IF_ERROR(writer->Row(std::vector<Datum>{Text(m.schema), Text(m.name), Text(m.kind),
                                                         TextUnlessEmpty(m.parameters),
                                                         Text(m.dialect), Text(m.sql)}));
  }
  return writer->Finish();
}

absl::Status Columns(const Listing& to) {
  VARVE_ASSIGN_OR_RETURN(const auto columns, ListColumns(to.view, to.name));
  const auto writer = to.Start(
      {{"schema"}, {"table"}, {"column"}, {"type"}, {"nullable", TypeKind::kBoolean}, {"default"}});
  for (const ColumnListing& c : columns) {
    VARVE_RETURN_IF_ERROR(
        writer->Row(std::vector<Datum>{Text(c.schema), Text(c.table), Text(c.name), Text(c.type),
                                       c.nullable.has_value() ? Datum::Bool(*c.nullable) : Datum(),
                                       OptionalText(c.default_value)}));
  }
  return writer->Finish();
}

absl::Status Tags(const Listing& to) {
  VARVE_ASSIGN_OR_RETURN(const auto tags, ListTags(to.view, to.name));
  const auto writer = to.Start({{"schema"}, {"object"}, {"kind"}, {"column"}, {"key"}, {"value"}});
  for (const TagListing& t : tags) {
    VARVE_RETURN_IF_ERROR(
        writer->Row(std::vector<Datum>{Text(t.schema), Text(t.object), Text(t.kind),
                                       TextUnlessEmpty(t.column), Text(t.key), Text(t.value)}));
  }
  return writer->Finish();
}

absl::Status Files(const Listing& to) {
  const auto writer = to.Start({{"schema"},
                                {"table"},
                                {"path"},
                                Count("rows"),
                                Size("size"),
                                Count("deletes"),
                                Count("begin"),
                                {"partition"}});
  VARVE_RETURN_IF_ERROR(ListFiles(to.view, to.name, [&](const FileListing& f) {
    return writer->Row(std::vector<Datum>{
        Text(f.schema), Text(f.table), Text(f.path), Datum::Int64(f.rows), Datum::Int64(f.bytes),
        Datum::Int64(f.deletes), Datum::Int64(static_cast<int64_t>(f.begin)),
        TextUnlessEmpty(f.partition)});
  }));
  return writer->Finish();
}

struct Kind {
  std::string_view name;
  absl::Status (*list)(const Listing&);
};

constexpr Kind kKinds[] = {{"schemas", Schemas}, {"tables", Tables},   {"views", Views},
                           {"macros", Macros},   {"columns", Columns}, {"tags", Tags},
                           {"files", Files}};

absl::StatusOr<ExitCode> RunLs(const std::vector<std::string>& arguments) {
  std::vector<std::string_view> names;
  for (const Kind& kind : kKinds) {
    names.push_back(kind.name);
    if (kind.name != arguments[0]) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
    VARVE_ASSIGN_OR_RETURN(const ReadView view, ChosenView(*catalog));
    Stdout out;
    const absl::Status status =
        kind.list({.view = view,
                   .name = arguments.size() > 1 ? std::string_view(arguments[1]) : "",
                   .format = format,
                   .out = &out});
    VARVE_RETURN_IF_ERROR(AsUsageError(status));
    VARVE_RETURN_IF_ERROR(out.Flush());
    return kExitOk;
  }
  const std::string hint = DidYouMean(arguments[0], names);
  return UsageError(StrCat("ls cannot list '", arguments[0], "'",
                           hint.empty() ? StrCat("; it lists ", StrJoin(names, ", ")) : hint));
}

}  // namespace

Command LsCommand() {
  return {
      .name = "ls",
      .arguments = "schemas|tables|views|macros|columns|tags|files [NAME]",
      .summary = "list schemas, tables, views, macros, columns, tags or files by name",
      .details =
          "NAME restricts the list to a schema and its nested schemas or, for columns and files,\n"
          "to a table: table, schema.table, outer.inner.table or \"Odd schema\".\"odd.table\". "
          "Names\n"
          "are case-insensitive. Sizes are exact in CSV and JSON. Row counts include inlined\n"
          "rows and exclude deleted ones; a merged file counts in full even if it holds rows of\n"
          "later snapshots.",
      .flags = {kCatalogFlag, kRefFlag, kServerFlag, kAtFlag, kAtTimeFlag, kFormatFlag,
                kReadOnlyFlag},
      .min_arguments = 1,
      .max_arguments = 2,
      .served = Served::kReading,
      .run = RunLs};
}

}  // namespace varve
