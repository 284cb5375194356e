# Alerts for Prometheus. The job that scrapes http://HOST:9477/metrics must be called varve.
groups:
  - name: varve
    rules:
      - alert: VarveDown
        expr: 'up{job="varve"} == 0'
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Varve does not answer.'
          description: 'Look at journalctl -u varve; varve doctor says what keeps it from starting.'
      - alert: VarveDiskAlmostFull
        expr: 'varve_disk_free_bytes / varve_disk_bytes < 0.1'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'Less than a tenth of the disk of lake {{ $labels.lake }} is free.'
          description: 'A commit that finds no room is refused, and nothing is lost. Make room, or give up old snapshots: varve gc, then varve excise.'
      - alert: VarveFilesDamaged
        expr: 'varve_columnar_relations_damaged > 0'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Columnar files of lake {{ $labels.lake }} are damaged.'
          description: 'The row store answers in their place. varve verify names them, varve repair makes them anew.'
      - alert: VarveTierWorkFails
        expr: 'increase(varve_tier_work_failures_total[1h]) > 2'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Flushes or compactions fail again and again.'
          description: 'The log says why; mostly it is the disk.'
      - alert: VarveNotFlushed
        expr: 'varve_memrowset_bytes > 512 * 1024 * 1024'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Much of lake {{ $labels.lake }} is in memory only beside the row store.'
          description: 'Flushes do not keep up, or fail: see VarveTierWorkFails.'
      - alert: VarveStatementsFail
        expr: 'sum(rate(varve_statement_seconds_count{outcome="error"}[10m])) / sum(rate(varve_statement_seconds_count[10m])) > 0.2'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A fifth of the statements fail.'
          description: 'varve serve --log-level=debug logs the error code of each.'
      - alert: VarveStatementsSlow
        expr: 'histogram_quantile(0.99, sum by (le) (rate(varve_statement_seconds_bucket[10m]))) > 3'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'One statement in a hundred takes longer than three seconds.'
          description: 'The log names slow statements; SELECT * FROM varve.sessions shows those that run.'
      - alert: VarveFewFilesLeft
        expr: 'process_open_fds{job="varve"} / process_max_fds{job="varve"} > 0.8'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Varve has almost as many files and connections open as it may.'
          description: 'Raise LimitNOFILE of its unit.'
      - alert: VarveWriterSilent
        expr: 'varve_shared_log_writer_silent_seconds > 60'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A follower hears nothing of the server that writes.'
          description: 'Start that again, or let this one write: varve promote.'
      - alert: VarveStoreBehind
        expr: 'varve_shared_log_lag_seconds > 10'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Acknowledged commits do not get to the object store.'
          description: 'A takeover now would lose them. The log of the server says what the store answers.'
