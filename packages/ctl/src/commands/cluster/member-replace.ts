/** `member replace`: replaces a member without cluster downtime. */
import type { Command, CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { ExitCode } from "../../exit-codes.ts";
import { LINE_BREAK } from "../../io/escape.ts";
import { shellQuote } from "../../io/shell-quote.ts";
import { checkPeerUrls } from "./peer-urls.ts";
import { promptYesNo } from "../../io/confirm.ts";
import { ClusterView, type MemberInfo } from "./replacement/cluster-view.ts";
import {
  type Replacement,
  findMembers,
  displayName,
  replacementError,
} from "./replacement/next-step.ts";
import { planReplacement, planReport } from "./replacement/plan.ts";
import { Replacer } from "./replacement/replacer.ts";
import { badArguments } from "../shared/arguments.ts";

/** Fills in defaults: the new member inherits the old member's name and peer URLs unless they were specified. */
export function resolveReplacement(
  members: readonly MemberInfo[],
  { old, name, peerUrls }: Replacement,
): Replacement {
  const [oldMember, duplicate] = findMembers(members, old);
  const newName = name || oldMember?.name || old;
  if (peerUrls.length > 0) {
    const isUrlInUse = members.some((member) =>
      member.peerUrls.some((url) => peerUrls.includes(url)),
    );
    if (oldMember === undefined && !isUrlInUse && !mayBeMissingVoter(members)) {
      throw unknownMemberError(members, old);
    }
    return { old, name: newName, peerUrls };
  }
  if (duplicate !== undefined) {
    throw replacementError(
      `several members are named ${sanitize(old)}: also specify the new member's --peer-urls`,
    );
  }
  const joiner =
    oldMember ?? members.find((member) => member.isLearner && ["", newName].includes(member.name));
  if (joiner === undefined) throw unknownMemberError(members, old);
  return { old, name: newName, peerUrls: joiner.peerUrls };
}

/**
 * Reports whether an interrupted replacement may already have removed a member, as an even number of voters suggests.
 * With an odd number, an unknown member name is treated as a typo.
 */
function mayBeMissingVoter(members: readonly MemberInfo[]): boolean {
  return members.filter(({ isLearner }) => !isLearner).length % 2 === 0;
}

function unknownMemberError(members: readonly MemberInfo[], old: string): Error {
  const names = members.map(displayName).toSorted().join(", ");
  const hint = mayBeMissingVoter(members)
    ? "; to resume an interrupted replacement, pass the new member's address with --peer-urls"
    : "";
  return replacementError(
    `${sanitize(old)}: no member has this name; the members are ${names}${hint}`,
  );
}

/** Parses the arguments. Omitted values are filled in later from the cluster's membership. */
function parseReplacement({ args, flags }: CommandContext): Replacement {
  const [old] = args;
  if (old === undefined || args.length !== 1) {
    throw badArguments("member replace takes the name of the member to replace");
  }
  const urls = flags.string("peer-urls");
  const peerUrls = urls === "" ? [] : urls.split(",").map((url) => url.trim());
  checkPeerUrls(peerUrls);
  return { old, name: flags.string("name"), peerUrls };
}

/** Returns a command that resumes the replacement, even between removing the old member and adding the new one. */
function resumeCommand({ old, name, peerUrls }: Replacement): string {
  const words = [old, `--name=${name}`, `--peer-urls=${peerUrls.join(",")}`];
  return sanitize(`kvorumctl member replace ${words.map(shellQuote).join(" ")}`);
}

export const memberReplace: Command = async (context) => {
  const { flags, io, print, session } = context;
  const requested = parseReplacement(context);
  const openSession = await session();
  const view = new ClusterView(openSession);
  const members = await view.read();
  const replacement = resolveReplacement(members, requested);
  const plan = planReplacement(members, replacement);
  // In formats other than text, the plan goes to stdout and progress messages go to stderr.
  const isText = openSession.printer.format === "simple";
  const report = (...lines: readonly string[]): void => {
    const text = `${lines.join(LINE_BREAK)}\n`;
    if (isText) io.out(text);
    else io.err(text);
  };
  if (plan.steps.length > 0 || !isText) await print(planReport(plan, replacement));
  if (plan.steps.length === 0) {
    const memberLabel = `${sanitize(replacement.name)} at ${sanitize(replacement.peerUrls.join(","))}`;
    const moveHint =
      requested.peerUrls.length > 0 ? "" : "; to move it, pass the new address with --peer-urls";
    report(`${memberLabel} has its vote: nothing is left to do${moveHint}.`);
    return undefined;
  }
  if (flags.bool("dry-run")) return undefined;
  await openSession.checkWritable();
  if (!(await promptYesNo(io, "Continue?"))) {
    throw new CtlError(ExitCode.interrupted, "nothing was changed");
  }
  report("", "If interrupted, resume with:", `  ${resumeCommand(replacement)}`, "");
  const explainWait = (reason: string): void => io.err(`Waiting: ${reason}\n`);
  await new Replacer(replacement, { view, call: openSession.call, report, explainWait }).run();
  report(`${sanitize(replacement.old)} is replaced.`);
  return undefined;
};
