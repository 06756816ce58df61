import { Passwords } from "../auth/passwords.ts";
import { SignedTokenProvider } from "../auth/signed-token-provider.ts";
import type { MemberCore } from "./member-core.ts";
import { type MemberSettings, type MemberDeps, requestTimeoutMs } from "./member-options.ts";
import type { OpenedMember } from "./open-member.ts";
import { AuthService } from "./services/auth-service.ts";
import { ErasureService } from "./services/erasure-service.ts";
import { HistoryService } from "./services/history-service.ts";
import { InvitationService } from "./services/invitation-service.ts";
import { KvService } from "./services/kv-service.ts";
import { LeaseService } from "./services/lease-service.ts";
import { MaintenanceService } from "./services/maintenance-service.ts";
import { MembershipService } from "./services/membership-service.ts";
import { ReconfigurationGuard } from "./services/reconfiguration-guard.ts";
import { SettingsService } from "./services/settings-service.ts";
import { SimpleTokenProvider } from "./services/simple-token-provider.ts";
import { getFlagValues } from "./settings/local-flags.ts";
import { Eraser } from "./space/eraser.ts";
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

export function createKv({ settings, opened, core, space }: MemberComponents): KvService {
  const { proposals, reads } = core;
  const { txnOpsMax, requestBytesMax } = settings;
  return new KvService({
    state: opened.state,
    proposals,
    reads,
    space,
    txnOpsMax,
    requestBytesMax,
  });
}

export function createLeases({
  settings,
  deps,
  opened,
  core,
  space,
}: MemberComponents): LeaseService {
  const { driver, proposals, reads, transport } = core;
  const { random, clock } = deps.env;
  return new LeaseService({
    state: opened.state,
    driver,
    proposals,
    reads,
    space,
    transport,
    random,
    clock,
    timeoutMs: requestTimeoutMs(settings),
  });
}

export function createAuth({ settings, deps, opened, core }: MemberComponents): AuthService {
  const { proposals, reads } = core;
  const { env, passwordHashing, tokenSigner } = deps;
  const { state } = opened;
  const passwords = new Passwords(passwordHashing);
  const { usesCertificates = false } = settings;
  const tokens =
    tokenSigner === undefined
      ? new SimpleTokenProvider({ state, proposals, reads, random: env.random })
      : new SignedTokenProvider(tokenSigner, env.clock);
  return new AuthService({ state, proposals, reads, passwords, tokens, usesCertificates });
}

export function createHistory({ opened, core }: MemberComponents): HistoryService {
  const { proposals, reads } = core;
  return new HistoryService({ state: opened.state, proposals, reads });
}

export function createErasure(
  { deps, opened, core }: MemberComponents,
  maintenance: MaintenanceService,
): ErasureService {
  const { proposals, reads, transport } = core;
  const { state, identity } = opened;
  const eraser = new Eraser({ opened, core, maintenance });
  const parts = { state, proposals, reads, transport, eraser };
  return new ErasureService({ ...parts, memberId: identity.memberId, log: deps.env.log });
}

export function createMembership({
  settings,
  deps,
  opened,
  core,
}: MemberComponents): MembershipService {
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

export function createSettings({ settings, opened, core }: MemberComponents): SettingsService {
  const { proposals, reads } = core;
  return new SettingsService({
    state: opened.state,
    proposals,
    reads,
    flags: getFlagValues(settings),
  });
}

export function createMaintenance(parts: MemberComponents): MaintenanceService {
  const { settings, deps, opened, core, space, disk } = parts;
  const { state, store, measurements } = opened;
  return new MaintenanceService({
    state,
    measurements,
    driver: core.driver,
    proposals: core.proposals,
    reads: core.reads,
    space,
    disk,
    clock: deps.env.clock,
    transferTimeoutMs: requestTimeoutMs(settings),
    openSnapshotFile: (checkpoint, isPartial) =>
      deps.openSnapshotFile?.(store.directory, checkpoint, state.foreground.completed, isPartial),
  });
}
