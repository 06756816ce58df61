import { Passwords } from "../auth/passwords.ts";
import { SignedTokenProvider } from "../auth/signed-token-provider.ts";
import type { StateMachine } from "../state/state-machine.ts";
import type { BackupService } from "../backup/archiver/backup-service.ts";
import { LeaderTransfer } from "./leader-transfer/leader-transfer.ts";
import type { LinearizableReads } from "./log/linearizable-reads.ts";
import type { Proposals } from "./log/proposals.ts";
import type { MemberCore } from "./member-core.ts";
import { type MemberSettings, type MemberDeps, requestTimeoutMs } from "./member-options.ts";
import type { OpenedMember } from "./open-member.ts";
import type { LeaseExpiry } from "./routines/lease-expiry.ts";
import { AuthService } from "./services/auth-service.ts";
import { ErasureService } from "../history/service/erasure-service.ts";
import { HistoryService } from "../history/service/history-service.ts";
import { InvitationService } from "../join/invitation-service.ts";
import { KvService } from "./services/kv-service.ts";
import { LeaseService } from "./services/lease-service.ts";
import { MaintenanceService } from "./services/maintenance-service.ts";
import { MembershipService } from "./services/membership-service.ts";
import { ReconfigurationGuard } from "./services/reconfiguration-guard.ts";
import {
  RestoreService,
  type RestoreServiceOptions,
} from "../backup/live-restore/restore-service.ts";
import { SettingsService } from "../settings/settings-service.ts";
import { SimpleTokenProvider } from "./services/simple-token-provider.ts";
import { TrafficService } from "../traffic/traffic-service.ts";
import { getFlagValues } from "../settings/local-flags.ts";
import { Eraser } from "../history/service/eraser.ts";
import type { LowDiskMonitor } from "./space/low-disk-monitor.ts";
import type { SpaceGuard } from "./space/space-guard.ts";

/** The components of a member that are created before its services. */
export interface MemberComponents {
  readonly settings: MemberSettings;
  readonly deps: MemberDeps;
  readonly opened: OpenedMember;
  readonly core: MemberCore;
  readonly space: SpaceGuard;
  readonly disk: LowDiskMonitor;
}

/** The options that most services share. */
export interface ServiceOptions {
  readonly state: StateMachine;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
}

function serviceOptions({ opened, core }: MemberComponents): ServiceOptions {
  return { state: opened.state, proposals: core.proposals, reads: core.reads };
}

export function createKv(parts: MemberComponents): KvService {
  const { txnOpsMax, requestBytesMax } = parts.settings;
  const { space } = parts;
  return new KvService({ ...serviceOptions(parts), space, txnOpsMax, requestBytesMax });
}

export function createLeases(parts: MemberComponents, expiry: LeaseExpiry): LeaseService {
  const { driver, transport, lookahead } = parts.core;
  const { random, clock } = parts.deps.env;
  const timeoutMs = requestTimeoutMs(parts.settings);
  const options = { driver, space: parts.space, transport, random, clock, timeoutMs };
  const isRevoking = (id: bigint): boolean => expiry.isRevoking(id);
  return new LeaseService({ ...serviceOptions(parts), lookahead, ...options, isRevoking });
}

export function createTraffic(parts: MemberComponents, getAuth: () => AuthService): TrafficService {
  const { env, readBusyMs } = parts.deps;
  return new TrafficService({
    ...serviceOptions(parts),
    clock: env.clock,
    log: env.log,
    readBusyMs,
    resolveCaller: (credentials) => getAuth().resolveCaller(credentials),
    hasLeader: () => parts.core.driver.leader !== 0n,
  });
}

export function createAuth(parts: MemberComponents, { control }: TrafficService): AuthService {
  const { env, passwordHashing, tokenSigner } = parts.deps;
  const passwords = new Passwords({
    hash: (password) => passwordHashing.hash(password),
    matches: (password, hash) =>
      control.timePassword(() => passwordHashing.matches(password, hash)),
  });
  const { usesCertificates = false } = parts.settings;
  const options = { ...serviceOptions(parts), lookahead: parts.core.lookahead };
  const tokens =
    tokenSigner === undefined
      ? new SimpleTokenProvider({ ...options, random: env.random })
      : new SignedTokenProvider(tokenSigner, env.clock);
  return new AuthService({ ...options, passwords, tokens, usesCertificates });
}

export function createHistory(parts: MemberComponents): HistoryService {
  return new HistoryService(serviceOptions(parts));
}

export function createErasure(
  { deps, opened, core }: MemberComponents,
  maintenance: MaintenanceService,
  backup: BackupService,
): ErasureService {
  const { proposals, reads, transport } = core;
  const { state, identity } = opened;
  const eraser = new Eraser({ opened, core, maintenance, backup });
  const parts = { state, proposals, reads, transport, eraser };
  return new ErasureService({ ...parts, memberId: identity.memberId, log: deps.env.log });
}

export function createMembership(components: MemberComponents): MembershipService {
  const { settings, deps, opened, core } = components;
  const { ids, driver, proposals, reads, transport } = core;
  const { clock } = deps.env;
  const { learnersMax, strictReconfigCheck: strict } = settings;
  const localId = opened.identity.memberId;
  const cluster = () => opened.state.cluster;
  const guard = new ReconfigurationGuard({ localId, clock, transport, cluster, strict });
  const parts = { clock, ids, cluster, driver, proposals, reads, transport, guard };
  return new MembershipService({ ...parts, learnersMax });
}

export function createInvitations(
  { deps, opened, core }: MemberComponents,
  membership: MembershipService,
): InvitationService {
  const { state, identity } = opened;
  const { proposals, reads } = core;
  return new InvitationService({ identity, state, proposals, reads, membership, env: deps.env });
}

export function createSettings(parts: MemberComponents): SettingsService {
  const { env, backupSource } = parts.deps;
  const backup = { backupSource, clock: env.clock, memberId: parts.opened.identity.memberId };
  const flags = getFlagValues(parts.settings);
  return new SettingsService({ ...serviceOptions(parts), ...backup, flags });
}

export function createRestores(
  parts: MemberComponents,
  unproven: RestoreServiceOptions["unproven"],
): RestoreService {
  const { transport, restorer, restoreSpace: space } = parts.core;
  const { settings, opened } = parts;
  const { requestBytesMax } = settings;
  const options = { transport, restorer, space, unproven, requestBytesMax };
  return new RestoreService({ ...serviceOptions(parts), ...opened.identity, ...options });
}

export function createLeaderTransfer(
  { settings, deps, opened, core }: MemberComponents,
  maintenance: MaintenanceService,
): LeaderTransfer {
  const { state, wal, identity } = opened;
  const { electionTicks, tickMs, leaderPriority = 0 } = settings;
  return new LeaderTransfer({
    memberId: identity.memberId,
    voters: () => state.cluster.voters(),
    driver: core.driver,
    transport: core.transport,
    wal,
    maintenance,
    electionTicks,
    tickMs,
    priority: leaderPriority,
    log: deps.env.log,
  });
}

export function createMaintenance(parts: MemberComponents): MaintenanceService {
  const { settings, deps, opened, core, space, disk } = parts;
  const { state, store, measurements } = opened;
  return new MaintenanceService({
    ...serviceOptions(parts),
    measurements,
    driver: core.driver,
    space,
    disk,
    clock: deps.env.clock,
    transferTimeoutMs: requestTimeoutMs(settings),
    openSnapshotFile: (checkpoint, isPartial) =>
      deps.openSnapshotFile?.(store.directory, checkpoint, state.scheduler.completed, isPartial),
  });
}
