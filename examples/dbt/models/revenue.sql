{{ config(materialized='table') }}

SELECT day, sum(amount)::BIGINT AS amount FROM {{ ref('orders') }} GROUP BY day
