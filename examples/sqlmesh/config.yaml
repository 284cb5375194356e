disable_anonymized_analytics: true
model_defaults:
  dialect: duckdb
gateways:
  varve:
    connection:
      type: duckdb
      catalogs:
        lake:
          type: ducklake
          path: "postgres:dbname=lake"
    state_connection:
      type: postgres
      host: {{ env_var('PGHOST') | tojson }}
      port: {{ env_var('PGPORT') }}
      user: {{ env_var('PGUSER') | tojson }}
      password: {{ env_var('PGPASSWORD') | tojson }}
      database: state
