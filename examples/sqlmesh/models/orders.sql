MODEL (
  name analytics.orders,
  kind INCREMENTAL_BY_TIME_RANGE (time_column day),
  start '2026-01-01',
  audits (not_null(columns := (amount)))
);

SELECT id::BIGINT AS id, day::DATE AS day, amount::BIGINT AS amount
FROM raw.orders
WHERE day BETWEEN @start_date AND @end_date
