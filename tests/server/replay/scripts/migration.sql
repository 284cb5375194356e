-- A lake of DuckLake 1.0 in a schema of its own. It is written, migrated and written again.
ATTACH 'ducklake:postgres:{conninfo}' AS lake
  (DATA_PATH '/tmp/lake/', METADATA_SCHEMA 'team', DUCKLAKE_VERSION '1.0');
CREATE TABLE lake.t AS
  SELECT range AS id, 'row ' || range AS v, DATE '2024-01-01' AS day, {path: 'a', n: 1} AS s FROM range(50);
INSERT INTO lake.t VALUES (100, 'C:\dir', 'infinity', {path: 'C:\dir', n: NULL}), (101, NULL, NULL, NULL);
UPDATE lake.t SET id = 102 WHERE id = 100;
DELETE FROM lake.t WHERE id = 7;
CREATE VIEW lake.w AS SELECT id FROM t;
FROM lake.t;
DETACH lake;

ATTACH 'ducklake:postgres:{conninfo}' AS lake (METADATA_SCHEMA 'team', AUTOMATIC_MIGRATION);
FROM lake.t;
UPDATE lake.t SET id = 103 WHERE id = 102;
FROM lake.table_changes('t', 1, 6);
CALL ducklake_flush_inlined_data('lake');
FROM lake.t AT (VERSION => 3);
DETACH lake;

ATTACH 'ducklake:postgres:{conninfo}' AS lake (METADATA_SCHEMA 'team', READ_ONLY);
FROM lake.w;
