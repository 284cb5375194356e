"""Loads the new orders of a CSV file (id, amount), and fails if one is missing or has no amount.

Usage: load.py CSV DATA_PATH
"""

import csv
import os
import sys
import tempfile
from collections.abc import Iterator
from urllib.parse import quote

import dlt  # type: ignore[import]
from dlt.destinations.impl.ducklake.configuration import DuckLakeCredentials  # type: ignore[import]


def read_orders(path: str) -> Iterator[dict[str, int | None]]:
    with open(path, newline="", encoding="utf-8-sig") as file:
        for row in csv.DictReader(file):
            yield {"id": int(row["id"]), "amount": int(row["amount"]) if row["amount"] else None}


def catalog_url() -> str:
    """libpq reads the password from the environment."""
    user, database = (quote(os.environ[name], safe="") for name in ("PGUSER", "LAKE_DATABASE"))
    return f"postgres://{user}@{os.environ['PGHOST']}:{os.environ['PGPORT']}/{database}"


def main(path: str, data_path: str) -> None:
    if next(read_orders(path), None) is None:  # dlt would create no table to audit
        return
    destination = dlt.destinations.ducklake(credentials=DuckLakeCredentials(catalog=catalog_url(), storage=data_path))
    orders = dlt.resource(read_orders(path), name="orders", primary_key="id", write_disposition="merge",
                          columns={"amount": {"data_type": "bigint"}}, incremental=dlt.sources.incremental("id"))
    # With an empty folder, dlt reads its cursor from the branch. A local one would outlive a discarded branch.
    with tempfile.TemporaryDirectory() as folder:
        pipeline = dlt.pipeline("orders", pipelines_dir=folder, destination=destination, dataset_name="analytics")
        pipeline.run(orders)
        with pipeline.sql_client() as client:
            (incomplete,), = client.execute_sql("SELECT count(*) FROM orders WHERE amount IS NULL")
            loaded = {key for key, in client.execute_sql("SELECT id FROM orders")}
    if missing := sum(order["id"] not in loaded for order in read_orders(path)):
        sys.exit(f"the audit failed: dlt's cursor has skipped {missing} orders; restore the whole schema, not a table")
    if incomplete:
        sys.exit(f"the audit failed: {incomplete} orders have no amount")


if __name__ == "__main__":
    main(*sys.argv[1:])
