/** Checks of quorum, and of the role and progress of each member. */
import { quorumSize, type RejectedMember } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { type Step, step, withEffect } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import {
  responsiveMembers,
  type ClusterState,
  type MemberState,
  type Missing,
  isMigrating,
  type RelayedReport,
  valueOf,
} from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import { hexId } from "../../printers/table-data.ts";
import { CORRECT_SCHEME } from "../../session/causes.ts";
import { compareSteps, isAutoJoinCluster, rebuildStep } from "../data-advice.ts";
import {
  isKnownOnlyByLinks,
  isHeardByPeers,
  isInOtherCluster,
  isPresumedRunning,
} from "../liveness.ts";
import { processStartTime } from "../metrics.ts";
import { describeOutage, formatFault, isLocalFault } from "./faults.ts";
import { FREE_DISK_STEP } from "./host.ts";
import { findIgnoredForce, noteIgnoredForce } from "./ignored-force.ts";
import { AUTHENTICATE_ADVICE } from "../prober.ts";
import { listPlaintextUrls, USE_HTTPS_STEP } from "./tls-mode.ts";

/** Detects a cluster without a leader, and members that are partitioned from the leader. */
export const leader: Check = {
  name: "leader",
  isQuick: true,
  examine: (state) => [...examineLeader(state), ...findIgnoredForce(state)],
  listNotes: noteIgnoredForce,
};

function examineLeader(state: ClusterState): readonly Finding[] {
  const responsive = responsiveMembers(state);
  const leaderless = responsive.filter(([, status]) => status.leader === 0n);
  if (leaderless.length === 0) return [];
  if (leaderless.length < responsive.length) {
    return leaderless.map(([{ name }]) => ({
      where: name,
      severity: "critical",
      problem: "has no leader while other members do: it is partitioned from them",
      next: ["check the network between the peer ports, and the member's log"],
    }));
  }
  if (state.memberListError !== undefined) {
    const problem = "no leader, so writes fail: the members that respond have no quorum";
    const next = ["start the members that are down, and check the network between the peer ports"];
    return [{ where: CLUSTER, severity: "critical", problem, next }];
  }
  const voters = state.members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter((member) => isPresumedRunning(member, state)).length;
  const needed = quorumSize(voters.length);
  const lacksQuorum = up < needed;
  const reason = lacksQuorum
    ? `${up} of ${voters.length} voters are responding, and quorum requires ${needed}`
    : "";
  const problem = `no leader, so writes fail${lacksQuorum ? `: ${reason}` : ""}`;
  const next = lacksQuorum
    ? ["start the members that are down", ...recoverySteps(responsive)]
    : ["wait for the election; if it fails, check the network between the peer ports"];
  return [{ where: CLUSTER, severity: "critical", problem, next }];
}

/** Returns the steps to take if the unreachable members have lost their data. */
function recoverySteps(up: ReturnType<typeof responsiveMembers>): readonly Step[] {
  if (up.some(([{ about }]) => about === undefined)) {
    return [withEffect("discard", "if their data is lost, restore a snapshot")];
  }
  const endpoints = up.map(([{ endpoint }]) => endpoint.replace(/^http:\/\//, ""));
  return [
    withEffect("discard", "if their data is lost, recover from the surviving members:"),
    kvorumctl("cluster rescue", endpoints),
  ];
}

/** Detects unresponsive members, and reports how many more failures the cluster can tolerate. */
export const membersDown: Check = {
  name: "down",
  isQuick: true,
  examine: (state) => [
    ...state.members.flatMap((member) => examineMember(member, state)),
    ...(state.memberListError === undefined || responsiveMembers(state).length === 0
      ? []
      : [{ where: "the other members", reason: state.memberListError, isUnheard: true } as const]),
  ],
};

type Failure = Pick<Finding, "problem" | "next"> & Partial<Pick<Finding, "severity">>;

function examineMember(member: MemberState, state: ClusterState): (Finding | Gap)[] {
  const { name: where, status } = member;
  if ("value" in status || findRejection(member, state) !== undefined) return [];
  // Members may share a client URL, as behind a load balancer.
  if (status.kind === "otherMember" && isPresumedRunning(member, state)) {
    const { relayed } = member;
    if (relayed === undefined) return [describeHidden(member, status, state)];
    const problem = findRelayedFault(relayed);
    if (problem === undefined) {
      return [{ where, reason: `${status.missing}; only its reads, disk and files were checked` }];
    }
    const next = ["for the remedy, add the member's own address to --endpoints"];
    return [{ where, severity: "critical", problem, next }];
  }
  return [{ where, severity: "critical", ...describeAbsence(member, status, state) }];
}

/** For a member that is too old to have its report relayed, the word of its peers is all the evidence there can be. */
function describeHidden(member: MemberState, { missing }: Missing, state: ClusterState): Gap {
  return isKnownOnlyByLinks(member, state)
    ? {
        where: member.name,
        reason: `${missing}; only its connection to its peers was checked`,
        isUnconfirmed: true,
      }
    : { where: member.name, reason: missing, isUnheard: true };
}

function findRelayedFault({ about, isReady, readError }: RelayedReport): string | undefined {
  const [fault] = about?.health?.faults ?? [];
  if (fault !== undefined) return formatFault(fault);
  if (about?.divergence !== undefined) return "its history differs from another member's";
  if (about?.health?.lowDiskBytes !== undefined) return "its disk is nearly full";
  if (!isReady) return "has started, but serves no clients yet";
  if (readError !== undefined) return `linearizable reads fail: ${readError}`;
  return about?.health?.corruptRecords ? "has corrupt records" : undefined;
}

function describeAbsence(member: MemberState, status: Missing, state: ClusterState): Failure {
  const { missing, advice } = status;
  const isHeard = isHeardByPeers(member, state);
  if (isInOtherCluster(member, state)) {
    const problem = "a member of another cluster is running at its address";
    const report = status.kind === "waiting" ? `, and reports: ${missing}` : "";
    return { problem: problem + report, next: otherClusterSteps(member, state) };
  }
  if (status.kind === "diskFull") return { problem: `down: ${missing}`, next: [FREE_DISK_STEP] };
  if (status.kind === "waiting") {
    const next = [
      step`once that is resolved, check that it joins: ${kvorumctl("status", [], { watch: true })}`,
    ];
    return { problem: `serves no clients yet: ${missing}`, next };
  }
  if (!member.hasStarted) return describeUnstarted(member, isHeard, state);
  if (advice !== undefined) {
    // A change of the endpoint's scheme, or a login, would send the credentials in plaintext.
    const isOpen =
      [CORRECT_SCHEME, AUTHENTICATE_ADVICE].includes(advice) &&
      listPlaintextUrls(member, state.members).length > 0;
    return { problem: `cannot be queried: ${missing}`, next: [isOpen ? USE_HTTPS_STEP : advice] };
  }
  if (isHeard) {
    const problem = `is running and its peers hear it, but it is unreachable from this host: ${missing}`;
    const next = [
      `check the network from this host to ${member.endpoint}; do not replace the member`,
    ];
    return { problem, next };
  }
  return describeDown(member, status, state);
}

/** Either side may hold the real data, as when the majority has bootstrapped again without its volumes. */
function otherClusterSteps(member: MemberState, state: ClusterState): Step[] {
  const check =
    "on its host: check --data-dir and the --initial-cluster flags; that member has other data";
  const [reference] =
    responsiveMembers(state).find(([{ isLearner }, { leader }]) => !isLearner && leader !== 0n) ??
    [];
  if (reference === undefined) return [check];
  if (!member.hasStarted) {
    return [
      check,
      step`if it was added with a wrong URL: ${kvorumctl("member remove", [hexId(member.id)])}`,
    ];
  }
  return [
    check,
    "if the process is meant to be this member and its flags are right, compare the data:",
    ...compareSteps(member, reference),
    step`only if the cluster has all that you need, ${rebuildStep(member, state)}`,
  ];
}

function describeUnstarted(
  { id, isLearner, relayed }: MemberState,
  isHeard: boolean,
  state: ClusterState,
): Failure {
  // A member may fail before it publishes its client URLs, and then only its peers can reach it.
  const fault = relayed?.about?.health?.faults.find(isLocalFault);
  if (fault !== undefined) return describeOutage(fault);
  const mayBeShadow = isLearner && (isMigrating(state) || serviceName(state) === "etcd");
  const shadow = mayBeShadow ? ["if it is a shadow member, add its client URL to --endpoints"] : [];
  if (isHeard) {
    const next = [
      ...shadow,
      step`wait until it has caught up: ${kvorumctl("status", [], { watch: true })}`,
    ];
    return { severity: "warning", problem: "is joining, and serves no clients yet", next };
  }
  const problem = "was added and has not started yet";
  const checkLog =
    "if it is running, check its log: it is rejected if it was restored from another snapshot or uses an old disk";
  const settings = isAutoJoinCluster(state)
    ? "--auto-join, like the other members"
    : "the settings that were printed when it was added";
  const start = `otherwise start it with ${settings}`;
  const abandon = mayBeShadow
    ? [step`if it will never start: ${kvorumctl("member remove", [hexId(id)])}`]
    : [];
  // A learner does not count toward the quorum, and `member replace` may be waiting for it.
  if (isLearner) {
    return { severity: "warning", problem, next: [...shadow, checkLog, start, ...abandon] };
  }
  // A removal needs a quorum. The `leader` check gives the advice for a member that will never start.
  if (failureTolerance(state) < 0) {
    const issue = kvorumctl("cert issue-member", ["NAME"], {
      hosts: "HOST",
      "data-dir": "DATA_DIR",
    });
    const certificate = state.members.some(({ about }) => about?.pki?.isManaged)
      ? [step`if it has no certificate, on a signer's host: ${issue}`]
      : [];
    return { problem, next: [checkLog, start, ...certificate] };
  }
  return {
    problem,
    next: [checkLog, `${start}, or remove it:`, kvorumctl("member remove", [hexId(id)])],
  };
}

function describeDown(
  member: MemberState,
  { missing, kind }: Missing,
  state: ClusterState,
): Failure {
  const inspect =
    kind === "silent"
      ? [
          "its process is paused, hung or still starting, possibly on a full disk: check its log",
          step`if a client overloads it, a restart does not help; to find one: ${kvorumctl("top")}`,
        ]
      : [];
  if (member.id === 0n) {
    const start = "start the member at that address, or correct --endpoints";
    return {
      problem: `is not responding: ${missing}`,
      next: kind === "silent" ? inspect : [start],
    };
  }
  const hasLeader = responsiveMembers(state).some(([, status]) => status.leader !== 0n);
  const tolerance = hasLeader ? failureTolerance(state) : -1;
  const risk = tolerance === 0 ? "; if one more fails, writes stop" : "";
  const problem = `down: ${missing}${member.isReadReplica ? "; it is a read replica, so the quorum is unaffected" : risk}`;
  const restart = withEffect("restart", `on its host: ${restartStep(member, state)}`);
  // A member cannot be replaced without quorum. The `leader` check gives the advice for that case.
  const next = [...inspect, restart, ...(tolerance < 0 ? [] : lostDataSteps(member, state))];
  return { problem, next, ...(member.isReadReplica && { severity: "warning" }) };
}

/** Assumes that the member's service is named like those of the others, which keep etcd's name after a switch. */
function restartStep(member: MemberState, state: ClusterState): string {
  const names = new Set(
    state.members.flatMap(
      ({ name, about }) => about?.service?.replace(`@${name}`, () => `@${member.name}`) ?? [],
    ),
  );
  if (isMigrating(state) || names.size > 1) return "start the member again";
  const [service = serviceName(state)] = names;
  return `systemctl restart ${shellQuote(service)}`;
}

function lostDataSteps({ id, name }: MemberState, state: ClusterState): Step[] {
  const remove = kvorumctl("member remove", [hexId(id)]);
  if (isMigrating(state)) return [step`if its data is lost, add a new member after: ${remove}`];
  if (!isAutoJoinCluster(state)) {
    return [step`if its data is lost: ${kvorumctl("member replace", [name])}`];
  }
  return [
    withEffect("discard", "if its data is lost, start it all the same: it rejoins by itself"),
    step`if a member with another name takes its place: ${remove}`,
  ];
}

/** Returns how many more voters can fail before quorum is lost. Negative if it is already lost. */
function failureTolerance(state: ClusterState): number {
  const voters = state.members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter((member) => isPresumedRunning(member, state)).length;
  return up - quorumSize(voters.length);
}

/** Returns the service name, inferred from the members that respond. */
function serviceName({ members }: ClusterState): string {
  const up = members.filter(({ status }) => "value" in status);
  const isEtcd = up.length > 0 && up.every(({ about }) => about === undefined);
  return isEtcd ? "etcd" : "kvorum";
}

/** Detects members that their peers reject for running a release too old to apply every log entry. */
export const rejectedMembers: Check = {
  name: "refused",
  isQuick: true,
  examine: (state) =>
    state.members.flatMap((member) => {
      const rejection = findRejection(member, state);
      if (rejection === undefined) return [];
      const { release, needed, missingCapabilities: missing } = rejection;
      const lack = missing === undefined ? "" : ` without support for ${missing.join(", ")}`;
      const problem = `runs Kvorum ${release}${lack}, so the other members reject it: it would miss part of the log`;
      const next = [`on its host: install Kvorum ${needed} or newer, and restart the member`];
      return [{ where: member.name, severity: "critical", problem, next }];
    }),
};

/** Returns undefined if no peer rejects this member. */
function findRejection({ id }: MemberState, state: ClusterState): RejectedMember | undefined {
  return responsiveMembers(state)
    .flatMap(([{ about }]) => about?.refused ?? [])
    .find((item) => item.id === hexId(id));
}

/** Detects configured endpoints that do not belong to any member. */
export const endpoints: Check = {
  name: "endpoints",
  isQuick: true,
  examine: ({ unknownEndpoints }) =>
    unknownEndpoints.map(({ endpoint, problem, responds }) => ({
      where: endpoint,
      severity: "warning",
      // Clients with the same endpoints would write to two clusters.
      isAdvisory: responds !== true,
      problem: `not a member of this cluster: ${problem}`,
      next: [
        step`correct --endpoints; to list the members' addresses: ${kvorumctl("member list")}`,
      ],
    })),
};

/** A member whose applied index is this far behind the commit index rejects requests. */
export const LAG_ENTRIES_MAX = 5_000;

/** Returns the number of log entries that each responsive member has yet to apply, keyed by member ID. */
export function applyLagByMember(state: ClusterState): ReadonlyMap<bigint, number> {
  const all = responsiveMembers(state);
  const lastIndex = Math.max(0, ...all.map(([, { raftIndex }]) => raftIndex));
  return new Map(
    all.map(([{ id }, status]) => [id, Math.max(0, lastIndex - status.raftAppliedIndex)]),
  );
}

/** Detects members that lag in applying the log. */
export const applyLag: Check = {
  name: "behind",
  isQuick: true,
  examine: (state) => {
    const all = applyLagByMember(state);
    return state.members.flatMap(({ id, name }): Finding[] => {
      const entries = all.get(id) ?? 0;
      if (entries <= LAG_ENTRIES_MAX) return [];
      const problem = `lagging ${entries.toLocaleString("en")} log entries behind the other members`;
      const next = [
        step`check whether it catches up: ${kvorumctl("status", [], { watch: true })}; its disk or network may be slow`,
      ];
      return [{ where: name, severity: "warning", problem, next }];
    });
  },
};

/** Detects an even number of voters. The extra voter adds load but no fault tolerance. */
export const voters: Check = {
  name: "voters",
  examine: (state) => {
    const { members, memberListError } = state;
    if (memberListError !== undefined) return [{ where: CLUSTER, reason: memberListError }];
    const count = members.filter(({ isLearner, id }) => !isLearner && id !== 0n).length;
    if (count === 0 || count % 2 === 1) return [];
    const tolerance = count / 2 - 1;
    const survives = tolerance === 0 ? "no loss" : `the loss of ${tolerance}`;
    const problem = `${count} voters survive ${survives}; ${count + 1} survive the loss of ${tolerance + 1}`;
    const next = [
      serviceName(state) === "etcd" || isMigrating(state)
        ? step`add a member: ${kvorumctl("member add", ["NAME"], { learner: true, "peer-urls": "URL" })}`
        : isAutoJoinCluster(state)
          ? "start one more member with --auto-join, and add it to every member's --initial-cluster"
          : step`add a member by running the command that this prints: ${kvorumctl("member invite")}`,
    ];
    return [{ where: CLUSTER, severity: "warning", problem, next }];
  },
};

const CAUGHT_UP_ENTRIES_MAX = 1_000;

/** Detects learners that have caught up but have not been promoted. */
export const learners: Check = {
  name: "learners",
  examine: (state) => {
    const lag = applyLagByMember(state);
    return state.members.flatMap(
      ({ id, name, isLearner, isReadReplica, metrics, about }): Finding[] => {
        if (about?.migration?.isShadow === true) return [];
        if (!isLearner || isReadReplica || (lag.get(id) ?? Infinity) > CAUGHT_UP_ENTRIES_MAX) {
          return [];
        }
        const problem = "is still a learner: it has caught up but has not been promoted";
        const since = processStartTime(valueOf(metrics));
        const next = [kvorumctl("member promote", [hexId(id)])];
        return [{ where: name, severity: "warning", problem, since, next }];
      },
    );
  },
};

/** Detects members whose `--read-replica` flag contradicts their role. */
export const replicaFlags: Check = {
  name: "replicas",
  examine: (state) =>
    responsiveMembers(state).flatMap(([{ id, name: where, isLearner, about }]): Finding[] => {
      if (about?.readReplicaFlag === undefined) return [];
      const [problem, ...next] = about.readReplicaFlag
        ? ([
            `runs with --read-replica, but is a ${isLearner ? "learner" : "voter"}`,
            "remove the flag and restart it; to make it a replica, remove the member and let it join again",
          ] as const)
        : ([
            "is a read replica, but runs without --read-replica",
            step`set the flag and restart it; to make it a voter: ${kvorumctl("member promote", [hexId(id)])}`,
          ] as const);
      return [{ where, severity: "warning", problem, next }];
    }),
};
