/** Runs the image's target `etcd` with the command lines, files and users of Talos, RKE2 and the operators. */
import assert from "node:assert/strict";
import { chownSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { waitFor } from "../harness/wait-for.ts";
import { type Container, ContainerHost, type Image, newVolume } from "./containers.ts";
import { checkTrustStore, expectOutput } from "./image.ts";

/** Talos's user, which the image does not know. */
const UID = 60;
const USER = `${UID}:${UID}`;
const DATA = "/var/lib/etcd";
const [CERT, KEY] = ["/pki/cert.pem", "/pki/key.pem"];
const CLIENT_URL = "https://127.0.0.1:2379";
const PEER_URL = "https://127.0.0.1:2380";
const ETCDCTL = [
  "etcdctl",
  `--endpoints=${CLIENT_URL}`,
  `--cacert=${CERT}`,
  `--cert=${CERT}`,
  `--key=${KEY}`,
];
const TLS = {
  "cert-file": CERT,
  "key-file": KEY,
  "trusted-ca-file": CERT,
  "client-cert-auth": true,
};

const COMMON = {
  name: "node",
  "data-dir": DATA,
  "listen-client-urls": CLIENT_URL,
  "advertise-client-urls": CLIENT_URL,
  "listen-client-http-urls": "https://127.0.0.1:2382",
  "listen-peer-urls": PEER_URL,
  "initial-advertise-peer-urls": PEER_URL,
};
const BOOTSTRAP = { "initial-cluster": `node=${PEER_URL}`, "initial-cluster-state": "new" };

const TALOS = {
  ...COMMON,
  ...TLS,
  ...Object.fromEntries(Object.entries(TLS).map(([name, value]) => [`peer-${name}`, value])),
  "auto-tls": false,
  "peer-auto-tls": false,
  "feature-gates": "InitialCorruptCheck=true,CompactHashCheck=true",
  "watch-progress-notify-interval": "5s",
};

/** Talos restricts TLS with these suites, including two under Go's older names, or else with a minimum version. */
const CIPHER_SUITES = ["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305"]
  .flatMap((cipher) => [`TLS_ECDHE_ECDSA_WITH_${cipher}`, `TLS_ECDHE_RSA_WITH_${cipher}`])
  .join();

const RKE2 = {
  ...COMMON,
  ...BOOTSTRAP,
  "listen-metrics-urls": "http://0.0.0.0:2381",
  "client-transport-security": TLS,
  "peer-transport-security": { ...TLS },
  "snapshot-count": 10_000,
  "heartbeat-interval": 500,
  "election-timeout": 5000,
  logger: "zap",
  "log-outputs": ["stderr"],
  "socket-options": { "reuse-address": true, "reuse-port": true },
  "experimental-initial-corrupt-check": true,
  "experimental-watch-progress-notify-interval": 5e9,
};

const toFlags = (settings: object): string[] =>
  Object.entries(settings).map(([name, value]) => `--${name}=${String(value)}`);

/** Starts a container without a home directory or capabilities, on a read-only root file system. */
type Run = (data: string, entrypoint: readonly string[], env?: Record<string, string>) => Container;

async function waitUntilHealthy(member: Container, etcdctl = ETCDCTL): Promise<void> {
  const isHealthy = async (): Promise<boolean> =>
    (await member.exec([...etcdctl, "endpoint", "health"])).code === 0;
  await waitFor(isHealthy, "a healthy member", { timeoutMs: 60_000 }).catch((error: unknown) =>
    assert.fail(`${String(error)}\n${member.log().slice(-4000)}`),
  );
}

async function runToEnd(container: Container): Promise<string> {
  assert.equal(await container.exited, 0, container.log());
  return container.log();
}

/** Talos passes the initial cluster only while the data directory is empty. */
async function checkTalos(run: Run): Promise<void> {
  const data = newVolume(USER);
  const first = run(data, ["/usr/local/bin/etcd", ...toFlags({ ...TALOS, ...BOOTSTRAP })], {
    ETCD_CIPHER_SUITES: CIPHER_SUITES,
  });
  await waitUntilHealthy(first);
  await expectOutput(first, [...ETCDCTL, "put", "greeting", "hello"], "OK\n");
  assert.equal(await first.stop(), 0, first.log());
  await runToEnd(run(data, ["etcdutl", "defrag", `--data-dir=${DATA}`]));
  const second = run(data, ["/usr/local/bin/etcd", ...toFlags(TALOS), "--tls-min-version=TLS1.3"]);
  await waitUntilHealthy(second);
  await expectOutput(second, [...ETCDCTL, "get", "greeting"], "greeting\nhello\n");
  await second.stop();
}

/** RKE2 keeps its own files in the data directory, and takes `member/wal` as proof of initialization. */
async function checkRke2(host: ContainerHost, run: Run): Promise<void> {
  const data = newVolume(USER);
  for (const [name, text] of Object.entries({ config: stringify(RKE2), name: "node" })) {
    writeFileSync(join(data, name), text, { mode: 0o600 });
    chownSync(join(data, name), UID, UID);
  }
  const member = run(data, ["etcd", `--config-file=${DATA}/config`]);
  await waitUntilHealthy(member);
  const probe = `http://${member.address}:2381/health?serializable=true`;
  assert.equal(await host.httpStatus(probe, 15_000), 200);
  await expectOutput(
    member,
    ["find", `${DATA}/member/wal`, "-maxdepth", "0", "-type", "d"],
    `${DATA}/member/wal\n`,
  );
  await member.stop();
}

/** Operators configure the image's default command through variables, and probe it with a bare etcdctl. */
async function checkOperator(host: ContainerHost): Promise<void> {
  const volumes = { [DATA]: newVolume("0:0") };
  const member = host.run({
    name: "etcd",
    volumes,
    env: { ETCD_DATA_DIR: DATA },
    isReadOnly: true,
  });
  await waitUntilHealthy(member, ["etcdctl"]);
  assert.match((await member.exec(["etcdctl", "endpoint", "status"])).stdout, /, 3\.7\.1, /);
  await expectOutput(member, ["id", "-u"], "0\n");
  const cache = await member.exec(["ls", "/usr/local/lib/kvorum/lib/dist/.compiled"]);
  assert.equal(cache.stdout.trim().split("\n").length, 2, "the code caches of both programs");
  assert.equal(await member.stop(), 0, member.log());
}

export async function checkEtcdImage(image: Image): Promise<void> {
  assert.deepEqual([image.settings.entrypoint, image.settings.volumes], [[], []]);
  await checkTrustStore(image);
  const host = await ContainerHost.start(image);
  const pki = newVolume(USER);
  const run: Run = (data, entrypoint, env = {}) => {
    const volumes = { [DATA]: data, "/pki": pki };
    return host.run({ name: "etcd", user: USER, isReadOnly: true, volumes, entrypoint, env });
  };
  try {
    const script = `etcd --version; etcdctl version; etcdutl version
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1 -keyout ${KEY} -out ${CERT}`;
    const output = await runToEnd(run(newVolume(USER), ["sh", "-ec", script]));
    assert.equal(output.match(/^etcd(?: V|ctl v|utl v)ersion: 3\.7\.1$/gm)?.length, 3, output);
    await checkTalos(run);
    await checkRke2(host, run);
    await checkOperator(host);
  } finally {
    host.kill();
  }
}
