/** etcd tests that only etcd itself can pass, with the reason. They are reported as skipped. */
import type { Suite } from "./build-suite.ts";

const BBOLT = "opens etcd's database file in the data directory";
const FAILPOINTS = "needs etcd's compiled-in failpoints";
const TLS_ALERTS =
  "expects a TLS alert that Node.js cannot send, because it checks names only after the handshake";

export const unsupportedTests: Readonly<Record<Suite, Readonly<Record<string, string>>>> = {
  common: {
    TestAuthority: "reads Go's HTTP/2 debug output",
  },
  e2e: {
    TestEtcdCorruptHash: BBOLT,
    TestPeriodicCheckDetectsCorruption: BBOLT,
    TestCompactHashCheckDetectCorruption: BBOLT,
    TestCompactHashCheckDetectCorruptionWithFeatureGate: BBOLT,
    "TestCompactHashCheckDetectCorruptionInterrupt.*":
      "stops a member during a compaction that it has slowed down with settings that Kvorum ignores",
    TestForceNewCluster_MemberCount: BBOLT,
    TestCtlV3DefragOffline: BBOLT,
    TestEtctlutlMigrate: BBOLT,
    TestBreakConsistentIndexNewerThanSnapshot: BBOLT,
    TestRestoreCompactionRevBump: "starts a member on a data directory restored by etcdutl",
    TestFailoverOnDefrag: FAILPOINTS,
    TestEtcdPeerCNAuth: TLS_ALERTS,
    TestEtcdPeerMultiCNAuth: TLS_ALERTS,
    TestEtcdPeerLocalAddr:
      "uses the same name for the CA and the members, which OpenSSL treats as self-signed",
    "TestCtlV3MemberAddAsLearnerWithOneMemberDown/.*reject_adding_member":
      "expects etcd's refusal of a learner, which Kvorum adds while the voters have a quorum",
    TestV2DeprecationNotYet:
      "waits for the rejection of a value that Kvorum accepts, as etcd 3.5 does",
    TestNoMetricsMissing: "expects Go runtime and bbolt metrics",
    "TestHTTPLivezReadyzHandler/corrupt": BBOLT,
    TestEtcdExampleConfig: "reads a file that is not in etcd's tests module",
    "TestGrpc[Pp]roxy.*": "Kvorum has no grpc-proxy",
  },
  robustness: {
    "TestRobustnessRegression/Issue14370": FAILPOINTS,
    "TestRobustnessRegression/Issue14685": FAILPOINTS,
    "TestRobustnessRegression/Issue17529": FAILPOINTS,
    "TestRobustnessRegression/Issue17780": FAILPOINTS,
    "TestRobustnessRegression/Issue18089": FAILPOINTS,
    "TestRobustnessRegression/Issue19179": FAILPOINTS,
  },
};
