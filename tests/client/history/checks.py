"""Comparisons of a lake with its model. Each raises Mismatch."""

import contextlib
import json
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from harness import CommandError
from history import client_faults, questions
from history.lake import Mismatch
from history.questions import Questions

SNAPSHOT_COLUMNS = ("snapshot_id", "begin_snapshot", "end_snapshot", "partial_max")


@dataclass(frozen=True)
class Effort:
    """How much is asked after each step."""

    sample: int = 2  # tables at other snapshots or on other refs, besides those that the step changed
    filters: int = 2  # queries with a WHERE clause, for each table
    iceberg: object = None  # connects the Iceberg engine that reads too, as reader.pyiceberg does
    iceberg_share: float = 1  # of the steps after which it does


def difference(expected, found):
    if not isinstance(expected, Counter):
        return f"expected {expected}, found {found}"
    missing, extra = expected - found, found - expected
    return (f"{missing.total()} missing {sorted(missing, key=str)[:3]}, "
            f"{extra.total()} unexpected {sorted(extra, key=str)[:3]}")


def compare(what, expected, found):
    expected, found = Counter(expected), Counter(found)
    if expected != found:
        raise Mismatch(f"{what}: {difference(expected, found)}")


def ask(lake, shell, asked):
    """Sends the questions in one transaction, which saves the client most of its queries of the catalog.

    A user has seen the answers before the transaction ends, so they must be right even if it then fails.
    """
    try:
        check_all(lake, shell, asked, shell.sql("; ".join(["BEGIN", *(question.query for question in asked)])))
    except (CommandError, Mismatch):
        with contextlib.suppress(CommandError):
            shell.sql("ROLLBACK")
        raise
    shell.sql("COMMIT")


def check_all(lake, shell, asked, answers):
    for question, answer in zip(asked, answers, strict=True):
        for (part, expected), found in zip(question.expected.items(), question.read(answer), strict=True):
            if found != expected:
                reader = "" if shell is lake.duck else ", in another shell"
                raise Mismatch(f"wrong {question.kind} on {lake.name}{reader}: {part}: {difference(expected, found)}\n"
                               f"{question.query}\nasked by DuckDB {shell.version}")


def questions_about(lake, snapshot, table_id):
    table = lake.model.states[snapshot].tables[table_id]
    return Questions(table, table.path if snapshot == lake.model.head else f"{table.path} AT (VERSION => {snapshot})",
                     {i: client_faults.confused_ranks(lake.world, i) for i in table.columns})


def check_row_ids(lake, table_id, about):
    """A row keeps the id that it was first seen with, at every snapshot."""
    if client_faults.spoils_row_ids(lake.model, table_id):
        return
    for key, row_id in about.row_ids.items():
        known = lake.model.row_ids.setdefault((table_id, key), row_id)
        if row_id != known:
            raise Mismatch(f"changed row id on {lake.name}: k = {key} had {known}, and has {row_id} in {about.source}")


def check_answers(lake, rng, snapshot, table_id, shell=None):
    """Asks one table at one snapshot about all its rows and columns."""
    about = questions_about(lake, snapshot, table_id)
    conditions = [condition for i in about.table.columns for condition in about.conditions(rng, i)
                  if not client_faults.spoils_conditions(lake.model, snapshot, table_id, i)]
    asked = [about.scan(conditions), *(about.filter_around(rng, conditions) for _ in range(lake.world.effort.filters))]
    # In the past DuckDB scans for these, so there one column stands for all.
    columns = about.leaves if snapshot == lake.model.head else [rng.choice(list(about.leaves))]
    ask(lake, shell or lake.duck, [*asked, about.count(), *map(about.extremes, columns)])
    check_row_ids(lake, table_id, about)


def check_changes(lake, rng, last, table_id):
    """Asks for the changes of a few snapshots up to `last`. Each needs its predecessor, and none is a restore."""
    model, first, length = lake.model, last + 1, rng.choice([1, 3, 10])
    retained = set(model.retained()) - {snapshot - 1 for snapshot in model.restores}
    while last - first + 1 < length and first - 2 in retained and table_id in model.states[first - 1].tables:
        first -= 1
    while first <= last and client_faults.spoils_changes(lake, first, last):
        first = max(first + 1, last)  # The last snapshot alone may be free of the fault.
    is_renumbered = client_faults.spoils_row_ids(model, table_id)  # updates are paired by row id
    if first <= last and not is_renumbered and not client_faults.spoils_changes_of_table(lake, table_id):
        ask(lake, lake.duck, [questions.table_changes(model, table_id, first, last)])


def check_rows(lake, snapshots):
    """Reads every table at the given snapshots."""
    tables = [(i, questions_about(lake, snapshot, i)) for snapshot in snapshots
              for i in lake.model.states[snapshot].tables]
    ask(lake, lake.duck, [about.scan([]) for _, about in tables])
    for i, about in tables:
        check_row_ids(lake, i, about)


def check_names(lake, shell=None):
    now, shell = lake.model.now, shell or lake.duck
    found = shell.sql("SELECT schema_name FROM duckdb_schemas() WHERE database_name = 'lake' UNION ALL "
                      "SELECT schema_name || '.' || table_name FROM duckdb_tables() WHERE database_name = 'lake'")
    compare(f"names of {lake.name}", [*now.schemas, *(table.path for table in now.tables.values())],
            [name for name, in found])


def check_nothing_later(tag):
    """No relation of a tag's catalog names a snapshot after the tag's."""
    columns = tag.query_catalog("SELECT table_name::text, column_name::text FROM information_schema.columns "
                                f"WHERE table_schema = 'public' AND column_name IN {SNAPSHOT_COLUMNS}")
    if not columns:
        raise Mismatch(f"no relations are listed on {tag.name}")
    later = tag.query_catalog(" UNION ALL ".join(f"SELECT '{relation}.{column}' AS place FROM {relation} "
                                                 f"WHERE {column} > {tag.model.head}" for relation, column in columns))
    if later:
        raise Mismatch(f"later snapshots on {tag.name}: {sorted({place for place, in later})}")


def check_snapshots(lake):
    """Retained snapshots are listed and expired ones are not. Those that wait for excision may be either."""
    model = lake.model
    waiting = set(range(model.floor)) - model.expired - model.pinned()
    compare(f"snapshots of {lake.name}", model.retained(), lake.snapshots() - waiting)


def check_no_file_left_over(lake):
    """The data path holds exactly the files that the live tables read."""
    needed = set()
    for table in lake.model.now.tables.values():
        for paths in lake.duck.sql("SELECT data_file, delete_file "
                                   f"FROM ducklake_list_files('lake', '{table.name}', schema => '{table.schema}')"):
            needed |= {Path(path) for path in paths if path is not None}
    own = {path for path in needed if path.is_relative_to(lake.server.data_path(lake.name))}
    found = {path for path in lake.server.files(lake.name)
             if path in own or not client_faults.spares_orphan(path)}
    compare(f"files of {lake.name}", own, found - iceberg_histories(lake, found))


def iceberg_histories(lake, files):
    """One metadata file for each live table, and the other derived files beside it."""
    if not lake.world.effort.iceberg:
        return set()
    live = {uuid for uuid, in lake.duck.sql("SELECT table_uuid::VARCHAR FROM ducklake_table_info('lake')")}
    metadata = {path for path in files if path.name.endswith(".metadata.json")}
    kept = {}
    for path in metadata:
        with contextlib.suppress(FileNotFoundError):  # just swept
            kept[json.loads(path.read_text())["table-uuid"]] = path
    kept = {path for uuid, path in kept.items() if uuid in live}
    return kept | {path for path in files - metadata if path.parent in {one.parent for one in kept}}
