/**
 * Read replicas. Raft replicates to them as learners, and they serve clients through the same code as followers. This
 * feature adds them, and supplies the leader timeout that a member without elections lacks.
 */
import { MemberAddResponse, Replicas } from "@kvorum/proto";
import { scopedUnary } from "../../api/caller-scope.ts";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { normalizePeerUrls } from "../../api/validate.ts";
import type { Feature, FeatureHost } from "../../member/feature.ts";
import type { ApiExtension, MemberInterface } from "../../member/interfaces.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { gauge, labels, type MetricFamily } from "../../base/metrics/metric-family.ts";
import { NONE } from "../../consensus/raft/messages.ts";

export function readReplicaFeature(): Feature {
  return {
    attach(host) {
      const mismatch = new RoleMismatch(host);
      return {
        tick() {
          if (localMember(host)?.isReadReplica) forgetSilentLeader(host);
          mismatch.logChange();
        },
        api: (member) => replicaMethods(member, host),
        metrics: () => replicaMetrics(host),
        details: () => (mismatch.flag === undefined ? {} : { readReplicaFlag: mismatch.flag }),
      };
    },
  };
}

function localMember({ state, opened }: FeatureHost): ClusterMember | undefined {
  return state.cluster.member(opened.identity.memberId);
}

/**
 * A voter gives up its leader by starting an election. A replica never starts one, so behind a partition it would report
 * a leader forever, and its watchers that require one would silently miss events.
 */
function forgetSilentLeader({ core: { node, driver } }: FeatureHost): void {
  const { lead, electionElapsed, randomizedElectionTimeout } = node.raft;
  if (lead === NONE || electionElapsed < randomizedElectionTimeout) return;
  driver.run(() => node.forgetLeader());
}

/** Compares `--read-replica` with the member's role, which only the cluster's membership determines. */
class RoleMismatch {
  readonly #host: FeatureHost;
  /** Until then, the member may be replaying an older membership. */
  #isReady = false;
  #isLogged = false;

  constructor(host: FeatureHost) {
    this.#host = host;
    void host.ready.then(() => (this.#isReady = true));
  }

  /** The flag's value if it contradicts the role. */
  get flag(): boolean | undefined {
    const { settings, deps } = this.#host;
    const flag = settings.flags["read-replica"];
    const member = localMember(this.#host);
    // A member that joined with `--join` restarts without flags.
    const isUnstated = !flag && deps.bootstrap.memberId !== undefined;
    if (!this.#isReady || member === undefined || isUnstated) return undefined;
    return flag === (member.isReadReplica === true) ? undefined : flag;
  }

  logChange(): void {
    const { flag } = this;
    const wasLogged = this.#isLogged;
    this.#isLogged = flag !== undefined;
    if (flag === undefined || wasLogged) return;
    const { log } = this.#host.deps.env;
    if (flag) {
      log.warn("--read-replica is set, but this member is not a read replica", {
        role: localMember(this.#host)?.isLearner === true ? "learner" : "voter",
        remedy: "remove the flag; to make it a replica, remove the member and let it join again",
      });
    } else {
      log.warn("this member is a read replica, but --read-replica is not set", {
        remedy: 'set the flag; to make it a voter, run "kvorumctl member promote"',
      });
    }
  }
}

function replicaMethods(member: MemberInterface, { membership }: FeatureHost): ApiExtension {
  const headers = new ResponseHeaders(member);
  const add = scopedUnary(member, Replicas.add, async (scoped, { peerUrls, name }, call) => {
    scoped.checkRoot();
    const added = await membership.addReadReplica(normalizePeerUrls(peerUrls), { name, call });
    return MemberAddResponse.create({ header: headers.create(0), ...added });
  });
  return { methods: [add] };
}

function replicaMetrics(host: FeatureHost): MetricFamily[] {
  const local = localMember(host);
  const peers = host.state.cluster.members().filter((member) => member !== local);
  return [
    gauge(
      "kvorum_server_is_read_replica",
      "1 if this member is a read replica, which etcd_server_is_learner also counts.",
      Number(local?.isReadReplica === true),
    ),
    gauge(
      "kvorum_peer_is_read_replica",
      "1 for each other member that is a read replica, 0 for the rest.",
      peers.map(({ id, isReadReplica }) => [labels({ To: formatId(id) }), isReadReplica ? 1 : 0]),
    ),
  ];
}
