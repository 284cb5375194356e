-- A table with enough files for the server to prune their list, and filters of each common kind on it.
ATTACH 'ducklake:postgres:{conninfo}' AS lake (DATA_PATH '/tmp/lake/');
USE lake;
CREATE TABLE t (i INT, f DOUBLE, n DECIMAL(9, 2), s VARCHAR, d DATE, ts TIMESTAMP, tz TIMESTAMPTZ);
ALTER TABLE t SET PARTITIONED BY (i);
INSERT INTO t SELECT i, i, i, 'row ' || i, DATE '2024-01-01' + i, TIMESTAMP '2024-01-01' + to_hours(i),
  TIMESTAMPTZ '2024-01-01 00:00:00+00' + to_hours(i) FROM (SELECT range::INT AS i FROM range(300));

FROM t WHERE i = 7;
FROM t WHERE i IN (7, 90);
FROM t WHERE i < 3 OR i > 297;
FROM t WHERE f > 297;
FROM t WHERE n BETWEEN 7 AND 9;
FROM t WHERE n <> 7 AND f <= 9;
FROM t WHERE s = 'row 7';
FROM t WHERE s LIKE 'row 29%';
FROM t WHERE s IS NULL;
FROM t WHERE d = '2024-01-08';
FROM t WHERE ts >= '2024-01-13';
FROM t WHERE tz < '2024-01-01 03:00:00+00';
FROM t WHERE f > 290 ORDER BY ts DESC LIMIT 3;
DELETE FROM t WHERE n = 7 AND ts < '2024-01-02';
