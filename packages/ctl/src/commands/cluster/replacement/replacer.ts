/**
 * Executes a replacement step by step. It rereads the membership after each step and each failure, so it
 * survives the loss of a leader, and rerunning the command resumes where it stopped.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { CallOptions } from "@kvorum/client";
import { EtcdError, EtcdErrors, GrpcCode, type InvitationCreateResponse } from "@kvorum/proto";
import { hexId } from "../../../printers/table-data.ts";
import type { Session } from "../../../session/session.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { ClusterView, MemberInfo } from "./cluster-view.ts";
import { displayName, nextStep, type Replacement, type Step } from "./next-step.ts";
import { describeQuorumLoss } from "./plan.ts";
import { shellQuote } from "../../../io/shell-quote.ts";

export interface ReplacerOptions {
  readonly view: ClusterView;
  readonly call: Session["call"];
  readonly report: (...lines: readonly string[]) => void;
  readonly explainWait: (reason: string) => void;
}

const POLL_MS = 1000;

/** Codes of errors that a retry cannot fix. All others, such as those during an election, are treated as transient. */
const PERMANENT_ERROR_CODES: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
  GrpcCode.Unimplemented,
]);

export class Replacer {
  readonly #options: ReplacerOptions;
  #replacement: Replacement;
  #lastWaitReason = "";
  /** The steps whose instructions or progress message have been printed, so that polling does not repeat them. */
  readonly #announced = new Set<Step["kind"]>();

  constructor(replacement: Replacement, options: ReplacerOptions) {
    this.#replacement = replacement;
    this.#options = options;
  }

  /** Resolves when the old member is removed and the new one is a voter. */
  async run(): Promise<void> {
    for (;;) {
      let members: readonly MemberInfo[] = [];
      try {
        members = await this.#options.view.read();
        const step = nextStep(members, this.#replacement);
        if (step === undefined) return;
        if (await this.#execute(step, members)) continue;
      } catch (error) {
        if (!(error instanceof EtcdError) || PERMANENT_ERROR_CODES.has(error.code)) throw error;
        this.#explainWait(describeWaitReason(error, members));
      }
      await pause(POLL_MS);
    }
  }

  /** Resolves to false if the step has to wait. */
  async #execute(step: Step, members: readonly MemberInfo[]): Promise<boolean> {
    const problem = describeQuorumLoss(members, step, this.#replacement);
    if (problem !== undefined) {
      this.#explainWait(problem);
      return false;
    }
    switch (step.kind) {
      case "remove":
        await this.#remove(step.member, members);
        return true;
      case "add":
        await this.#add();
        return true;
      case "start":
        await this.#printStartInstructions(step.member, members);
        return false;
      case "promote":
        await this.#promote(step.member);
        return true;
    }
  }

  async #remove(member: MemberInfo, members: readonly MemberInfo[]): Promise<void> {
    const { view, call, report } = this.#options;
    if (member.isLeader) await this.#transferLeadership(member, members);
    await call((options) => view.client.cluster.memberRemove(member.id, options));
    report(`Removed ${displayName(member)} (${hexId(member.id)}).`);
  }

  /** Transfers leadership before the leader is removed, to avoid waiting for an election timeout. */
  async #transferLeadership({ id }: MemberInfo, members: readonly MemberInfo[]): Promise<void> {
    const { view, call } = this.#options;
    const endpoint = view.getEndpoint(id);
    const transferee = members.find(
      (member) => member.id !== id && member.isRunning && !member.isLearner,
    );
    if (endpoint === undefined || transferee === undefined) return;
    await call((options) => view.client.maintenance.moveLeader(endpoint, transferee.id, options));
  }

  async #add(): Promise<void> {
    const { view, call, report } = this.#options;
    const request = { peerURLs: [...this.#replacement.peerUrls], isLearner: true };
    const { member } = await call((options) => view.client.cluster.memberAdd(request, options));
    const id = member?.ID ?? 0n;
    this.#replacement = { ...this.#replacement, newId: id };
    // Scripts parse the progress lines on stdout, so their wording is fixed.
    report(`Added ${this.#replacement.name} (${hexId(id)}), without a vote.`);
  }

  async #printStartInstructions({ id }: MemberInfo, members: readonly MemberInfo[]): Promise<void> {
    this.#replacement = { ...this.#replacement, newId: id };
    if (this.#announced.has("start")) return;
    const lines = await this.#buildStartCommand(members);
    this.#announced.add("start");
    const instruction = "Now start it on its host with an empty data directory:";
    this.#options.report(instruction, "", ...lines, "");
    this.#explainWait(
      "the new member has not started yet; if interrupted, rerun the same command to resume",
    );
  }

  async #buildStartCommand(members: readonly MemberInfo[]): Promise<readonly string[]> {
    const { view, call } = this.#options;
    const { name } = this.#replacement;
    if (view.binary === "kvorum") {
      try {
        const invite = (options: CallOptions): Promise<InvitationCreateResponse> =>
          view.client.cluster.memberInvite({ name }, options);
        return formatJoinCommand(await call(invite), this.#replacement);
      } catch (error) {
        // Older releases do not support invitations.
        if (!(error instanceof EtcdError)) throw error;
      }
    }
    return formatStartCommand(view.binary, members, this.#replacement);
  }

  async #promote(member: MemberInfo): Promise<void> {
    const { view, call, report } = this.#options;
    this.#replacement = { ...this.#replacement, newId: member.id };
    if (!this.#announced.has("promote")) {
      report(`${displayName(member)} runs, and receives the data.`);
    }
    this.#announced.add("promote");
    try {
      await call((options) => view.client.cluster.memberPromote(member.id, options));
    } catch (error) {
      // The cluster automatically promotes a member that joined by invitation, and may already have done so.
      if (!(error instanceof EtcdError && error.is(EtcdErrors.memberNotLearner))) throw error;
    }
    report(`${displayName(member)} has its vote.`);
  }

  /** Reports a reason only when it differs from the previous one. */
  #explainWait(reason: string): void {
    if (reason !== this.#lastWaitReason) this.#options.explainWait(reason);
    this.#lastWaitReason = reason;
  }
}

function describeWaitReason(error: EtcdError, members: readonly MemberInfo[]): string {
  if (!error.is(EtcdErrors.unhealthy)) return summarizeError(error);
  const down = members
    .filter(({ isLearner, isRunning }) => !isLearner && !isRunning)
    .map(displayName);
  return down.length === 0
    ? "the other members must stay connected for a few seconds first"
    : `the cluster rejects new members while ${down.join(" and ")} is down: start or remove it`;
}

/** With an invitation, the member fetches all configuration except its own address from the cluster. */
function formatJoinCommand(
  { token, neededFlags }: Pick<InvitationCreateResponse, "token" | "neededFlags">,
  { peerUrls }: Replacement,
): readonly string[] {
  const files = neededFlags.map((flag) => ` --${flag}=FILE`).join("");
  const address = shellQuote(peerUrls.join(","));
  const command = `kvorum --join ${token} --initial-advertise-peer-urls ${address}${files}`;
  return files === ""
    ? [command]
    : [command, "", "Replace each FILE with the path of the corresponding file on that host."];
}

/** Builds the start command from flags that etcd also supports. */
export function formatStartCommand(
  binary: string,
  members: readonly MemberInfo[],
  { name, peerUrls }: Replacement,
): readonly string[] {
  const isNew = (member: MemberInfo): boolean =>
    member.peerUrls.some((url) => peerUrls.includes(url));
  const cluster = members.flatMap((member) =>
    member.peerUrls.map((url) => `${isNew(member) ? name : member.name}=${url}`),
  );
  const others = members.filter((member) => !isNew(member));
  const clientUrls = peerUrls.map((url) => deriveClientUrl(url, others));
  const flags = (all: Readonly<Record<string, string>>): string =>
    Object.entries(all)
      .map(([flag, value]) => `--${flag} ${shellQuote(value)}`)
      .join(" ");
  return [
    `${binary} ${flags({ name, "initial-cluster-state": "existing" })} \\`,
    `  ${flags({ "initial-cluster": cluster.join(",") })} \\`,
    `  ${flags({ "initial-advertise-peer-urls": peerUrls.join(","), "listen-peer-urls": toListenUrls(peerUrls) })} \\`,
    `  ${flags({ "advertise-client-urls": clientUrls.join(","), "listen-client-urls": toListenUrls(clientUrls) })}`,
  ];
}

/**
 * Derives the new member's client URL. If the other members all use one client port and none runs on the new host, that
 * port is used. Otherwise the client port is the peer port minus one.
 */
function deriveClientUrl(peerUrl: string, others: readonly MemberInfo[]): string {
  const url = new URL(peerUrl);
  const otherClientUrls = others
    .flatMap(({ clientUrls }) => clientUrls)
    .map((text) => new URL(text));
  const [first] = otherClientUrls;
  const canReusePort = otherClientUrls.every(({ port, hostname }) => {
    return port === first?.port && hostname !== url.hostname;
  });
  const port = canReusePort && first !== undefined ? first.port : String(Number(url.port) - 1);
  return `${first?.protocol ?? url.protocol}//${url.hostname}:${port}`;
}

/** Converts advertised URLs to listen URLs, which require an IP address rather than a host name. */
function toListenUrls(urls: readonly string[]): string {
  const all = urls.map((text) => {
    const { protocol, hostname, port } = new URL(text);
    const isListenable = /^(?:[\d.]+|\[.*\]|localhost)$/.test(hostname);
    return isListenable ? text : `${protocol}//0.0.0.0:${port}`;
  });
  return [...new Set(all)].join(",");
}
