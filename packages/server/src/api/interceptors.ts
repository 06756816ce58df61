import {
  CLUSTER_ID_METADATA,
  EtcdError,
  EtcdErrors,
  FAILOVER_METADATA,
  FAILOVER_REFUSAL,
  findMethod,
  GrpcCode,
  Lease,
} from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import type { Call, Interceptor } from "../rpc/service.ts";
import { RpcError } from "../rpc/status.ts";

/** The metadata key that a client sets to `true` to require a leader. */
const REQUIRE_LEADER = "hasleader";
const CLIENT_API_VERSION = "client-api-version";

/** Rejects most RPCs on a learner, which may lag far behind. The Range handler also rejects linearizable reads. */
export function learnerGuard(member: MemberInterface): Interceptor {
  return {
    begin(call) {
      if (member.isLearner && findMethod(call.path)?.options.isOnLearner !== true) {
        throw EtcdError.from(EtcdErrors.notSupportedForLearner);
      }
    },
  };
}

/**
 * Refuses a call that is meant for another cluster, or that its client had better send to another member. Once a write
 * has been forwarded, its client can no longer send it elsewhere.
 */
export function failoverGuard(member: MemberInterface): Interceptor {
  return {
    begin(call) {
      const clusterId = call.get(CLUSTER_ID_METADATA);
      if (clusterId !== undefined && clusterId !== member.headerFields().clusterId.toString(16)) {
        throw EtcdError.from(EtcdErrors.clusterIdMismatch);
      }
      const reason = call.get(FAILOVER_METADATA) === "true" ? member.failoverReason : undefined;
      if (reason !== undefined) {
        throw new EtcdError(GrpcCode.Unavailable, FAILOVER_REFUSAL + reason);
      }
    },
  };
}

const PRINTABLE_ASCII = /^[\u0020-\u007e]*$/;

/** Rejects a client version that is not valid UTF-8, because this untrusted input ends up in metrics. */
export const clientVersionGuard: Interceptor = {
  begin(call) {
    const version = call.get(CLIENT_API_VERSION);
    if (version === undefined || PRINTABLE_ASCII.test(version)) return;
    try {
      // Metadata arrives as latin1, one character per byte.
      new TextDecoder("utf-8", { fatal: true }).decode(Buffer.from(version, "latin1"));
    } catch (error) {
      throw EtcdError.from(EtcdErrors.invalidClientApiVersion, { cause: error });
    }
  },
};

/**
 * Enforces `hasleader: true`. New calls are rejected while there is no leader. Open streams and blocking
 * calls (such as Lock) are aborted only after a longer leaderless period, because a closed stream costs the
 * client far more than a rejected call.
 *
 * A stuck member counts as having no leader, so that clients move to another one. It still forwards lease renewals, which
 * need no log entry, and whose rejection could cost a client its lease.
 */
export function leaderGuard(member: MemberInterface): Interceptor {
  const openEndedCalls = new Set<Call>();
  const lacksLeader = ({ path }: Call): boolean =>
    member.leaderId === 0n || (member.isStuck && path !== Lease.leaseKeepAlive.path);
  member.onLeaderLost(() => {
    const { code, message } = EtcdErrors.noLeader;
    for (const call of [...openEndedCalls]) {
      if (!member.isStuck || lacksLeader(call)) call.abort(new RpcError(code, message));
    }
  });
  return {
    begin(call) {
      if (call.get(REQUIRE_LEADER) !== "true") return;
      if (lacksLeader(call)) throw EtcdError.from(EtcdErrors.noLeader);
      if (call.isOpenEnded) openEndedCalls.add(call);
    },
    end(call) {
      if (call.isOpenEnded) openEndedCalls.delete(call);
    },
  };
}
