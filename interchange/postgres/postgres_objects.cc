#include "interchange/postgres/postgres_objects.h"

#include <string_view>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

// What the queries below share. An extension is named in place of its members.
constexpr std::string_view kObjectScope = R"(
  WITH space AS (SELECT oid FROM pg_namespace WHERE nspname = $1),
  member AS (SELECT objid FROM pg_depend WHERE deptype = 'e'),
  rel AS (SELECT c.*, quote_ident(relname) AS name FROM pg_class c
          WHERE relnamespace IN (TABLE space) AND oid NOT IN (TABLE member)),
  copied AS (SELECT * FROM rel WHERE relkind IN ('r', 'p') AND NOT relispartition) )";

// The columns of each are the object's name, the reason to leave it behind, and its statements. A
// NULL reason is kNotSupportedByVarve, and a NULL statement is left out.
constexpr std::string_view kObjectQueries[] = {
    // A sequence that the user may not read would start again at its first number.
    R"(SELECT format('sequence %s', s.name), 'the user may not read its current value',
         CASE WHEN NOT has_sequence_privilege(s.oid, 'SELECT, USAGE') THEN NULL
              WHEN d.deptype = 'i' THEN format(
                'ALTER TABLE %s ALTER COLUMN %I ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)',
                t.name, a.attname, CASE a.attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END,
                s.name, options)
              ELSE format('CREATE SEQUENCE %s AS %s %s', s.name, q.data_type, options) END,
         CASE WHEN d.deptype = 'a' AND t.name IS NOT NULL
              THEN format('ALTER SEQUENCE %s OWNED BY %s.%I', s.name, t.name, a.attname) END,
         'SELECT setval(' || quote_literal(s.name) || ', ' || q.last_value || ')'
       FROM rel s JOIN pg_sequences q ON q.schemaname = $1 AND q.sequencename = s.relname
       LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = s.oid
         AND d.refobjsubid > 0 AND d.deptype IN ('a', 'i')
       LEFT JOIN rel t ON t.oid = d.refobjid
       LEFT JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = d.refobjsubid,
       format('INCREMENT %s MINVALUE %s MAXVALUE %s START %s %s', increment_by, min_value,
              max_value, start_value, CASE WHEN cycle THEN 'CYCLE' END) AS options)",
    R"(SELECT format('%s of %s.%I', CASE attgenerated WHEN '' THEN 'default' ELSE 'generation' END,
                     name, attname),
         'new rows get no generated value',
         CASE attgenerated WHEN '' THEN format('ALTER TABLE %s ALTER COLUMN %I SET DEFAULT %s',
                                               name, attname, expression) END
       FROM copied t JOIN pg_attrdef d ON adrelid = t.oid
       JOIN pg_attribute ON attrelid = t.oid AND attnum = adnum,
       pg_get_expr(adbin, adrelid) AS expression WHERE expression !~ '^NULL(::[a-z ]+)?$')",
    R"(SELECT format('constraint %I on %s', conname, name), NULL,
         CASE contype WHEN 'u' THEN format('ALTER TABLE %s ADD CONSTRAINT %I %s', name, conname,
                                           pg_get_constraintdef(c.oid)) END
       FROM copied t JOIN pg_constraint c ON conrelid = t.oid WHERE contype IN ('u', 'c', 'f', 'x'))",
    R"(SELECT format('index %s', i.name), NULL, pg_get_indexdef(i.oid, 0, true)
       FROM copied t JOIN pg_index ON indrelid = t.oid JOIN rel i ON i.oid = indexrelid
       WHERE NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = i.oid AND contype <> 'f'))",
    // In Varve, a name from another schema could denote something else, such as a table of the
    // lake.
    R"(SELECT format('view %s', name), 'it uses ' || outside,
         CASE WHEN outside IS NULL THEN format('CREATE VIEW %s AS %s', name,
                                               rtrim(pg_get_viewdef(v.oid), ';')) END
       FROM rel v, LATERAL (
         SELECT min(pg_describe_object(refclassid, refobjid, 0)) AS outside
         FROM pg_rewrite r JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid
         WHERE ev_class = v.oid AND (refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass)
           OR refclassid = 'pg_class'::regclass AND refobjid NOT IN (SELECT oid FROM rel))) AS used
       WHERE relkind = 'v' AND NOT starts_with(relname, 'ducklake_'))",
    R"(SELECT 'comment on ' || lower(kind) || ' ' || place, NULL,
         format('COMMENT ON %s %s IS %L', kind, place, description)
       FROM rel t JOIN pg_description ON classoid = 'pg_class'::regclass AND objoid = t.oid
       LEFT JOIN pg_attribute ON attrelid = t.oid AND attnum = objsubid, LATERAL (
         SELECT CASE WHEN objsubid > 0 THEN 'COLUMN' WHEN relkind = 'v' THEN 'VIEW'
                     WHEN relkind = 'S' THEN 'SEQUENCE' WHEN relkind = 'i' THEN 'INDEX'
                     ELSE 'TABLE' END AS kind,
                concat_ws('.', name, quote_ident(attname)) AS place) AS target)",
    R"(SELECT 'materialized view ' || name, NULL FROM rel
         WHERE relkind = 'm' AND NOT starts_with(relname, 'ducklake_')
       UNION ALL SELECT 'foreign table ' || name, NULL FROM rel
         WHERE relkind = 'f' AND NOT starts_with(relname, 'ducklake_')
       UNION ALL SELECT 'table ' || name, 'it has no columns' FROM copied t WHERE NOT EXISTS (
         SELECT FROM pg_attribute WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped)
       UNION ALL SELECT CASE WHEN relispartition THEN 'partition ' ELSE 'inheritance of ' END || name,
           format('its rows go with those of %s', inhparent::regclass)
         FROM rel t JOIN pg_inherits ON inhrelid = t.oid WHERE relkind IN ('r', 'p')
       UNION ALL SELECT format('trigger %I on %s', tgname, name), NULL
         FROM rel t JOIN pg_trigger ON tgrelid = t.oid WHERE NOT tgisinternal
       UNION ALL SELECT format('rule %I on %s', rulename, name), NULL
         FROM rel t JOIN pg_rewrite ON ev_class = t.oid WHERE rulename <> '_RETURN'
       UNION ALL SELECT format('policy %I on %s', polname, name), NULL
         FROM rel t JOIN pg_policy ON polrelid = t.oid
       UNION ALL SELECT format('function %I', proname), NULL FROM pg_proc
         WHERE pronamespace IN (TABLE space) AND oid NOT IN (TABLE member)
       UNION ALL SELECT format('type %I', typname), 'columns of this type are copied as text'
         FROM pg_type WHERE typnamespace IN (TABLE space) AND oid NOT IN (TABLE member) AND
           (typtype IN ('d', 'e', 'r') OR typrelid IN (SELECT oid FROM rel WHERE relkind = 'c'))
       UNION ALL SELECT format('extension %I', extname), NULL FROM pg_extension
         WHERE extnamespace IN (TABLE space)
       UNION ALL SELECT format('publication %I', pubname), NULL FROM pg_publication_tables
         WHERE schemaname = $1 GROUP BY pubname
       UNION ALL SELECT format('grants to %s', coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC')),
           'create users and grants in Varve'
         FROM (SELECT relacl AS acl, relowner FROM rel UNION ALL
               SELECT attacl, relowner FROM rel t JOIN pg_attribute ON attrelid = t.oid) AS lists,
           aclexplode(acl) WHERE grantee <> relowner GROUP BY grantee
       UNION ALL SELECT format('schema %I', nspname), 'an import reads one schema'
         FROM pg_namespace n WHERE nspname NOT IN ($1, 'information_schema')
           AND NOT starts_with(nspname, 'pg_')
           AND EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid))"};

// `name` is "KIND NAME" or "KIND NAME on TABLE".
bool NamesObjectOfExport(std::string_view name) {
  name.remove_prefix(name.find(' ') + 1);
  return IsMadeByExport(name.substr(0, name.find(' ')));
}

SourceObject ObjectInRow(const PostgresResult& result, int row) {
  SourceObject object{.name = std::string(result.text(row, 0))};
  const int columns = PQnfields(result.get());
  if (columns == 2 || result.is_null(row, 2)) {
    object.reason = result.is_null(row, 1) ? kNotSupportedByVarve : result.text(row, 1);
    return object;
  }
  for (int column = 2; column < columns; ++column) {
    if (!result.is_null(row, column)) object.statements.emplace_back(result.text(row, column));
  }
  return object;
}

}  // namespace

absl::StatusOr<std::vector<SourceObject>> ListPostgresObjects(PostgresConnection* connection,
                                                              const std::string& schema) {
  VARVE_RETURN_IF_ERROR(
      connection->Query(StrCat("SET LOCAL search_path = ", QuoteSqlName(schema))).status());
  std::vector<SourceObject> objects;
  for (const std::string_view query : kObjectQueries) {
    VARVE_ASSIGN_OR_RETURN(const PostgresResult result,
                           connection->Query(StrCat(kObjectScope, query, " ORDER BY 1"), {schema}));
    for (int row = 0; row < result.rows(); ++row) {
      if (!NamesObjectOfExport(result.text(row, 0))) objects.push_back(ObjectInRow(result, row));
    }
  }
  return objects;
}

}  // namespace varve
