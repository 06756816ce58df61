/** `member replace`: replaces a member without cluster downtime. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { usesAutoJoin } from "../../diagnosis/auto-join.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { refuseOldRelease } from "../../diagnosis/old-release.ts";
import { parseDecimalMemberId } from "../../input/ids.ts";
import { confirmOrAbort } from "../../io/confirm.ts";
import { LINE_BREAK } from "../../io/escape.ts";
import { pause, SLOW_POLL_MS } from "../../io/pause.ts";
import type { Fields } from "../../plain-json.ts";
import { hexId } from "../../printers/table-data.ts";
import { findMembers } from "../shared/find-members.ts";
import { checkPeerUrls } from "./peer-urls.ts";
import {
  adviseRotation,
  checkCanHandOver,
  checkCanIssue,
  type FormerHolder,
} from "./replacement/ca-key.ts";
import { ClusterView, type MemberInfo } from "./replacement/cluster-view.ts";
import { displayName, findOldAndNew, type Replacement } from "./replacement/next-step.ts";
import { type Plan, planReplacement, planReport } from "./replacement/plan.ts";
import { Replacer, type ReplacerResult } from "./replacement/replacer.ts";
import { findOldHolder, resolveReplacement } from "./replacement/resolve-replacement.ts";
import { explainingRefusal } from "./explain-refusal.ts";

/** How long the leader may take to notice that a member has failed or restarted. */
const SETTLE_MS = 8000;

/** Parses the arguments. Omitted values are filled in later from the cluster's membership. */
function parseReplacement({ args, flags }: CommandContext): Replacement {
  const [argument = ""] = args;
  if (argument === "" || args.length !== 1) {
    throw badArguments("member replace takes the name of the member to replace");
  }
  const decimalId = parseDecimalMemberId(argument);
  const old = decimalId === undefined ? argument : hexId(decimalId);
  const urls = flags.string("peer-urls");
  const peerUrls = urls === "" ? [] : urls.split(",").map((url) => url.trim());
  checkPeerUrls(peerUrls);
  return { old, name: flags.string("name"), peerUrls, isReadReplica: flags.bool("read-replica") };
}

/** Returns a command that resumes the replacement, even between removing the old member and adding the new one. */
function resumeCommand({ old, name, peerUrls, isReadReplica }: Replacement): string {
  const flags = { name, "peer-urls": peerUrls.join(","), "read-replica": isReadReplica };
  return sanitize(String(kvorumctl("member replace", [old], flags)));
}

/** A later run can find a removed signer only by name, and so cannot tell that the new member replaces it. */
function describeWithheldKey(
  members: readonly MemberInfo[],
  replacement: Replacement,
  holder: FormerHolder,
): string | undefined {
  const byId = { ...replacement, old: holder.id };
  const { joiner } = findOldAndNew(members, replacement);
  if (replacement.needsKey === true || joiner?.isSigner === true) return undefined;
  if (resolveReplacement(members, byId).needsKey !== true) return undefined;
  return (
    `Warning: a removed member named ${sanitize(holder.name)} (${holder.id}) was a signer, but a name does not ` +
    `identify it, so ${sanitize(replacement.name)} does not get the CA key; if it replaces that member, run: ${resumeCommand(byId)}`
  );
}

/** Treats the old member as down unless it is known to be running. */
function assumeDown(members: readonly MemberInfo[], old: string): readonly MemberInfo[] {
  const matches = findMembers(members, old);
  return members.map((member) =>
    matches.includes(member) ? { ...member, isRunning: member.isRunning ?? false } : member,
  );
}

/** No promotion shows that a read replica has caught up, so one that this host cannot reach is asked through a peer. */
async function readView(view: ClusterView): Promise<readonly MemberInfo[]> {
  const members = await view.read();
  const replicas = members.filter(({ isReadReplica, isRunning }) => isReadReplica && isRunning);
  return replicas.length === 0 ? members : view.withRelayed(members, replicas);
}

/** Reads the members. If the leader and this host disagree about the old one, it gives the leader time to notice. */
async function readSettled(
  read: () => Promise<readonly MemberInfo[]>,
  old: string,
): Promise<readonly MemberInfo[]> {
  const deadlineMs = performance.now() + SETTLE_MS;
  for (;;) {
    const isLast = performance.now() > deadlineMs;
    const members = await read();
    const isSettled = findMembers(members, old).every(
      ({ isRunning, response }) => isRunning === (response !== undefined),
    );
    if (isSettled || isLast) return members;
    await pause(SLOW_POLL_MS);
  }
}

/** The cluster would reject the join, but only after the old member may have been removed. */
function checkPeerTls(members: readonly MemberInfo[], { peerUrls }: Replacement): void {
  const plaintext = peerUrls.find((url) => url.startsWith("http:"));
  const usesTls = members.every((member) =>
    member.peerUrls.every((url) => url.startsWith("https:")),
  );
  if (plaintext === undefined || !usesTls) return;
  throw badArguments(
    `the members use TLS, but ${sanitize(plaintext)} does not: use https:// in --peer-urls`,
  );
}

/** The cluster would refuse the invitation, but only after the old member may have been removed. */
function checkAdmitsMembers(members: readonly MemberInfo[], { old }: Replacement): void {
  for (const { name, response } of members) refuseOldRelease(sanitize(name), response?.details);
  if (!members.some(({ response }) => response?.details?.tls?.mode === "allowed")) return;
  throw commandError(
    `cannot replace ${sanitize(old)}, because no member can join while the cluster accepts both TLS and plaintext; ` +
      `nothing was changed; remove it if it is lost, and finish securing the cluster: ${kvorumctl("cluster tls status")}`,
  );
}

const needsStart = ({ steps }: Plan): boolean => steps.some(({ step }) => step.kind === "start");

/** Throws if the plan would stop halfway for lack of the CA key. */
function checkSigners(
  members: readonly MemberInfo[],
  replacement: Replacement,
  plan: Plan,
  isForced: boolean,
): void {
  if (plan.steps.length === 0) return;
  const { old } = findOldAndNew(members, replacement);
  if (needsStart(plan)) checkCanIssue(members, old, replacement.name);
  if (old !== undefined && !isForced) checkCanHandOver(members, old);
}

function resultFields({ isChanged, isDone, startCommand }: ReplacerResult): Fields {
  const invitation = startCommand?.invitation;
  return {
    changed: isChanged,
    done: isDone,
    command: startCommand?.lines.map((line) => line.replace(/^ +| \\$/g, "")).join(" "),
    token: invitation?.token,
    expires: invitation && new Date(invitation.expiresMs).toISOString(),
  };
}

function describeFinished(
  { name, peerUrls, isReadReplica }: Replacement,
  requested: Replacement,
): string {
  const moveHint =
    requested.peerUrls.length > 0 ? "" : "; to move it, pass the new address with --peer-urls";
  const state = isReadReplica === true ? "is a running read replica" : "has its vote";
  return `${sanitize(name)} at ${sanitize(peerUrls.join(","))} ${state}: nothing is left to do${moveHint}.`;
}

function warnIfUnreachable(member: MemberInfo, notify: (line: string) => void): void {
  const name = displayName(member);
  if (member.isRunning !== true) {
    notify(`Warning: ${name} may be down; check it with ${kvorumctl("status")}`);
  } else if (member.response === undefined) {
    notify(`Warning: this host cannot reach ${name}, but the leader can`);
  }
}

export const memberReplace: Command = explainingRefusal("replace", async (context) => {
  const { flags, io, print } = context;
  const requested = parseReplacement(context);
  const session = await context.session();
  const view = new ClusterView(session);
  const isForced = flags.bool("force");
  const readMembers = async (): Promise<readonly MemberInfo[]> =>
    isForced ? assumeDown(await readView(view), requested.old) : readView(view);
  const members = await readSettled(readMembers, requested.old);
  const replacement = resolveReplacement(members, requested);
  checkPeerTls(members, replacement);
  const plan = planReplacement(members, replacement);
  if (needsStart(plan)) checkAdmitsMembers(members, replacement);
  checkSigners(members, replacement, plan, isForced);
  const holder = findOldHolder(members, replacement);
  const rotateCa = holder && adviseRotation(members, holder);
  const printPlan = (outcome: Fields): Promise<void> =>
    print(planReport(plan, replacement, { name: replacement.name, ...outcome, rotateCa }));
  // In formats other than text, the plan goes to stdout and progress messages go to stderr.
  const isText = session.printer.format === "simple";
  const report = (...lines: readonly string[]): void => {
    const text = `${lines.join(LINE_BREAK)}\n`;
    if (isText) io.out(text);
    else io.err(text);
  };
  const notify = (line: string): void => io.err(`${line}\n`);
  const withheld = holder && describeWithheldKey(members, replacement, holder);
  if (withheld !== undefined) notify(withheld);
  const isSigner = holder !== undefined && replacement.needsKey === true;
  const resume = resumeCommand(isSigner ? { ...replacement, old: holder.id } : replacement);
  if (plan.steps.length === 0) {
    if (!isText) await printPlan({ changed: false, done: true });
    const { joiner } = findOldAndNew(members, replacement);
    if (joiner !== undefined) warnIfUnreachable(joiner, notify);
    report(describeFinished(replacement, requested));
    return undefined;
  }
  if (flags.bool("dry-run")) {
    await printPlan({ changed: false, done: false });
    return undefined;
  }
  const waits = !flags.bool("no-wait");
  // A run that waits for the operator prints its document first. Its exit code tells whether it finished.
  const printsResult = session.printer.format === "json" && !(waits && needsStart(plan));
  await session.checkWritable();
  if (!printsResult) await printPlan({ changed: true });
  const unseen = isText ? undefined : planReport(plan, replacement, {});
  await confirmOrAbort(io, "Continue?", "nothing was changed", unseen);
  report("", "If interrupted, resume with:", `  ${resume}`, "");
  const autoJoin = usesAutoJoin(members.map(({ response }) => response?.details));
  const options = { session, view, readMembers, waits, isForced, autoJoin, report, notify };
  // The token must not reach stderr, which scripts log, if stdout carries it.
  const printCommand = printsResult ? (): void => undefined : report;
  const output = { printCommand, needsToken: printsResult };
  const result = await new Replacer(replacement, { ...options, ...output }).run();
  const wasRemoved = findOldAndNew(members, replacement).old === undefined;
  if (wasRemoved && rotateCa !== undefined) notify(`Warning: ${rotateCa.message}`);
  if (printsResult) await printPlan(resultFields(result));
  const finish = isSigner ? `finish with: ${resume}` : "rerun the command to finish.";
  report(
    result.isDone
      ? `${sanitize(replacement.old)} is replaced.`
      : `Once ${sanitize(replacement.name)} has started and caught up, ${finish}`,
  );
});
