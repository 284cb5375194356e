"""Steps in which DuckDB maintains the lake, without a grace period. None may change a row."""

from collections import Counter

from harness import CommandError
from history import client_faults
from history.lake import Mismatch, Refused
from history.steps import NotApplicable, pick, pick_table, step

# Each has a place for the arguments that name a table.
CALLS = {"flush": "CALL ducklake_flush_inlined_data('lake'{})",
         "merge": "CALL ducklake_merge_adjacent_files('lake'{})",
         "rewrite": "CALL ducklake_rewrite_data_files('lake'{}, delete_threshold => 0.1)"}


def require_compaction(lake):
    if client_faults.spoils_compaction(lake.model):
        raise NotApplicable


@step(3)
def flush(lake, rng):
    require_compaction(lake)
    lake.commit(CALLS["flush"].format(""), lake.model.now)


@step(3)
def merge(lake, rng):
    require_compaction(lake)
    lake.commit(CALLS["merge"].format(""), lake.model.now)
    lake.model.merge_files()


@step(2)
def rewrite(lake, rng):
    require_compaction(lake)
    try:
        lake.commit(CALLS["rewrite"].format(""), lake.model.now)
    except CommandError as error:
        if client_faults.explains_failed_rewrite(lake.duck, error.message):
            raise Refused(error.message.splitlines()[0]) from error
        raise


def draw_call(lake, rng, kind):
    """For the whole lake or one table."""
    scope = ""
    if rng.random() < 0.5:
        _, table = pick_table(rng, lake.model.now)
        scope = (f", table_name => '{table.name}', schema_name => '{table.schema}'" if kind == "flush"
                 else f", '{table.name}', schema => '{table.schema}'")
    return CALLS[kind].format(scope)


@step(4)
def maintain_together(lake, rng):
    """Several calls in one transaction. It must be refused exactly if two of them replace the same files.

    Each call finds the files that the transaction began with. So two of a kind that write for one table have done that.
    DuckDB itself refuses a flush beside a compaction.
    """
    require_compaction(lake)
    kinds = rng.choices(rng.choice([["flush"], *[["merge", "rewrite"]] * 4]), k=rng.randint(2, 3))
    calls = [(kind, draw_call(lake, rng, kind)) for kind in kinds]
    expired = sorted({pick(rng, lake.model.retained()[:-1]) for _ in range(rng.choice([0, 2]))})
    if expired:
        calls[rng.randrange(len(calls))] = "expire", f"CALL ducklake_expire_snapshots('lake', versions => {expired})"
    compacted = Counter()
    try:
        with lake.as_maintainer():
            lake.sql("BEGIN")
            for kind, call in calls:
                rows = lake.sql(call)
                if kind in ("merge", "rewrite"):
                    compacted.update({(kind, schema, table) for schema, table, _, written in rows if written})
            lake.sql("COMMIT")
    except CommandError as error:
        is_doubling = max(compacted.values(), default=0) > 1 and "guard rule row-count" in error.message
        if is_doubling or client_faults.explains_failed_rewrite(lake.duck, error.message):
            raise Refused(" ".join(error.message.splitlines()[:2])) from error
        raise
    if max(compacted.values(), default=0) > 1:
        raise Mismatch(f"files were replaced twice in one commit: {compacted.most_common(1)[0][0]}")
    lake.committed(lake.model.now)
    lake.model.expire(expired)
    if "merge" in kinds:
        lake.model.merge_files()


@step(2)
def client_expire_some(lake, rng):
    snapshots = sorted({pick(rng, lake.model.retained()[:-1]) for _ in range(3)})
    lake.maintain(f"CALL ducklake_expire_snapshots('lake', versions => {snapshots})")
    lake.model.expire(snapshots)


@step(2)
def client_expire_all(lake, rng):
    lake.maintain("CALL ducklake_expire_snapshots('lake', older_than => now())")
    lake.model.expire(range(lake.model.head))


@step(4)
def clean_up(lake, rng):
    lake.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")


@step(3)
def delete_orphans(lake, rng):
    lake.sql("CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")


@step(4)
def checkpoint(lake, rng):
    require_compaction(lake)
    before = lake.model.head
    lake.maintain("CHECKPOINT")
    lake.committed(lake.model.now)
    lake.model.merge_files()
    lake.model.expire(range(before))
    # Expiry runs after the flush, which may or may not have made a snapshot.
    lake.model.expire({before} - lake.snapshots())


@step(1)
def purge_statistics(lake, rng):
    """Maintenance jobs delete the statistics of dropped tables before their snapshots expire."""
    if all(state.tables.keys() <= lake.model.now.tables.keys() for state in lake.model.states):
        raise NotApplicable
    dropped = "table_id NOT IN (SELECT table_id FROM ducklake_table WHERE end_snapshot IS NULL)"
    lake.varve("sql", "-c", f"BEGIN; DELETE FROM ducklake_table_column_stats WHERE {dropped}; "
                            f"DELETE FROM ducklake_table_stats WHERE {dropped}; COMMIT")
