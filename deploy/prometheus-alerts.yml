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
          description: 'Check journalctl -u varve, and run varve doctor.'
      - alert: VarveDiskFull
        expr: 'varve_fault{fault="disk_full"} == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'The disk of lake {{ $labels.lake }} is full.'
          description: 'Free disk space. Commits then resume without a restart.'
      - alert: VarveWriteFailed
        expr: 'varve_fault{fault="write_failed"} == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'A write to lake {{ $labels.lake }} failed, and commits are refused.'
          description: 'Check the disk and its permissions. /readyz names the error.'
      - alert: VarveCorruption
        expr: 'varve_fault{fault="corruption"} == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'A file of lake {{ $labels.lake }} is damaged or missing.'
          description: 'Put the file back, or restore a backup. With --store and --catalog, restart this server with an empty directory.'
      - alert: VarveLakeCannotBeOpened
        expr: 'varve_fault{fault="open_failed"} == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'Lake {{ $labels.lake }} cannot be opened.'
          description: '/readyz names the error. The server tries again within a minute.'
      - alert: VarveStoreUnreachable
        expr: 'varve_fault{fault="store_unreachable"} == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'The object store of lake {{ $labels.lake }} is unreachable.'
          description: 'Check the store, the network and the credentials. /readyz names the error.'
      - alert: VarveNoWriter
        expr: 'varve_fault{fault="no_writer"} == 1'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'Lake {{ $labels.lake }} has no writer.'
          description: 'Start the writer, or promote a follower with varve promote.'
      - alert: VarveBackgroundWorkFails
        expr: 'varve_fault{fault="background_work"} == 1'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Background work for lake {{ $labels.lake }} fails or has stalled.'
          description: '/readyz names the job and the error. The server retries it.'
      - alert: VarveDiskAlmostFull
        expr: 'varve_disk_free_bytes / varve_disk_bytes < 0.1'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'Less than a tenth of the disk of lake {{ $labels.lake }} is free.'
          description: 'On a full disk commits fail, and nothing is lost. Free space, or expire old snapshots: varve gc, then varve excise.'
      - alert: VarveFilesDamaged
        expr: 'varve_columnar_relations_damaged > 0'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Columnar files of lake {{ $labels.lake }} are damaged.'
          description: 'Scans fall back to the row store. varve verify lists the files, and varve repair rebuilds them.'
      - alert: VarveTierWorkFails
        expr: 'increase(varve_tier_work_failures_total[1h]) > 2'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Flushes or compactions keep failing.'
          description: 'The log names the cause.'
      - alert: VarveNotFlushed
        expr: 'varve_memrowset_bytes > 512 * 1024 * 1024'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Lake {{ $labels.lake }} has many unflushed changes in memory.'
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
          summary: 'Varve has almost reached its limit of file descriptors.'
          description: 'Raise LimitNOFILE of its unit.'
      - alert: VarveStoreBehind
        expr: 'varve_shared_log_lag_seconds > 10'
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Asynchronous replication lags.'
          description: 'A failover now would lose acknowledged commits. The log has the errors of the object store.'
      - alert: VarveMaintenanceFailing
        expr: 'increase(varve_maintenance_jobs_total{outcome="failed"}[3h]) > 1'
        labels:
          severity: warning
        annotations:
          summary: 'Maintenance of lake {{ $labels.lake }} keeps failing.'
          description: 'varve.maintenance_log has the errors.'
      - alert: VarveAbandonedCommits
        expr: 'varve_abandoned_commits > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Lake {{ $labels.lake }} has commits whose files are gone.'
          description: 'Queries of their tables fail. varve abandoned lists them, and varve retract takes them back.'
      - alert: VarveFollowerBehind
        expr: 'varve_shared_log_follower_lag_seconds > 30'
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'A follower lags behind the shared log.'
          description: 'Its readers see old snapshots, and a failover would be slow. Its log has the errors.'
      - alert: VarveCertificateExpires
        expr: 'varve_certificate_expiry_seconds - time() < 14 * 86400'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'The TLS certificate expires within two weeks.'
          description: 'Replace its files, and send the server SIGHUP.'
