import assert from "node:assert/strict";
import { test } from "node:test";
import { environmentName } from "./environment.ts";
import { FLAGS, type FlagValues } from "./flags/flags.ts";
import { ETCD_FLAG_NAMES } from "./testing/etcd-flag-names.ts";
import { type Launch, parseLaunch, warnedSettings, words } from "./testing/launch.ts";

type Settings = Readonly<Record<string, string>>;

/** Returns the same settings as flags, as variables and as a file. */
function forms(settings: Settings): [Launch, Launch, Launch] {
  const format = (line: (name: string, value: string) => string): string =>
    Object.entries(settings)
      .map(([name, value]) => line(name, value))
      .join("\n");
  const toYaml = (name: string, value: string): string =>
    name.startsWith("log-output") ? `[${value}]` : value;
  return [
    { args: format((name, value) => `--${name}=${value}`) },
    { variables: format((name, value) => `${environmentName(name)}=${value}`) },
    { file: format((name, value) => `${name}: ${toYaml(name, value)}`) },
  ];
}

function valuesOf(launch: Launch): FlagValues {
  const result = parseLaunch(launch);
  assert.equal(result.kind, "run", JSON.stringify(result));
  return result.config.flags;
}

function errorOf(launch: Launch): string {
  const result = parseLaunch(launch);
  assert.equal(result.kind === "exit" && result.code, 1, JSON.stringify(launch));
  return String(result.notices.at(-1)?.fields["error"]);
}

for (const [release, names] of Object.entries(ETCD_FLAG_NAMES)) {
  test(`every flag of etcd ${release} is defined`, () => {
    assert.deepEqual(
      words(names).filter((name) => !FLAGS.has(name)),
      [],
    );
  });
}

/** The former name, a value, and the present flag if it is not that name without `experimental-`. */
const TRANSLATED: readonly (readonly [string, string, string?])[] = [
  ["experimental-bootstrap-defrag-threshold-megabytes", "100"],
  ["experimental-compact-hash-check-time", "2m"],
  ["experimental-corrupt-check-time", "240m"],
  ["experimental-distributed-tracing-address", "collector:4317"],
  ["experimental-distributed-tracing-instance-id", "m1"],
  ["experimental-distributed-tracing-sampling-rate", "10"],
  ["experimental-distributed-tracing-service-name", "store"],
  ["experimental-enable-distributed-tracing", "true"],
  ["experimental-max-learners", "3"],
  ["experimental-peer-skip-client-san-verification", "true"],
  ["experimental-snapshot-catchup-entries", "100"],
  ["experimental-snapshot-catch-up-entries", "100", "--snapshot-catchup-entries=100"],
  ["experimental-warning-apply-duration", "1s"],
  ["experimental-warning-unary-request-duration", "1s"],
  ["experimental-watch-progress-notify-interval", "5s"],
  ["experimental-compact-hash-check-enabled", "true", "--feature-gates=CompactHashCheck=true"],
  ["experimental-enable-lease-checkpoint", "true", "--feature-gates=LeaseCheckpoint=true"],
  ["experimental-initial-corrupt-check", "true", "--feature-gates=InitialCorruptCheck=true"],
  [
    "experimental-stop-grpc-service-on-defrag",
    "true",
    "--feature-gates=StopGRPCServiceOnDefrag=true",
  ],
  [
    "experimental-txn-mode-write-with-shared-buffer",
    "false",
    "--feature-gates=TxnModeWriteWithSharedBuffer=false",
  ],
  ["log-output", "stdout", "--log-outputs=stdout"],
];

for (const [name, value, present] of TRANSLATED) {
  test(`${name} sets its successor, with one warning`, () => {
    const expected = valuesOf({
      args: present ?? `--${name.replace("experimental-", "")}=${value}`,
    });
    assert.notDeepEqual(expected, valuesOf({}));
    for (const launch of forms({ [name]: value })) {
      assert.deepEqual(valuesOf(launch), expected);
      assert.deepEqual(warnedSettings(parseLaunch(launch)), [name]);
    }
  });
}

const WITHOUT_EFFECT: Settings = {
  "backend-batch-interval": "10ms",
  "backend-batch-limit": "1000",
  "discovery-fallback": "proxy",
  "discovery-proxy": "http://proxy:3128",
  "downgrade-check-time": "1m",
  "experimental-backend-bbolt-freelist-type": "map",
  "experimental-compaction-batch-limit": "500",
  "experimental-compaction-sleep-interval": "1s",
  "experimental-downgrade-check-time": "1m",
  "experimental-memory-mlock": "true",
  "log-package-levels": "etcdserver=DEBUG",
  logger: "capnslog",
  "memory-mlock": "true",
  "next-cluster-version-compatible": "true",
  "proxy-dial-timeout": "1",
};

for (const [name, value] of Object.entries(WITHOUT_EFFECT)) {
  test(`${name} starts, with one warning`, () => {
    for (const launch of forms({ [name]: value })) {
      const result = parseLaunch(launch);
      assert.deepEqual([result.kind, warnedSettings(result)], ["run", [name]]);
    }
  });
}

for (const [name, value, remedy] of [
  ["proxy", "on", "kvorum gateway start"],
  ["proxy", "readonly", "kvorum gateway start"],
  ["discovery", "https://discovery.test/token", "--discovery-endpoints"],
  ["experimental-enable-v2v3", "/v2", "--enable-v2"],
] as const) {
  test(`${name}=${value} is refused with a remedy`, () => {
    for (const launch of forms({ [name]: value })) {
      assert.match(errorOf(launch), new RegExp(`^--${name} is not supported\\. .*${remedy}`));
    }
  });
}

test("debug selects the log level", () => {
  for (const launch of forms({ debug: "true", "log-level": "info" })) {
    assert.equal(valuesOf(launch)["log-level"], "debug");
  }
  assert.equal(valuesOf({ args: "--debug=false --log-level=warn" })["log-level"], "warn");
});

test("a former name conflicts with its successor, as in etcd 3.6", () => {
  const renamed = { "experimental-corrupt-check-time": "1m", "corrupt-check-time": "2m" };
  const mixed = {
    args: "--corrupt-check-time=2m",
    variables: "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=1m",
  };
  for (const launch of [...forms(renamed), mixed]) {
    assert.equal(
      errorOf(launch),
      "cannot set --experimental-corrupt-check-time and --corrupt-check-time at the same time, " +
        "please use --corrupt-check-time only",
    );
  }
  for (const launch of forms({
    "experimental-initial-corrupt-check": "true",
    "feature-gates": "InitialCorruptCheck=false",
  })) {
    assert.equal(
      errorOf(launch),
      "cannot specify both flags: --experimental-initial-corrupt-check=true and " +
        "--feature-gates=InitialCorruptCheck=false at the same time, " +
        "please just use --feature-gates=InitialCorruptCheck=false",
    );
  }
});

test("a variable or key may agree with its successor, but a flag may not", () => {
  for (const [former, present] of [
    [{ "experimental-corrupt-check-time": "60s" }, { "corrupt-check-time": "1m" }],
    [
      { "experimental-initial-corrupt-check": "true" },
      { "feature-gates": "InitialCorruptCheck=1" },
    ],
  ] as const) {
    const [args, ...others] = forms({ ...former, ...present });
    assert.match(errorOf(args), /at the same time/);
    for (const launch of others) assert.deepEqual(valuesOf(launch), valuesOf(forms(present)[0]));
  }
});

test("former gate flags add to --feature-gates, and joining members receive the present names", () => {
  const result = parseLaunch({
    args: `--feature-gates=AllAlpha=true --experimental-initial-corrupt-check=false
      --experimental-watch-progress-notify-interval=5s`,
  });
  assert.equal(result.kind, "run");
  assert.deepEqual(result.config.shared, [
    { flag: "feature-gates", value: "AllAlpha=true,InitialCorruptCheck=false" },
    { flag: "watch-progress-notify-interval", value: "5s" },
  ]);
  const persist = "--experimental-enable-lease-checkpoint-persist";
  assert.match(errorOf({ args: persist }), /requires enabling feature gate LeaseCheckpoint$/);
  const gates = valuesOf({ args: `${persist} --experimental-enable-lease-checkpoint` });
  assert.equal(gates["feature-gates"].get("LeaseCheckpointPersist"), true);
});
