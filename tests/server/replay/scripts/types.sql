-- Every type with its edge values, alone and nested two deep. Each table is written inlined, updated, read, flushed,
-- and written again as a file.
ATTACH 'ducklake:postgres:{conninfo}' AS lake (DATA_PATH '/tmp/lake/');

CREATE TABLE numbers (id INT, b BOOLEAN, i8 TINYINT, i16 SMALLINT, i32 INT, i64 BIGINT, i128 HUGEINT, u8 UTINYINT,
  u16 USMALLINT, u32 UINTEGER, u64 UBIGINT, u128 UHUGEINT, f FLOAT, d DOUBLE, d4 DECIMAL(4, 1), d18 DECIMAL(18, 6),
  d38 DECIMAL(38, 10));
INSERT INTO numbers VALUES
  (1, false, -128, -32768, -2147483648, -9223372036854775808, '-170141183460469212842221372237303250944', 0, 0, 0, 0, 0,
   '-3.4028235e38', '-1.7976931348623157e308', -999.9, -999999999999.999999, -9999999999999999999999999999.9999999999),
  (2, true, 127, 32767, 2147483647, 9223372036854775807, '170141183460469212842221372237303250944', 255, 65535,
   4294967295, '18446744073709551615', '340282366920938425684442744474606501888', '3.4028235e38',
   '1.7976931348623157e308', 999.9, 999999999999.999999, 9999999999999999999999999999.9999999999);
INSERT INTO numbers (id, f, d, d4, d38) VALUES (3, 'nan', 'nan', 0, '0.0000000001'), (4, 'inf', 'inf', NULL, NULL),
  (5, '-inf', '-inf', NULL, NULL), (6, '-0.0', '-0.0', NULL, NULL), (7, '0.1', '5e-324', NULL, NULL),
  (8, NULL, NULL, NULL, NULL);

CREATE TABLE times (id INT, d DATE, t TIME, tn TIME_NS, tz TIMETZ, ts TIMESTAMP, s TIMESTAMP_S, ms TIMESTAMP_MS,
  ns TIMESTAMP_NS, tstz TIMESTAMPTZ, nstz TIMESTAMPTZ_NS, i INTERVAL);
INSERT INTO times VALUES
  (1, '0044-03-15 (BC)', '00:00:00', '00:00:00', '00:00:00+15:59', '0044-03-15 (BC) 12:00:00', '0001-01-01', '0001-01-01',
   '1677-09-22', '0044-03-15 (BC) 12:00:00+00', '1677-09-22 00:00:00+00', '0 seconds'),
  (2, '294247-01-01', '24:00:00', '23:59:59.999999999', '23:59:59.999999-15:59', '294246-12-31 23:59:59.999999',
   '9999-12-31 23:59:59', '9999-12-31 23:59:59.999', '2262-04-11 23:47:16.854775806', '12000-01-01 00:00:00+00',
   '2262-04-11 23:47:16.123456789+00', '1000 years 3 months 400 days 100:00:00.5');
INSERT INTO times (id, d, ts, s, ms, ns, tstz) VALUES
  (3, 'infinity', 'infinity', 'infinity', 'infinity', 'infinity', 'infinity'),
  (4, '-infinity', '-infinity', '-infinity', '-infinity', '-infinity', '-infinity'),
  (5, '1970-01-01', '1969-12-31 23:59:59.999999', NULL, NULL, '1969-12-31 23:59:59.999999999', '2024-02-29 12:00:00+05:30'),
  (6, NULL, NULL, NULL, NULL, NULL, NULL);

CREATE TABLE texts (id INT, v VARCHAR, b BLOB, j JSON, u UUID);
INSERT INTO texts VALUES
  (1, '', '', 'null', '00000000-0000-0000-0000-000000000000'),
  (2, 'C:\dir\\x', '\x00\xFF\x5C\x27', '{"a": ["\\", "\"", 1.50]}', 'ffffffff-ffff-ffff-ffff-ffffffffffff'),
  (3, 'it''s "quoted", {a: [b]} = c', 'plain', '"text"', '80000000-0000-0000-0000-000000000000'),
  (4, 'NULL', 'NULL', '[]', NULL), (5, E' two\nlines\t', '\x5Cx41', '{}', NULL), (6, 'Zürich 🦆', NULL, NULL, NULL),
  (7, repeat('long ', 80), NULL, NULL, NULL), (8, NULL, NULL, NULL, NULL);

CREATE TABLE nul_bytes AS SELECT 1 AS id, 'a' || chr(0) || 'b' AS v;

CREATE TABLE variants (id INT, v VARIANT);
INSERT INTO variants VALUES (1, 42::VARIANT), (2, 'C:\dir'::VARIANT), (3, {a: [1, NULL], b: {c: 'it''s'}}::VARIANT),
  (4, '\x00\xFF'::BLOB::VARIANT), (5, DATE '2024-02-29'::VARIANT), (6, 1.50::VARIANT), (7, NULL);

CREATE TABLE geometries (id INT, g GEOMETRY);
INSERT INTO geometries VALUES (1, 'POINT (1 -2.5)'), (2, 'POLYGON ((0 0, 1 0, 1 1, 0 0))'), (3, 'POINT EMPTY'), (4, NULL);

-- Within a nested value, each of the values above is a field, a list element and a map value.
CREATE MACRO nested(name) AS TABLE
  SELECT id, r AS in_struct, [r, NULL] AS in_list, MAP {'k\''=': r} AS in_map FROM query_table(name) AS r;
CREATE TABLE nested_numbers AS FROM nested(numbers);
CREATE TABLE nested_times AS FROM nested(times);
CREATE TABLE nested_texts AS FROM nested(texts);
CREATE TABLE containers AS SELECT id, [[v, NULL], [], NULL] AS lists, {"a b": {"it's": v}, l: [b]} AS structs,
  MAP {coalesce(v, 'none'): MAP {id: b}} AS maps FROM texts;
INSERT INTO containers VALUES (9, [], {"a b": NULL, l: []}, MAP {}), (10, NULL, NULL, NULL);

-- The inlined rows are sent as literals.
CREATE TABLE lake.numbers AS FROM numbers;
CREATE TABLE lake.times AS FROM times;
CREATE TABLE lake.texts AS FROM texts;
CREATE TABLE lake.nul_bytes AS FROM nul_bytes;
CREATE TABLE lake.variants AS FROM variants;
CREATE TABLE lake.geometries AS FROM geometries;
CREATE TABLE lake.nested_numbers AS FROM nested_numbers;
CREATE TABLE lake.nested_times AS FROM nested_times;
CREATE TABLE lake.nested_texts AS FROM nested_texts;
CREATE TABLE lake.containers AS FROM containers;

BEGIN;
UPDATE lake.numbers SET id = id + 100;
UPDATE lake.times SET id = id + 100;
UPDATE lake.texts SET id = id + 100;
UPDATE lake.nul_bytes SET id = id + 100;
UPDATE lake.variants SET id = id + 100;
UPDATE lake.geometries SET id = id + 100;
UPDATE lake.nested_numbers SET id = id + 100;
UPDATE lake.nested_times SET id = id + 100;
UPDATE lake.nested_texts SET id = id + 100;
UPDATE lake.containers SET id = id + 100;
COMMIT;

FROM lake.numbers;
FROM lake.times;
FROM lake.texts;
FROM lake.nul_bytes;
FROM lake.variants;
FROM lake.geometries;
FROM lake.nested_numbers;
FROM lake.nested_times;
FROM lake.nested_texts;
FROM lake.containers;

CALL ducklake_flush_inlined_data('lake');
CALL lake.set_option('data_inlining_row_limit', 0);
BEGIN;
INSERT INTO lake.numbers FROM numbers;
INSERT INTO lake.times FROM times;
INSERT INTO lake.texts FROM texts;
INSERT INTO lake.nul_bytes FROM nul_bytes;
INSERT INTO lake.variants FROM variants;
INSERT INTO lake.geometries FROM geometries;
INSERT INTO lake.nested_numbers FROM nested_numbers;
INSERT INTO lake.nested_times FROM nested_times;
INSERT INTO lake.nested_texts FROM nested_texts;
INSERT INTO lake.containers FROM containers;
COMMIT;

-- Filters compare the statistics of each type in the file list.
FROM lake.numbers WHERE b AND i8 > 0 AND i16 > 0 AND i32 > 0 AND i64 > 0 AND i128 > 0 AND u64 > 0;
FROM lake.numbers WHERE f > 1 AND d <= 1e300 AND d4 <> 0 AND d38 IN (1, 2);
FROM lake.times WHERE d > '2000-01-01' AND ts > '2000-01-01' AND tstz > '2000-01-01 00:00:00+00' AND t > '12:00:00';
FROM lake.texts WHERE v = 'C:\dir\\x' AND u IS NOT NULL;
FROM lake.nested_numbers WHERE in_struct.i32 < 0;

-- More than 100 inlined rows are sent by COPY.
CALL lake.set_option('data_inlining_row_limit', 1000);
BEGIN;
INSERT INTO lake.numbers FROM (FROM numbers UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.times FROM (FROM times UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.texts FROM (FROM texts UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.nul_bytes FROM (FROM nul_bytes UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.variants FROM (FROM variants UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.geometries FROM (FROM geometries UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.nested_numbers FROM (FROM nested_numbers UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.nested_times FROM (FROM nested_times UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.nested_texts FROM (FROM nested_texts UNION ALL BY NAME SELECT range AS id FROM range(100));
INSERT INTO lake.containers FROM (FROM containers UNION ALL BY NAME SELECT range AS id FROM range(100));
COMMIT;

-- The client's Parquet files cannot hold a nested variant or the extremes of 128 bits, so these stay inlined.
CREATE TABLE lake.nested_variants AS SELECT id, {v: v} AS in_struct, [v] AS in_list FROM variants;
UPDATE lake.nested_variants SET id = id + 100;
FROM lake.nested_variants;
INSERT INTO lake.numbers (id, i128, u128) VALUES (9, '-170141183460469231731687303715884105728', NULL),
  (10, '170141183460469231731687303715884105727', '340282366920938463463374607431768211455');
