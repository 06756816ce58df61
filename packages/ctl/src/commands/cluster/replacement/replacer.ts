/**
 * Executes a replacement step by step. It rereads the membership after each step and each failure, so it
 * survives the loss of a leader, and rerunning the command resumes where it stopped.
 */
import { classifyError, EtcdError, EtcdErrors, hasStatus, sharesUrl } from "@kvorum/proto";
import { commandError } from "../../../ctl-error.ts";
import { pause, SLOW_POLL_MS } from "../../../io/pause.ts";
import { hexId } from "../../../printers/table-data.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { Session } from "../../../session/session.ts";
import { formatRejoinWarning } from "../rejoin-warning.ts";
import { adviseRotation, asHolder, handOverKey, isManaged, sendKey } from "./ca-key.ts";
import type { ClusterView, MemberInfo } from "./cluster-view.ts";
import {
  describeUnknown,
  displayName,
  findOldAndNew,
  nextStep,
  type Replacement,
  type Step,
} from "./next-step.ts";
import { describeMissingVoters, describeQuorumLoss } from "./plan.ts";
import {
  createAutoJoinCommand,
  createStartCommand,
  hasPendingInvitation,
  type InviteOptions,
  revokeInvitations,
  type StartCommand,
} from "./start-command.ts";
import { sanitize } from "../../../diagnosis/format-findings.ts";
import { CAUSES } from "../refusal-cause.ts";

export interface ReplacerOptions {
  readonly session: Session;
  readonly view: ClusterView;
  readonly readMembers: () => Promise<readonly MemberInfo[]>;
  /** If false, the run stops at the first step that depends on the new member. */
  readonly waits: boolean;
  readonly isForced: boolean;
  /** True if the members use `--auto-join`. */
  readonly autoJoin: boolean;
  /** True if the result has the field `token`, which scripts may use even in a cluster with `--auto-join`. */
  readonly needsToken: boolean;
  /** Prints progress. */
  readonly report: (...lines: readonly string[]) => void;
  /** Prints the instructions that start the new member, which contain its invitation. */
  readonly printCommand: (...lines: readonly string[]) => void;
  /** Prints a line on stderr. */
  readonly notify: (line: string) => void;
}

export interface ReplacerResult {
  readonly isChanged: boolean;
  readonly isDone: boolean;
  readonly startCommand: StartCommand | undefined;
}

/** Why a step cannot complete yet. */
interface Wait {
  readonly reason: string;
  readonly isForNewMember?: boolean;
}

/** How long a run that does not wait retries one step. It covers an election and the connectivity check after it. */
const RETRY_MS_MAX = 30_000;
/** How long a member may take from using its invitation to connecting to the leader. */
const START_MS_MAX = 15_000;
/** How long a rerun lets a member that is already starting use its invitation, before it revokes that. */
const JOIN_GRACE_MS = 5_000;

export class Replacer {
  readonly #options: ReplacerOptions;
  #replacement: Replacement;
  #lastWaitReason = "";
  /** The steps whose instructions or progress message have been printed, so that polling does not repeat them. */
  readonly #announced = new Set<Step["kind"]>();
  /** When the run found that the learner had used an invitation without starting. */
  #joinSeenMs: number | undefined;
  /** When the run first found the learner unstarted. */
  #rerunSeenMs: number | undefined;
  #isChanged = false;
  /** True once any member at the new address must be the new member. */
  #hasFreedAddress = false;
  #startCommand: StartCommand | undefined;

  constructor(replacement: Replacement, options: ReplacerOptions) {
    this.#replacement = replacement;
    this.#options = options;
  }

  /** Resolves when the old member is removed and the new one is a voter or a serving read replica, or earlier if `waits` is false. */
  async run(): Promise<ReplacerResult> {
    const { waits, notify } = this.#options;
    let progressMs = performance.now();
    for (;;) {
      const outcome = await this.#advance();
      if (outcome === "done") return this.#result({ isDone: true });
      if (outcome === undefined) {
        progressMs = performance.now();
        continue;
      }
      if (!waits && outcome.isForNewMember === true) return this.#result({ isDone: false });
      if (!waits && performance.now() - progressMs > RETRY_MS_MAX) {
        throw commandError(`${outcome.reason}; rerun the command to resume`);
      }
      if (outcome.reason !== this.#lastWaitReason) notify(`Waiting: ${outcome.reason}`);
      this.#lastWaitReason = outcome.reason;
      await pause(SLOW_POLL_MS);
    }
  }

  #result({ isDone }: { isDone: boolean }): ReplacerResult {
    return { isDone, isChanged: this.#isChanged, startCommand: this.#startCommand };
  }

  /** Resolves to undefined if it completed a step and more may follow. */
  async #advance(): Promise<Wait | "done" | undefined> {
    let members: readonly MemberInfo[] = [];
    try {
      members = await this.#options.readMembers();
      if (this.#options.autoJoin && this.#hasFreedAddress) this.#findJoiner(members);
      const step = nextStep(members, this.#replacement);
      if (step?.kind !== "remove") this.#hasFreedAddress = true;
      return step === undefined ? "done" : await this.#execute(step, members);
    } catch (error) {
      // Each step starts from the current membership, so even a conflict with another change can pass.
      if (!(error instanceof EtcdError) || classifyError(error) === "permanent") throw error;
      if (error.is(EtcdErrors.unhealthy)) return { reason: this.#describeUnhealthy(members) };
      const isForNewMember = error.is(EtcdErrors.learnerNotReady);
      const cause = isForNewMember
        ? `${sanitize(this.#replacement.name)} has not caught up with the leader`
        : members.length > 0 && CAUSES.get(error.status)?.({ members });
      return { reason: cause || summarizeError(error), isForNewMember };
    }
  }

  /** A member with `--auto-join` gets an ID of its own, in place of the learner that was added for it. */
  #findJoiner(members: readonly MemberInfo[]): void {
    const joiner = members.find(({ peerUrls }) => sharesUrl(peerUrls, this.#replacement.peerUrls));
    this.#replacement = { ...this.#replacement, newId: joiner?.id };
  }

  #describeUnhealthy(members: readonly MemberInfo[]): string {
    const { old } = findOldAndNew(members, this.#replacement);
    if (old !== undefined && old.isRunning === undefined) return describeUnknown(old);
    const missing = describeMissingVoters(members);
    return missing === ""
      ? "the other members must stay connected for a few seconds first"
      : `the cluster rejects new members while ${missing}: start or remove it`;
  }

  async #execute(step: Step, members: readonly MemberInfo[]): Promise<Wait | "done" | undefined> {
    const reason = describeQuorumLoss(members, step, this.#replacement);
    if (reason !== undefined) return { reason };
    if (step.kind !== "add" && step.kind !== "remove") {
      this.#replacement = { ...this.#replacement, newId: step.member.id };
    }
    switch (step.kind) {
      case "remove":
        await this.#remove(step.member, members);
        // The old member may have been the only one that this host can reach, so do not read the cluster again.
        return findOldAndNew(members, this.#replacement).joiner === undefined ? undefined : "done";
      case "add":
        await this.#add();
        return undefined;
      case "start":
        return this.#start(step.member, members);
      case "promote":
        await this.#promote(step.member);
        return undefined;
      case "catch-up":
        return {
          reason: `${displayName(step.member)} does not serve clients yet`,
          isForNewMember: true,
        };
      case "add-signer":
        await this.#addSigner(step.member, members);
        return undefined;
    }
  }

  async #remove(member: MemberInfo, members: readonly MemberInfo[]): Promise<void> {
    const { view, session, isForced, report, notify } = this.#options;
    const handOver = await handOverKey(session, members, { leaving: member, isForced });
    if (handOver !== undefined) notify(handOver);
    if (member.isLeader) await this.#transferLeadership(member, members);
    // A member that removes itself may exit before it responds.
    const endpoint = members.find((other) => isOtherVoter(other, member) && other.response)
      ?.response?.endpoint;
    await session.call((options) =>
      view.client.cluster.memberRemove(member.id, { ...options, endpoint }),
    );
    this.#isChanged = true;
    report(`Removed ${displayName(member)} (${hexId(member.id)}).`);
    this.#hasFreedAddress = true;
    if (this.#options.autoJoin && !sharesUrl(member.peerUrls, this.#replacement.peerUrls)) {
      notify(formatRejoinWarning(`the old ${displayName(member)}`));
    }
    const holder = asHolder(members, member);
    if (holder !== undefined) notify(`Warning: ${adviseRotation(members, holder).message}`);
  }

  /** Transfers leadership before the leader is removed, to avoid waiting for an election timeout. */
  async #transferLeadership(leader: MemberInfo, members: readonly MemberInfo[]): Promise<void> {
    const { view, session } = this.#options;
    const endpoint = leader.response?.endpoint;
    const transferee = members.find((member) => isOtherVoter(member, leader));
    if (endpoint === undefined || transferee === undefined) return;
    await session.call((options) =>
      view.client.maintenance.moveLeader(endpoint, transferee.id, options),
    );
  }

  async #add(): Promise<void> {
    const { view, session, report } = this.#options;
    const { name, peerUrls } = this.#replacement;
    const request = { name, peerURLs: [...peerUrls], isLearner: true };
    const { cluster } = view.client;
    const { member } = await session.call((options) =>
      this.#replacement.isReadReplica === true
        ? cluster.memberAddReplica(peerUrls, { ...options, name })
        : cluster.memberAdd(request, options),
    );
    const id = member?.ID ?? 0n;
    this.#replacement = { ...this.#replacement, newId: id };
    this.#isChanged = true;
    this.#announced.add("add");
    // Scripts parse the progress lines on stdout, so their wording is fixed.
    report(`Added ${this.#replacement.name} (${hexId(id)}), without a vote.`);
  }

  async #start(learner: MemberInfo, members: readonly MemberInfo[]): Promise<Wait | undefined> {
    const notStarted = { reason: NOT_STARTED, isForNewMember: true };
    if (this.#announced.has("start")) return notStarted;
    const { view, session, printCommand, notify } = this.#options;
    const warn = (text: string): void => notify(`Warning: ${text}`);
    const options = { view, call: session.call, warn };
    const isRerun = !this.#announced.has("add");
    this.#rerunSeenMs ??= performance.now();
    const isInGrace = performance.now() - this.#rerunSeenMs < JOIN_GRACE_MS;
    if (isRerun && isInGrace && (await hasPendingInvitation(options, this.#replacement))) {
      return { reason: "the new member may be starting with the earlier join line" };
    }
    const hasJoined = await revokeInvitations(options, this.#replacement);
    // A member that receives a snapshot is connected long before it publishes its name.
    if (learner.isRunning === true) return notStarted;
    if (hasJoined) return this.#discardFailedJoin(learner);
    const command = await this.#createCommand(options, members);
    this.#announced.add("start");
    this.#startCommand = command;
    this.#isChanged ||= command.invitation !== undefined;
    const instruction = "Now start it on its host with an empty data directory:";
    printCommand(instruction, "", ...command.lines, "");
    for (const hint of command.hints ?? []) notify(hint);
    notify(
      "If its host has an old data directory, move it aside, and keep it until the cluster is healthy.",
    );
    return notStarted;
  }

  async #createCommand(
    options: InviteOptions,
    members: readonly MemberInfo[],
  ): Promise<StartCommand> {
    const { autoJoin, needsToken } = this.#options;
    const invite = (): Promise<StartCommand> =>
      createStartCommand(options, members, this.#replacement);
    if (!autoJoin) return invite();
    return {
      ...(needsToken && (await invite())),
      ...createAutoJoinCommand(members, this.#replacement),
    };
  }

  /** A learner that has used an invitation accepts no other, so a new join line needs a new learner. */
  async #discardFailedJoin(learner: MemberInfo): Promise<Wait | undefined> {
    const { view, session, notify } = this.#options;
    this.#joinSeenMs ??= performance.now();
    if (learner.isRunning !== false || performance.now() - this.#joinSeenMs < START_MS_MAX) {
      return { reason: "the new member has used its invitation, but has not started yet" };
    }
    await session.call((options) => view.client.cluster.memberRemove(learner.id, options));
    this.#replacement = { ...this.#replacement, newId: undefined };
    this.#isChanged = true;
    notify(`Removed the learner ${hexId(learner.id)}, which joined but did not start.`);
    return undefined;
  }

  async #promote(member: MemberInfo): Promise<void> {
    const { view, session, report } = this.#options;
    if (!this.#announced.has("promote")) {
      report(`${displayName(member)} runs, and receives the data.`);
    }
    this.#announced.add("promote");
    try {
      await session.call((options) => view.client.cluster.memberPromote(member.id, options));
      this.#isChanged = true;
    } catch (error) {
      // The cluster automatically promotes a member that joined by invitation, and may already have done so.
      if (!hasStatus(error, EtcdErrors.memberNotLearner)) throw error;
    }
    report(`${displayName(member)} has its vote.`);
  }

  /** Throws if the key cannot be sent, unless `isForced` is set or the new member has certificates of its own. */
  async #addSigner(member: MemberInfo, members: readonly MemberInfo[]): Promise<void> {
    const { session, isForced, notify } = this.#options;
    const problem = await sendKey(session, members, member);
    this.#replacement = { ...this.#replacement, needsKey: false };
    if (problem === undefined) {
      this.#isChanged = true;
      notify(`${displayName(member)} now holds the CA key, because it replaces a signer.`);
      return;
    }
    const role = member.isReadReplica ? "read replica" : "voter";
    const text = `${displayName(member)} is a ${role}, but did not receive the CA key: ${problem}`;
    if (isForced || (member.response !== undefined && !isManaged([member]))) {
      notify(`Warning: ${text}`);
      return;
    }
    throw commandError(`${text}; rerun the command to retry, or use --force to go on without`);
  }
}

const NOT_STARTED =
  "the new member has not started yet; if interrupted, rerun the same command to resume";

function isOtherVoter(member: MemberInfo, leaving: MemberInfo): boolean {
  return member !== leaving && member.isRunning === true && !member.isLearner;
}
