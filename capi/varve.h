/* Varve in other programs: reading the catalog of a DuckLake at any snapshot, and writing to it.
 *
 *   varve_catalog* catalog;
 *   varve_snapshot* now;
 *   struct ArrowArrayStream files;
 *   if (varve_open("lake.varve", VARVE_READ_ONLY, &catalog) != VARVE_OK ||
 *       varve_latest(catalog, &now) != VARVE_OK ||
 *       varve_table_files(now, "sales.orders", &files) != VARVE_OK) {
 *     fprintf(stderr, "%s\n", varve_error());
 *   }
 *
 * Functions return VARVE_OK or why not; varve_error() then says it in one line. Where they fail,
 * what they should have given is left alone. Texts are UTF-8 and end in a zero byte; those that are
 * given are copied.
 *
 * Rows come as Arrow C streams (https://arrow.apache.org/docs/format/CStreamInterface.html), which
 * DuckDB, Arrow and their likes take as they are. A stream keeps what it reads from open. Numbers
 * are 64 bits wide, texts have 64-bit offsets; types that Arrow lacks come as text.
 *
 * Thread-safety: catalogs and snapshots may be used by any number of threads; transactions and
 * streams by one at a time. varve_error() is the calling thread's. Ownership: each _open, _latest,
 * _at and _begin is ended by the function named beside it, in any order.
 */
#ifndef VARVE_H_
#define VARVE_H_

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The Arrow C data and stream interfaces, unless another header has them. */
#ifndef ARROW_C_DATA_INTERFACE
#define ARROW_C_DATA_INTERFACE
#define ARROW_FLAG_DICTIONARY_ORDERED 1
#define ARROW_FLAG_NULLABLE 2
#define ARROW_FLAG_MAP_KEYS_SORTED 4
struct ArrowSchema {
  const char* format;
  const char* name;
  const char* metadata;
  int64_t flags;
  int64_t n_children;
  struct ArrowSchema** children;
  struct ArrowSchema* dictionary;
  void (*release)(struct ArrowSchema*);
  void* private_data;
};
struct ArrowArray {
  int64_t length;
  int64_t null_count;
  int64_t offset;
  int64_t n_buffers;
  int64_t n_children;
  const void** buffers;
  struct ArrowArray** children;
  struct ArrowArray* dictionary;
  void (*release)(struct ArrowArray*);
  void* private_data;
};
#endif
#ifndef ARROW_C_STREAM_INTERFACE
#define ARROW_C_STREAM_INTERFACE
struct ArrowArrayStream {
  int (*get_schema)(struct ArrowArrayStream*, struct ArrowSchema* out);
  int (*get_next)(struct ArrowArrayStream*, struct ArrowArray* out);
  const char* (*get_last_error)(struct ArrowArrayStream*);
  void (*release)(struct ArrowArrayStream*);
  void* private_data;
};
#endif

typedef enum varve_status {
  VARVE_OK = 0,
  VARVE_INVALID = 1,   /* an argument cannot be */
  VARVE_NOT_FOUND = 2, /* no such catalog, snapshot, relation, table or column */
  VARVE_EXISTS = 3,    /* the name is taken */
  VARVE_BUSY = 4,      /* another process writes to the catalog */
  VARVE_CONFLICT = 5,  /* another transaction changed the same: begin again */
  VARVE_REFUSED = 6,   /* the state of the catalog does not allow it */
  VARVE_DAMAGED = 7,
  VARVE_FAILED = 8 /* reading, writing, memory */
} varve_status;

/* Why the last call of this thread failed. Valid until its next one. */
const char* varve_error(void);
/* The library's version, as "MAJOR.MINOR.PATCH". */
const char* varve_version(void);

/* --- Reading --- */

typedef struct varve_catalog varve_catalog;
typedef struct varve_snapshot varve_snapshot;

enum { VARVE_READ_ONLY = 1, VARVE_CREATE = 2 };
/* `flags`: VARVE_READ_ONLY reads beside another process that writes, and shows what was there when
 * it was opened; VARVE_CREATE makes a catalog where there is none, for a lake whose files lie in
 * "PATH.files/". */
varve_status varve_open(const char* path, int flags, varve_catalog** catalog);
void varve_close(varve_catalog* catalog);

varve_status varve_latest(const varve_catalog* catalog, varve_snapshot** snapshot);
varve_status varve_at(const varve_catalog* catalog, uint64_t number, varve_snapshot** snapshot);
/* The last one at or before a time, in microseconds since 1970 (UTC). */
varve_status varve_at_time(const varve_catalog* catalog, int64_t time, varve_snapshot** snapshot);
uint64_t varve_snapshot_number(const varve_snapshot* snapshot);
void varve_release(varve_snapshot* snapshot);

/* The rows of a relation that the snapshot shows: "ducklake_table". `columns`: the names of those
 * wanted, ended by a null pointer; null: all. */
varve_status varve_scan(const varve_snapshot* snapshot, const char* relation,
                        const char* const* columns, struct ArrowArrayStream* stream);
/* What has to be read for a table ("sales.orders"), a row for each data file: data_file_id, path,
 * record_count, file_size_bytes, rows_up_to, delete_file, delete_format, deletes_up_to. Where
 * rows_up_to (deletes_up_to) is not NULL, only rows (deletes) of snapshots up to it count. */
varve_status varve_table_files(const varve_snapshot* snapshot, const char* table,
                               struct ArrowArrayStream* stream);

/* --- Writing: what a transaction does becomes one snapshot, or nothing --- */

typedef struct varve_transaction varve_transaction;

varve_status varve_begin(varve_catalog* catalog, varve_transaction** transaction);
/* Ends it, however it turns out. `author` and `message` may be null, and so may `snapshot`. */
varve_status varve_commit(varve_transaction* transaction, const char* author, const char* message,
                          uint64_t* snapshot);
void varve_rollback(varve_transaction* transaction);

typedef struct varve_column {
  const char* name;
  const char* type; /* DuckLake's name: "int64", "varchar", "decimal(12,2)", "timestamptz" */
  int nullable;
} varve_column;
varve_status varve_create_table(varve_transaction* transaction, const char* schema,
                                const char* name, const varve_column* columns, size_t num_columns);
varve_status varve_drop_table(varve_transaction* transaction, const char* schema, const char* name);

/* Of a column of a file, for pruning. Counts below zero and null bounds are unknown. */
typedef struct varve_column_statistics {
  const char* column;
  int64_t value_count; /* NULLs included */
  int64_t null_count;
  const char* min_value; /* as text */
  const char* max_value;
} varve_column_statistics;
/* A Parquet file that was written to the lake already. */
typedef struct varve_data_file {
  const char* path; /* within the folder of the table */
  int64_t record_count;
  int64_t file_size_bytes;
  int64_t footer_size;
  const varve_column_statistics* columns;
  size_t num_columns;
} varve_data_file;
varve_status varve_add_file(varve_transaction* transaction, const char* schema, const char* table,
                            const varve_data_file* file);

#ifdef __cplusplus
}
#endif

#endif /* VARVE_H_ */
