# Prometheus alerting rules, described in docs/reference/alerts.md. Add this file to `rule_files`, and scrape the members with
# a job named `kvorum`:
#
#   scrape_configs:
#     - job_name: kvorum
#       static_configs:
#         - targets: ["10.0.0.1:2379", "10.0.0.2:2379", "10.0.0.3:2379"]
#
# Tested by `pnpm test deploy alerts`.

groups:
  - name: kvorum
    rules:
      - alert: KvorumNoLeader
        expr: etcd_server_has_leader{job="kvorum"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: Writes fail. The cluster has lost quorum, or this member is partitioned from it.

      - alert: KvorumMemberDown
        expr: >-
          up{job="kvorum"} == 0
          unless on (job, instance) last_over_time(kvorum_server_is_read_replica{job="kvorum"}[1d]) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          description: A three-member cluster loses quorum if one more member fails.

      - alert: KvorumReadReplicaDown
        expr: >-
          up{job="kvorum"} == 0
          and on (job, instance) last_over_time(kvorum_server_is_read_replica{job="kvorum"}[1d]) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The read replica {{ $labels.instance }} is unreachable"
          description: The quorum is unaffected. After a day, KvorumMemberDown fires instead.

      # Service discovery drops a target that has no address, such as a Pending pod, so `up` ends instead of becoming 0.
      # The next two rules ask the other members, and leave a target that is still listed to the two above.
      - alert: KvorumMemberMissing
        expr: >-
          max by (job, Remote) (etcd_network_active_peers{job="kvorum"} and on (job, instance) etcd_server_has_leader{job="kvorum"} == 1) == 0
          unless on (job, Remote) label_replace(kvorum_peer_is_read_replica{job="kvorum"} == 1, "Remote", "$1", "To", "(.+)")
          unless on (job, Remote) label_replace(last_over_time(etcd_server_id{job="kvorum"}[1d]) and on (job, instance) up{job="kvorum"} == 0, "Remote", "$1", "server_id", "(.+)")
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No member is connected to member {{ $labels.Remote }}"
          description: Its pod may be Pending, or its host gone. A three-member cluster loses quorum if one more member fails.

      - alert: KvorumReadReplicaMissing
        expr: >-
          max by (job, Remote) (etcd_network_active_peers{job="kvorum"} and on (job, instance) etcd_server_has_leader{job="kvorum"} == 1) == 0
          and on (job, Remote) label_replace(kvorum_peer_is_read_replica{job="kvorum"} == 1, "Remote", "$1", "To", "(.+)")
          unless on (job, Remote) label_replace(last_over_time(etcd_server_id{job="kvorum"}[1d]) and on (job, instance) up{job="kvorum"} == 0, "Remote", "$1", "server_id", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No member is connected to the read replica {{ $labels.Remote }}"
          description: Its pod may be Pending, or its host gone. The quorum is unaffected.

      - alert: KvorumNoTargets
        expr: absent(up{job="kvorum"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no member of {{ $labels.job }}"
          description: Every pod may be Pending, or the scrape job has another name. No other alert can fire.

      - alert: KvorumReadReplicaLagging
        expr: >-
          max by (job) (etcd_server_proposals_committed_total{job="kvorum"})
          - on (job) group_right etcd_server_proposals_applied_total{job="kvorum"} > 5000
          and on (job, instance) kvorum_server_is_read_replica{job="kvorum"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The read replica {{ $labels.instance }} is {{ $value | humanize }} log entries behind"
          description: Its linearizable reads wait, and its watches are late. Check its disk and its link to the leader.

      - alert: KvorumLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job="kvorum"}[15m]) >= 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} leader changes in 15 minutes"
          description: Disk latency, network latency or CPU load is too high for the election timeout.

      - alert: KvorumDatabaseFillsUp
        expr: kvorum_quota_warning_percent{job="kvorum"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value }}% of its quota"
          description: At 100%, writes are rejected. Compact or raise the quota.

      - alert: KvorumDiskFillsUp
        expr: kvorum_disk_short{job="kvorum"} == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is low on disk space"
          description: Free up disk space. The member then resumes automatically.

      - alert: KvorumAlarm
        expr: etcd_debugging_server_alarms{job="kvorum"} == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has raised the {{ $labels.alarm_type }} alarm"
          description: Writes are being rejected. Run `kvorumctl status` for the fix.

      - alert: KvorumSlowDisk
        expr: >-
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="kvorum"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a p99 WAL fsync latency of {{ $value | humanizeDuration }}"
          description: High fsync latency delays every write.

      - alert: KvorumSlowPeer
        expr: >-
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job="kvorum"}[5m])) > 0.15
          unless on (job, instance) kvorum_server_is_read_replica{job="kvorum"} == 1
          unless on (job, instance, To) kvorum_peer_is_read_replica{job="kvorum"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a p99 round-trip time of {{ $value | humanizeDuration }} to peer {{ $labels.To }}"
          description: Network latency between members is delaying writes.

      - alert: KvorumFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job="kvorum"}[15m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has failed proposals"
          description: Writes time out before they are committed.

      - alert: KvorumBusy
        expr: rate(nodejs_eventloop_active_seconds_total{job="kvorum"}[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has an event loop utilization of {{ $value | humanizePercentage }}"
          description: The event loop, which runs on one CPU core, is saturated.

      - alert: KvorumDamagedRecords
        expr: kvorum_damaged_records{job="kvorum"} > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} corrupt records"
          description: Stored records failed their checksum. See docs/guides/repair.md#data-corruption.

      - alert: KvorumMemberFault
        expr: kvorum_member_faults{job="kvorum"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} fails its health checks"
          description: Its disk may be stalled, or a data file lost. Run kvorumctl status before you restart it.

      - alert: KvorumMemoryLow
        expr: kvorum_memory_needed_bytes{job="kvorum"} / kvorum_memory_budget_bytes{job="kvorum"} >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its {{ $labels.kind }} memory budget"
          description: At 100% on a voter, the cluster rejects writes. Compact, remove keys or leases, or add memory.

      - alert: KvorumMemoryExhausted
        expr: kvorum_memory_rejecting{job="kvorum"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $labels.request }} requests for lack of memory"
          description: Run kvorumctl status, which names the member that is short of memory, and the remedy.

      - alert: KvorumFewFilesLeft
        expr: process_open_fds{job="kvorum"} / process_max_fds{job="kvorum"} > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: The store may soon fail to open files. Raise the file descriptor limit.

      - alert: KvorumOverloaded
        expr: increase(kvorum_overload_rejections_total{job="kvorum"}[10m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is rejecting connections or requests: {{ $labels.reason }}"
          description: A client is leaking connections or not reading its responses, or the member needs higher limits.

      - alert: KvorumCertificateExpires
        expr: kvorum_certificate_days_left{job="kvorum"} < 14
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A certificate for the {{ $labels.side }} port of {{ $labels.instance }} expires in {{ $value }} days"
          description: TLS handshakes fail once it expires. Replace the file; no restart is needed.

      - alert: KvorumRenewalOverdue
        expr: kvorum_member_certificate_renewal_overdue{job="kvorum"} == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The certificate of {{ $labels.instance }} is past half its lifetime and has not been renewed"
          description: The member drops out of the cluster once it expires. Run `kvorumctl cert status` for the cause.

      # Only a certificate that a signer renews has an expiry timestamp.
      - alert: KvorumNoSigner
        expr: >-
          kvorum_member_certificate_expiry_timestamp_seconds{job="kvorum"}
          unless on (job) kvorum_member_is_signer{job="kvorum"} == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "No signer is running to renew the certificate of {{ $labels.instance }}"
          description: Start a signer. If the CA key is lost, run `kvorumctl cert rotate-ca`.

      - alert: KvorumMixedVersions
        expr: count(count by (server_version) (kvorum_server_version{job="kvorum"})) > 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Members are running {{ $value }} different Kvorum releases"
          description: A rolling upgrade is incomplete. Run `kvorumctl endpoint status --cluster -w fields` to find the outdated member.

      # Members export the backup metrics only while continuous backup is enabled. They describe the whole cluster.
      - alert: KvorumOldMembers
        expr: max by (job) (kvorum_old_members{job="kvorum"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Members from before a restore are still running"
          description: Clients may write to either cluster. Run `kvorumctl status` to see how to stop them.

      - alert: KvorumBackupFailing
        expr: max by (job) (kvorum_backup_failing{job="kvorum"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Continuous backup is failing"
          description: New writes are not backed up. Run `kvorumctl backup status` for the cause.

      - alert: KvorumBackupNoArchiver
        expr: max by (job) (kvorum_backup_is_archiver{job="kvorum"}) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Continuous backup has no archiver"
          description: New writes are not backed up. Start a member that has a backup location.

      - alert: KvorumBackupLagging
        expr: |
          max by (job) (kvorum_backup_lag_seconds{job="kvorum"}) > 60
          unless max by (job) (kvorum_backup_lag_seconds{job="kvorum"}) <= max by (job) (kvorum_backup_lag_limit_seconds{job="kvorum"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The writes of the last {{ $value | humanizeDuration }} cannot be restored yet"
          description: Check the archiver's bandwidth to the archive.

      - alert: KvorumBackupMemberUnfit
        expr: kvorum_backup_member_unfit{job="kvorum"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not take over continuous backup"
          description: It has no backup location or another one, or lacks access. Run `kvorumctl backup status` for the cause.

      - alert: KvorumBackupSpoolOverflowed
        expr: max by (job) (kvorum_backup_spool_overflowed{job="kvorum"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "The backup spool has overflowed"
          description: The archive will have a gap. Make it reachable, and consider raising --backup-spool-bytes.

      - alert: KvorumBackupGap
        expr: abs(time() - max by (job) (kvorum_backup_last_gap_time_seconds{job="kvorum"})) < 86400
        labels: { severity: warning }
        annotations:
          summary: "The backup has a recent gap"
          description: A period cannot be restored. Run `kvorumctl backup list` to see it.

      - alert: KvorumBackupVerifyFailed
        expr: max by (job) (kvorum_backup_verify_failed{job="kvorum"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "The last verification of the backup failed"
          description: Run `kvorumctl backup verify` for the problems, and `kvorumctl backup now` to start a new chain.

      - alert: KvorumBackupUnverified
        expr: time() - max by (job) (kvorum_backup_last_verified_time_seconds{job="kvorum"}) > 172800
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The backup has not been verified for over two days"
          description: Run `kvorumctl backup verify`, and check the archiver's log.

      # The long ranges bridge outages.
      - alert: KvorumBackupStopped
        expr: >-
          time() - max by (job, cluster) (last_over_time(kvorum_last_backup_time_seconds{job="kvorum"}[15d])) > 172800
          unless on (job, cluster) last_over_time(kvorum_backup_enabled{job="kvorum"}[1d]) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No snapshot has been saved for {{ $value | humanizeDuration }}"
          description: The backup job fails or does not run. Check its log, such as `journalctl -u kvorum-snapshot`.

      - alert: KvorumBackupMissing
        expr: >-
          time() - max by (job, cluster) (min_over_time(process_start_time_seconds{job="kvorum"}[15d])) > 604800
          unless on (job, cluster) last_over_time(kvorum_last_backup_time_seconds{job="kvorum"}[15d])
          unless on (job, cluster) last_over_time(kvorum_backup_enabled{job="kvorum"}[1d]) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster has run for over a week without a backup"
          description: Schedule `kvorumctl snapshot save`, or turn on continuous backup.
