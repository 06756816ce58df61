/** `member wait`: waits until a member is a running voter or read replica that has caught up. */
import { type CatchUp, type MemberFault, classifyError } from "@kvorum/proto";
import { formatDuration, MILLISECOND } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { describeCatchUp, findCatchUp } from "../../diagnosis/checks/catch-up.ts";
import { LAG_ENTRIES_MAX } from "../../diagnosis/checks/membership.ts";
import { formatFault, isLocalFault } from "../../diagnosis/checks/faults.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { pause, POLL_MS } from "../../io/pause.ts";
import { hexId } from "../../printers/table-data.ts";
import { textListing } from "../../report.ts";
import { summarizeError } from "../../session/error-summary.ts";
import { findMembers, rejectAmbiguous } from "../shared/find-members.ts";
import { ClusterView, type MemberInfo } from "./replacement/cluster-view.ts";
import { displayName } from "./replacement/next-step.ts";

const PROGRESS_INTERVAL_MS = 5_000;
/** The longest delay of a Node.js timer. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/** Follows one member through successive views of the cluster. */
export class MemberWaiter {
  readonly #argument: string;
  #seenId: bigint | undefined;
  /** The commit index at the previous check. The current one would be out of reach under load. */
  #targetIndex: number | undefined;
  #wasOutOfReach = false;

  constructor(argument: string) {
    this.#argument = argument;
  }

  /** Returns the member once it is ready, or else the reason to wait. Throws if it can never be ready. */
  check(members: readonly MemberInfo[]): MemberInfo | string {
    const indexes = members.map(({ response }) => response?.status.raftIndex ?? 0);
    const targetIndex = this.#targetIndex ?? Math.max(...indexes);
    this.#targetIndex = Math.max(...indexes) || undefined;
    const member = this.#find(members);
    // A member that has just stopped, or has just begun to serve, is out of reach for one view.
    const staysOutOfReach = this.#wasOutOfReach && member?.isOutOfReach === true;
    this.#wasOutOfReach = member?.isOutOfReach === true && member.isRunning === true;
    if (member === undefined) return describeAbsent(members);
    const { response, relayed } = member;
    const faults = listFaults(member);
    const localFault = faults.find(isLocalFault);
    if (localFault !== undefined) return sanitize(formatFault(localFault));
    if (member.name === "") return "it has been added, but has not started";
    if (member.isRunning === false) return "the leader is not connected to it";
    if (member.isLearner && !member.isReadReplica) {
      return `it is a learner; unless it joined by invitation or --auto-join, promote it with ${kvorumctl("member promote", [hexId(member.id)])}`;
    }
    if (member.isRunning === undefined) {
      return "this host cannot confirm that the leader is connected to it";
    }
    // A member exchanges Raft messages long before it has applied its log, and serves no clients until then.
    if (relayed?.isReady === false) return "it is still applying its log";
    const status = (response ?? relayed)?.status;
    if (status === undefined) {
      if (staysOutOfReach) return member;
      return "it does not respond to this host: it is still applying its log, or --endpoints lacks an address that reaches it";
    }
    const [fault] = faults;
    if (fault !== undefined) return sanitize(formatFault(fault));
    const isFarBehind = Math.max(...indexes) - status.raftAppliedIndex > LAG_ENTRIES_MAX;
    return status.raftAppliedIndex < targetIndex || isFarBehind ? "it is catching up" : member;
  }

  /** Returns the leader's transfer to the member that the last `check` has found. */
  findTransfer(members: readonly MemberInfo[]): CatchUp | undefined {
    const faults = members.filter(({ id }) => id === this.#seenId).flatMap(listFaults);
    // The leader's average rate stays above zero for a while after the member has stopped.
    if (faults.some(({ kind }) => kind === "outOfMemory")) return undefined;
    const reports = members.map(({ response }) => response?.details);
    return this.#seenId === undefined ? undefined : findCatchUp(this.#seenId, reports);
  }

  #find(members: readonly MemberInfo[]): MemberInfo | undefined {
    const matches = findMembers(members, this.#argument);
    const label = sanitize(this.#argument);
    const ids = matches.map(({ id }) => id);
    rejectAmbiguous(label, ids);
    // A name may be reused by a replacement, but an ID never is.
    if (matches.length === 0 && this.#seenId !== undefined && hexId(this.#seenId) === label) {
      throw commandError(`member ${label} was removed from the cluster`);
    }
    this.#seenId = matches[0]?.id;
    return matches[0];
  }
}

function listFaults({ response, relayed }: MemberInfo): readonly MemberFault[] {
  return (response?.details ?? relayed?.about)?.health?.faults ?? [];
}

function describeAbsent(members: readonly MemberInfo[]): string {
  const names = members.map((member) =>
    member.name === "" ? `${displayName(member)} (not started)` : displayName(member),
  );
  return `it has not joined; the members are ${names.toSorted().join(", ")}`;
}

async function poll(
  view: ClusterView,
  argument: string,
  signal: AbortSignal,
  onWait: (reason: string, transfer: CatchUp | undefined) => void,
): Promise<MemberInfo> {
  const waiter = new MemberWaiter(argument);
  for (;;) {
    const reading = view
      .read()
      .then((members) => view.withRelayed(members, findMembers(members, argument)));
    const [result, transfer] = await reading.then(
      (members) => [waiter.check(members), waiter.findTransfer(members)] as const,
      (error: unknown) => {
        if (classifyError(error) === "permanent") throw error;
        return [`the cluster is unavailable: ${summarizeError(error)}`, undefined] as const;
      },
    );
    if (typeof result !== "string") return result;
    signal.throwIfAborted();
    onWait(result, transfer);
    await pause(POLL_MS, signal);
  }
}

/** Prints each new reason to wait, and a transfer's progress at intervals. */
export class WaitReporter {
  reason = "the cluster has not responded";
  /** When the member last gained on the leader. */
  progressMs: number = -Infinity;
  readonly #print: (reason: string) => void;
  #printed = { topic: "", atMs: 0 };

  constructor(print: (reason: string) => void) {
    this.#print = print;
  }

  update(reason: string, transfer: CatchUp | undefined, nowMs: number): void {
    // If nothing arrives, the member's own state says more about the cause.
    const isMoving =
      transfer !== undefined && (transfer.bytesPerSecond > 0 || transfer.obstacle === "failing");
    this.reason = reason;
    if (isMoving) {
      const { text, remedy } = describeCatchUp(transfer);
      this.reason = sanitize(remedy === undefined ? `it ${text}` : `it ${text}; ${String(remedy)}`);
      if (remedy === undefined) this.progressMs = nowMs;
    }
    const topic = isMoving ? `${transfer.snapshot === undefined} ${transfer.obstacle}` : reason;
    const isDue = isMoving && nowMs >= this.#printed.atMs + PROGRESS_INTERVAL_MS;
    if (topic === this.#printed.topic && !isDue) return;
    this.#printed = { topic, atMs: nowMs };
    this.#print(this.reason);
  }
}

export const memberWait: Command = async ({ args, flags, io, session }) => {
  const [argument = ""] = args;
  if (argument === "" || args.length !== 1) {
    throw badArguments("member wait takes the name or ID of one member");
  }
  const timeout = flags.number("timeout");
  if (timeout < 0) throw badArguments("--timeout must not be negative");
  const view = new ClusterView(await session());
  const label = sanitize(argument);
  const reporter = new WaitReporter((reason) => io.err(`Waiting for ${label}: ${reason}\n`));
  const stop = new AbortController();
  const { signal } = stop;
  const expire = async (): Promise<never> => {
    const timeoutMs = Math.min(timeout / MILLISECOND, TIMEOUT_MS_MAX);
    for (let leftMs = timeoutMs; leftMs > 0;) {
      await pause(leftMs, signal);
      leftMs = flags.changed("timeout") ? 0 : reporter.progressMs + timeoutMs - performance.now();
    }
    const text = `${label} is not ready after ${formatDuration(timeout)}: ${reporter.reason}`;
    throw commandError(text);
  };
  const ready = poll(view, argument, signal, (reason, transfer) =>
    reporter.update(reason, transfer, performance.now()),
  );
  const member = await Promise.race(timeout === 0 ? [ready] : [ready, expire()]).finally(() =>
    stop.abort(),
  );
  const { name, peerUrls, clientUrls } = member;
  const id = hexId(member.id);
  if (member.isOutOfReach === true) {
    io.err(
      `Warning: ${label} is connected to its peers, but may still be catching up: this host cannot reach it, ` +
        "and only Kvorum reports through a peer\n",
    );
  }
  return textListing(
    [`${sanitize(name)} (${id}) is a running ${member.isReadReplica ? "read replica" : "voter"}.`],
    {
      id,
      name,
      peerUrls,
      clientUrls,
      isReadReplica: member.isReadReplica || undefined,
      changed: false,
    },
  );
};
