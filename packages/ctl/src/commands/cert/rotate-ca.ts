/** `cert rotate-ca`: moves the cluster to a new CA, and with `--finish` stops trusting the old one. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { shortFingerprint, unfinishedRotation } from "../../diagnosis/cluster-pki.ts";
import type { Listing } from "../../report.ts";
import { addSigner, type MemberPki, readMemberPki } from "../shared/signers.ts";
import { findMember } from "./find-member.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";
import { RotationCaller } from "./rotation-caller.ts";
import { type DriverOptions, driveRotation } from "./rotation-driver.ts";
import {
  checkNotFinishing,
  chooseCoordinator,
  clientObstacles,
  pkiViews,
  rotationToFinish,
} from "./rotation-plan.ts";
import { readStaleClients } from "./stale-clients.ts";

const describeNotCrossSigned = (): string =>
  "The old CA could not sign the new one, so clients need the new CA file before the members' next renewal " +
  `(see "${kvorumctl("cert status")}").`;

interface Step extends Omit<DriverOptions, "coordinator"> {
  readonly members: readonly MemberPki[];
}

function checkArguments({ args, flags }: CommandContext): void {
  if (args.length > 0) throw badArguments("cert rotate-ca takes no arguments");
  if (flags.number("timeout") < 0) throw badArguments("--timeout must not be negative");
  if (flags.bool("finish") && flags.changed("signers")) {
    throw badArguments('--signers and --finish cannot be combined; use "cert add-signer"');
  }
  if (flags.bool("force") && !flags.bool("finish")) throw badArguments("--force requires --finish");
}

async function introduceCa(step: Step, signerNames: readonly string[]): Promise<Listing> {
  const { caller, members, report } = step;
  checkNotFinishing(members);
  const signers = signerNames.map((name) => findMember(members, name).id);
  const coordinator = chooseCoordinator(members, signers);
  const resumed = unfinishedRotation(pkiViews(members));
  report(`${resumed ? "Resuming the" : "Requesting a"} CA rotation through ${coordinator.name}.`);
  const response = await driveRotation({ ...step, coordinator }, { finish: false, signers });
  const after = await readMemberPki(caller.session);
  const rotation = rotationToFinish(after);
  const { ca, generation } = rotation;
  await caller.renewContext(coordinator.endpoint, rotation);
  // A rotation that is resumed ignores the request's signers.
  const added = await Promise.all(signers.map((id) => addSigner(caller.session, after, id)));
  const isChanged = response.changed || generation !== resumed?.generation || added.includes(true);
  const names = after
    .filter(({ id, pki }) => pki?.isSigner === true || signers.includes(id))
    .map(({ name }) => name);
  const saveCa = kvorumctl("cert save-ca", ["FILE"], { recipients: "PUBLIC_KEY" });
  report(`Earlier CA backups lack the new CA: run "${saveCa}".`);
  const problem = caller.findProblem(rotation);
  const context = caller.managedContext?.name;
  const lines = [
    `All members trust the new CA ${shortFingerprint(ca)}. Signers: ${names.join(", ")}.`,
    ...(context === undefined ? [] : [`The files of context ${context} are up to date.`]),
    ...(response.isCrossSigned ? [] : [describeNotCrossSigned()]),
    "The old CA is still trusted. Remaining steps:",
    ...(problem === undefined ? [] : [`  Replace your own files: ${caller.issueCommand}`]),
    `  Give each other client a new certificate and CA file: ${kvorumctl("cert issue", ["USER"])}`,
    `  Stop trusting the old CA: ${kvorumctl("cert rotate-ca", [], { finish: true })}`,
  ];
  return resultReport(lines, {
    changed: isChanged || caller.hasChangedFiles,
    phase: response.phase,
    ca,
    signers: names,
    crossSigned: response.isCrossSigned,
    context: context ?? null,
  });
}

async function checkSafeToFinish(
  { caller, members }: Step,
  callerProblem: string | undefined,
): Promise<void> {
  const obstacles = [
    ...(callerProblem === undefined ? [] : [`${callerProblem} (run: ${caller.issueCommand})`]),
    ...clientObstacles(await readStaleClients(caller.session, members)),
  ];
  if (obstacles.length === 0) return;
  const text = `the rotation was not finished: ${obstacles.join("; ")}; use --force to finish anyway`;
  throw commandError(text);
}

async function retireCa(step: Step, force: boolean): Promise<Listing> {
  const { caller, members, report } = step;
  const coordinator = chooseCoordinator(members);
  const rotation = rotationToFinish(members);
  const { ca, phase } = rotation;
  await caller.refreshCas(coordinator.endpoint);
  const problem = caller.findProblem(rotation);
  // In the later phases, the decision has been made and cannot be undone.
  if (phase === "overlapping" && !force) await checkSafeToFinish(step, problem);
  await caller.useTemporaryCertificate(coordinator.endpoint, rotation);
  if (phase !== "complete") report(`Retiring the old CA through ${coordinator.name}.`);
  const response = await driveRotation({ ...step, coordinator }, { finish: true, signers: [] });
  const recovery = `${caller.issueCommand} --data-dir DATA_DIR`;
  const lines = [
    `The CA rotation is complete: CA ${shortFingerprint(ca)} has replaced the old one.`,
    ...(problem === undefined
      ? []
      : [`Warning: ${problem}. To get new files, run on a signer's host: ${recovery}`]),
  ];
  return resultReport(lines, {
    changed: response.changed || phase !== "complete" || caller.hasChangedFiles,
    phase: response.phase,
    ca,
    context: caller.managedContext?.name ?? null,
  });
}

export const certRotateCa: Command = async (context) => {
  const { flags, io } = context;
  checkArguments(context);
  await checkOutputFormat(context);
  const caller = await RotationCaller.open(context);
  await caller.session.checkWritable();
  const step: Step = {
    caller,
    members: await readMemberPki(caller.session),
    timeoutMs: flags.milliseconds("timeout"),
    report: (line) => io.err(`${line}\n`),
  };
  return flags.bool("finish")
    ? retireCa(step, flags.bool("force"))
    : introduceCa(step, flags.strings("signers"));
};
