"""Runs in Spark's Python. It reads as reader_process.py does, and also runs SQL and streams."""

import os

from pyspark.sql import SparkSession, functions

from calls import answer_calls

SETTINGS = {"spark.ui.enabled": "false", "spark.driver.host": "127.0.0.1", "spark.driver.bindAddress": "127.0.0.1",
            "spark.sql.session.timeZone": "UTC", "spark.sql.shuffle.partitions": "1", "spark.log.level": "OFF",
            "spark.ui.showConsoleProgress": "false", "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1",
            "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS", "spark.sql.codegen.wholeStage": "false",
            "spark.sql.parquet.datetimeRebaseModeInWrite": "CORRECTED",
            "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions"}


def quoted(*names):
    return ".".join("`" + name.replace("`", "``") + "`" for name in names)


def as_rows(frame):
    return [row.asDict(recursive=True) for row in frame.collect()]


class Spark:
    def __init__(self):
        os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
        self.spark = SparkSession.builder.master("local[1]").config(map=SETTINGS).getOrCreate()
        self.catalogs = {}

    def connect(self, **properties):
        """A catalog's settings are read once, so other ones get another name."""
        self.catalog = self.catalogs.setdefault(str(properties), f"lake{len(self.catalogs)}")
        self.spark.conf.set(f"spark.sql.catalog.{self.catalog}", "org.apache.iceberg.spark.SparkCatalog")
        for key, value in {"type": "rest", "cache-enabled": "false", **properties}.items():
            self.spark.conf.set(f"spark.sql.catalog.{self.catalog}.{key}", value)
        self.spark.catalog.setCurrentCatalog(self.catalog)

    def sql(self, query):
        return self.spark.sql(query).collect()

    def tables(self):
        return sorted([schema, table.tableName] for schema, in self.sql("SHOW NAMESPACES")
                      for table in self.sql(f"SHOW TABLES IN {quoted(schema)}"))

    def load(self, *name):
        self.table = quoted(self.catalog, *name)
        return [one["id"] for one in self.history()]

    def history(self):
        logged = {one for one, in self.sql(f"SELECT snapshot_id FROM {self.table}.history")}
        return [{"id": one.snapshot_id, "parent": one.parent_id, "operation": one.operation,
                 "lake": int(one.summary["ducklake-snapshot"]), "is_logged": one.snapshot_id in logged}
                for one in self.sql(f"SELECT * FROM {self.table}.snapshots")]

    def scan(self, where="true", snapshot=None):
        version = "" if snapshot is None else f"VERSION AS OF {snapshot}"
        frame = self.spark.sql(f"SELECT * FROM {self.table} {version}")
        if isinstance(where, str):
            return frame.where(where)
        column = quoted(*where[0].split("."))
        if len(where) == 2:
            return frame.where(f"{column} {where[1]}")
        kind = frame.selectExpr(column).dtypes[0][1]
        text = str(where[2]).replace("\\", "\\\\").replace("'", "\\'")
        frame = frame.where(f"{column} {where[1]} CAST('{text}' AS {kind})")
        return frame.where(~functions.isnan(column)) if kind in ("float", "double") else frame

    def rows(self, **scan):
        return as_rows(self.scan(**scan))

    def save(self, path, **scan):
        """Into the folder `path`."""
        self.scan(**scan).coalesce(1).write.parquet(path)

    def appended(self, after, until):
        options = {"start-snapshot-id": after, "end-snapshot-id": until}
        return as_rows(self.spark.read.options(**options).table(self.table))

    def stream(self, checkpoint, **options):
        """Goes on from the folder `checkpoint`, and returns the new rows."""
        rows = []
        query = (self.spark.readStream.options(**options).table(self.table).writeStream.trigger(availableNow=True)
                 .foreachBatch(lambda frame, _: rows.extend(as_rows(frame)))
                 .option("checkpointLocation", checkpoint).start())
        query.awaitTermination()
        return rows


answer_calls(Spark)
