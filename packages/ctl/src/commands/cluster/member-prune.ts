/** `member prune`: removes the members that a new member list no longer has. */
import { classifyError, EtcdError, EtcdErrors, sharesUrl } from "@kvorum/proto";
import { formatDuration, MILLISECOND } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { hexId } from "../../printers/table-data.ts";
import { type Report, textListing } from "../../report.ts";
import { summarizeError } from "../../session/error-summary.ts";
import type { Session } from "../../session/session.ts";
import { prepareRemoval } from "./member-remove.ts";
import { checkPeerUrls } from "./peer-urls.ts";
import { ClusterView, type MemberInfo } from "./replacement/cluster-view.ts";
import { displayName } from "./replacement/next-step.ts";
import { nameOf } from "../../diagnosis/added-names.ts";
import { pause, POLL_MS } from "../../io/pause.ts";
import { explainingRefusal } from "./explain-refusal.ts";
import { describeQuorumCheck } from "./refusal-cause.ts";

/** An entry of a member list. A member that has not started has no name yet, and is known only by its URL. */
export interface Entry {
  readonly name: string;
  readonly url: string | undefined;
}

export interface Lists {
  readonly from: readonly Entry[];
  readonly to: readonly Entry[];
}

export function parseList(flag: string, text: string): Entry[] {
  if (text === "") return [];
  return text.split(",").map((item) => {
    const [, name, url] = /^\s*([^=\s]+)(?:=(\S+))?\s*$/.exec(item) ?? [];
    if (name === undefined) {
      throw badArguments(`--${flag}: "${sanitize(item)}" is neither NAME nor NAME=PEER_URL`);
    }
    if (url !== undefined) checkPeerUrls([url]);
    return { name, url };
  });
}

const isListed = (entries: readonly Entry[], member: MemberInfo): boolean =>
  entries.some(({ name, url }) =>
    member.name === "" && url !== undefined
      ? sharesUrl([url], member.peerUrls)
      : name === nameOf(member),
  );

export interface PrunePlan {
  /** In the order of removal. */
  readonly leaving: readonly MemberInfo[];
  /** The running voters that stay. */
  readonly staying: readonly MemberInfo[];
  /** Why no member can be removed now. */
  readonly obstacle: string | undefined;
}

/** Members that are down go before those that run, so that every step keeps a quorum. The leader goes last. */
function rank({ isLearner, isRunning, isLeader }: MemberInfo): number {
  if (isLearner) return 0;
  if (isLeader) return 3;
  return isRunning === true ? 2 : 1;
}

export function planPrune(members: readonly MemberInfo[], { from, to }: Lists): PrunePlan {
  const leaving = members
    .filter((member) => isListed(from, member) && !isListed(to, member))
    .toSorted((a, b) => rank(a) - rank(b));
  const voters = members.filter((member) => !member.isLearner && !leaving.includes(member));
  const staying = voters.filter(({ isRunning }) => isRunning === true);
  const isSafe = staying.length > voters.length / 2 || leaving.every(({ isLearner }) => isLearner);
  if (isSafe) return { leaving, staying, obstacle: undefined };
  const down = voters.filter((member) => !staying.includes(member)).map(displayName);
  const obstacle =
    voters.length === 0
      ? "no voter would remain; keep one in --to"
      : `the remaining voters would have no quorum; start ${down.join(", ")}`;
  return { leaving, staying, obstacle };
}

function describeRefusal(leaving: readonly MemberInfo[], cause: string): string {
  return `${cause}; until then, ${leaving.map(displayName).join(", ")} cannot be removed`;
}

class Pruner {
  readonly removed: MemberInfo[] = [];
  readonly #context: CommandContext;
  readonly #session: Session;
  readonly #view: ClusterView;
  readonly #lists: Lists;
  #members: readonly MemberInfo[] = [];
  /** Its removal was requested, but the response may have been lost. */
  #pending: { readonly member: MemberInfo; readonly advice: string | undefined } | undefined;

  constructor(context: CommandContext, session: Session, lists: Lists) {
    this.#context = context;
    this.#session = session;
    this.#view = new ClusterView(session);
    this.#lists = lists;
  }

  async plan(): Promise<PrunePlan> {
    const members = await this.#view.read();
    this.#members = members;
    const pendingId = this.#pending?.member.id;
    if (!members.some(({ id }) => id === pendingId)) this.#confirm();
    return planPrune(members, this.#lists);
  }

  async run(timeout: number): Promise<void> {
    const deadlineMs = timeout === 0 ? Infinity : performance.now() + timeout / MILLISECOND;
    for (let reported = ""; ;) {
      const outcome = await this.#step().catch((error: unknown) =>
        describeTransient(error, this.#members, this.#lists),
      );
      if (outcome === "done") return;
      if (outcome === "removed") continue;
      if (performance.now() > deadlineMs) {
        const removed = this.removed.map(displayName).join(", ");
        const progress = removed === "" ? "" : `, with only ${removed} removed`;
        const text = `gave up after ${formatDuration(timeout)}${progress}: ${outcome.reason}`;
        throw commandError(text);
      }
      if (outcome.reason !== reported) this.#context.io.err(`Waiting: ${outcome.reason}\n`);
      reported = outcome.reason;
      await pause(POLL_MS);
    }
  }

  async #step(): Promise<"done" | "removed" | { readonly reason: string }> {
    const { leaving, staying, obstacle } = await this.plan();
    const [member] = leaving;
    if (member === undefined) return "done";
    if (obstacle !== undefined) return { reason: describeRefusal(leaving, obstacle) };
    const { call } = this.#session;
    const { client } = this.#view;
    const endpoints = staying.flatMap(({ response }) => response?.endpoint ?? []);
    if (endpoints.length > 0) client.setEndpoints(endpoints);
    const { rotateCa: advice } = await prepareRemoval(this.#session, this.#context.io, member.id);
    if (member.isLeader && member.response !== undefined) {
      // Clients would otherwise wait for an election.
      const { endpoint } = member.response;
      await call((options) => client.maintenance.moveLeader(endpoint, staying[0]!.id, options));
    }
    this.#pending = { member, advice: advice?.message };
    await call((options) => client.cluster.memberRemove(member.id, options));
    this.#confirm();
    return "removed";
  }

  #confirm(): void {
    if (this.#pending === undefined) return;
    const { member, advice } = this.#pending;
    this.#pending = undefined;
    this.removed.push(member);
    if (advice !== undefined) this.#context.io.err(`Warning: ${advice}\n`);
  }
}

/** These errors mean that the cluster has changed since it was read. */
const RACES = [EtcdErrors.memberNotFound, EtcdErrors.notLeader, EtcdErrors.badLeaderTransferee];

function describeTransient(
  error: unknown,
  members: readonly MemberInfo[],
  lists: Lists,
): { readonly reason: string } {
  if (!(error instanceof EtcdError)) throw error;
  const [target] = planPrune(members, lists).leaving;
  const isRefused = error.is(EtcdErrors.unhealthy) || error.is(EtcdErrors.memberNotEnoughStarted);
  if (isRefused && target !== undefined) {
    return {
      reason: describeRefusal([target], describeQuorumCheck({ members, target, removes: true })),
    };
  }
  if (classifyError(error) === "permanent" && !RACES.some((race) => error.is(race))) throw error;
  return { reason: `the cluster is unavailable: ${summarizeError(error)}` };
}

function toReport(members: readonly MemberInfo[], isDryRun: boolean): Report {
  const verb = isDryRun ? "Would remove" : "Removed";
  const lines = members.map((member) => `${verb} ${displayName(member)} (${hexId(member.id)})`);
  return textListing(lines.length === 0 ? ["No member to remove: nothing was changed"] : lines, {
    changed: !isDryRun && members.length > 0,
    members: members.map(({ id, name }) => ({ id: hexId(id), name })),
  });
}

export const memberPrune: Command = explainingRefusal("prune", async (context) => {
  const { args, flags } = context;
  const lists = {
    from: parseList("from", flags.string("from")),
    to: parseList("to", flags.string("to")),
  };
  if (args.length > 0 || !flags.changed("from") || lists.to.length === 0) {
    throw badArguments("member prune takes the old member list in --from, and the new one in --to");
  }
  const timeout = flags.number("timeout");
  if (timeout < 0) throw badArguments("--timeout must not be negative");
  const isDryRun = flags.bool("dry-run");
  const isKept = (old: Entry): boolean => lists.to.some(({ name }) => name === old.name);
  if (lists.from.every(isKept)) return toReport([], isDryRun);
  const session = await context.session();
  const pruner = new Pruner(context, session, lists);
  if (isDryRun) {
    const { leaving, obstacle } = await pruner.plan();
    if (obstacle !== undefined) throw commandError(describeRefusal(leaving, obstacle));
    return toReport(leaving, isDryRun);
  }
  await session.checkWritable();
  await pruner.run(timeout);
  return toReport(pruner.removed, isDryRun);
});
