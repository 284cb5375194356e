"""Steps in which DuckDB maintains the lake, without a grace period. None may be refused or change a row."""

from history.steps import pick, step


@step(3)
def flush(lake, rng):
    lake.commit("CALL ducklake_flush_inlined_data('lake')", lake.model.now)


@step(3)
def merge(lake, rng):
    lake.commit("CALL ducklake_merge_adjacent_files('lake')", lake.model.now)


@step(2)
def rewrite(lake, rng):
    lake.commit("CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)", lake.model.now)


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
    before = lake.model.head
    lake.maintain("CHECKPOINT")
    lake.committed(lake.model.now)
    lake.model.expire(range(before))
    # Expiry runs after the flush, which may or may not have made a snapshot.
    lake.model.expire({before} - lake.snapshots())
