import assert from "node:assert/strict";
import { test } from "node:test";
import * as yaml from "yaml";
import { resolveJoin } from "../features/join/config/join-settings.ts";
import { FLAG_SECTIONS, FLAGS, LEGACY_FLAGS } from "./flags/flags.ts";
import { type ConfigInput, type ConfigResult, parseConfig } from "./parse-config.ts";
import { USAGE } from "./help.ts";

const VERSIONS = { etcd: "3.7.1", kvorum: "0.1.0", node: "v20.20.0", platform: "linux/x64" };

function parse(argv: string[], overrides: Partial<ConfigInput> = {}): ConfigResult {
  const readFile = (path: string): Uint8Array => {
    throw Object.assign(new Error(`open ${path}`), { code: "ENOENT" });
  };
  const loadYaml = (): typeof yaml => yaml;
  return parseConfig({
    argv,
    env: {},
    versions: VERSIONS,
    readFile,
    readSaved: () => undefined,
    listWorkingDirectory: () => [],
    resolveJoin,
    loadYaml,
    ...overrides,
  });
}

function run(argv: string[], overrides: Partial<ConfigInput> = {}) {
  const result = parse(argv, overrides);
  assert.equal(result.kind, "run", JSON.stringify(result));
  return result.config;
}

function exit(argv: string[], overrides: Partial<ConfigInput> = {}) {
  const result = parse(argv, overrides);
  assert.equal(result.kind, "exit", JSON.stringify(result));
  return result;
}

/** Returns the `error` field of the log line that reports rejected flags. */
function getRejection(argv: string[], overrides: Partial<ConfigInput> = {}): unknown {
  const result = exit(argv, overrides);
  assert.equal(result.code, 1);
  assert.equal(result.stdout + result.stderr, "");
  assert.equal(result.notices[0]?.msg, "Running: ");
  const last = result.notices.at(-1);
  assert.equal(last?.msg, "failed to verify flags");
  return last.fields["error"];
}

test("--config does not pass for --config-file, and stops no member that has data", () => {
  for (const argv of [["--config=a.yml"], ["--config", "a.yml"]]) {
    assert.match(String(getRejection(argv)), /use --config-file$/);
  }
  const restart = parse(["--config=a.yml"], { exists: (path) => path === "default.etcd/member" });
  assert.equal(restart.kind, "run");
  assert.ok(restart.notices.some(({ msg }) => msg.endsWith("use --config-file")));
});

test("a new member starts with ETCD_CONFIG, and with --config that names no file", () => {
  assert.equal(parse([], { env: { ETCD_CONFIG: "/etc/etcd/etcd.conf" } }).kind, "run");
  for (const flag of ["--config", "--config=", "--config=false"]) {
    assert.equal(parse([flag]).kind, "run", flag);
  }
});

test("a corrupt saved join file is rejected with a one-line error", () => {
  const record = {
    invitation: "ab",
    memberId: "8e9e05c52164694d",
    clusterId: "cdf818194e3a8c32",
    flags: { name: "m4" },
    files: ["cert-file"],
  };
  const saved = (text: string): Partial<ConfigInput> => ({
    readSaved: (path) => (path.endsWith("settings.json") ? Buffer.from(text) : undefined),
  });
  assert.equal(run([], saved(JSON.stringify(record))).name, "m4");
  const { flags: _, ...withoutFlags } = record;
  const cases = [
    ["", ""],
    ["null", ""],
    [JSON.stringify(record).slice(0, -9), ""],
    [withoutFlags, ""],
    [{ ...record, memberId: "m4" }, ""],
    [{ ...record, flags: { name: 4 } }, ""],
    [{ ...record, files: "cert-file" }, ""],
    [{ ...record, flags: { nam: "m4" } }, ' (unknown flag "nam")'],
    [{ ...record, flags: { "max-learners": "x" } }, " (max-learners: parse error)"],
  ] as const;
  for (const [content, what] of cases) {
    const text = typeof content === "string" ? content : JSON.stringify(content);
    assert.equal(
      getRejection(["--data-dir=d"], saved(text)),
      `d/joined/settings.json is corrupt${what}: remove it and pass the member's flags explicitly`,
    );
  }
});

const file = (text: string): Partial<ConfigInput> => ({ readFile: () => Buffer.from(text) });
const FILE_ARGS = ["--config-file", "kvorum.yml"];

const syntaxErrors: [string[], string][] = [
  [["--foo"], "flag provided but not defined: -foo"],
  [["-x"], "flag provided but not defined: -x"],
  [["--experimental-name=a"], "flag provided but not defined: -experimental-name"],
  [["--name"], "flag needs an argument: -name"],
  [["---x"], "bad flag syntax: ---x"],
  [["-=1"], "bad flag syntax: -=1"],
  [["--snapshot-count=abc"], 'invalid value "abc" for flag -snapshot-count: parse error'],
  [["--snapshot-count=-1"], 'invalid value "-1" for flag -snapshot-count: parse error'],
  [
    ["--heartbeat-interval=99999999999999999999999"],
    'invalid value "99999999999999999999999" for flag -heartbeat-interval: value out of range',
  ],
  [
    ["--grpc-keepalive-min-time=5"],
    'invalid value "5" for flag -grpc-keepalive-min-time: parse error',
  ],
  [["--pre-vote=maybe"], 'invalid boolean value "maybe" for -pre-vote: parse error'],
  [["--max-learners=x"], 'invalid value "x" for flag -max-learners: parse error'],
  [["--quota-backend-bytes=1e3"], 'invalid value "1e3" for flag -quota-backend-bytes: parse error'],
  [
    ["--max-concurrent-streams=-1"],
    'invalid value "-1" for flag -max-concurrent-streams: strconv.ParseUint: parsing "-1": invalid syntax',
  ],
  [
    ["--max-concurrent-streams=4294967296"],
    'invalid value "4294967296" for flag -max-concurrent-streams: strconv.ParseUint: parsing "4294967296": value out of range',
  ],
  [
    ["--listen-peer-urls=foo"],
    'invalid value "foo" for flag -listen-peer-urls: URL scheme must be http, https, unix, or unixs: foo',
  ],
  [
    ["--listen-peer-urls=http://a"],
    'invalid value "http://a" for flag -listen-peer-urls: URL address does not have the form "host:port": http://a',
  ],
  [
    ["--listen-peer-urls=http://a:1/x"],
    'invalid value "http://a:1/x" for flag -listen-peer-urls: URL must not contain a path: http://a:1/x',
  ],
  [
    ["--listen-peer-urls=http://a b:1"],
    'invalid value "http://a b:1" for flag -listen-peer-urls: parse "http://a b:1": invalid character " " in host name',
  ],
  [
    ["--listen-client-urls=127.0.0.1:2379"],
    'invalid value "127.0.0.1:2379" for flag -listen-client-urls: parse "127.0.0.1:2379": first path segment in URL cannot contain colon',
  ],
  [
    ["--initial-cluster-state=bogus"],
    'invalid value "bogus" for flag -initial-cluster-state: invalid value',
  ],
  [
    ["--v2-deprecation=never"],
    'invalid value "never" for flag -v2-deprecation: invalid value "never"',
  ],
  [
    ["--feature-gates=Bogus=true"],
    'invalid value "Bogus=true" for flag -feature-gates: unrecognized feature gate: Bogus',
  ],
  [
    ["--feature-gates=LeaseCheckpoint"],
    'invalid value "LeaseCheckpoint" for flag -feature-gates: missing bool value for LeaseCheckpoint',
  ],
  [
    ["--cors=foo"],
    'invalid value "foo" for flag -cors: URL scheme must be http, https, unix, or unixs: foo',
  ],
];
for (const [argv, line] of syntaxErrors) {
  test(`command line: rejects ${argv.join(" ")} with exit code 2`, () => {
    const result = exit(argv);
    assert.equal(result.code, 2);
    assert.equal(
      result.stderr.replace(/^Did you mean.*\n/m, ""),
      `${line}\nRun 'kvorum --help' for usage.\n`,
    );
    assert.deepEqual(result.notices, []);
  });
}

test("command line: accepts one or two dashes, and values after = or as the next argument", () => {
  const config = run(["-name", "a", "--data-dir=/d", "-wal-dir=/w", "--snapshot-count", "0x10"]);
  assert.equal(config.name, "a");
  assert.equal(config.dataDir, "/d");
  assert.equal(config.flags["wal-dir"], "/w");
  assert.equal(config.flags["snapshot-count"], 16);
});

test("command line: accepts booleans bare or after =, never as the next argument", () => {
  assert.equal(run(["--pre-vote=false"]).flags["pre-vote"], false);
  assert.equal(run(["--unsafe-no-fsync"]).flags["unsafe-no-fsync"], true);
  assert.equal(getRejection(["--pre-vote", "false"]), '"false" is not a valid flag');
});

test("command line: rejects arguments that are not flags", () => {
  assert.equal(getRejection(["extra"]), '"extra" is not a valid flag');
  assert.equal(getRejection(["--", "--name=a"]), '"--name=a" is not a valid flag');
});

test("command line: prints the version with the line that scripts look for", () => {
  const result = exit(["--version"]);
  assert.equal(result.code, 0);
  assert.match(result.stdout, /^etcd Version: 3\.7\.1\n/);
  assert.equal(result.stdout.trimEnd().split("\n").length, 4);
});

for (const flag of ["-h", "-help", "--help"]) {
  test(`command line: ${flag} prints the flags on stdout and the usage on stderr`, () => {
    const result = exit([flag]);
    assert.equal(result.code, 0);
    assert.ok(result.stdout.startsWith(USAGE));
    for (const { name } of FLAG_SECTIONS.flatMap((section) => section.flags)) {
      assert.ok(result.stdout.includes(`  --${name} '`), `${name} is missing`);
    }
  });
}

test("command line: accepts ignored flags and reports them", () => {
  const result = parse(["--name=a", "--data-dir=d", "--force", "--snapshot=1"]);
  assert.equal(result.kind, "run");
  assert.deepEqual(
    result.notices.slice(1).map((notice) => notice.fields["flag-name"]),
    ["force", "snapshot"],
  );
});

test("command line: reports unsupported subcommands by name", () => {
  assert.match(exit(["grpc-proxy", "start"]).stderr, /kvorum grpc-proxy is not supported/);
});

test("defaults: match etcd's", () => {
  const config = run([]);
  assert.equal(config.name, "default");
  assert.equal(config.dataDir, "default.etcd");
  assert.equal(config.flags["initial-cluster"], "default=http://localhost:2380");
  assert.deepEqual(
    config.flags["listen-client-urls"].map((url) => url.text),
    ["http://localhost:2379"],
  );
  assert.equal(config.flags["heartbeat-interval"], 100);
  assert.equal(config.flags["election-timeout"], 1000);
  assert.equal(config.flags["quota-backend-bytes"], 2147483648);
  assert.equal(config.flags["max-request-bytes"], 1572864);
  assert.equal(config.flags["max-concurrent-streams"], 4294967295);
  assert.equal(config.flags["grpc-keepalive-interval"], 7_200_000);
  assert.equal(config.flags["watch-progress-notify-interval"], 600_000);
  assert.deepEqual(config.flags["log-outputs"], ["default"]);
});

test("no flag is declared twice, or with a misspelled property, which the compiler would allow", () => {
  const flags = FLAG_SECTIONS.flatMap((section) => section.flags);
  const known =
    /^(name|kind|unit|valid|default|displayedDefault|scope|support|extension|isRepeatable|deprecation|help)$/;
  for (const flag of flags) {
    assert.equal(FLAGS.get(flag.name), flag, flag.name);
    for (const key of Object.keys(flag)) assert.match(key, known, `--${flag.name} has ${key}`);
  }
});

test("defaults: every flag accepts its default value", () => {
  const argv = [...FLAGS.values()]
    .filter((flag) => !["config-file", "version", "data-dir"].includes(flag.name))
    .filter((flag) => !LEGACY_FLAGS.includes(flag))
    .map((flag) => `--${flag.name}=${flag.default}`);
  assert.equal(run(argv).name, "default");
});

test("defaults: the initial cluster uses the member's name", () => {
  assert.equal(
    run(["--name=m", "--initial-advertise-peer-urls=http://b:1,http://a:1"]).flags[
      "initial-cluster"
    ],
    "m=http://a:1,m=http://b:1",
  );
});

test("defaults: an empty URL list keeps the default", () => {
  assert.equal(
    run(["--listen-peer-urls="]).flags["listen-peer-urls"][0]?.text,
    "http://localhost:2380",
  );
});

test("defaults: a disabled quota is 0", () => {
  assert.equal(run(["--quota-backend-bytes=-1"]).flags["quota-backend-bytes"], 0);
});

test("defaults: a value that stands for the default in etcd selects it", () => {
  const { flags, authToken } = run([]);
  for (const name of ["auth-token-ttl", "snapshot-count", "snapshot-catchup-entries"] as const) {
    assert.equal(run([`--${name}=0`]).flags[name], flags[name], name);
  }
  assert.deepEqual(run(["--auth-token-ttl=0"]).authToken, authToken);
  const progress = "watch-progress-notify-interval";
  assert.equal(run([`--${progress}=-1s`]).flags[progress], flags[progress]);
  const readFile = () => Buffer.from("peer-auto-tls: true\nself-signed-cert-validity: 0");
  assert.equal(run(["--config-file=c.yml"], { readFile }).peerTls.selfSignedYears, 1);
});

test("defaults: a progress interval below the minimum is raised", () => {
  assert.equal(
    run(["--watch-progress-notify-interval=1ms"]).flags["watch-progress-notify-interval"],
    100,
  );
});

test("defaults: peer timeouts below the minimum are raised and logged", () => {
  const result = parse(["--raft-read-timeout=1s", "--raft-write-timeout=7s"]);
  assert.equal(result.kind, "run");
  const { flags } = result.config;
  assert.deepEqual([flags["raft-read-timeout"], flags["raft-write-timeout"]], [5_000, 7_000]);
  const raised = result.notices.filter(({ msg }) => msg.includes("increased"));
  assert.deepEqual(
    raised.map(({ msg }) => msg),
    ["raft-read-timeout increased to minimum value: 5s"],
  );
});

const HTTPS = ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://a:1"];
const PAIR = ["--cert-file=c", "--key-file=k"];
const rotationFlags = (json: string, ...outputs: string[]): string[] => [
  `--log-outputs=${outputs.join(",") || "a.log"}`,
  "--enable-log-rotation",
  `--log-rotation-config-json=${json}`,
];
const ONE_FILE =
  "--log-outputs requires a single file path when --log-rotate-config-json is defined";
const MISMATCH = "invalid log rotation config: json: cannot unmarshal";
const FIELD = "into Go struct field logRotationConfig.Logger";
const rotationErrors: [string[], string][] = [
  [["--enable-log-rotation"], ONE_FILE],
  [rotationFlags("{}", "stderr"), ONE_FILE],
  [rotationFlags("{}", "a", "b"), ONE_FILE],
  [rotationFlags('{"maxsize": true}'), `${MISMATCH} bool ${FIELD}.maxsize of type int`],
  [rotationFlags('{"MaxAge": 1.5}'), `${MISMATCH} number 1.5 ${FIELD}.maxage of type int`],
  [rotationFlags('{"compress": 1}'), `${MISMATCH} number ${FIELD}.compress of type bool`],
  [rotationFlags("[1]"), `${MISMATCH} array into Go value of type embed.logRotationConfig`],
  [["--scrub-interval=-5s"], "--scrub-interval must be >=0 (set to -5s)"],
  [rotationFlags('{"maxsize": -1}'), "invalid log rotation config: maxsize is negative"],
  [
    rotationFlags('{"maxsize": true'),
    "improperly formatted log rotation config: unexpected end of JSON input",
  ],
];
const validationErrors: [string[], string][] = [
  [
    ["--listen-peer-urls=http://example.com:2380"],
    "expected IP in URL for binding (http://example.com:2380)",
  ],
  [
    ["--listen-client-urls=http://:2379", "--advertise-client-urls=http://a:1"],
    "expected IP in URL for binding (http://:2379)",
  ],
  [
    ["--initial-advertise-peer-urls=http://:2380"],
    '--initial-advertise-peer-urls "http://:2380" must be "host:port" (unexpected empty host (http://:2380))',
  ],
  [
    ["--advertise-client-urls=http://:2379"],
    '--advertise-client-urls "http://:2379" must be in the format "host:port", "unix:/path/to/socket" or "unixs:/path/to/socket" (unexpected empty host (http://:2379))',
  ],
  [["--heartbeat-interval=0"], "--heartbeat-interval must be >0 (set to 0ms)"],
  [["--election-timeout=0"], "--election-timeout must be >0 (set to 0ms)"],
  [
    ["--heartbeat-interval=300"],
    "--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[300ms]",
  ],
  [
    ["--election-timeout=50001"],
    "--election-timeout[50001ms] is too long, and should be set less than 50000ms",
  ],
  [
    ["--listen-client-urls=http://127.0.0.1:1"],
    "--advertise-client-urls is required when --listen-client-urls is set explicitly",
  ],
  [["--auto-compaction-mode=x"], 'unknown auto-compaction-mode "x"'],
  [["--auto-compaction-mode="], "undefined auto-compaction-mode"],
  [
    ["--auto-compaction-retention=-1"],
    'error parsing CompactionRetention: time: invalid duration "-1"',
  ],
  [
    ["--auto-compaction-retention=-1h"],
    'invalid auto-compaction-retention "-1h" for mode periodic',
  ],
  [["--discovery-token=t"], "both --discovery-token and --discovery-endpoints must be set"],
  [["--discovery-endpoints=a"], "both --discovery-token and --discovery-endpoints must be set"],
  [
    ["--discovery-token=t", "--discovery-endpoints=a,,b"],
    "--discovery-endpoints must not contain empty endpoints",
  ],
  [
    ["--discovery-srv=d", "--initial-cluster=a=http://a:1"],
    'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
  ],
  [
    ["--discovery-fallback=proxy", "--discovery-token=t", "--discovery-endpoints=a"],
    'v2 proxy is deprecated, and --discovery-fallback can\'t be configured as "proxy"',
  ],
  [["--logger=foo"], 'unknown logger option "foo"'],
  [["--log-level=foo"], 'unrecognized level: "foo"'],
  [["--log-format=foo"], "unknown log format: foo, supported values json, console"],
  [["--log-outputs=default,stdout"], 'multi logoutput for "default" is not supported yet'],
  ...rotationErrors,
  [
    ["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=-1"],
    "distributed tracing configurition is not valid: (tracing sampling rate must be positive)",
  ],
  [
    ["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000001"],
    "distributed tracing configurition is not valid: (tracing sampling rate must be less than 1000000)",
  ],
  [["--tls-min-version=foo"], 'unexpected TLS version "foo" (must be one of: TLS1.2, TLS1.3)'],
  [
    ["--feature-gates=LeaseCheckpointPersist=true"],
    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
  ],
  [["--compact-hash-check-time=0"], "--compact-hash-check-time must be >0 (set to 0s)"],
  [
    ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://a:1"],
    "TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme",
  ],
  [
    ["--listen-client-http-urls=https://127.0.0.1:1"],
    "TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme",
  ],
  [
    ["--listen-metrics-urls=https://127.0.0.1:1"],
    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url",
  ],
  [
    ["--listen-client-http-urls=http://localhost:2379"],
    "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url http://localhost:2379",
  ],
  [
    ["--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"],
    "min version (TLS1.3) is greater than max version (TLS1.2)",
  ],
  [
    ["--tls-min-version=TLS1.3", "--cipher-suites=TLS_AES_128_GCM_SHA256"],
    "cipher suites cannot be configured when only TLS1.3 is enabled",
  ],
  [["--cipher-suites=X"], 'unexpected TLS cipher suite "X"'],
  [
    ["--cipher-suites=TLS_RSA_WITH_RC4_128_SHA"],
    "TLS cipher suite TLS_RSA_WITH_RC4_128_SHA is not supported",
  ],
  [[...HTTPS, "--cert-file=c"], "KeyFile and CertFile must both be present[key: , cert: c]"],
  [[...HTTPS, ...PAIR, "--client-cert-auth"], "--client-cert-auth requires --trusted-ca-file"],
  [
    [...HTTPS, ...PAIR, "--client-cert-allowed-cn=a,"],
    "--client-cert-allowed-cn contains an empty name",
  ],
  [["--peer-cert-allowed-hostname=,"], "--peer-cert-allowed-hostname contains an empty name"],
  [
    [...HTTPS, ...PAIR, "--client-cert-allowed-cn=b,a", "--client-cert-allowed-hostname=c"],
    'AllowedCNs and AllowedHostnames are mutually exclusive (cns=["a" "b"], hostnames=["c"])',
  ],
  [
    [...HTTPS, "--auto-tls", "--self-signed-cert-validity=0"],
    "selfSignedCertValidity is invalid,it should be greater than 0",
  ],
  [
    [...HTTPS, "--auto-tls", "--client-cert-auth"],
    "--auto-tls creates a self-signed certificate and cannot be combined with " +
      "--trusted-ca-file or other client certificate restrictions",
  ],
  [
    ["--listen-peer-urls=https://127.0.0.1:1"],
    "cannot listen on TLS for 127.0.0.1:1: KeyFile and CertFile are not presented",
  ],
  [["--peer-key-file=k"], "KeyFile and CertFile must both be present[key: k, cert: ]"],
  [
    ["--peer-client-cert-file=c"],
    "ClientKeyFile and ClientCertFile must both be present or both absent: key: , cert: c]",
  ],
  [
    [
      "--listen-peer-urls=https://127.0.0.1:1",
      "--peer-cert-file=c",
      "--peer-key-file=k",
      "--peer-client-cert-auth",
    ],
    "--peer-client-cert-auth requires --peer-trusted-ca-file",
  ],
];
const jwt = (options: string, reason: string): [string[], string] => {
  const text = `jwt${options}`;
  return [[`--auth-token=${text}`], `invalid --auth-token "${text}": ${reason}`];
};
validationErrors.push(
  [["--auth-token="], 'invalid --auth-token "": unknown token type "", expected simple or jwt'],
  jwt("", "sign-method is missing"),
  jwt(",sign-method=RS256", "pub-key or priv-key is required"),
  jwt(",sign-method=none,priv-key=a", 'unknown sign-method "none"'),
  jwt(",sign-method=RS256,priv-key=a,ttl=0s", 'ttl "0s" is not a positive duration'),
  jwt(",sign-method=RS256,sign-method=RS256", "sign-method is specified twice"),
);
for (const [argv, text] of validationErrors) {
  test(`validation: rejects ${argv.join(" ")}`, () => assert.equal(getRejection(argv), text));
}

test("as in etcd, an unknown JWT option causes a warning, and an empty ttl is the default", () => {
  const result = parse(["--auth-token=jwt,sign-method=RS256,priv-key=a,ttl=,color=red"]);
  assert.equal(result.kind, "run");
  assert.equal(result.config.authToken.ttlMs, 300_000);
  const notice = result.notices.find(({ msg }) => msg === "unknown JWT options");
  assert.deepEqual(notice?.fields, { keys: ["color"] });
});

test("logging: rotation applies only when enabled, with lumberjack's defaults", () => {
  assert.equal(run(["--log-rotation-config-json=x"]).logRotation, undefined);
  assert.deepEqual(run(rotationFlags("{}", "a.log", "stderr")).logRotation, {
    bytesMax: 104_857_600,
    ageMsMax: Infinity,
    backupsMax: Infinity,
    usesLocalTime: false,
    compress: false,
  });
  const json = '{"MaxSize": 1, "maxage": 2, "maxbackups": 3, "localtime": true, "compress": true}';
  assert.deepEqual(run(rotationFlags(json)).logRotation, {
    bytesMax: 1_048_576,
    ageMsMax: 172_800_000,
    backupsMax: 3,
    usesLocalTime: true,
    compress: true,
  });
});

test("logging: level and format names match etcd's logger", () => {
  assert.equal(run(["--log-level="]).flags["log-level"], "info");
  assert.equal(run(["--log-level=WARNING"]).flags["log-level"], "warn");
  assert.equal(run(["--log-format="]).flags["log-format"], "json");
});

test("metrics: can use separate ports, and are extensive only on request", () => {
  const url = "--listen-metrics-urls=http://127.0.0.1:1";
  assert.deepEqual(
    run([url]).flags["listen-metrics-urls"].map(({ text }) => text),
    ["http://127.0.0.1:1"],
  );
  assert.equal(run([]).flags.metrics, "basic");
  assert.equal(run(["--metrics=extensive"]).flags.metrics, "extensive");
});

test("discovery: replaces the initial cluster", () => {
  const service = ["--discovery-token=t", "--discovery-endpoints=b, a"];
  const { flags, discovery } = run([...service, "--discovery-user=u:p:q"]);
  assert.equal(flags["initial-cluster"], "");
  assert.deepEqual(discovery, {
    kind: "service",
    token: "t",
    endpoints: ["a", "b"],
    dialTimeoutMs: 2_000,
    requestTimeoutMs: 5_000,
    keepaliveTimeMs: 2_000,
    keepaliveTimeoutMs: 6_000,
    usesTls: false,
    skipsVerification: false,
    certFile: "",
    keyFile: "",
    trustedCaFile: "",
    user: "u",
    password: "p:q",
  });
  const byDns = run(["--discovery-srv=d", "--discovery-srv-name=n"]);
  assert.deepEqual(byDns.discovery, { kind: "dns", domain: "d", serviceName: "n" });
  assert.equal(byDns.flags["initial-cluster"], "");
  assert.equal(run(["--discovery-srv-name=n"]).flags["initial-cluster"], "");
  assert.equal(run([]).discovery, undefined);
});

test("discovery: uses TLS when any TLS flag is set", () => {
  const service = ["--discovery-token=t", "--discovery-endpoints=a"];
  for (const flag of ["insecure-transport=false", "insecure-skip-tls-verify", "cacert=c"]) {
    const { discovery } = run([...service, `--discovery-${flag}`]);
    assert.ok(discovery?.kind === "service" && discovery.usesTls, flag);
  }
});

test("authentication: parses the token and bcrypt flags", () => {
  const { authToken, flags } = run(["--auth-token-ttl=7", "--bcrypt-cost=12"]);
  assert.deepEqual([authToken, flags["bcrypt-cost"]], [{ kind: "simple", ttlMs: 7_000 }, 12]);
  assert.deepEqual(run(["--auth-token=jwt,sign-method=ES256,priv-key=a=b,ttl=1m"]).authToken, {
    kind: "jwt",
    signMethod: "ES256",
    publicKeyFile: "",
    privateKeyFile: "a=b",
    ttlMs: 60_000,
  });
  assert.equal(run(["--bcrypt-cost=99"]).flags["bcrypt-cost"], 10);
  assert.ok(warnings(["--bcrypt-cost=99"]).includes("invalid bcrypt cost; using default"));
});

function warnings(argv: string[]): string[] {
  const result = parse(argv);
  assert.equal(result.kind, "run", JSON.stringify(result));
  return result.notices.filter(({ level }) => level === "warn").map(({ msg }) => msg);
}

test("TLS: flags apply to TLS URLs and cause warnings for plaintext URLs", () => {
  const { clientTls, peerTls } = run([
    ...HTTPS,
    ...PAIR,
    "--trusted-ca-file=ca",
    "--cipher-suites=TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
    "--tls-max-version=TLS1.2",
    "--peer-auto-tls",
    "--peer-skip-client-san-verification",
  ]);
  assert.deepEqual([clientTls.certFile, clientTls.trustedCaFile], ["c", "ca"]);
  assert.match(clientTls.ciphers, /^ECDHE-RSA-CHACHA20-POLY1305:AES128-SHA:TLS_AES_128_GCM/);
  assert.deepEqual([clientTls.minVersion, peerTls.maxVersion], ["TLSv1.2", "TLSv1.2"]);
  assert.deepEqual([clientTls.isSelfSigned, peerTls.isSelfSigned], [false, true]);
  assert.equal(peerTls.checksAddress, false);
  const ignored = /^scheme is http or unix while .* ignoring/;
  assert.ok(warnings([...PAIR, "--client-cert-auth"]).some((msg) => ignored.test(msg)));
  const unrestricted = warnings([...HTTPS, ...PAIR, "--client-crl-file=crl", "--auto-tls"]);
  assert.ok(unrestricted.some((msg) => msg.startsWith("client certificates are not required")));
  assert.ok(unrestricted.includes("ignoring client auto TLS since certs given"));
  const open = warnings(["--peer-cert-allowed-cn=a"]);
  assert.ok(
    open.some((msg) => msg.startsWith("inbound peer connections do not require a certificate")),
  );
});

test("unsupported settings: warns about a flag that has no effect", () => {
  const result = parse(["--backend-bbolt-freelist-type=array"]);
  assert.equal(result.kind, "run");
  assert.ok(result.notices.some((notice) => notice.msg === "flag has no effect"));
});

test("environment: sets flags", () => {
  const env = { ETCD_NAME: "a", ETCD_INITIAL_CLUSTER: "a=http://a:1", ETCD_PRE_VOTE: "" };
  const config = run([], { env });
  assert.equal(config.name, "a");
  assert.equal(config.flags["initial-cluster"], "a=http://a:1");
  assert.equal(config.flags["pre-vote"], true);
});

test("environment: setting both a variable and its flag is fatal", () => {
  const result = exit(["--name=b"], { env: { ETCD_NAME: "a" } });
  assert.equal(result.code, 1);
  const [notice] = result.notices;
  assert.equal(notice?.level, "fatal");
  assert.match(notice.msg, /^conflicting environment variable is shadowed by/);
  assert.deepEqual(notice.fields, { "environment-variable": "ETCD_NAME" });
});

test("environment: an invalid value is reported with its variable", () => {
  const env = { ETCD_SNAPSHOT_COUNT: "x" };
  assert.equal(getRejection([], { env }), 'invalid value "x" for ETCD_SNAPSHOT_COUNT: parse error');
});

test("environment: reports used and unknown variables, with secrets redacted", () => {
  const env = {
    ETCD_NAME: "a",
    ETCD_FOO: "1",
    ETCD_OLD_PASSWORD: "p",
    ETCD_UNSUPPORTED_ARCH: "x",
  };
  const result = parse([], { env });
  assert.deepEqual(
    result.notices.slice(1, 4).map((notice) => notice.fields),
    [
      { "variable-name": "ETCD_NAME", "variable-value": "a" },
      { "environment-variable": "ETCD_FOO=1" },
      { "environment-variable": "ETCD_OLD_PASSWORD=***" },
    ],
  );
});

test("configuration file: replaces flags and variables, and reads YAML", () => {
  const text = [
    "name: m1",
    "data-dir: null",
    "listen-client-urls: http://127.0.0.1:2,http://127.0.0.1:1",
    "advertise-client-urls: http://a:1",
    "heartbeat-interval: 50",
    "grpc-keepalive-min-time: 5000000000",
    "log-outputs: [stderr]",
    "pre-vote: false",
    "no-such-key: 1",
    "client-transport-security:",
    "  cert-file:",
    "  client-cert-auth: false",
    "",
  ].join("\n");
  const overrides = { ...file(text), env: { ETCD_NAME: "ignored" } };
  const config = run([...FILE_ARGS, "--name=ignored"], overrides);
  assert.equal(config.name, "m1");
  assert.equal(config.dataDir, "m1.etcd");
  assert.deepEqual(
    config.flags["listen-client-urls"].map((url) => url.port),
    ["1", "2"],
  );
  assert.equal(config.flags["heartbeat-interval"], 50);
  assert.equal(config.flags["grpc-keepalive-min-time"], 5000);
  assert.deepEqual(config.flags["log-outputs"], ["stderr"]);
  assert.equal(config.flags["pre-vote"], false);
});

test("configuration file: TLS settings are in nested maps", () => {
  const text = [
    "listen-client-urls: https://127.0.0.1:1",
    "client-transport-security:",
    "  cert-file: c",
    "  key-file: k",
    "  trusted-ca-file: ca",
    "  allowed-cn: [x, y]",
    "peer-transport-security:",
    "  auto-tls: true",
    "cipher-suites: [TLS_RSA_WITH_AES_128_CBC_SHA]",
    "",
  ].join("\n");
  const { clientTls, peerTls } = run(FILE_ARGS, file(text));
  assert.deepEqual(
    [clientTls.certFile, clientTls.keyFile, clientTls.trustedCaFile],
    ["c", "k", "ca"],
  );
  assert.deepEqual(clientTls.allowedNames, ["x", "y"]);
  assert.match(clientTls.ciphers, /^AES128-SHA:/);
  assert.ok(peerTls.isSelfSigned);
});

test("configuration file: discovery settings are in nested maps", () => {
  const text = [
    "discovery-fallback: proxy",
    "discovery-config:",
    "  token: t",
    "  endpoints: [a]",
    "  dial-timeout: 3000000000",
    "  secure: {cacert: ca, insecure-transport: false}",
    "  auth: {username: u, password: p}",
  ].join("\n");
  const { discovery, flags } = run(FILE_ARGS, file(text));
  assert.ok(discovery?.kind === "service");
  const { dialTimeoutMs, endpoints, password, trustedCaFile, user } = discovery;
  assert.deepEqual(
    [endpoints, dialTimeoutMs, trustedCaFile, user, password],
    [["a"], 3_000, "ca", "u", "p"],
  );
  assert.equal(flags["initial-cluster"], "");
});

test("configuration file: reads JSON, and takes the path from the environment", () => {
  const overrides = { ...file('{"name": "j", "max-txn-ops": 7}'), env: { ETCD_CONFIG_FILE: "c" } };
  const config = run([], overrides);
  assert.equal(config.name, "j");
  assert.equal(config.flags["max-txn-ops"], 7);
});

const fileErrors: [string, string][] = [
  ["name: a\nsnapshot-count: 5s", '2: snapshot-count: expected an integer, got "5s"'],
  [
    "history-max-bytes: 4G",
    '1: history-max-bytes: expected an integer or a size such as 4GiB or 500MB, got "4G"',
  ],
  ["heartbeat-interval: '5'", '1: heartbeat-interval: expected an integer, got "5" in quotes'],
  ["name: [a]", "1: name: expected a single value, got a list"],
  ['pre-vote: "x"', '1: pre-vote: expected true or false, got "x"'],
  ['pre-vote: "yes"', '1: pre-vote: expected true or false, got "yes" in quotes'],
  [
    "watch-progress-notify-interval: 5y",
    '1: watch-progress-notify-interval: expected an integer number of nanoseconds or a duration such as 90s, 12h or 7d, got "5y"',
  ],
  ["log-outputs: abc", '1: log-outputs: expected a list, got "abc"; write [abc]'],
  [
    "My member\nname: a",
    '1: not a valid setting; write "name: value", or start a comment with "#"',
  ],
  ["name: a\n---\nname: b", "2: a second YAML document starts here, but only one is supported"],
  ["- abc", '1: expected settings of the form "name: value"'],
  ["initial-cluster-state: x", "1: initial-cluster-state: invalid value"],
  ["peer-transport-security: 1", "1: peer-transport-security: expected a map of settings"],
  [
    "discovery-config: {auth: {token: x}}",
    "1: discovery-config.auth.token is not supported by this version of kvorum: set username and password instead",
  ],
  [
    "client-transport-security:\n  allowed-cn: a",
    '2: client-transport-security.allowed-cn: expected a list, got "a"; write [a]',
  ],
];
for (const [text, error] of fileErrors) {
  test(`configuration file: rejects ${text.replace("\n", " / ")}`, () =>
    assert.equal(getRejection(FILE_ARGS, file(text)), `kvorum.yml:${error}`));
}

const inconsistent: [string, string][] = [
  [
    "peer-transport-security: {cert-file: a}",
    "KeyFile and CertFile must both be present[key: , cert: a]",
  ],
  [
    "heartbeat-interval: 900",
    "--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[900ms]",
  ],
];
for (const [text, error] of inconsistent) {
  test(`configuration file: rejects ${text}`, () =>
    assert.equal(getRejection(FILE_ARGS, file(text)), error));
}

test("configuration file: rejects invalid YAML and a missing file", () => {
  assert.match(
    String(getRejection(FILE_ARGS, file("x: y\na: b: c"))),
    /^kvorum.yml:2: Nested mappings/,
  );
  assert.equal(getRejection(["--config-file=nope"]), "open nope: no such file or directory");
});

test("configuration file: prints an invalid URL without a log line", () => {
  const result = exit(FILE_ARGS, file("listen-client-urls: http://a"));
  assert.equal(result.code, 1);
  assert.equal(
    result.stderr,
    'kvorum.yml:1: unexpected error setting up listen-client-urls: URL address does not have the form "host:port": http://a\n',
  );
});

test("configuration file: aliases with a huge expansion are cheap to load", () => {
  const names = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];
  const levels = names.map((name, i) => {
    const before = names[i - 1];
    return `${name}: &${name} [${Array<string>(9)
      .fill(before === undefined ? "x" : `*${before}`)
      .join()}]`;
  });
  assert.equal(run(FILE_ARGS, file(`${levels.join("\n")}\nname: n\nk: &k [*k]`)).name, "n");
});

test("a joining member can use https URLs before it has a certificate", () => {
  const urls = [
    "--listen-client-urls=https://10.0.0.2:2379",
    "--listen-peer-urls=https://10.0.0.2:2380",
  ];
  const { flags, join } = run(["--name=m2", "--join=https://10.0.0.1:2379", ...urls]);
  assert.equal(flags["listen-client-urls"][0]?.text, "https://10.0.0.2:2379");
  assert.ok(join !== undefined);
});

const AUTO_JOIN = [
  "--auto-join",
  "--initial-cluster=m1=https://m1.test:2380,m2=https://m2.test:2390",
];

function autoJoinUrls(argv: string[], overrides: Partial<ConfigInput>): string[] {
  const { flags } = run([...AUTO_JOIN, ...argv], { hostName: "m2.test", ...overrides });
  const names = [
    "listen-client-urls",
    "advertise-client-urls",
    "listen-peer-urls",
    "initial-advertise-peer-urls",
  ] as const;
  return names.flatMap((name) => flags[name].map(({ text }) => text));
}

test("--auto-join derives the name and URLs from the host name", () => {
  assert.deepEqual(autoJoinUrls(["--auto-tls", "--peer-auto-tls"], {}), [
    "https://0.0.0.0:2379",
    "https://m2.test:2379",
    "https://0.0.0.0:2390",
    "https://m2.test:2390",
  ]);
});

test("--auto-join keeps the saved listeners and TLS of a member that has joined", () => {
  const saved = (flags: Record<string, string>): Partial<ConfigInput> => {
    const files = ["cert-file", "key-file", "peer-cert-file", "peer-key-file"];
    const settings = { invitation: "", memberId: "1", clusterId: "2", flags, files };
    const bytes = Buffer.from(JSON.stringify(settings));
    return { readSaved: (path) => (path.endsWith("settings.json") ? bytes : undefined) };
  };
  assert.equal(autoJoinUrls([], saved({}))[0], "https://0.0.0.0:2379");
  const url = "https://10.0.0.2:3379";
  const urls = autoJoinUrls([], saved({ "listen-client-urls": url, "advertise-client-urls": url }));
  assert.deepEqual(urls.slice(0, 2), [url, url]);
});

test("--auto-join rejects settings that cannot work", () => {
  const cases = [
    [["--auto-join"], /needs --initial-cluster/],
    [["--initial-auth"], /--initial-auth needs --auto-join/],
    [[...AUTO_JOIN, "--name=m3"], /has no member named "m3"/],
    [
      ["--auto-join", "--initial-cluster=m1=https://m1.test:2380"],
      /has no member named "m2", which is this host's name: set --name/,
    ],
    [[...AUTO_JOIN, "--initial-auth"], /needs --client-cert-auth/],
    [[...AUTO_JOIN, "--initial-restore-at=7"], /needs --initial-restore-from/],
    [
      [...AUTO_JOIN, "--initial-restore-from=file:///a", "--initial-restore-at=now"],
      /must be a revision or a time/,
    ],
  ] as const;
  for (const [argv, expected] of cases) {
    assert.match(String(getRejection([...argv, "--peer-auto-tls"], { hostName: "m2" })), expected);
  }
});

test("--initial-restore-at rejects a day that its month lacks", () => {
  const argv = [...AUTO_JOIN, "--name=m2", "--peer-auto-tls", "--initial-restore-from=file:///a"];
  const at = (day: string): string[] => [...argv, `--initial-restore-at=${day}T23:30:00-05:00`];
  assert.equal(run(at("2026-02-28")).initialRestore?.target.timeMs, Date.UTC(2026, 2, 1, 4, 30));
  assert.match(String(getRejection(at("2026-02-30"))), /must be a revision or a time/);
});

test("recipients come from a repeated flag, a variable or a list in the file", () => {
  const age = "age1xzdq4qmjj56qepuj3g2vf2gm5j8ve9zr5cwlk72vlklnns9rsggqt2dll5";
  const ssh = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPfay+SV3E+zSObhLxhS7ecSERsSSo6MUgXPAUB3/h+q";
  const items = [`${ssh} Doe, J\r\n# Ops, on call`, age];
  const readFile = () => Buffer.from(JSON.stringify({ "backup-recipients": items }));
  for (const { backup, flags } of [
    run(items.map((item) => `--backup-recipients=${item}`)),
    run([], { env: { ETCD_BACKUP_RECIPIENTS: items.join("\n") } }),
    run(["--config-file=kvorum.yml"], { readFile }),
  ]) {
    assert.deepEqual(backup.recipients, [age, ssh]);
    assert.deepEqual(flags["backup-recipients"], [age, ssh]);
  }
  const env = { ETCD_BACKUP_RECIPIENTS: "AGE-SECRET-KEY-1EXAMPLE" };
  assert.doesNotMatch(JSON.stringify(exit([], { env })), /EXAMPLE/);
});
