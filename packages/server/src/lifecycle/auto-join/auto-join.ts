/**
 * `--auto-join`: starts a member from whatever its disk holds. With data it restarts; without, it bootstraps or joins
 * (`applicant.ts`). A running member admits others while it leads (`admission.ts`). Membership changes only at the
 * request of an applicant.
 */
import { AuthUserAddRequest, EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import { ROOT } from "../../auth/auth-store.ts";
import type { Env } from "../../env/env.ts";
import { sleep } from "../../env/sleep.ts";
import { toError } from "../../lib/error-code.ts";
import { type BootstrapState, newClusterState } from "../../member/bootstrap/bootstrap.ts";
import { MemberApi } from "../../member/member-api.ts";
import type { Member } from "../../member/member.ts";
import { formatId, isPlainLearner } from "../../membership/member.ts";
import { Admission } from "./admission.ts";
import { Applicant } from "./applicant.ts";
import type { InitialDataState } from "./choose-step.ts";
import { explainNoLeader } from "./explain-no-leader.ts";
import { PendingWork } from "./pending-work.ts";
import type {
  AdmitRequest,
  AdmitResponse,
  AutoJoinPeers,
  AutoJoinSettings,
  PeerCredential,
  ProbeResponse,
} from "./protocol.ts";

const RETRY_MS = 500;
const SLOW_RETRY_MS = 5_000;
/** A failed restore may have downloaded the whole database. */
const RESTORE_RETRY_MS = 30_000;
const EXPLAIN_INTERVAL_MS = 2_000;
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

export class AutoJoin {
  readonly #options: AutoJoinOptions;
  readonly #pending: PendingWork;
  #applicant: Applicant | undefined;
  #member: Member | undefined;
  #admission: Admission | undefined;
  #wait: { readonly reason: string; readonly loggedMs: number } | undefined;
  /** True until a member that restarted with its data is in contact with its cluster. */
  #isResuming = false;
  #isBootstrapping = false;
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
  async start<M extends Member>(startMember: StartMember<M>): Promise<M> {
    const member = (await this.#restart(startMember)) ?? (await this.#obtainData(startMember));
    if (this.#isResuming && this.#options.settings.restores) {
      this.#options.env.log.warn("ignoring --initial-restore-from, because this member has data", {
        remedy: "remove the flag, so that a later loss of all data is not restored unnoticed",
      });
    }
    this.#member = member;
    this.#applicant = undefined;
    return member;
  }

  /** Call after `start`. Resolves once the member may serve clients. */
  async finish(member: Member): Promise<void> {
    const { settings, peers, env } = this.#options;
    const bootstrap = await this.#pending.readBootstrap();
    this.#isBootstrapping = bootstrap !== undefined;
    if (this.#isBootstrapping) this.#report("bootstrapping the cluster");
    else this.#admission = new Admission({ member, settings, peers, log: env.log });
    await this.#awaitReady(member);
    this.#isResuming = false;
    if (this.#isBootstrapping) {
      if (settings.enablesAuth) await this.#retry("enabling auth", () => enableAuth(member));
      this.#admission = new Admission({ member, settings, peers, log: env.log });
      // Otherwise the loss of this one disk would lose acknowledged writes, and leave all members empty again.
      while (bootstrap?.isAlone === false && settings.listed.length > 1 && isSoleVoter(member)) {
        await this.#pause("waiting for a second voter to join the new cluster", RETRY_MS);
      }
      await this.#pending.clear();
      this.#isBootstrapping = false;
    }
    // The flag may have been set after the member was added as a learner.
    if (!settings.isReadReplica) {
      await this.#retry("waiting for promotion to a voter", () => promote(member));
    }
    await this.#hangIfStopped();
    this.#wait = undefined;
  }

  /**
   * Call once a removed member has stopped. Returns true if the caller should start over with `removedFrom`. A member
   * that is removed while it runs stays out, because it is about to be shut down, and must not exit, because its
   * supervisor would restart it.
   */
  onRemoved(): boolean {
    if (this.#isResuming) return true;
    this.#report(
      "this member was removed from the cluster: stop it, or restart it to discard its data and join again",
    );
    this.stop();
    return false;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Throws while the member opens its data directory, when it does not know yet whether it is empty. */
  probe(): ProbeResponse {
    if (this.#applicant !== undefined) return this.#applicant.describe();
    const member = this.#member;
    if (member === undefined) throw new EtcdError(GrpcCode.Unavailable, "it is starting");
    const { name, token } = this.#options.settings;
    const leader = member.core.members.find(({ id }) => id === member.leaderId);
    const leaderUrls = this.#isStopped || !hasLeader(member) ? [] : (leader?.peerURLs ?? []);
    return { name, token, member: { clusterId: formatId(member.identity.clusterId), leaderUrls } };
  }

  async admit(
    request: AdmitRequest,
    credential: PeerCredential | undefined,
  ): Promise<AdmitResponse> {
    // A read replica would serve writes that only one voter holds.
    const isEarly = this.#isBootstrapping && request.isReadReplica;
    if (this.#admission === undefined || isEarly || this.#isStopped) {
      throw new EtcdError(GrpcCode.Unavailable, "the cluster is still being bootstrapped");
    }
    return this.#admission.admit(request, credential);
  }

  /** Call when a member of a cluster dials this one before it has started. */
  recordContact(url: string): void {
    this.#applicant?.recordContact(url);
  }

  /** A member whose cluster no longer exists never becomes ready, and only the other members can tell it so. */
  async #awaitReady(member: Member): Promise<void> {
    const usualReason = this.waitReason;
    const isResuming = this.#isResuming || this.#isBootstrapping;
    let isReady = false;
    const isWaiting = (): boolean => !isReady && !this.#isStopped;
    const report = (reason = usualReason): void => {
      if (reason === undefined) this.#wait = undefined;
      else this.#report(reason);
    };
    const explain = async (): Promise<void> => {
      while (isWaiting()) {
        await sleep(this.#options.env.clock, EXPLAIN_INTERVAL_MS);
        const isLeaderless = isWaiting() && !hasLeader(member);
        const reason = isLeaderless
          ? await explainNoLeader(this.#options, member, isResuming)
          : undefined;
        if (isWaiting()) report(reason);
      }
    };
    void explain();
    await member.ready;
    if (isWaiting()) report();
    isReady = true;
  }

  /** Resolves to undefined if the member has no data, or only that of a removed member. */
  async #restart<M>(startMember: StartMember<M>): Promise<M | undefined> {
    if (this.#options.removedFrom !== undefined) return undefined;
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
      const restarted = await this.#restart(startMember);
      if (restarted !== undefined) return restarted;
      await this.#hangIfStopped();
      if (decision.kind === "join") {
        // The cluster holds everything that was committed, and has just shown that it has a quorum.
        this.#applicant = undefined;
        this.#report(`joined as member ${formatId(decision.state.memberId)}; catching up`);
        await this.#pending.discardData();
        return startMember(() => decision.state);
      }
      const state = await this.#prepareBootstrap(applicant, decision.voters);
      if (state !== undefined) return startMember(() => state);
    }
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
      // Once the claim is withdrawn another member may bootstrap, so no restored data may remain to start from.
      if (isRestoring) await this.#pending.discardData();
      applicant.withdrawClaim();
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
    return this.#isStopped ? new Promise(() => {}) : Promise.resolve();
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

/** The member has applied its own publication, so it lags by no more than the writes since then. */
async function promote({ core, identity, membership }: Member): Promise<void> {
  const local = core.state.cluster.member(identity.memberId);
  if (local !== undefined && isPlainLearner(local)) await membership.memberPromote(local.id);
}

/** Restored data, or an interrupted attempt, may have the user and the role already. */
async function enableAuth(member: Member): Promise<void> {
  const api = MemberApi.internal(member);
  if (api.isAuthEnabled) return;
  const ignoreExisting = (error: unknown): void => {
    const { userAlreadyExists, roleAlreadyExists } = EtcdErrors;
    const exists =
      error instanceof EtcdError && (error.is(userAlreadyExists) || error.is(roleAlreadyExists));
    if (!exists) throw error;
  };
  const user = AuthUserAddRequest.create({ name: ROOT, options: { noPassword: true } });
  await api.changeAuth("authUserAdd", user).catch(ignoreExisting);
  await api.changeAuth("authRoleAdd", { name: ROOT }).catch(ignoreExisting);
  await api.changeAuth("authUserGrantRole", { user: ROOT, role: ROOT });
  await api.changeAuth("authEnable", {});
}
