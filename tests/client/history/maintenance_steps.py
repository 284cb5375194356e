"""Steps in which DuckDB maintains the lake, without a grace period. None may be refused or change a row."""

from harness import CommandError
from history import client_faults
from history.lake import Refused
from history.steps import NotApplicable, pick, step


def require_compaction(lake):
    if client_faults.spoils_compaction(lake.model):
        raise NotApplicable


@step(3)
def flush(lake, rng):
    require_compaction(lake)
    lake.commit("CALL ducklake_flush_inlined_data('lake')", lake.model.now)


@step(3)
def merge(lake, rng):
    require_compaction(lake)
    lake.commit("CALL ducklake_merge_adjacent_files('lake')", lake.model.now)
    lake.model.merge_files()


@step(2)
def rewrite(lake, rng):
    require_compaction(lake)
    try:
        lake.commit("CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)", lake.model.now)
    except CommandError as error:
        if client_faults.explains_failed_rewrite(error.message):
            raise Refused(error.message.splitlines()[0]) from error
        raise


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
