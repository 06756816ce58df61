# Tests the alerts for stopped and missing backups over ten days, with one cluster for each case.
rule_files: [../../deploy/prometheus-rules.yml]
evaluation_interval: 1h

tests:
  - interval: 12h
    input_series:
      # Daily saves from changing members, of which m1 is replaced, and m2 forgets the time in a restart.
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="daily",instance="m1"}'
        values: "1 1 1 1 172800 stale"
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="daily",instance="m2"}'
        values: "_ _ 86400 stale _ _ 259200x14"
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="daily",instance="m3"}'
        values: "_x8 345600x1 432000x1 518400x1 604800x1 691200x1 777600x1 864000x1"
      - series: 'process_start_time_seconds{job="kvorum",cluster="daily",instance="m3"}'
        values: "0x20"
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="continuous",instance="m1"}'
        values: "1x20"
      - series: 'kvorum_backup_enabled{job="kvorum",cluster="continuous",instance="m1"}'
        values: "1x8 stale 1x10"
      - series: 'process_start_time_seconds{job="kvorum",cluster="continuous",instance="m1"}'
        values: "0x20"
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="stopped",instance="m1"}'
        values: "1x20"
      - series: 'kvorum_backup_enabled{job="kvorum",cluster="stopped",instance="m1"}'
        values: "0x20"
      - series: 'process_start_time_seconds{job="kvorum",cluster="stopped",instance="m1"}'
        values: "0x20"
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="forgotten",instance="m1"}'
        values: "1 1 stale"
      - series: 'kvorum_last_backup_time_seconds{job="kvorum",cluster="resumed",instance="m1"}'
        values: "1x7 345600+43200x12"
      - series: 'process_start_time_seconds{job="kvorum",cluster="never",instance="m1"}'
        values: "0x11 518400x8"
      - series: 'process_start_time_seconds{job="kvorum",cluster="young",instance="m1"}'
        values: "_x12 518400x8"
    promql_expr_test:
      - eval_time: 47h
        expr: count by (alertname, cluster) (ALERTS{alertname=~"KvorumBackup.*",alertstate="firing"})
        exp_samples: []
      - eval_time: 51h
        expr: count by (alertname, cluster) (ALERTS{alertname=~"KvorumBackup.*",alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumBackupStopped",cluster="stopped"}'
            value: 1
          - labels: '{alertname="KvorumBackupStopped",cluster="forgotten"}'
            value: 1
          - labels: '{alertname="KvorumBackupStopped",cluster="resumed"}'
            value: 1
      - eval_time: 5d
        expr: count by (alertname, cluster) (ALERTS{alertname=~"KvorumBackup.*",alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumBackupStopped",cluster="stopped"}'
            value: 1
          - labels: '{alertname="KvorumBackupStopped",cluster="forgotten"}'
            value: 1
      - eval_time: 10d
        expr: count by (alertname, cluster) (ALERTS{alertname=~"KvorumBackup.*",alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumBackupStopped",cluster="stopped"}'
            value: 1
          - labels: '{alertname="KvorumBackupStopped",cluster="forgotten"}'
            value: 1
          - labels: '{alertname="KvorumBackupMissing",cluster="never"}'
            value: 1
      - eval_time: 10d
        expr: count_over_time(ALERTS{cluster=~"daily|continuous|young"}[10d])
        exp_samples: []
