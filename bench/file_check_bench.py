#!/usr/bin/python3
"""Times `varve verify --files` against a stand-in for S3 whose answers take as long as a real one's."""

import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from tests.replication import s3_stand_in  # noqa: E402

# The folder of the files, and whether their paths are relative to it.
LAYOUTS = {"in the table's folder": ("data/main/t/", True), "added from elsewhere": ("elsewhere/", False)}


def fill(varve: str, catalog: str, files: int, folder: str, is_relative: bool) -> None:
    """Makes a lake with one table, whose files are all in the store but the first."""
    subprocess.run([varve, "init", catalog, "--data-path=s3://bucket/data/"], check=True, capture_output=True)
    prefix = "" if is_relative else f"s3://bucket/{folder}"
    subprocess.run([varve, "sql", catalog, "-c", f"""
        BEGIN;
        INSERT INTO ducklake_snapshot (snapshot_id, snapshot_time, schema_version, next_catalog_id, next_file_id)
            VALUES (1, now(), 1, 2, {files});
        INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made)
            VALUES (1, 'created_table:"main"."t",inserted_into_table:1');
        INSERT INTO ducklake_table VALUES (1, gen_random_uuid(), 1, NULL, 0, 't', 't/', true);
        INSERT INTO ducklake_schema_versions VALUES (1, 1, 1);
        INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name, column_type,
            nulls_allowed) VALUES (1, 1, 1, 1, 'i', 'int32', true);
        INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative, file_format,
            record_count, file_size_bytes, row_id_start)
            SELECT i, 1, 1, '{prefix}ducklake-' || i || '.parquet', {is_relative}, 'parquet', 1, 1, i
            FROM generate_series(0, {files - 1}) AS numbers (i);
        COMMIT"""], check=True, stdout=subprocess.DEVNULL)
    s3_stand_in.objects.clear()
    s3_stand_in.objects.update({f"/bucket/{folder}ducklake-{i}.parquet": b"x" for i in range(1, files)})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("varve")
    parser.add_argument("--files", type=int, default=100_000)
    parser.add_argument("--latency", type=int, default=20, help="in milliseconds")
    options = parser.parse_args()
    s3_stand_in.Handler.half_delay = options.latency / 2000
    with s3_stand_in.Service(("127.0.0.1", 0), s3_stand_in.Handler) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        os.environ.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{service.server_port}", AWS_REGION="us-east-1",
                          AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret", AWS_EC2_METADATA_DISABLED="true")
        for name, (folder, is_relative) in LAYOUTS.items():
            with tempfile.TemporaryDirectory() as work:
                catalog = f"--catalog={work}/lake"
                fill(options.varve, catalog, options.files, folder, is_relative)
                start = time.monotonic()
                done = subprocess.run([options.varve, "verify", "--files", "--format=csv", catalog],
                                      capture_output=True, text=True, check=False)
                seconds = time.monotonic() - start
                if done.stdout.count(",file-missing,") != 1:
                    sys.exit(f"expected one missing file:\n{done.stdout[:1000]}{done.stderr}")
                print(f"{options.files} files {name}: {seconds:.1f} s")
        service.shutdown()


if __name__ == "__main__":
    main()
