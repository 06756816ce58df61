/** The settings that each launcher of etcd generates, with example addresses and paths. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Launch, parseLaunch, warnedSettings } from "./testing/launch.ts";

interface Launcher extends Launch {
  /** The settings that are warned about, in order. */
  readonly warnings: readonly string[];
  /** True if it asks for the initial corruption check and for progress notifications every 5 s. */
  readonly isKubernetes?: boolean;
}

const CORRUPT_CHECK = "experimental-initial-corrupt-check";
const PROGRESS = "experimental-watch-progress-notify-interval";

const MEMBER = `--name=m1 --data-dir=/var/lib/etcd --initial-cluster=m1=https://10.0.0.1:2380
  --advertise-client-urls=https://10.0.0.1:2379 --initial-advertise-peer-urls=https://10.0.0.1:2380
  --cert-file=server.crt --key-file=server.key --client-cert-auth=true --trusted-ca-file=ca.crt
  --peer-cert-file=peer.crt --peer-key-file=peer.key --peer-client-cert-auth=true --peer-trusted-ca-file=ca.crt`;

const KUBEADM = `${MEMBER} --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
  --listen-metrics-urls=http://127.0.0.1:2381 --listen-peer-urls=https://10.0.0.1:2380 --snapshot-count=10000`;

const OPERATOR = `--name=etcd-0 --listen-peer-urls=http://0.0.0.0:2380 --listen-client-urls=http://0.0.0.0:2379
  --initial-advertise-peer-urls=http://etcd-0.etcd:2380 --advertise-client-urls=http://etcd-0.etcd:2379`;

const TRANSPORT_SECURITY = `
client-transport-security: { cert-file: s.crt, key-file: s.key, client-cert-auth: true, trusted-ca-file: ca.crt }
peer-transport-security: { cert-file: p.crt, key-file: p.key, client-cert-auth: true, trusted-ca-file: ca.crt }`;

const LAUNCHERS: Readonly<Record<string, Launcher>> = {
  "kubeadm with etcd 3.5": {
    args: `${KUBEADM} --${CORRUPT_CHECK}=true --${PROGRESS}=5s`,
    warnings: [CORRUPT_CHECK, PROGRESS],
    isKubernetes: true,
  },
  "kubeadm with etcd 3.6": {
    args: `${KUBEADM} --feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s`,
    warnings: [],
    isKubernetes: true,
  },
  "k3s and RKE2": {
    file: `${TRANSPORT_SECURITY}
advertise-client-urls: https://10.0.0.1:2379
data-dir: /var/lib/rancher/k3s/server/db/etcd
election-timeout: 5000
${CORRUPT_CHECK}: true
${PROGRESS}: 5000000000
heartbeat-interval: 500
initial-advertise-peer-urls: https://10.0.0.1:2380
initial-cluster: m1=https://10.0.0.1:2380
initial-cluster-state: new
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://10.0.0.1:2379
listen-metrics-urls: http://127.0.0.1:2381
listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.1:2380
log-outputs: [stderr]
logger: zap
name: m1
snapshot-count: 10000
socket-options: { reuse-address: true, reuse-port: true }`,
    warnings: [CORRUPT_CHECK, PROGRESS, "socket-reuse-address", "socket-reuse-port"],
    isKubernetes: true,
  },
  Talos: {
    args: `${MEMBER} --auto-tls=false --peer-auto-tls=false --initial-cluster-state=new
      --listen-client-urls=https://0.0.0.0:2379 --listen-peer-urls=https://0.0.0.0:2380
      --${CORRUPT_CHECK}=true --${PROGRESS}=5s --experimental-compact-hash-check-enabled=true`,
    variables: `ETCD_UNSUPPORTED_ARCH=arm64 ETCD_CIPHER_SUITES=${["ECDSA", "RSA"]
      .flatMap((key) =>
        ["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305"].map(
          (cipher) => `TLS_ECDHE_${key}_WITH_${cipher}`,
        ),
      )
      .join(",")}`,
    warnings: ["experimental-compact-hash-check-enabled", CORRUPT_CHECK, PROGRESS],
    isKubernetes: true,
  },
  kubespray: {
    variables: `ETCD_NAME=m1 ETCD_DATA_DIR=/var/lib/etcd ETCD_METRICS=basic ETCD_PROXY=off ETCD_ENABLE_V2=true
      ETCD_ADVERTISE_CLIENT_URLS=https://10.0.0.1:2379 ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.1:2380
      ETCD_LISTEN_CLIENT_URLS=https://10.0.0.1:2379,https://127.0.0.1:2379 ETCD_LISTEN_PEER_URLS=https://10.0.0.1:2380
      ETCD_INITIAL_CLUSTER=m1=https://10.0.0.1:2380 ETCD_INITIAL_CLUSTER_STATE=new ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd
      ETCD_ELECTION_TIMEOUT=5000 ETCD_HEARTBEAT_INTERVAL=250 ETCD_AUTO_COMPACTION_RETENTION=8 ETCD_SNAPSHOT_COUNT=100000
      ETCD_TRUSTED_CA_FILE=ca.pem ETCD_CERT_FILE=m.pem ETCD_KEY_FILE=m-key.pem ETCD_CLIENT_CERT_AUTH=true
      ETCD_PEER_TRUSTED_CA_FILE=ca.pem ETCD_PEER_CERT_FILE=m.pem ETCD_PEER_KEY_FILE=m-key.pem
      ETCD_PEER_CLIENT_CERT_AUTH=True ETCDCTL_ENDPOINTS=https://127.0.0.1:2379
      ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s`,
    warnings: [CORRUPT_CHECK, PROGRESS],
    isKubernetes: true,
  },
  Bitnami: {
    variables: `ETCD_NAME= ETCD_DATA_DIR=/bitnami/etcd/data ETCD_LOG_LEVEL=info ETCD_AUTO_TLS=false ETCD_CERT_FILE=
      ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
      ETCD_INITIAL_CLUSTER= ETCD_INITIAL_CLUSTER_STATE= ETCD_LISTEN_PEER_URLS= ETCD_CLIENT_CERT_AUTH=false
      ETCD_ON_K8S=yes ETCD_ROOT_PASSWORD=hunter2`,
    warnings: ["ETCD_ON_K8S=yes", "ETCD_ROOT_PASSWORD=***"],
  },
  "Debian's package": {
    variables: "ETCD_NAME=host ETCD_DATA_DIR=/var/lib/etcd/default DAEMON_ARGS=",
    warnings: [],
  },
  "etcd's sample file": {
    file: `
data-dir:
max-wals: 5
cors:
discovery:
discovery-fallback: proxy
discovery-proxy:
initial-cluster:
strict-reconfig-check: false
proxy: "off"
proxy-failure-wait: 5000
proxy-refresh-interval: 30000
proxy-dial-timeout: 1000
proxy-write-timeout: 5000
proxy-read-timeout: 0
peer-transport-security: { cert-file: , allowed-cn: , auto-tls: false }
auto-compaction-retention: "1"`,
    warnings: ["discovery-fallback"],
  },
  "a generated file with empty strings": {
    file: `{ "initial-cluster-state": "", "proxy": "", "discovery": "", "experimental-enable-v2v3": "" }`,
    warnings: [],
  },
  "etcd-operator": {
    args: `${OPERATOR} --experimental-peer-skip-client-san-verification`,
    variables: `ETCD_DATA_DIR=/var/lib/etcd ETCD_INITIAL_CLUSTER_STATE=new
      ETCD_INITIAL_CLUSTER=etcd-0=http://etcd-0.etcd:2380`,
    warnings: ["experimental-peer-skip-client-san-verification"],
  },
  "the Vitess operator": {
    args: `${OPERATOR} --data-dir=/var/etcd --initial-cluster-state=new --initial-cluster-token=etcd
      --initial-cluster=etcd-0=http://etcd-0.etcd:2380`,
    variables: `ETCD_AUTO_COMPACTION_MODE=revision ETCD_AUTO_COMPACTION_RETENTION=1000 ETCDCTL_API=3
      ETCD_QUOTA_BACKEND_BYTES=8589934592 ETCD_MAX_REQUEST_BYTES=8388608`,
    warnings: [],
  },
  "etcd-druid": {
    file: `
name: etcd-main-0
metrics: basic
enable-grpc-gateway: false
quota-backend-bytes: 8589934592
auto-compaction-mode: periodic
auto-compaction-retention: 30m
next-cluster-version-compatible: true`,
    warnings: ["next-cluster-version-compatible"],
  },
  "a pod beside Services named etcd, etcd-client and kvorum": {
    variables: ["ETCD", "ETCD_CLIENT", "KVORUM"]
      .map(
        (name) => `${name}_SERVICE_HOST=10.96.0.9 ${name}_SERVICE_PORT=2379
          ${name}_SERVICE_PORT_ETCD_CLIENT=2379 ${name}_PORT=tcp://10.96.0.9:2379
          ${name}_PORT_2379_TCP=tcp://10.96.0.9:2379 ${name}_PORT_2379_TCP_PROTO=tcp
          ${name}_PORT_2379_TCP_PORT=2379 ${name}_PORT_2379_TCP_ADDR=10.96.0.9`,
      )
      .join(" "),
    warnings: [],
  },
  "an image that records its release, and a mistaken port": {
    variables: "ETCD_VERSION=v3.5.21 ETCD_PORT=2379",
    warnings: ["ETCD_PORT=2379"],
  },
};

for (const [name, launcher] of Object.entries(LAUNCHERS)) {
  test(`starts with the settings of ${name}`, () => {
    const result = parseLaunch(launcher);
    assert.equal(result.kind, "run", JSON.stringify(result));
    assert.deepEqual(warnedSettings(result), launcher.warnings);
    const { flags } = result.config;
    assert.deepEqual(
      [flags["feature-gates"].get("InitialCorruptCheck"), flags["watch-progress-notify-interval"]],
      launcher.isKubernetes === true ? [true, 5000] : [false, 600_000],
    );
  });
}

test("the warning about Bitnami's root password says that auth stays off", () => {
  const { notices } = parseLaunch({ variables: "ETCD_ROOT_PASSWORD=hunter2" });
  assert.match(JSON.stringify(notices), /does not enable authentication/);
});
