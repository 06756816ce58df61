/** `cert name add`, `remove` and `list`. */
import { canonicalHost, Certificates } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError, SilentExit } from "../../ctl-error.ts";
import {
  compareNames,
  describeDifference,
  hasOwnCertificate,
  isCurrent,
  OWN_CERTIFICATE_ADVICE,
  readSharedNames,
  type ServedNames,
} from "../../diagnosis/checks/shared-names.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { type ClusterState, valueOf } from "../../diagnosis/observations.ts";
import { ExitCode } from "../../exit-codes.ts";
import { pause, POLL_MS } from "../../io/pause.ts";
import type { Report } from "../../report.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";
import { callSigner, noSignerError, toMemberPki } from "../shared/signers.ts";

export const certNameAdd: Command = (context) => changeNames(context, "add");
export const certNameRemove: Command = (context) => changeNames(context, "remove");

export const certNameList: Command = async ({ args, io, session, print }) => {
  if (args.length > 0) throw badArguments("cert name list takes no arguments");
  const state = await (await openCollector(await session())).collect();
  const names = readSharedNames(state);
  if (names === undefined) throw noSignerError(state.members.map(toMemberPki));
  const pending = compareNames(state, names).filter((served) => !isCurrent(served));
  await print(resultReport(names, { names, pending: pending.map(({ member }) => member.name) }));
  const problems = listProblems(state, pending);
  for (const problem of problems) io.err(`Warning: ${problem}\n`);
  if (problems.length > 0) throw new SilentExit(ExitCode.attention);
};

async function changeNames(context: CommandContext, action: "add" | "remove"): Promise<Report> {
  const given = context.args.flatMap((argument) => argument.split(","));
  if (given.length === 0) throw badArguments(`cert name ${action} takes host names or addresses`);
  const timeoutMs = context.flags.milliseconds("timeout");
  if (timeoutMs < 0) throw badArguments("--timeout must not be negative");
  await checkOutputFormat(context);
  const session = await context.session();
  const collector = await openCollector(session);
  const endpoint = chooseSigner(await collector.collect());
  const request = { [action]: given };
  const changing = callSigner(session, endpoint, Certificates.changeNames, request);
  const { changed, names: recorded } = await changing;
  const asked = given.map((name) => canonicalHost(name.trim()));
  for (const deadlineMs = performance.now() + (timeoutMs || Infinity); ; await pause(POLL_MS)) {
    const state = await collector.collect();
    // Another client may have changed other names since.
    const latest = readSharedNames(state) ?? recorded;
    const hasChange = asked.every((name) => latest.includes(name) === (action === "add"));
    const names = hasChange ? latest : recorded;
    const pending = compareNames(state, names).filter(
      ({ isKnown, missing, obsolete }) =>
        !isKnown || [...missing, ...obsolete].some((name) => asked.includes(name)),
    );
    const problems = listProblems(state, pending);
    if (problems.length === 0) {
      const text =
        action === "add"
          ? `Every member serves ${asked.join(", ")}.`
          : `The members no longer share ${asked.join(", ")}.`;
      return resultReport([text], { changed, names });
    }
    const needsOperator =
      pending.length > 0 &&
      pending.every(({ member, isKnown }) => isKnown && hasOwnCertificate(member));
    if (needsOperator || performance.now() >= deadlineMs) {
      throw commandError(
        `the change is saved, but ${problems.join("; ")}; rerun the command to check again`,
      );
    }
  }
}

function listProblems(
  { memberListError }: ClusterState,
  pending: readonly ServedNames[],
): string[] {
  if (memberListError !== undefined) return [`the members could not be listed: ${memberListError}`];
  return pending.map((served) => {
    const { member } = served;
    const remedy =
      "missing" in member.status
        ? `${member.status.missing}; a signer updates it once it is back`
        : hasOwnCertificate(member)
          ? OWN_CERTIFICATE_ADVICE
          : "a signer must reach its peer port, and logs why it cannot renew it";
    return `the certificate of ${sanitize(member.name)} ${describeDifference(served)} (${remedy})`;
  });
}

/** Returns the endpoint of a signer, if possible one that is not cut off from the leader. */
function chooseSigner(state: ClusterState): string {
  const signers = state.members.filter(
    ({ about }) => about?.pki?.isSigner === true && about.pki.sharedNames !== undefined,
  );
  const signer = signers.find(({ status }) => valueOf(status)?.leader !== 0n) ?? signers[0];
  if (signer === undefined) throw noSignerError(state.members.map(toMemberPki));
  return signer.endpoint;
}
