# Tests of deploy/prometheus-rules.yml for `promtool test rules`: one member that triggers every alert, and one that
# triggers none.
rule_files: [../../deploy/prometheus-rules.yml]
evaluation_interval: 1m

tests:
  - name: every alert fires
    interval: 1m
    input_series:
      - series: 'etcd_server_has_leader{job="kvorum",instance="m1"}'
        values: "0x40"
      - series: 'up{job="kvorum",instance="m1"}'
        values: "0x40"
      - series: 'etcd_server_leader_changes_seen_total{job="kvorum",instance="m1"}'
        values: "0x25 1 2 3 4 5 5 5 5 5 5 5 5 5 5"
      - series: 'kvorum_quota_warning_percent{job="kvorum",instance="m1"}'
        values: "90x40"
      - series: 'kvorum_disk_short{job="kvorum",instance="m1"}'
        values: "1x40"
      - series: 'etcd_debugging_server_alarms{job="kvorum",instance="m1",alarm_type="NOSPACE",server_id="a"}'
        values: "1x40"
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum",instance="m1",le="0.512"}'
        values: "0x40"
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum",instance="m1",le="1.024"}'
        values: "0+60x40"
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum",instance="m1",le="+Inf"}'
        values: "0+60x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="0.1024"}'
        values: "0x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="0.2048"}'
        values: "0+60x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="+Inf"}'
        values: "0+60x40"
      - series: 'etcd_server_proposals_failed_total{job="kvorum",instance="m1"}'
        values: "0+1x40"
      - series: 'nodejs_eventloop_active_seconds_total{job="kvorum",instance="m1"}'
        values: "0+59x40"
      - series: 'kvorum_damaged_records{job="kvorum",instance="m1"}'
        values: "1x40"
      - series: 'kvorum_member_faults{job="kvorum",instance="m1"}'
        values: "1x40"
      - series: 'kvorum_overload_rejections_total{job="kvorum",instance="m1"}'
        values: "0+5x40"
      - series: 'kvorum_memory_needed_bytes{job="kvorum",instance="m1",kind="heap"}'
        values: "900x40"
      - series: 'kvorum_memory_budget_bytes{job="kvorum",instance="m1",kind="heap"}'
        values: "1000x40"
      - series: 'kvorum_memory_rejecting{job="kvorum",instance="m1",request="watch"}'
        values: "1x40"
      - series: 'process_open_fds{job="kvorum",instance="m1"}'
        values: "900x40"
      - series: 'process_max_fds{job="kvorum",instance="m1"}'
        values: "1000x40"
      - series: 'kvorum_certificate_days_left{job="kvorum",instance="m1",side="client",use="server"}'
        values: "13x40"
    promql_expr_test:
      - eval_time: 35m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumAlarm"}'
            value: 1
          - labels: '{alertname="KvorumBusy"}'
            value: 1
          - labels: '{alertname="KvorumCertificateExpires"}'
            value: 1
          - labels: '{alertname="KvorumDamagedRecords"}'
            value: 1
          - labels: '{alertname="KvorumDatabaseFillsUp"}'
            value: 1
          - labels: '{alertname="KvorumDiskFillsUp"}'
            value: 1
          - labels: '{alertname="KvorumFailedProposals"}'
            value: 1
          - labels: '{alertname="KvorumFewFilesLeft"}'
            value: 1
          - labels: '{alertname="KvorumLeaderChanges"}'
            value: 1
          - labels: '{alertname="KvorumMemberDown"}'
            value: 1
          - labels: '{alertname="KvorumMemberFault"}'
            value: 1
          - labels: '{alertname="KvorumMemoryExhausted"}'
            value: 1
          - labels: '{alertname="KvorumMemoryLow"}'
            value: 1
          - labels: '{alertname="KvorumNoLeader"}'
            value: 1
          - labels: '{alertname="KvorumOverloaded"}'
            value: 1
          - labels: '{alertname="KvorumSlowDisk"}'
            value: 1
          - labels: '{alertname="KvorumSlowPeer"}'
            value: 1
    alert_rule_test:
      - eval_time: 35m
        alertname: KvorumDatabaseFillsUp
        exp_alerts:
          - exp_labels: { job: kvorum, instance: m1, severity: warning }
            exp_annotations:
              summary: m1 has used 90% of its quota
              description: At 100%, writes are rejected. Compact or raise the quota.
      - eval_time: 35m
        alertname: KvorumCertificateExpires
        exp_alerts:
          - exp_labels: { job: kvorum, instance: m1, side: client, use: server, severity: warning }
            exp_annotations:
              summary: A certificate for the client port of m1 expires in 13 days
              description: TLS handshakes fail once it expires. Replace the file; no restart is needed.
      - eval_time: 35m
        alertname: KvorumSlowPeer
        exp_alerts:
          - exp_labels: { job: kvorum, instance: m1, To: b, severity: warning }
            exp_annotations:
              summary: m1 has a p99 round-trip time of 203.8ms to peer b
              description: Network latency between members is delaying writes.

  - name: a member that is well is left in peace
    interval: 1m
    input_series:
      - series: 'etcd_server_has_leader{job="kvorum",instance="m1"}'
        values: "1x40"
      - series: 'up{job="kvorum",instance="m1"}'
        values: "1x40"
      - series: 'etcd_server_leader_changes_seen_total{job="kvorum",instance="m1"}'
        values: "1x40"
      - series: 'kvorum_quota_warning_percent{job="kvorum",instance="m1"}'
        values: "0x40"
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum",instance="m1",le="0.008"}'
        values: "0+60x40"
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum",instance="m1",le="1.024"}'
        values: "0+60x40"
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum",instance="m1",le="+Inf"}'
        values: "0+60x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="0.1024"}'
        values: "0+60x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="0.2048"}'
        values: "0+60x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="+Inf"}'
        values: "0+60x40"
      - series: 'etcd_server_proposals_failed_total{job="kvorum",instance="m1"}'
        values: "7x40"
      - series: 'nodejs_eventloop_active_seconds_total{job="kvorum",instance="m1"}'
        values: "0+30x40"
      - series: 'kvorum_damaged_records{job="kvorum",instance="m1"}'
        values: "0x40"
      - series: 'kvorum_member_faults{job="kvorum",instance="m1"}'
        values: "0x40"
      - series: 'process_open_fds{job="kvorum",instance="m1"}'
        values: "100x40"
      - series: 'process_max_fds{job="kvorum",instance="m1"}'
        values: "1000x40"
      - series: 'kvorum_certificate_days_left{job="kvorum",instance="m1",side="client",use="server"}'
        values: "14x40"
    promql_expr_test:
      - eval_time: 35m
        expr: ALERTS
        exp_samples: []

  - name: a read replica that is distant, lagging or down raises only its own alerts
    interval: 1m
    input_series:
      - series: 'kvorum_server_is_read_replica{job="kvorum",instance="r1"}'
        values: "1x5 stale"
      - series: 'up{job="kvorum",instance="r1"}'
        values: "1x5 0x35"
      - series: 'kvorum_server_is_read_replica{job="kvorum",instance="r2"}'
        values: "1x40"
      - series: 'etcd_server_proposals_applied_total{job="kvorum",instance="r2"}'
        values: "10x40"
      - series: 'etcd_server_proposals_committed_total{job="kvorum",instance="m1"}'
        values: "9000x40"
      - series: 'kvorum_peer_is_read_replica{job="kvorum",instance="m1",To="b"}'
        values: "1x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="0.2048"}'
        values: "0x40"
      - series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum",instance="m1",To="b",le="+Inf"}'
        values: "0+60x40"
    promql_expr_test:
      - eval_time: 35m
        expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumReadReplicaDown",instance="r1"}'
            value: 1
          - labels: '{alertname="KvorumReadReplicaLagging",instance="r2"}'
            value: 1

  - name: members without a target raise one alert each, unless they were removed
    interval: 1m
    input_series:
      - series: 'up{job="kvorum",instance="m1"}'
        values: "1x40 stale"
      - series: 'etcd_server_has_leader{job="kvorum",instance="m1"}'
        values: "1x40 stale"
      # Voter b and read replica c are Pending, d was removed, and e has restarted.
      - series: 'etcd_network_active_peers{job="kvorum",instance="m1",Remote="b"}'
        values: "1x9 0x30"
      - series: 'kvorum_peer_is_read_replica{job="kvorum",instance="m1",To="b"}'
        values: "0x40"
      - series: 'etcd_network_active_peers{job="kvorum",instance="m1",Remote="c"}'
        values: "1x9 0x30"
      - series: 'kvorum_peer_is_read_replica{job="kvorum",instance="m1",To="c"}'
        values: "1x40"
      - series: 'etcd_network_active_peers{job="kvorum",instance="m1",Remote="d"}'
        values: "1x9 0 stale"
      - series: 'kvorum_peer_is_read_replica{job="kvorum",instance="m1",To="d"}'
        values: "0x10 stale"
      - series: 'etcd_network_active_peers{job="kvorum",instance="m1",Remote="e"}'
        values: "1x27 0x1 1x10"
      - series: 'kvorum_peer_is_read_replica{job="kvorum",instance="m1",To="e"}'
        values: "0x40"
      # The target of f is still listed.
      - series: 'etcd_network_active_peers{job="kvorum",instance="m1",Remote="f"}'
        values: "1x9 0x30"
      - series: 'kvorum_peer_is_read_replica{job="kvorum",instance="m1",To="f"}'
        values: "0x40"
      - series: 'up{job="kvorum",instance="m6"}'
        values: "1x9 0x30 stale"
      - series: 'etcd_server_id{job="kvorum",instance="m6",server_id="f"}'
        values: "1x9 stale"
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname, Remote, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumMemberMissing",Remote="b"}'
            value: 1
          - labels: '{alertname="KvorumReadReplicaMissing",Remote="c"}'
            value: 1
          - labels: '{alertname="KvorumMemberDown",instance="m6"}'
            value: 1
      - eval_time: 50m
        expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumNoTargets",job="kvorum"}'
            value: 1

  - name: self-renewing certificates need a running signer
    interval: 1m
    input_series:
      - series: 'up{job="kvorum",instance="m1"}'
        values: "1x170"
      - series: 'kvorum_member_is_signer{job="kvorum",instance="m1"}'
        values: "1x70 0x100"
      - series: 'kvorum_member_certificate_expiry_timestamp_seconds{job="kvorum",instance="m1"}'
        values: "1000000x170"
      - series: 'kvorum_member_certificate_renewal_overdue{job="kvorum",instance="m1"}'
        values: "0x150 1x20"
    promql_expr_test:
      - eval_time: 69m
        expr: ALERTS
        exp_samples: []
      - eval_time: 169m
        expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumNoSigner",instance="m1"}'
            value: 1
          - labels: '{alertname="KvorumRenewalOverdue",instance="m1"}'
            value: 1

  - name: members of two releases are an upgrade for an hour, then a forgotten one
    interval: 1m
    input_series:
      - series: 'kvorum_server_version{job="kvorum",instance="m1",server_version="0.1.0"}'
        values: "1x90"
      - series: 'kvorum_server_version{job="kvorum",instance="m2",server_version="0.2.0"}'
        values: "1x90"
      - series: 'kvorum_server_version{job="kvorum",instance="m3",server_version="0.2.0"}'
        values: "1x90"
    alert_rule_test:
      - eval_time: 55m
        alertname: KvorumMixedVersions
        exp_alerts: []
      - eval_time: 65m
        alertname: KvorumMixedVersions
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Members are running 2 different Kvorum releases
              description: A rolling upgrade is incomplete. Run `kvorumctl endpoint status --cluster -w fields` to find the outdated member.

  - name: continuous backup works for two days, and then fails in every way
    interval: 1m
    input_series:
      - series: 'up{job="kvorum",instance="m1"}'
        values: "1x3100"
      - series: 'kvorum_backup_failing{job="kvorum",instance="m1"}'
        values: "0x3000 1x100"
      - series: 'kvorum_backup_spool_overflowed{job="kvorum",instance="m1"}'
        values: "0x3000 1x100"
      - series: 'kvorum_backup_verify_failed{job="kvorum",instance="m1"}'
        values: "0x3000 1x100"
      - series: 'kvorum_backup_member_unfit{job="kvorum",instance="m1"}'
        values: "0x3000 1x100"
      - series: 'kvorum_backup_is_archiver{job="kvorum",instance="m1"}'
        values: "1x3000 0x100"
      - series: 'kvorum_backup_is_archiver{job="kvorum",instance="m2"}'
        values: "0x3100"
      - series: 'kvorum_backup_lag_seconds{job="kvorum",instance="m1"}'
        values: "100x3000 600x100"
      - series: 'kvorum_backup_lag_limit_seconds{job="kvorum",instance="m1"}'
        values: "240x3100"
      - series: 'kvorum_backup_last_gap_time_seconds{job="kvorum",instance="m1"}'
        values: "0x3000 180000x100"
      - series: 'kvorum_backup_last_verified_time_seconds{job="kvorum",instance="m1"}'
        values: "7200x3100"
    promql_expr_test:
      - eval_time: 2990m
        expr: ALERTS
        exp_samples: []
      - eval_time: 3090m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="KvorumBackupFailing"}'
            value: 1
          - labels: '{alertname="KvorumBackupNoArchiver"}'
            value: 1
          - labels: '{alertname="KvorumBackupLagging"}'
            value: 1
          - labels: '{alertname="KvorumBackupMemberUnfit"}'
            value: 1
          - labels: '{alertname="KvorumBackupSpoolOverflowed"}'
            value: 1
          - labels: '{alertname="KvorumBackupGap"}'
            value: 1
          - labels: '{alertname="KvorumBackupVerifyFailed"}'
            value: 1
          - labels: '{alertname="KvorumBackupUnverified"}'
            value: 1

  - name: members from before a restore return
    interval: 1m
    input_series:
      - series: 'kvorum_old_members{job="kvorum",instance="m1"}'
        values: "0x5 2x5"
    promql_expr_test:
      - eval_time: 5m
        expr: ALERTS{alertname="KvorumOldMembers"}
        exp_samples: []
      - eval_time: 8m
        expr: count(ALERTS{alertname="KvorumOldMembers",alertstate="firing"})
        exp_samples:
          - value: 1
