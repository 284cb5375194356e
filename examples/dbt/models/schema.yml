sources:
  - name: raw
    tables:
      - name: orders

models:
  - name: orders
    columns:
      - name: id
        data_tests: [unique]
      - name: amount
        data_tests: [not_null]
