shop:
  target: lake
  outputs:
    lake:
      type: duckdb
      database: lake
      schema: analytics
      threads: 4
      attach:
        - path: "ducklake:postgres:dbname={{ env_var('LAKE_DATABASE', 'lake') }}"
          alias: lake
