-- Every kind of commit, each with the reads that follow it in real use.
ATTACH 'ducklake:postgres:{conninfo}' AS lake (DATA_PATH '/tmp/lake/');
USE lake;

-- Definitions, comments and options.
CREATE SCHEMA sales;
CREATE TABLE sales.orders (id INT NOT NULL, day DATE, amount INT DEFAULT 7, note VARCHAR, s STRUCT(a INT, b VARCHAR));
CREATE TABLE t AS SELECT range::INT AS id, 0 AS v, 'row ' || range AS s FROM range(100);
CREATE VIEW recent AS SELECT id, v FROM t WHERE id > 50;
CREATE MACRO twice(x, factor := 2) AS x * factor;
CREATE MACRO above(n) AS TABLE FROM t WHERE id > n;
COMMENT ON TABLE t IS 'it''s a table';
COMMENT ON COLUMN t.v IS 'a column';
COMMENT ON VIEW recent IS 'a view';
COMMENT ON COLUMN recent.v IS 'a column of a view';
CALL lake.set_option('parquet_compression', 'zstd');
CALL lake.set_option('parquet_compression', 'snappy');
CALL lake.set_option('target_file_size', '64MB', schema => 'sales');
CALL lake.set_option('parquet_row_group_size', 4096, table_name => 't');
SELECT twice(id) FROM recent UNION ALL SELECT id FROM above(90);

-- Inserts, updates and deletes, of inlined rows and of files.
BEGIN;
CALL lake.set_commit_message('ana', 'two inserts', extra_info => '{"job": 1}');
INSERT INTO t VALUES (100, 1, 'inlined'), (101, 1, NULL), (102, 1, 'C:\dir');
INSERT INTO sales.orders SELECT range, DATE '2024-01-01' + range::INT, range, 'n', {a: range, b: 'x'} FROM range(40);
COMMIT;
INSERT INTO t SELECT range, 2, 'second file' FROM range(200, 260);
UPDATE t SET v = 3 WHERE id = 100;
DELETE FROM t WHERE id = 101;
DELETE FROM t WHERE id = 7;
DELETE FROM t WHERE id BETWEEN 20 AND 39;
DELETE FROM t WHERE id BETWEEN 40 AND 55;
UPDATE t SET v = 4 WHERE id BETWEEN 200 AND 229;
MERGE INTO t USING (SELECT range AS id FROM range(240, 280)) AS source USING (id)
  WHEN MATCHED THEN UPDATE SET v = 5
  WHEN NOT MATCHED THEN INSERT VALUES (source.id, 6, 'merged');
MERGE INTO t USING (SELECT range AS id FROM range(240, 245)) AS source USING (id) WHEN MATCHED THEN DELETE;
DELETE FROM t WHERE v = 4;
BEGIN;
INSERT INTO t VALUES (999, 0, 'never committed');
ROLLBACK;

-- Reads of the present and of the past.
SELECT count(*) FROM t;
SELECT min(id), max(id) FROM t;
FROM t WHERE id = 60;
FROM t WHERE id > 60 AND v = 0 AND s >= 'row';
FROM t ORDER BY id DESC LIMIT 3;
FROM t AT (VERSION => 3);
SET VARIABLE last = (SELECT id FROM current_snapshot());
SET VARIABLE moment = (SELECT snapshot_time FROM snapshots() WHERE snapshot_id = getvariable('last') - 4);
FROM t AT (TIMESTAMP => getvariable('moment'));
FROM table_changes('t', 3, getvariable('last'));
FROM table_changes('t', getvariable('last'), getvariable('last'));
FROM table_changes('t', getvariable('moment'), getvariable('moment'));
FROM table_insertions('t', 3, getvariable('last'));
FROM table_deletions('t', 3, getvariable('last'));
FROM table_info();
FROM options();
FROM ducklake_list_files('lake', 't');

-- Changes of columns and names.
INSERT INTO sales.orders (id, note) VALUES (50, 'n');
ALTER TABLE sales.orders ADD COLUMN region VARCHAR DEFAULT 'north';
ALTER TABLE sales.orders ADD COLUMN s.c DOUBLE;
ALTER TABLE sales.orders ALTER amount TYPE BIGINT;
ALTER TABLE sales.orders RENAME note TO remark;
ALTER TABLE sales.orders DROP COLUMN s.b;
ALTER TABLE sales.orders ALTER amount SET DEFAULT 8;
ALTER TABLE sales.orders ALTER id DROP NOT NULL;
ALTER TABLE sales.orders ALTER amount SET NOT NULL;
INSERT INTO sales.orders (id, region) VALUES (51, 'south');
ALTER TABLE sales.orders DROP COLUMN remark;
ALTER TABLE sales.orders RENAME TO sold;
ALTER VIEW recent RENAME TO latest;
FROM sales.sold;

-- Partitions and sorting.
CREATE TABLE p (id INT, day DATE, kind VARCHAR);
ALTER TABLE p SET PARTITIONED BY (year(day), kind);
ALTER TABLE p SET SORTED BY (id DESC NULLS LAST);
INSERT INTO p SELECT range, DATE '2023-12-01' + range::INT, ['a', 'b/c', NULL][range % 3 + 1] FROM range(60);
FROM p WHERE kind = 'a' AND day >= '2024-01-01';
ALTER TABLE p RESET SORTED BY;
ALTER TABLE p RESET PARTITIONED BY;
CREATE TABLE buckets (id INT);
ALTER TABLE buckets SET PARTITIONED BY (bucket(2, id));
INSERT INTO buckets FROM range(40);
FROM buckets WHERE id = 5;

-- Files that the lake has not written, and deletion vectors.
CREATE TABLE added (id BIGINT, s VARCHAR);
COPY (SELECT 'x' AS s, range AS id FROM range(50)) TO '/tmp/lake/added.parquet';
CALL ducklake_add_data_files('lake', 'added', '/tmp/lake/added.parquet');
CALL lake.set_option('write_deletion_vectors', true, table_name => 'added');
DELETE FROM added WHERE id < 15;
DELETE FROM added WHERE id < 30;
FROM added;

-- The transaction is overtaken by the commit of another process, and is retried.
BEGIN;
INSERT INTO t SELECT range, 7, 'retried' FROM range(300, 320);
INSERT INTO sales.sold (id) VALUES (52);
.system $DUCKDB -c "ATTACH 'ducklake:postgres:{conninfo}' AS lake; INSERT INTO lake.t SELECT range, 8, 'first' FROM range(400, 420)"
COMMIT;

-- Maintenance.
CALL ducklake_flush_inlined_data('lake');
INSERT INTO t SELECT range, 9, 'small file' FROM range(500, 520);
CALL ducklake_merge_adjacent_files('lake');
CALL ducklake_rewrite_data_files('lake', 't', delete_threshold => 0.1);
FROM table_changes('t', 3, getvariable('last') + 20);
TRUNCATE buckets;
CREATE OR REPLACE TABLE buckets AS SELECT 1 AS id;
DROP MACRO twice;
DROP MACRO TABLE above;
DROP VIEW latest;
DROP TABLE p;
DROP SCHEMA sales CASCADE;
CALL ducklake_expire_snapshots('lake', versions => [2, 3]);
CALL ducklake_expire_snapshots('lake', older_than => now());
CALL ducklake_cleanup_old_files('lake', cleanup_all => true);
CALL ducklake_delete_orphaned_files('lake', cleanup_all => true);
INSERT INTO t VALUES (600, 10, 'before the checkpoint');
CHECKPOINT;
FROM t;
