/** `member replace`: puts a new member in the place of another one without stopping the cluster. */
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

/** The new member takes the old one's name and URLs if it has none of its own. */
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
    throw refusal(`several members are named ${plain(old)}: name the new one's --peer-urls, too`);
  }
  const newcomer =
    known ?? members.find((each) => each.isLearner && ["", newName].includes(each.name));
  if (newcomer === undefined) throw unknown(members, old);
  return { old, name: newName, peerUrls: newcomer.peerUrls };
}

/**
 * True if a member may have been removed by a replacement that was then interrupted. Clusters have an odd number of
 * voters, so that a mistyped name seldom passes for such a member.
 */
function lacksOne(members: readonly MemberState[]): boolean {
  return members.filter(({ isLearner }) => !isLearner).length % 2 === 0;
}

function unknown(members: readonly MemberState[], old: string): Error {
  const names = members.map(nameOf).toSorted().join(", ");
  const more = lacksOne(members)
    ? "; to go on with a replacement that was interrupted, add --peer-urls, the new member's address"
    : "";
  return refusal(`${plain(old)}: no member has this name; there are ${names}${more}`);
}

/** Reads the command line. The cluster's members tell the rest later. */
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

/** This command goes on even in the moment in which the old member is out and the new one is not yet in. */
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
  // Other formats than text have the plan on stdout and the rest on stderr.
  const isText = open.printer.format === "simple";
  const tell = (...lines: readonly string[]): void => {
    const text = `${lines.join(LINE_BREAK)}\n`;
    if (isText) host.out(text);
    else host.err(text);
  };
  if (plan.steps.length > 0 || !isText) await print(planReport(plan, replacement));
  if (plan.steps.length === 0) {
    const where = `${plain(replacement.name)} at ${plain(replacement.peerUrls.join(","))}`;
    const move = wish.peerUrls.length > 0 ? "" : "; to move it, say where to by --peer-urls";
    tell(`${where} has its vote: nothing is left to do${move}.`);
    return undefined;
  }
  if (flags.bool("dry-run")) return undefined;
  await open.checkWritable();
  if (!(await isAgreed(host, "Go on?"))) {
    throw new CtlError(ExitCode.interrupted, "nothing was changed");
  }
  tell("", "If this is interrupted, go on with:", `  ${resumingLine(replacement)}`, "");
  const explainWait = (reason: string): void => host.err(`Waiting: ${reason}\n`);
  await new Replacer(replacement, { view, call: open.call, tell, explainWait }).run();
  tell(`${plain(replacement.old)} is replaced.`);
  return undefined;
};
