{{ config(materialized='incremental', unique_key='id') }}

SELECT id, day, amount FROM {{ source('raw', 'orders') }}
{% if is_incremental() %}
WHERE id > (SELECT coalesce(max(id), -1) FROM {{ this }})
{% endif %}
