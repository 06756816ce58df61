/** etcd tests that skip themselves. Each pattern matches a test's whole name. Any other skip fails a release. */
import type { Suite } from "./build-suite.ts";

export const skippedTests: Readonly<Record<Suite, readonly string[]>> = {
  common: [
    // etcd has not written these yet.
    "Test(Downgrade|MoveLeader|Snapshot)With(No|Invalid|Root|User)Auth",
    // These compare members, and the cluster without TLS has only one.
    "TestVerifyHashKVAfter(Compact|TwoCompactsOnTombstone|CompactOnLastTombstone)/(.*/)?NoTLS",
    // RangeStream neither sorts nor filters by revision.
    "TestKVGetStream/[^/]+/.*(ordered_by|sorted_by|descending).*",
  ],
  e2e: [
    // These need the binary of etcd's previous release.
    "TestClusterUpgradeAfterPromotingMembers",
    "TestDowngradeCancellation(WithoutEnabling|RightAfterEnabling|AfterDowngrading[12]In)ClusterOf[13]",
    "TestDowngradeUpgrade(2In)?ClusterOf[13](WithSnapshot)?",
    "TestMixVersionsSnapshotBy(AddingMember|MockingPartition)/.*",
    "TestReleaseUpgrade(WithRestart)?",
    "TestV2DeprecationSnapshot(Matches|Recover)",
    // These need etcd's compiled-in failpoints.
    "TestDefragNoSpace/.*",
    "TestHTTP(Health|LivezReadyz)Handler/(overloaded_server_slow_apply|raft_loop_deadlock|slow_buffer_write_back_with_auth_enabled)",
    "TestIssue20271",
    "TestLeaseRevoke(_IgnoreOldLeader|_ClientSwitchToOtherMember)(/.*)?",
    "TestLeaseRevokeDuringRenew",
    "TestRecoverSnapshotBackend",
    "TestReproduce(17780|19406)",
    "TestResumeCompactionOnTombstone",
  ],
  robustness: [],
};
