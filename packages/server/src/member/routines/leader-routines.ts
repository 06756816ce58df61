/** Creates the leader's periodic background tasks. */
import type { MemberParts } from "../member-services.ts";
import type { MaintenanceService } from "../services/maintenance-service.ts";
import type { MembershipService } from "../services/membership-service.ts";
import { clearOrphanedAlarms } from "../space/orphaned-alarms.ts";
import { CorruptionCheck } from "./corruption-check.ts";
import { InvitedLearners } from "./invited-learners.ts";
import { LeaderRoutine } from "./leader-routine.ts";
import { saveLeaseCheckpoints } from "./lease-checkpoints.ts";

const LEASE_CHECKPOINTS_MS = 500;
const INVITED_LEARNERS_MS = 500;
const ALARMS_MS = 5_000;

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
    hashOf: (id, revision) =>
      id === identity.memberId
        ? maintenance.hashKV({ revision }, true)
        : core.transport.peer(id)?.hashKV({ revision }),
    proposals: core.proposals,
    clock,
    log,
  });
}

export function createLeaderRoutines(
  { settings, deps, opened, core }: MemberParts,
  corruptionCheck: CorruptionCheck,
  membership: MembershipService,
): LeaderRoutine[] {
  const { state } = opened;
  const { lessor } = state;
  const { clock, log } = deps.env;
  const invited = new InvitedLearners({
    state: opened.state,
    driver: core.driver,
    membership,
    timeoutMs: settings.joinTimeoutMs ?? 0,
    clock,
    log,
  });
  const common = { isLeader: () => core.driver.isLeader, clock, log };
  return [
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
      intervalMs: settings.leaseCheckpoints === true ? LEASE_CHECKPOINTS_MS : 0,
      run: () => saveLeaseCheckpoints((limit) => lessor.dueCheckpoints(limit), core.proposals),
      ...common,
    }),
    new LeaderRoutine({
      name: "promote invited members",
      intervalMs: INVITED_LEARNERS_MS,
      run: () => invited.check(),
      ...common,
    }),
    new LeaderRoutine({
      name: "clear the alarms of removed members",
      intervalMs: ALARMS_MS,
      run: () => clearOrphanedAlarms(state, core.proposals),
      ...common,
    }),
  ];
}
