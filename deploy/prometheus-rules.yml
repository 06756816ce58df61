# Alerts of docs/monitoring.md for Prometheus. Name this file in its `rule_files`, and have the members scraped by a
# job named `kvorum`:
#
#   scrape_configs:
#     - job_name: kvorum
#       static_configs:
#         - targets: ["10.0.0.1:2379", "10.0.0.2:2379", "10.0.0.3:2379"]
#
# `pnpm test:deploy alerts` shows it working.

groups:
  - name: kvorum
    rules:
      - alert: KvorumNoLeader
        expr: etcd_server_has_leader{job="kvorum"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: No writes. A quorum is down, or cut off from this member.

      - alert: KvorumMemberDown
        expr: up{job="kvorum"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: If a cluster of three loses one more member, it stops.

      - alert: KvorumLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job="kvorum"}[15m]) >= 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} new leaders in 15 minutes"
          description: Disks, network or processors are too slow for the election timeout.

      - alert: KvorumDatabaseFillsUp
        expr: kvorum_quota_warning_percent{job="kvorum"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value }}% of its quota"
          description: At 100% writes are refused. Compact, or raise the quota.

      - alert: KvorumDiskFillsUp
        expr: kvorum_disk_short{job="kvorum"} == 1
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: Make room. The member then goes on by itself.

      - alert: KvorumAlarm
        expr: etcd_debugging_server_alarms{job="kvorum"} == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has raised the alarm {{ $labels.alarm_type }}"
          description: Writes are refused. `kvorumctl status` says what to do.

      - alert: KvorumSlowDisk
        expr: >-
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to sync its log"
          description: Every write waits for this disk.

      - alert: KvorumSlowPeer
        expr: >-
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum"}[5m])) > 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits {{ $value | humanizeDuration }} for {{ $labels.To }}"
          description: Writes wait for the network between members.

      - alert: KvorumFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job="kvorum"}[15m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails to have writes confirmed"
          description: Writes time out before a quorum has them.

      - alert: KvorumBusy
        expr: rate(nodejs_eventloop_active_seconds_total{job="kvorum"}[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time"
          description: The member is at the limit of one processor.

      - alert: KvorumDamagedRecords
        expr: kvorum_damaged_records{job="kvorum"} > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged records"
          description: The disk returned other bytes than were written. docs/recovery.md says what to do.

      - alert: KvorumFewFilesLeft
        expr: process_open_fds{job="kvorum"} / process_max_fds{job="kvorum"} > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: Storage may soon be unable to open files. Raise the limit.

      - alert: KvorumOverloaded
        expr: increase(kvorum_overload_rejections_total{job="kvorum"}[10m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejects connections or requests: {{ $labels.reason }}"
          description: A client leaks connections or does not read its responses, or the member needs higher limits.

      - alert: KvorumCertificateExpires
        expr: kvorum_certificate_days_left{job="kvorum"} < 14
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} days left for a certificate of its {{ $labels.side }} port"
          description: Then nobody can connect with it. Replace the file; the member need not restart.

      - alert: KvorumMixedVersions
        expr: count(count by (server_version) (kvorum_server_version{job="kvorum"})) > 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Members run {{ $value }} releases of Kvorum"
          description: An upgrade was not completed. `kvorumctl endpoint status --cluster -w fields` says which member is behind.
