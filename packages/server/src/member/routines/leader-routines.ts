import { AlarmRequest_AlarmAction, AlarmType } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { DueCheckpoint } from "../../store/lease/lessor.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import type { Component, MemberParts } from "../feature.ts";
import type { MaintenanceService } from "../services/maintenance-service.ts";
import { AutoCompactor } from "./auto-compactor.ts";
import { CorruptionCheck } from "./corruption-check.ts";
import { EarlyCompactor } from "./early-compactor.ts";
import { LeaderRoutine } from "./leader-routine.ts";
import { LeaseExpiry } from "./lease-expiry.ts";

const LEASE_CHECKPOINT_INTERVAL_MS = 500;
const ALARM_CHECK_INTERVAL_MS = 5_000;

/** Maximum lease checkpoints per log entry. */
const LEASES_PER_ENTRY = 1000;

function createAutoCompactor(parts: MemberParts): AutoCompactor {
  const { settings, deps, opened, core } = parts;
  const { state } = opened;
  return new AutoCompactor({
    compaction: () => state.settings.values.autoCompaction ?? settings.autoCompaction,
    isLeader: () => core.driver.isLeader,
    currentRevision: () => state.store.currentRevision,
    proposals: core.proposals,
    fs: deps.env.fs,
    clock: deps.env.clock,
    directory: `${opened.store.dataDirectory}/member`,
    log: deps.env.log,
  });
}

export function createCorruptionCheck(
  { deps, opened, core }: MemberParts,
  maintenance: MaintenanceService,
): CorruptionCheck {
  const { state, identity } = opened;
  const { clock, log } = deps.env;
  return new CorruptionCheck({
    memberId: identity.memberId,
    members: () => state.cluster.members().map(({ id }) => id),
    currentRevision: () => state.store.currentRevision,
    compactedRevisions: () => state.store.compactionHashes.map(({ revision }) => revision),
    requestHash: (id, revision) =>
      id === identity.memberId
        ? maintenance.hashKV({ revision }, { forComparison: true })
        : core.transport.peer(id)?.hashKV({ revision }),
    proposals: core.proposals,
    clock,
    log,
  });
}

export function createLeaseExpiry({ deps, opened, core }: MemberParts): LeaseExpiry {
  const { lookahead, proposals } = core;
  const { clock, log } = deps.env;
  return new LeaseExpiry({ lessor: opened.state.lessor, lookahead, proposals, clock, log });
}

export function createLeaderRoutines(
  parts: MemberParts,
  corruptionCheck: CorruptionCheck,
): Component[] {
  const { settings, deps, opened, core } = parts;
  const { state } = opened;
  const { lessor } = state;
  const { clock, log } = deps.env;
  const common = { isLeader: () => core.driver.isLeader, clock, log };
  return [
    ...(deps.isRehearsal === true ? [] : [createAutoCompactor(parts)]),
    new EarlyCompactor({ ...parts, ...common }),
    new LeaderRoutine({
      name: "check for corruption",
      intervalMs: settings.corruptionCheckMs ?? 0,
      run: () => corruptionCheck.check(),
      ...common,
    }),
    new LeaderRoutine({
      name: "check compaction hashes",
      intervalMs: settings.compactionHashCheckMs ?? 0,
      run: () => corruptionCheck.checkCompactions(),
      ...common,
    }),
    new LeaderRoutine({
      name: "checkpoint leases",
      intervalMs: settings.leaseCheckpoints === true ? LEASE_CHECKPOINT_INTERVAL_MS : 0,
      run: () => saveLeaseCheckpoints((limit) => lessor.dueCheckpoints(limit), core.proposals),
      ...common,
    }),
    new LeaderRoutine({
      name: "clear the alarms of removed members",
      intervalMs: ALARM_CHECK_INTERVAL_MS,
      run: () => clearOrphanedAlarms(state, core.proposals),
      ...common,
    }),
  ];
}

/** Clears the NOSPACE alarms of removed members, which would otherwise block puts forever. */
async function clearOrphanedAlarms(
  { alarms, cluster }: Pick<StateMachine, "alarms" | "cluster">,
  proposals: Pick<Proposals, "submit">,
): Promise<void> {
  const action = AlarmRequest_AlarmAction.DEACTIVATE;
  for (const alarm of alarms.list(AlarmType.NOSPACE)) {
    if (cluster.isRemoved(alarm.memberID)) {
      await proposals.submit("alarm", { action, ...alarm }, MEMBER);
    }
  }
}

/**
 * Checkpoints the remaining TTL of long leases through the log, so that a new leader resumes from it instead
 * of resetting each lease to its full TTL (etcd's LeaseCheckpoint feature gate). Resolves when all due leases
 * have been checkpointed.
 */
export async function saveLeaseCheckpoints(
  due: (limit: number) => readonly DueCheckpoint[],
  proposals: Pick<Proposals, "submit">,
): Promise<void> {
  for (;;) {
    const leases = due(LEASES_PER_ENTRY);
    if (leases.length === 0) return;
    const checkpoints = leases.map(({ id, remainingTtlSeconds }) => ({
      ID: id,
      remainingTTL: remainingTtlSeconds,
    }));
    await proposals.submit("leaseCheckpoint", { checkpoints }, MEMBER, { asLeader: true });
  }
}
