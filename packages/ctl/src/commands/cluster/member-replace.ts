/** `member replace`: replaces a member without cluster downtime. */
import type { Command, CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { plain } from "../../diagnosis/findings-text.ts";
import { ExitCode } from "../../exit-codes.ts";
import { LINE_BREAK } from "../../host/escape.ts";
import { shellWord } from "../../host/shell-word.ts";
import { checkPeerUrls } from "./peer-urls.ts";
import { isAgreed } from "../../host/confirm.ts";
import { ClusterView, type MemberState } from "./replacement/cluster-view.ts";
import { type Replacement, membersCalled, nameOf, refusal } from "./replacement/next-step.ts";
import { planReplacement, planReport } from "./replacement/plan.ts";
import { Replacer } from "./replacement/replacer.ts";
import { badArguments } from "../shared/arguments.ts";

/** Fills in defaults: the new member inherits the old member's name and peer URLs unless they were specified. */
export function beginReplacement(
  members: readonly MemberState[],
  { old, name, peerUrls }: Replacement,
): Replacement {
  const [known, twin] = membersCalled(members, old);
  const newName = name || known?.name || old;
  if (peerUrls.length > 0) {
    const isThere = members.some((member) => member.peerUrls.some((url) => peerUrls.includes(url)));
    if (known === undefined && !isThere && !lacksOne(members)) throw unknown(members, old);
    return { old, name: newName, peerUrls };
  }
  if (twin !== undefined) {
    throw refusal(
      `several members are named ${plain(old)}: also specify the new member's --peer-urls`,
    );
  }
  const newcomer =
    known ?? members.find((each) => each.isLearner && ["", newName].includes(each.name));
  if (newcomer === undefined) throw unknown(members, old);
  return { old, name: newName, peerUrls: newcomer.peerUrls };
}

/**
 * Reports whether an interrupted replacement may already have removed a member. Clusters normally have an odd
 * number of voters, so a mistyped name is rarely mistaken for such a member.
 */
function lacksOne(members: readonly MemberState[]): boolean {
  return members.filter(({ isLearner }) => !isLearner).length % 2 === 0;
}

function unknown(members: readonly MemberState[], old: string): Error {
  const names = members.map(nameOf).toSorted().join(", ");
  const more = lacksOne(members)
    ? "; to resume an interrupted replacement, pass the new member's address with --peer-urls"
    : "";
  return refusal(`${plain(old)}: no member has this name; the members are ${names}${more}`);
}

/** Parses the arguments. Omitted values are filled in later from the cluster's membership. */
function wishOf({ args, flags }: CommandContext): Replacement {
  const [old] = args;
  if (old === undefined || args.length !== 1) {
    throw badArguments("member replace takes the name of the member to replace");
  }
  const urls = flags.string("peer-urls");
  const peerUrls = urls === "" ? [] : urls.split(",").map((url) => url.trim());
  checkPeerUrls(peerUrls);
  return { old, name: flags.string("name"), peerUrls };
}

/**
 * Returns a command that resumes the replacement, even between removing the old member and adding the new
 * one.
 */
function resumingLine({ old, name, peerUrls }: Replacement): string {
  const words = [old, `--name=${name}`, `--peer-urls=${peerUrls.join(",")}`];
  return plain(`kvorumctl member replace ${words.map(shellWord).join(" ")}`);
}

export const memberReplace: Command = async (context) => {
  const { flags, host, print, session } = context;
  const wish = wishOf(context);
  const open = await session();
  const view = new ClusterView(open);
  const members = await view.read();
  const replacement = beginReplacement(members, wish);
  const plan = planReplacement(members, replacement);
  // In formats other than text, the plan goes to stdout and progress messages go to stderr.
  const isText = open.printer.format === "simple";
  const tell = (...lines: readonly string[]): void => {
    const text = `${lines.join(LINE_BREAK)}\n`;
    if (isText) host.out(text);
    else host.err(text);
  };
  if (plan.steps.length > 0 || !isText) await print(planReport(plan, replacement));
  if (plan.steps.length === 0) {
    const where = `${plain(replacement.name)} at ${plain(replacement.peerUrls.join(","))}`;
    const move =
      wish.peerUrls.length > 0 ? "" : "; to move it, pass the new address with --peer-urls";
    tell(`${where} is already a voter: nothing to do${move}.`);
    return undefined;
  }
  if (flags.bool("dry-run")) return undefined;
  await open.checkWritable();
  if (!(await isAgreed(host, "Continue?"))) {
    throw new CtlError(ExitCode.interrupted, "nothing was changed");
  }
  tell("", "If interrupted, resume with:", `  ${resumingLine(replacement)}`, "");
  const explainWait = (reason: string): void => host.err(`Waiting: ${reason}\n`);
  await new Replacer(replacement, { view, call: open.call, tell, explainWait }).run();
  tell(`Replaced ${plain(replacement.old)}.`);
  return undefined;
};
