/**
 * `--auto-join`: starts a member from whatever its disk holds. With data it restarts; without, it bootstraps or joins
 * (`applicant.ts`). A running member admits others while it leads (`admission.ts`). A voter is removed only at the
 * request of its successor.
 */
import { AuthUserAddRequest, EtcdError, GrpcCode } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import { toError } from "../../base/lib/error-code.ts";
import { ignoreExistingAccount } from "../../base/lib/status-errors.ts";
import { type BootstrapState, newClusterState } from "../../member/bootstrap/bootstrap.ts";
import { RefusedRestoreError } from "../../member/snapshot-restore/plan.ts";
import type { Transport } from "../../member/interfaces.ts";
import { MemberApi } from "../../member/member-api.ts";
import type { Member } from "../../member/member.ts";
import { ROOT } from "../../store/auth/auth-store.ts";
import { type ClusterMember, formatId, isPlainLearner } from "../../store/membership/member.ts";
import type { WithReachedUrls } from "../../store/membership/reached-urls.ts";
import { Admission, type JoinableMember } from "./admission.ts";
import { Applicant } from "./applicant.ts";
import {
  compareWith,
  createComparisonRequest,
  describeClusters,
  describeConflict,
  describeLocalData,
  findReasonToKeep,
  withLeader,
} from "./compare-data.ts";
import type { InitialDataState, JoinStep } from "./choose-step.ts";
import { PendingWork } from "./pending-work.ts";
import {
  describeProblems,
  listNames,
  type Probed,
  probeListed,
  QUORUM_LOSS_HINT,
} from "./probe-member.ts";
import type {
  AdmitRequest,
  AdmitResponse,
  AutoJoinPeers,
  AutoJoinSettings,
  LocalSettings,
  ProbeRequest,
  ProbeResponse,
  Sender,
  SettingsResponse,
} from "./protocol.ts";
import { readSettingsRecord, writeSettingsRecord } from "./settings-record.ts";

const RETRY_MS = 500;
const PROMOTION_POLL_MS = 50;
const SLOW_RETRY_MS = 5_000;
/** A failed restore may have downloaded the whole database. */
const RESTORE_RETRY_MS = 30_000;
const EXPLAIN_INTERVAL_MS = 2_000;
/** How long an applicant that is being refused relies on its last look at its directory and the settings. */
const PREPARED_MS = 30_000;
const REMINDER_MS = 60_000;

/** The data of a new cluster. */
export interface InitialData {
  /** Changes nothing, and never rejects. */
  observe(): Promise<InitialDataState>;
  /** Builds the data directory of a single member from `--initial-restore-from`. */
  restore(clusterToken: string, workDirectory: string): Promise<void>;
}

export interface AutoJoinOptions {
  readonly settings: AutoJoinSettings;
  readonly env: Env;
  readonly peers: AutoJoinPeers;
  readonly initialData: InitialData;
  readonly local: LocalSettings;
  /** Stops the daemon, reads the configuration again, and starts over with this `removedFrom`. */
  readonly startOver: (removedFrom: bigint | undefined) => void;
  /** Set if the previous start in this process found that this cluster had removed the member. */
  readonly removedFrom?: bigint | undefined;
}

/** Starts the member. `initialState` is called if its verified directory has no log entries, and may throw. */
export type StartMember<M> = (initialState: () => BootstrapState) => Promise<M>;

class NoDataError extends Error {
  override readonly name = "NoDataError";
}

function throwNoData(): never {
  throw new NoDataError("the member has no data");
}

/**
 * Tells why a member that has started has no leader. It only advises, because its data may be the last copy. Returns
 * undefined for an ordinary restart, because a wait reason replaces the metrics and the diagnosis that an operator
 * needs after a loss of quorum.
 */
function explainNoLeader(
  settings: AutoJoinSettings,
  member: Member,
  others: readonly Probed[],
  isResuming: boolean,
): string | undefined {
  const own = formatId(member.identity.clusterId);
  const led = withLeader(others);
  // A member without log entries counts as empty at its next start.
  const hasData = member.lastEntry.index > 0;
  if (led.length > 0 && led.every(({ clusterId }) => clusterId !== own)) {
    if (hasData) return describeConflict(settings, describeLocalData(member), others);
    return `this member belongs to cluster ${own} and has no data, but ${describeClusters(others)}: to join it, restart this member`;
  }
  if (isResuming) return undefined;
  const empty = others.filter(({ response }) => response?.empty !== undefined);
  return (
    `waiting for the leader of cluster ${own}, which admitted this member${describeProblems(others)}` +
    (empty.length === 0 ? "" : `; empty: ${listNames(empty)}`) +
    `; ${hasData ? QUORUM_LOSS_HINT : "it has received no data, so restart it if that cluster is lost"}`
  );
}

/** `--initial-auth`: root has no password. Restored data, or an interrupted attempt, may have the user and the role already. */
async function enableAuth(member: Member): Promise<void> {
  const api = MemberApi.internal(member);
  if (api.isAuthEnabled) return;

  const user = AuthUserAddRequest.create({ name: ROOT, options: { noPassword: true } });
  await api.changeAuth("authUserAdd", user).catch(ignoreExistingAccount);
  await api.changeAuth("authRoleAdd", { name: ROOT }).catch(ignoreExistingAccount);
  await api.changeAuth("authUserGrantRole", { user: ROOT, role: ROOT });
  await api.changeAuth("authEnable", {});
}

interface LeaderView {
  readonly leaderId: bigint;
  readonly isLeader: boolean;
  readonly core: {
    readonly members: readonly ClusterMember[];
    readonly transport: WithReachedUrls<Transport>;
  };
}

/** Returns the leader's listed URLs, and then those at which it still listens between `member update` and its restart. */
function listLeaderUrls(
  { leaderId, isLeader, core }: LeaderView,
  localUrls: readonly string[],
): string[] {
  const leader = core.members.find(({ id }) => id === leaderId);
  const actual = isLeader ? localUrls : core.transport.reachedUrl?.(leaderId);
  return [...new Set(leader?.peerURLs.concat(actual ?? []))];
}

export class AutoJoin {
  readonly #options: AutoJoinOptions;
  readonly #pending: PendingWork;
  /** Set if the member has stopped before its start returned. */
  #onStarted: ((member: Member) => void) | undefined;
  #applicant: Applicant | undefined;
  #member: JoinableMember | undefined;
  #admission: Admission | undefined;
  #wait: { readonly reason: string; readonly loggedMs: number } | undefined;
  /** True until a member that restarted with its data is in contact with its cluster. */
  #isResuming = false;
  /** Set from the admission until the member serves. `disconnectedMs` is its longest time without a leader. */
  #joining: { readonly appliedMs: number; leaderMs: number; disconnectedMs: number } | undefined;
  #prepared: { readonly clusterId: string; readonly timeMs: number } | undefined;
  #isBootstrapping = false;
  #isRemoved = false;
  #isStopped = false;

  constructor(options: AutoJoinOptions) {
    this.#options = options;
    this.#pending = new PendingWork(options.env.fs, options.settings);
  }

  /** Why the member does not serve clients. Undefined if it does, and during an ordinary restart. */
  get waitReason(): string | undefined {
    return this.#wait?.reason;
  }

  /** Never resolves after `stop`. Rejects like `startMember`. */
  async start<M extends JoinableMember>(startMember: StartMember<M>): Promise<M> {
    const member = (await this.#restart(startMember)) ?? (await this.#obtainData(startMember));
    if (this.#isResuming && this.#options.settings.restores) {
      this.#options.env.log.warn("ignoring --initial-restore-from, because this member has data", {
        remedy: "remove the flag, so that a later loss of all data is not restored unnoticed",
      });
    }
    this.#member = member;
    this.#applicant = undefined;
    if (this.#onStarted === undefined) return member;
    this.#onStarted(member);
    return new Promise(() => {});
  }

  /**
   * Call if the member stops without a failure before `start` has resolved, which it then never does. The initial
   * corruption check can take that long. `exit` is called unless the member was removed.
   */
  onStoppedEarly(exit: () => void): void {
    this.#onStarted = ({ isRemoved }) => (isRemoved ? void this.onRemoved() : exit());
  }

  /** Call after `start`. Resolves once the member may serve clients. */
  async finish(member: JoinableMember): Promise<void> {
    const { settings, local } = this.#options;
    const bootstrap = await this.#pending.readBootstrap();
    this.#isBootstrapping = bootstrap !== undefined;
    if (this.#isBootstrapping) this.#report("bootstrapping the cluster");
    else this.#admission = new Admission({ ...this.#options, member });
    await this.#awaitReady(member);
    this.#isResuming = false;
    const isNew = this.#joining !== undefined || (member.isLearner && !member.isReadReplica);
    if (isNew || this.#isBootstrapping) {
      await this.#retry("restoring this member's settings", () => this.#adoptRecord(member));
    }
    if (this.#isBootstrapping) {
      if (settings.enablesAuth) await this.#retry("enabling auth", () => enableAuth(member));
      this.#admission = new Admission({ ...this.#options, member });
      // Otherwise the loss of this one disk would lose acknowledged writes, and leave all members empty again.
      while (bootstrap?.isAlone === false && settings.listed.length > 1 && isSoleVoter(member)) {
        await this.#pause("waiting for a second voter to join the new cluster", RETRY_MS);
      }
      await this.#pending.clear();
      this.#isBootstrapping = false;
    }
    await this.#retry("recording this member's settings", () =>
      writeSettingsRecord(member, settings.name, local.saved),
    );
    // The flag may have been set after the member was added as a learner.
    if (!settings.isReadReplica) await this.#awaitPromotion(member);
    await this.#hangIfStopped();
    this.#wait = this.#joining = undefined;
  }

  /**
   * Call once a removed member has stopped. It starts over if it was removed while it was down, or if the cluster may
   * have given up on its join. Otherwise it stays out, because it is about to be shut down, and must
   * not exit, because its supervisor would restart it. Never rejects.
   */
  async onRemoved(): Promise<void> {
    const { settings, env, startOver } = this.#options;
    const member = this.#member!;
    if (this.#hasEnded) return;
    this.#isRemoved = true;
    if (!this.#isResuming && !this.#mayHaveBeenGivenUp(member)) {
      return this.#report(
        "this member was removed from the cluster: stop it, or restart it to discard its data and join again",
      );
    }
    let isMarked = false;
    for (;;) {
      let reason: string | undefined;
      try {
        if (!isMarked) await this.#pending.markRemoved();
        isMarked = true;
        reason = findReasonToKeep(settings, describeLocalData(member), await this.#compare(member));
      } catch (error) {
        reason = `this member was removed, and cannot record that: ${toError(error).message}`;
      }
      if (this.#isStopped) return;
      if (reason === undefined) return startOver(member.identity.clusterId);
      this.#report(reason);
      await sleep(env.clock, EXPLAIN_INTERVAL_MS);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Throws while the member opens its data directory, when it does not know yet whether it is empty. */
  probe({ removed }: ProbeRequest = {}): ProbeResponse {
    if (this.#applicant !== undefined) return this.#applicant.describe();
    const member = this.#member;
    if (member === undefined) throw new EtcdError(GrpcCode.Unavailable, "it is starting");
    const { name, token, peerUrls } = this.#options.settings;
    const leaderUrls = this.#hasEnded || !hasLeader(member) ? [] : listLeaderUrls(member, peerUrls);
    const { clusterId, data } = describeLocalData(member);
    const comparison = removed && compareWith(member, removed);
    return { name, token, member: { clusterId, leaderUrls, data, ...comparison } };
  }

  async getSettings(request: AdmitRequest, sender: Sender): Promise<SettingsResponse> {
    return this.#getAdmission(request).getSettings(request, sender);
  }

  async admit(request: AdmitRequest, sender: Sender): Promise<AdmitResponse> {
    return this.#getAdmission(request).admit(request, sender);
  }

  /** Call when a member of a cluster dials this one before it has started. */
  recordContact(url: string): void {
    this.#applicant?.recordContact(url);
  }

  #mayHaveBeenGivenUp(member: JoinableMember): boolean {
    const { settings, env } = this.#options;
    if (this.#joining === undefined || settings.isReadReplica) return false;
    this.#trackLeader(member);
    const { appliedMs, disconnectedMs } = this.#joining;
    return member.features.join.joining.mayHaveGivenUp(
      env.clock.monotonicMs() - appliedMs,
      disconnectedMs,
    );
  }

  #trackLeader(member: Member): void {
    const joining = this.#joining;
    if (joining === undefined) return;
    const nowMs = this.#options.env.clock.monotonicMs();
    joining.disconnectedMs = Math.max(joining.disconnectedMs, nowMs - joining.leaderMs);
    if (hasLeader(member)) joining.leaderMs = nowMs;
  }

  #compare(member: Member): Promise<Probed[]> {
    return probeListed({ ...this.#options, request: createComparisonRequest(member) });
  }

  get #hasEnded(): boolean {
    return this.#isStopped || this.#isRemoved;
  }

  #getAdmission({ isReadReplica }: AdmitRequest): Admission {
    // A read replica would serve writes that only one voter holds.
    const isEarly = this.#isBootstrapping && isReadReplica;
    if (this.#admission !== undefined && !isEarly && !this.#hasEnded) return this.#admission;
    throw new EtcdError(GrpcCode.Unavailable, "the cluster is still being bootstrapped");
  }

  async #awaitPromotion({ core, identity: { memberId } }: JoinableMember): Promise<void> {
    const activity = "waiting for promotion to a voter";
    while (core.members.some((member) => member.id === memberId && isPlainLearner(member))) {
      this.#trackLeader(this.#member!);
      await this.#pause(activity, PROMOTION_POLL_MS);
    }
  }

  /** After a restore, a member first sees its record in its own store. */
  async #adoptRecord(member: Member): Promise<void> {
    const { settings, local } = this.#options;
    const saved = readSettingsRecord(member, settings.name);
    if (await local.adopt([{ flags: {}, neededFlags: [], crls: {}, saved }])) {
      await this.#startOver(undefined);
    }
  }

  /** A member whose cluster no longer exists never becomes ready, and only the other members can tell it so. */
  async #awaitReady(member: Member): Promise<void> {
    const usualReason = this.waitReason;
    const isResuming = this.#isResuming || this.#isBootstrapping;
    let isReady = false;
    const isWaiting = (): boolean => !isReady && !this.#hasEnded;
    const report = (reason = usualReason): void => {
      if (reason === undefined) this.#wait = undefined;
      else this.#report(reason);
    };
    const explain = async (): Promise<void> => {
      while (isWaiting()) {
        await sleep(this.#options.env.clock, EXPLAIN_INTERVAL_MS);
        this.#trackLeader(member);
        const isLeaderless = isWaiting() && !hasLeader(member);
        const others = isLeaderless ? await this.#compare(member) : undefined;
        if (!isWaiting()) return;
        // Raft cannot tell this member of its removal if all the peers that it knows have been replaced too.
        const isRemoved = withLeader(others ?? []).some(
          ({ hasRemoved, clusterId }) =>
            hasRemoved && clusterId === formatId(member.identity.clusterId),
        );
        if (isRemoved) return this.onRemoved();
        report(others && explainNoLeader(this.#options.settings, member, others, isResuming));
      }
    };
    void explain();
    await member.ready;
    if (isWaiting()) report();
    isReady = true;
  }

  /** Resolves to undefined if the member has no data, or only that of a removed member. */
  async #restart<M>(startMember: StartMember<M>): Promise<M | undefined> {
    const { local, removedFrom } = this.#options;
    const isOtherData = removedFrom !== undefined && !(await this.#pending.isMarkedRemoved());
    if (isOtherData || local.isStale()) await this.#startOver(undefined);
    if (removedFrom !== undefined) return undefined;
    await this.#pending.recover();
    try {
      const member = await startMember(throwNoData);
      this.#isResuming = true;
      this.#wait = undefined;
      return member;
    } catch (error) {
      if (error instanceof NoDataError) return undefined;
      throw error;
    }
  }

  async #obtainData<M>(startMember: StartMember<M>): Promise<M> {
    const applicant = new Applicant(this.#options);
    this.#applicant = applicant;
    this.#report("looking for the other members");
    for (;;) {
      const decision = await applicant.decide();
      await this.#hangIfStopped();
      if (decision.kind === "wait") {
        await this.#pause(decision.reason, decision.needsOperator ? SLOW_RETRY_MS : RETRY_MS);
        continue;
      }
      // A volume may have been mounted, or data copied, while this member waited.
      const isPrepared = decision.kind === "join" && this.#isPrepared(decision);
      const restarted = isPrepared ? undefined : await this.#restart(startMember);
      if (restarted !== undefined) return restarted;
      await this.#hangIfStopped();
      if (decision.kind !== "join") {
        const state = await this.#prepareBootstrap(applicant, decision.voters);
        if (state === undefined) continue;
        return startMember(() => state);
      }
      const state = await this.#apply(applicant, decision, isPrepared);
      if (state !== undefined) {
        return (await this.#restart(startMember)) ?? this.#join(state, startMember);
      }
    }
  }

  #isPrepared({ clusterId }: JoinStep): boolean {
    const nowMs = this.#options.env.clock.monotonicMs();
    return this.#prepared?.clusterId === clusterId && nowMs - this.#prepared.timeMs < PREPARED_MS;
  }

  /**
   * Resolves to undefined, after a backoff, if the member is not admitted. It applies only once it runs with the
   * cluster's settings, so that no voter is removed for a successor that cannot start.
   */
  async #apply(
    applicant: Applicant,
    step: JoinStep,
    isPrepared: boolean,
  ): Promise<BootstrapState | undefined> {
    const { env, local, removedFrom } = this.#options;
    // An attempt that is not prepared opens the store.
    let backoffMs = 2 * RETRY_MS;
    try {
      if (!isPrepared) {
        const [first, ...others] = await applicant.fetchSettings(step);
        await this.#hangIfStopped();
        if (first === undefined) {
          env.log.warn("inheriting no settings, because no member can provide them", {
            remedy:
              "start the others with --auto-join, or set every flag on this member, including CRLs and --audit-log",
          });
        } else if (await local.adopt([first, ...others])) await this.#startOver(removedFrom);
        this.#prepared = { clusterId: step.clusterId, timeMs: env.clock.monotonicMs() };
      }
      backoffMs = RETRY_MS;
      const appliedMs = env.clock.monotonicMs();
      const state = await applicant.apply(step);
      this.#joining = { appliedMs, leaderMs: appliedMs, disconnectedMs: 0 };
      await this.#hangIfStopped();
      return state;
    } catch (error) {
      await this.#pause(toError(error).message, backoffMs);
      return undefined;
    }
  }

  /** The directory holds no log entries, or only a history that the cluster has too. */
  async #join<M>(state: BootstrapState, startMember: StartMember<M>): Promise<M> {
    await this.#hangIfStopped();
    this.#applicant = undefined;
    this.#report(`joined as member ${formatId(state.memberId)}; catching up`);
    await this.#pending.discardData();
    return startMember(() => state);
  }

  /** Never resolves. */
  async #startOver(removedFrom: bigint | undefined): Promise<void> {
    await this.#hangIfStopped();
    this.stop();
    this.#options.startOver(removedFrom);
    await this.#hangIfStopped();
  }

  /** Resolves to undefined, after a backoff, if the member cannot bootstrap yet. */
  async #prepareBootstrap(
    applicant: Applicant,
    voters: number,
  ): Promise<BootstrapState | undefined> {
    const { settings, env, initialData } = this.#options;
    // Random, so that a cluster that is bootstrapped again shares no ID with its predecessor.
    const token = Buffer.from(env.random.bytes(16)).toString("hex");
    let isRestoring = false;
    try {
      await this.#pending.discardData();
      await this.#pending.beginBootstrap(voters === 1);
      if (settings.restores) {
        isRestoring = true;
        this.#report("restoring the data of --initial-restore-from");
        await initialData.restore(token, this.#pending.directory);
      }
    } catch (error) {
      // Data that has appeared may be the operator's. It is kept, so no other member may bootstrap.
      if (isRestoring && (await this.#pending.hasData())) await this.#startOver(undefined);
      if (isRestoring) await this.#pending.recover();
      applicant.withdrawClaim();
      if (error instanceof RefusedRestoreError) throw error;
      const backoffMs = isRestoring ? RESTORE_RETRY_MS : SLOW_RETRY_MS;
      await this.#pause(`cannot bootstrap the cluster: ${toError(error).message}`, backoffMs);
      return undefined;
    }
    await this.#hangIfStopped();
    this.#applicant = undefined;
    env.log.info("bootstrapping a cluster, because all members are empty", { voters });
    const local = { name: settings.name, peerURLs: settings.peerUrls };
    return newClusterState({ members: [local], local }, token);
  }

  async #retry(activity: string, attempt: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        await this.#pause(`${activity}: ${toError(error).message}`, RETRY_MS);
      }
    }
  }

  /** The jitter keeps two members from claiming the bootstrap in lockstep. */
  async #pause(reason: string, delayMs: number): Promise<void> {
    const { clock, random } = this.#options.env;
    await this.#hangIfStopped();
    this.#report(reason);
    await sleep(clock, delayMs * (1 + random.bytes(1)[0]! / 512));
    await this.#hangIfStopped();
  }

  #hangIfStopped(): Promise<void> {
    return this.#hasEnded ? new Promise(() => {}) : Promise.resolve();
  }

  #report(reason: string): void {
    const { clock, log } = this.#options.env;
    const nowMs = clock.monotonicMs();
    const isRepeated = this.#wait?.reason === reason;
    if (isRepeated && nowMs - this.#wait!.loggedMs < REMINDER_MS) return;
    this.#wait = { reason, loggedMs: nowMs };
    log[isRepeated ? "warn" : "info"]("not serving clients yet", { reason });
  }
}

/** A learner holds no elections, so it remembers a leader that is gone. */
function hasLeader({ core, isLeader, leaderId }: Member): boolean {
  return isLeader || core.transport.activeSince(leaderId) !== undefined;
}

function isSoleVoter({ core }: Member): boolean {
  return core.state.cluster.voters().length === 1;
}
