/** Tests each fault that only `doctor` detects, in an otherwise healthy cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ResponseHeader } from "@kvorum/proto";
import { settings as settingsCheck } from "./checks/configuration.ts";
import {
  type ClusterState,
  type DeepObservations,
  type MemberState,
  NO_DEEP_OBSERVATIONS,
  type Observation,
} from "./observations.ts";
import { Metrics } from "./metrics.ts";
import { withNotes } from "./notes.ts";
import { CHECKS, QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import {
  cluster,
  deepObservations,
  member,
  metrics,
  NOW,
  memberStatus,
} from "./testing/observations.ts";

const DAY_MS = 86_400_000;
const [MIB, GIB] = [2 ** 20, 2 ** 30];

/** Formats each finding as "where, check: problem". */
function listFindings(state: ClusterState): readonly string[] {
  const { findings } = diagnose(state, CHECKS);
  return findings.map(({ where, check, problem }) => `${where}, ${check}: ${problem}`);
}

/** Diagnoses three members, the last of which has the given overrides. */
function findingsWith(overrides: Partial<MemberState>): readonly string[] {
  return listFindings(cluster([member(1), member(2), member(3, overrides)]));
}

const withDeep = (overrides: Partial<DeepObservations>): readonly string[] =>
  findingsWith({ deep: deepObservations(overrides) });

const withMetrics = (overrides: Parameters<typeof metrics>[0]): readonly string[] =>
  findingsWith({ metrics: metrics(overrides) });

const settings = (
  all: Readonly<Record<string, string>>,
): Observation<ReadonlyMap<string, string>> => ({
  value: new Map(Object.entries(all)),
});

test("reports a hash mismatch, but not for a member that was compacted concurrently", () => {
  const mismatched = { hash: 8, compactRevision: 900 };
  assert.match(withDeep({ hash: { value: mismatched } }).join(), /^m3, hashes: its data differs/);
  const newer = member(3, {
    deep: deepObservations({ hash: { value: { hash: 8, compactRevision: 950 } } }),
  });
  const { findings, gaps } = diagnose(cluster([member(1), member(2), newer]), CHECKS);
  assert.deepEqual(findings, []);
  assert.deepEqual(
    gaps.map(({ check, where }) => `${where} ${check}`),
    ["m3 hashes"],
  );
});

test("reports corrupt records that only a full read reveals", () => {
  const metricsAfterHash = metrics({ kvorum_damaged_records: 2 });
  assert.deepEqual(withDeep({ metricsAfterHash }), [
    "m3, damage: 2 records are corrupt on its disk",
  ]);
});

test("known corrupt records are reported without a full read or metrics", () => {
  const corrupt = member(3, {
    about: { ...member(3).about!, health: { faults: [], alarms: [], corruptRecords: 2 } },
    metrics: { missing: "HTTP 404" },
    deep: NO_DEEP_OBSERVATIONS,
  });
  const { findings } = diagnose(cluster([member(1), member(2), corrupt]), QUICK_CHECKS);
  assert.deepEqual(
    findings.map(({ where, problem }) => `${where}: ${problem}`),
    ["m3: 2 records are corrupt on its disk"],
  );
});

test("reports a growing database, unless it is months from full", () => {
  const growing = { kvorum_db_hourly_growth_in_bytes: 20 * MIB };
  assert.match(withMetrics(growing).join(), /^m3, growth: .* 503 MB a day .* full in 4 days;/);
  assert.deepEqual(withMetrics({ kvorum_db_hourly_growth_in_bytes: MIB }), []);
});

test("reports a quota that is mostly consumed by free space", () => {
  const status = { value: memberStatus(3, { dbSize: 1.4 * GIB, dbSizeInUse: GIB / 10 }) };
  assert.match(
    findingsWith({ status, about: undefined }).join(),
    /m3, fragmentation: 1\.4 GB of its 1\.5 GB is free/,
  );
});

test("reports uncompacted history, unless a compaction may still happen", () => {
  const findingsUnderLoad = (
    retention: string | undefined,
    compactRevision: number,
    ageMs: number,
  ): readonly string[] => {
    const settingValues = retention === undefined ? {} : { "auto-compaction-retention": retention };
    const start = (NOW - ageMs) / 1000;
    const onlyMember = member(1, {
      status: { value: memberStatus(1, { header: ResponseHeader.create({ revision: 20_000 }) }) },
      metrics: metrics({ process_start_time_seconds: start }),
      deep: deepObservations({
        hash: { value: { hash: 7, compactRevision } },
        settings: settings({ name: "m1", ...settingValues }),
      }),
    });
    return listFindings(cluster([onlyMember]));
  };
  const problem = /^cluster, compaction: .* not being compacted: 20,000 revisions of 100 keys/;
  assert.match(findingsUnderLoad("0", -1, 0).join(), problem);
  assert.deepEqual(findingsUnderLoad("1h", -1, 2 * DAY_MS), []);
  assert.deepEqual(
    findingsUnderLoad(undefined, -1, 0),
    [],
    "an environment variable may enable auto-compaction",
  );
  assert.match(findingsUnderLoad(undefined, -1, 2 * DAY_MS).join(), problem);
  assert.deepEqual(findingsUnderLoad("0", 5, DAY_MS / 2), []);
  assert.match(findingsUnderLoad("0", 5, 2 * DAY_MS).join(), /19,995 revisions/);
});

test("reports a week without a backup, unless a member may have served one", () => {
  const longRunning = (overrides: Parameters<typeof metrics>[0] = {}): MemberState =>
    member(1, { metrics: metrics({ process_start_time_seconds: 0, ...overrides }) });
  assert.match(listFindings(cluster([longRunning()])).join(), /^cluster, backups: no snapshot/);
  const yesterday = (NOW - DAY_MS) / 1000;
  assert.deepEqual(
    listFindings(cluster([longRunning({ kvorum_last_backup_time_seconds: yesterday })])),
    [],
  );
  assert.deepEqual(
    listFindings(cluster([longRunning(), member(2), member(3)])),
    [],
    "m2 started recently and may have served a backup before that",
  );
  const unconfirmed = longRunning({ etcd_disk_backend_snapshot_duration_seconds_count: 1 });
  assert.match(listFindings(cluster([unconfirmed])).join(), /^cluster, backups: no snapshot/);
  const etcd = { ...unconfirmed, about: undefined };
  const { findings, gaps } = diagnose(cluster([etcd]), CHECKS);
  assert.deepEqual([findings, gaps.map(({ check }) => check)], [[], ["faults", "backups"]]);
});

test("a snapshot causes a note after two days, and a finding only after a week without a restart", () => {
  const count = (days: number, uptimeDays: number): number[] => {
    const only = member(1, {
      metrics: metrics({
        kvorum_last_backup_time_seconds: (NOW - days * DAY_MS) / 1000,
        process_start_time_seconds: (NOW - uptimeDays * DAY_MS) / 1000,
      }),
    });
    const state = cluster([only]);
    const { findings, notes = [] } = withNotes(diagnose(state, CHECKS), state);
    return [findings.length, notes.length];
  };
  assert.deepEqual(count(1.9, 30), [0, 0]);
  assert.deepEqual(count(6.9, 30), [0, 1]);
  assert.deepEqual(count(7.1, 30), [1, 1]);
  assert.deepEqual(count(7.1, 1), [0, 1]);
});

test("reports operating system resource limits", () => {
  assert.match(withMetrics({ process_max_fds: 256 }).join(), /^m3, files: .* limit is only 256/);
  assert.match(
    withMetrics({ process_open_fds: 60_000 }).join(),
    /60000 of 65536 .* will soon fail/,
  );
  assert.deepEqual(withMetrics({ process_max_fds: Infinity }), []);
  assert.match(withMetrics({ kvorum_memory_used_ratio: 0.9 }).join(), /^m3, memory: uses 90%/);
  assert.match(
    withMetrics({ kvorum_memory_used_ratio: 0.9, kvorum_memory_limit_bytes: 2e9 }).join(),
    /uses 90% of the 2.0 GB that its machine or cgroup allows/,
  );
});

test("reports slow disks and peers from their histogram buckets", () => {
  const series = (name: string, label: string, slow: number): string =>
    [
      `${name}_bucket{${label}le="0.1"} 100`,
      `${name}_bucket{${label}le="0.512"} 200`,
      `${name}_bucket{${label}le="+Inf"} ${200 + slow}`,
      `${name}_count${label === "" ? "" : `{${label.slice(0, -1)}}`} ${200 + slow}`,
    ].join("\n");
  const fsyncMetric = "etcd_disk_wal_fsync_duration_seconds";
  const roundTripMetric = "etcd_network_peer_round_trip_time_seconds";
  const findingsForMetrics = (text: string): readonly string[] =>
    findingsWith({ metrics: { value: new Metrics(text) } });
  assert.match(
    findingsForMetrics(series(fsyncMetric, "", 10)).join(),
    /^m3, disk: its disk is slow: 10 of 210 WAL fsyncs took over 0\.512 s$/,
  );
  assert.deepEqual(findingsForMetrics(series(fsyncMetric, "", 9)), []);
  assert.match(
    findingsForMetrics(series(roundTripMetric, 'To="2",', 20)).join(),
    /^m3, peers: 20 of 220 .* to m2 took/,
  );
  assert.deepEqual(
    findingsForMetrics(series(roundTripMetric, 'To="99",', 20)),
    [],
    "removed members are ignored",
  );
});

test("reports clock skew that exceeds the round-trip time", () => {
  const clock = (aheadMs: number, errorMs: number): readonly string[] =>
    withDeep({ clock: { value: { aheadMs, errorMs } } });
  assert.match(
    clock(90_000, 500).join(),
    /^m3, clocks: its clock is about 90 s ahead of the other/,
  );
  assert.match(clock(-90_000, 500).join(), /about 90 s behind the other/);
  assert.deepEqual(clock(4_000, 2_500), []);
});

test("advises a common quota that config set accepts", () => {
  const advise = (dbSizeQuota: number) => {
    const majority = [1, 2].map((id) =>
      member(id, {
        status: { value: memberStatus(id, { dbSizeQuota }) },
        metrics: metrics({ etcd_server_quota_backend_bytes: dbSizeQuota }),
      }),
    );
    return diagnose(cluster([...majority, member(3)]), [settingsCheck]).findings[0]!.next[0];
  };
  assert.deepEqual(
    [GIB, 4_000_000, 0].map(advise),
    ["1073741824", "16777216", "none"].map(
      (value) => `kvorumctl config set quota-backend-bytes ${value}`,
    ),
  );
});

test("never advises turning auto-compaction off", () => {
  const deep = deepObservations({ settings: settings({ "auto-compaction-retention": "1h" }) });
  const state = cluster([member(1), member(2), member(3, { deep })]);
  assert.deepEqual(diagnose(state, [settingsCheck]).findings[0]?.next, [
    "kvorumctl config set auto-compaction-retention 1h",
  ]);
});

test("reports mismatched settings and releases", () => {
  const other = settings({ "auto-compaction-retention": "1h" });
  assert.deepEqual(withDeep({ settings: other }), [
    "cluster, settings: --auto-compaction-retention differs between members: 0 (m1, m2), 1h (m3)",
  ]);
  assert.deepEqual(
    withDeep({ settings: settings({ "max-txn-ops": "9" }) }),
    [],
    "the other members' values are unknown and may be equal",
  );
  const withHistoryLimit = (bytes: string) =>
    deepObservations({ settings: settings({ "history-max-bytes": bytes }) });
  const twoMembers = cluster([
    member(1, { deep: withHistoryLimit("5") }),
    member(2, { deep: withHistoryLimit("6") }),
  ]);
  assert.match(
    listFindings(twoMembers).join(),
    /--history-max-bytes differs between members: 5 \(m1\), 6 \(m2\)/,
  );
  const status = { value: memberStatus(3, { dbSizeQuota: 4 * GIB }) };
  assert.match(
    findingsWith({ status }).join(),
    /--quota-backend-bytes differs .* 4294967296 \(m3\)/,
  );
  assert.match(
    findingsWith({ about: undefined }).join(),
    /^cluster, versions: .* etcd 3\.7\.1 \(m3\), kvorum 0\.9\.0 \(m1, m2\)$/,
  );
});

test("suggests one command that sets all Kvorum members to the majority's value", () => {
  const quota = (id: number, overrides: Partial<MemberState> = {}): MemberState =>
    member(id, {
      status: { value: memberStatus(id, { dbSizeQuota: id === 1 ? GIB : 4 * GIB }) },
      ...overrides,
    });
  const next = (...members: MemberState[]) =>
    diagnose(cluster(members), CHECKS).findings.find(({ check }) => check === "settings")?.next;
  const command = "kvorumctl config set quota-backend-bytes 4294967296";
  assert.deepEqual(next(quota(1), quota(2), quota(3)), [command]);
  const restart = next(quota(1), quota(2), quota(3, { about: undefined }));
  assert.match(restart?.join() ?? "", /restart them one by one/);
});

test("reports learners and an even number of voters", () => {
  const learner = member(4, { isLearner: true });
  const { findings } = diagnose(cluster([member(1), member(2), member(3), learner]), CHECKS);
  assert.deepEqual(findings[0]?.next, ["kvorumctl member promote 4"]);
  const twoMembers = cluster([member(1), member(2)]);
  assert.deepEqual(listFindings(twoMembers), [
    "cluster, voters: 2 voters survive no loss; 3 survive the loss of 1",
  ]);
  assert.match(
    diagnose(twoMembers, CHECKS).findings[0]?.next.join() ?? "",
    /kvorumctl member invite$/,
  );
});

test("reports unused leases, and a lease that holds nearly all keys", () => {
  const leases = (keys: readonly number[]): readonly string[] => {
    const value = {
      count: keys.length,
      keys: keys.map((settingValues, i) => ({ id: BigInt(i), keys: settingValues })),
    };
    return listFindings(cluster(undefined, { leases: { value } }));
  };
  const unused = Array.from({ length: 1000 }, () => 0);
  assert.match(leases(unused).join(), /1000 of 1000 .* have no keys \(1,000 leases in total\)$/);
  assert.deepEqual(leases(unused.slice(1)), []);
  assert.match(leases([1, 20_000]).join(), /one lease holds 20,000 keys/);
  assert.deepEqual(leases([15_000, 20_000, 15_000]), []);
});

test("reports watchers that lag for several seconds", () => {
  assert.match(withDeep({ lagging: { value: 1 } }).join(), /^m3, watchers: 1 watcher is lagging/);
});

test("reports ports exposed to all networks without TLS or without authentication", () => {
  const findingsForUrl = (
    url: string,
    overrides = {},
    isAuthEnabled = false,
  ): readonly string[] => {
    const settingValues = settings({
      "auto-compaction-retention": "0",
      "listen-client-urls": url,
      ...overrides,
    });
    const onlyMember = member(1, { deep: deepObservations({ settings: settingValues }) });
    return listFindings(cluster([onlyMember], { isAuthEnabled: { value: isAuthEnabled } }));
  };
  for (const open of [
    "http://0.0.0.0:2379",
    "http://[::]:2379",
    "http://:1",
    "http://203.0.113.7:1",
  ]) {
    assert.match(
      findingsForUrl(open).join(),
      /^m1, access: .* no TLS and no authentication: anyone/,
      open,
    );
  }
  for (const closed of ["http://10.0.0.1:2379", "http://[::1]:1", "http://name:1", "unix:/a"]) {
    assert.deepEqual(findingsForUrl(closed), [], closed);
  }
  assert.match(
    findingsForUrl("http://0.0.0.0:1", {}, true).join(),
    /with no TLS: anyone on the network path can read/,
  );
  const noClientAuth = { "client-cert-auth": "false" };
  assert.match(
    findingsForUrl("https://0.0.0.0:1", noClientAuth).join(),
    /with no authentication: anyone/,
  );
  assert.deepEqual(findingsForUrl("https://0.0.0.0:1", { "client-cert-auth": "true" }), []);
  assert.deepEqual(findingsForUrl("https://0.0.0.0:1", noClientAuth, true), []);
});
