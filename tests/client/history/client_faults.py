"""The faults of DuckDB that no catalog can mend, and what histories leave out because of each.

docs/wrong-answers.md lists them under the same names. ../client_faults_test.py shows each without Varve.
"""

import itertools
import math
import re
from collections import Counter

from harness import client_version
from history import clients, times
from history.model import INLINING_LIMIT, KEY
from history.values import NEGATIVE_ZERO, TYPES, has_twins, in_order, rank

# The lines of DuckDB that have each fault. A line that is not listed is asked everything.
LINES = {
    "alter-after-inlined-insert": ("1.5", "2.0"),
    "struct-between-inlined-inserts": ("1.5",),
    "new-field-altered": ("1.5",),
    "write-after-reset-partitioning": ("1.5",),
    "default-lost-after-widening": ("1.5",),
    "inlined-floats-widened": ("1.5", "2.0"),
    "new-float-default-widened": ("1.5", "2.0"),
    "update-of-new-rows": ("1.5",),
    "rewrite-beside-inlined-rows": ("1.5",),
    "sort-column-changed": ("1.5",),
    "sort-column-renamed": ("1.5",),
    "bucket-in-transaction": ("1.5",),
    "bucket-over-rows": ("1.5",),  # Varve corrects it, so histories leave nothing out.
    "constant-rounded": ("1.5",),
    "past-of-widened-column": ("1.5",),
    "sorted-merge-row-ids": ("1.5",),
    "first-delete-misdated": ("1.5",),
    "filtered-changes": ("1.5",),
    "flushed-row-changed-twice": ("1.5",),
    "inlined-deletes-of-ended-file": ("1.5",),
    "changes-of-replaced-vector": ("1.5",),
    "orphaned-vectors-stay": ("1.5",),
    "changes-repeated": ("1.5",),
    "parquet-changes-values": ("1.5", "2.0"),
    "equal-values-confused": ("1.5",),
    "bloom-filter-misses": ("1.5",),
    "blob-partition": ("1.5",),
    "inlined-date-unreadable": ("2.0",),
    # No history draws the statements that meet the remaining faults.
    "decimal-widened-twice": ("1.5", "2.0"),
    "merge-into-new-rows": ("1.5", "2.0"),
    "flush-in-two-time-zones": ("1.5",),
    "nan-in-earlier-row-group": ("1.5",),
    "added-file-deleted": ("1.5",),
    "own-rows-in-past": ("1.5",),
    "default-text-null": ("1.5",),
    "later-names-in-past": ("1.5",),
    "flush-sorted-by-function": ("1.5",),
    "change-after-flush": ("1.5",),
    "not-null-on-added-column": ("1.5",),
}

EARLIEST_DATE = times.parse_moment("4713-01-01 (BC)")


def release_has(version, fault):
    """Whether the DuckDB of a version such as (2, 0, 1) has the fault."""
    return f"{version[0]}.{version[1]}" in LINES[fault]


def has(fault):
    """Whether any client of the history has the fault. What one client has written wrongly, the other reads so."""
    return any(release_has(client_version(client), fault) for client in clients.variables())


def field_names(table):
    return {i: column.name for i, column in table.columns.items() if column.parent is not None}


def widened(change):
    """The columns whose type a change has changed, as they were before."""
    return [column for i, column in change.before.columns.items()
            if change.after.columns.get(i, column).type != column.type]


def inlines(changes):
    """Whether a change may have inlined rows. DuckDB 2.0 can also do so in an UPDATE beyond the limit."""
    counts = [(change.name, len(change.after.rows - change.before.rows)) for change in changes]
    return any(0 < count and (count <= INLINING_LIMIT or name == "update") for name, count in counts)


def is_alter_after_inlined_insert(change, earlier):
    changes_fields = (change.before.children() == change.after.children()
                      and field_names(change.before) != field_names(change.after))
    return (changes_fields or change.name in ("partition", "sort")) and inlines(earlier)


def is_struct_between_inlined_inserts(change, earlier):
    return inlines([change]) and any(field_names(each.after).keys() > field_names(each.before).keys()
                                     and inlines(earlier[:position]) for position, each in enumerate(earlier))


def is_inlined_floats_widened(change, earlier):
    """A catalog cannot tell whether the rows or the widening came first, so Varve refuses both orders."""
    changes = [*earlier, change]
    return any(column.type == "FLOAT" for each in changes for column in widened(each)) and inlines(changes)


def is_new_float_default_widened(change, earlier):
    return any(column.type == "FLOAT" and column.initial is not None and i not in earlier[0].before.columns
               and column in widened(change) for i, column in change.before.columns.items())


def is_new_field_altered(change, earlier):
    return any((column.parent is not None or change.before.children(i)) and i not in earlier[0].before.columns
               and change.after.columns.get(i) != column for i, column in change.before.columns.items())


def is_default_lost_after_widening(change, earlier):
    lost = {i for each in earlier for i, column in each.before.columns.items()
            if column.initial is not None and column in widened(each)}
    alters_new = any(i not in earlier[0].before.columns and change.after.columns.get(i) != change.before.columns.get(i)
                     for i in lost)
    return alters_new or (change.name == "update" and bool(lost))


def is_update_of_new_rows(change, earlier):
    return change.name == "update" and any(dict(row)[KEY] not in earlier[0].before.records
                                           for row in change.before.rows - change.after.rows)


def is_write_after_reset_partitioning(change, earlier):
    return change.name in ("insert_file", "insert_inlined", "update", "add_file") and any(
        "RESET PARTITIONED BY" in each.statement for each in earlier)


def is_sort_column_renamed(change, earlier):
    i = change.before.sorted_by
    return (change.name == "set_default" and i is not None
            and change.after.columns[i] != change.before.columns[i]
            and any(each.name == "rename_column" and each.after.columns.get(i) != each.before.columns.get(i)
                    for each in earlier))


def is_bucket_in_transaction(change, earlier):
    return change.name in ("delete", "update") and any("bucket(" in each.statement for each in earlier)


def spoils_change(change, earlier):
    """Whether a Change goes wrong after the earlier ones of its transaction."""
    tests = {
        "alter-after-inlined-insert": is_alter_after_inlined_insert,
        "struct-between-inlined-inserts": is_struct_between_inlined_inserts,
        "new-field-altered": is_new_field_altered,
        "default-lost-after-widening": is_default_lost_after_widening,
        "inlined-floats-widened": is_inlined_floats_widened,
        "new-float-default-widened": is_new_float_default_widened,
        "update-of-new-rows": is_update_of_new_rows,
        "write-after-reset-partitioning": is_write_after_reset_partitioning,
        "sort-column-renamed": is_sort_column_renamed,
        "bucket-in-transaction": is_bucket_in_transaction,
    }
    return bool(earlier) and any(has(fault) and test(change, earlier) for fault, test in tests.items())


def explains_failed_rewrite(shell, message):
    return (release_has(shell.version, "rewrite-beside-inlined-rows")
            and bool(re.search("inlined-data aggregates.*column", message)))


def explains_refusal(shell, message):
    """../client_faults_test.py and ../commit_path_test.py show the harm of what these rules refuse of DuckDB 1.5."""
    return shell.version < (2, 0) and any(f"guard rule {rule}" in message for rule in (
        "flush-positions", "sorted-merge-row-ids", "default-lost-after-widening"))


def spoils_compaction(model):
    """Whether a table has had its sort column in another place, or not at all."""
    def place(table, column_id):
        columns = list(table.children())
        return columns.index(column_id) if column_id in columns else None

    return has("sort-column-changed") and any(
        place(state.tables[i], table.sorted_by) != place(table, table.sorted_by)
        for i, table in model.now.tables.items() for state in model.states if i in state.tables)


def spoils_conditions(model, snapshot, table_id, column_id):
    """Whether a live column has become a DOUBLE since, and may have kept its bounds for having a single value."""
    then, now = model.states[snapshot].tables[table_id], model.now.tables.get(table_id)
    column = then.columns[column_id]
    values = {record[column_id] for record in then.records.values()} - {None}
    return (has("past-of-widened-column") and bool(now) and len(values) <= 1
            and column.type != now.columns.get(column_id, column).type == "DOUBLE")


def spoils_constant(column, constant):
    """Whether a WHERE clause compares the rows of older files with another constant."""
    return has("constant-rounded") and any(TYPES[former].round(constant) != constant for former in column.former_types)


def confused_ranks(world, column_id):
    """The ranks whose values DuckDB may have exchanged in the column, each with a value that stands for all.

    That takes two of them in the column, or a sort by it.
    """
    drawn = in_order(value for value in world.drawn.get(column_id, ()) if has_twins(value) or value == 0)
    counts, is_sorted = Counter(map(rank, drawn)), column_id in world.sort_columns
    return {rank(value): value for value in drawn
            if has("equal-values-confused") and (is_sorted or counts[rank(value)] > 1)}


def spoils_equality(constant, confused):
    """Whether the Bloom filter of a file may lack the constant, although a row is equal to it."""
    if isinstance(constant, bytes):
        is_missed = any(byte not in range(32, 127) or byte in b"\\'\"" for byte in constant)
    else:
        is_missed = rank(constant) == rank(NEGATIVE_ZERO) and rank(constant) in confused
    return has("bloom-filter-misses") and is_missed


def inlinable(type_name, value):
    """The value, or the earliest date of PostgreSQL in place of one that could not be read once it is inlined."""
    is_too_early = type_name.startswith(("DATE", "TIMESTAMP")) and -math.inf < value < EARLIEST_DATE
    return EARLIEST_DATE if is_too_early and has("inlined-date-unreadable") else value


def spoils_partitions(column):
    return has("blob-partition") and column.type == "BLOB"


def spares_orphan(path):
    return has("orphaned-vectors-stay") and path.suffix == ".puffin"


def spoils_row_ids(model, table_id):
    return has("sorted-merge-row-ids") and table_id in model.merged_while_sorted


def spoils_changes(lake, first, last):
    """Whether the files that snapshots `first` to `last` begin or end make table_changes wrong."""
    queries = []
    if has("first-delete-misdated"):
        queries.append("SELECT d.begin_snapshot FROM ducklake_delete_file d JOIN ducklake_data_file f "
                       "USING (data_file_id) WHERE d.partial_max IS NULL AND f.partial_max IS NOT NULL")
    relations = lake.query_catalog("SELECT table_name::text FROM information_schema.tables "
                                   "WHERE table_name LIKE 'ducklake_inlined_delete_%'")
    if has("changes-of-replaced-vector"):
        pairs = ("ducklake_delete_file a JOIN ducklake_delete_file b "
                 "ON a.data_file_id = b.data_file_id AND a.end_snapshot = b.begin_snapshot")
        queries.append(f"SELECT b.begin_snapshot FROM {pairs} "
                       f"WHERE a.begin_snapshot >= {first} OR b.partial_max IS NOT NULL")
        queries += [f"SELECT d.begin_snapshot FROM {pairs} JOIN {relation} d ON d.file_id = a.data_file_id "
                    f"WHERE b.begin_snapshot <= {last}" for relation, in relations]
    if has("changes-repeated"):
        queries.append("SELECT d.begin_snapshot FROM ducklake_delete_file d JOIN ducklake_data_file f "
                       "USING (data_file_id) WHERE d.begin_snapshot = f.begin_snapshot AND f.partial_max IS NULL")
        queries.append("SELECT f.end_snapshot FROM ducklake_delete_file d JOIN ducklake_data_file f "
                       "USING (data_file_id) WHERE coalesce(d.partial_max, d.begin_snapshot) = f.end_snapshot")
    if has("inlined-deletes-of-ended-file"):
        queries += [f"SELECT end_snapshot FROM ducklake_data_file JOIN {relation} ON file_id = data_file_id "
                    "WHERE end_snapshot IS NOT NULL" for relation, in relations]
    return bool(queries) and any(first <= snapshot <= last
                                 for snapshot, in lake.query_catalog(" UNION ALL ".join(queries)))


def spoils_changes_of_table(lake, table_id):
    """Whether some row has lost two of its versions, and a flushed or merged file has deletes."""
    tables = [state.tables[table_id] for state in lake.model.states if table_id in state.tables]
    ends = Counter(dict(row)[KEY] for old, new in itertools.pairwise(tables) for row in old.rows - new.rows)
    return has("flushed-row-changed-twice") and max(ends.values(), default=0) > 1 and bool(lake.query_catalog(
        "SELECT f.path FROM ducklake_delete_file JOIN ducklake_data_file f USING (data_file_id) "
        "WHERE f.partial_max IS NOT NULL"))


def spoils_changes_of_row(changes):
    """Whether table_changes pairs wrongly, given what it lists for one row in one snapshot."""
    return has("changes-repeated") and len(set(changes)) > 2
