/** Keeps the CA key in the cluster when a signer leaves, and says when the CA has to be rotated. */
import { EtcdError } from "@kvorum/proto";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import { commandError, CtlError } from "../../../ctl-error.ts";
import { sanitize } from "../../../diagnosis/format-findings.ts";
import { hexId } from "../../../printers/table-data.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { Session } from "../../../session/session.ts";
import { addSigner, type MemberPki } from "../../shared/signers.ts";
import { keyHoldersOf, type MemberInfo } from "./cluster-view.ts";
import { displayName } from "./next-step.ts";

const ROTATE_COMMAND = kvorumctl("cert rotate-ca");

/** A member that could issue certificates after its removal. */
export interface FormerHolder {
  readonly id: string;
  readonly name: string;
}

/** The advice to rotate the CA. It is printed as JSON. */
export interface RotationAdvice {
  readonly message: string;
  /** Absent if the operator has to rotate the CA by hand. */
  readonly command?: string;
}

const holdersOf = (members: readonly MemberInfo[]): readonly FormerHolder[] =>
  keyHoldersOf(members.map(({ response }) => response));

/** Reports whether the cluster manages the certificates of all the members that respond. */
export function isManaged(members: readonly MemberInfo[]): boolean {
  const replies = members.flatMap(({ response }) => response ?? []);
  return replies.length > 0 && replies.every(({ details }) => details?.pki?.isManaged === true);
}

export function asHolder(
  members: readonly MemberInfo[],
  member: MemberInfo,
): FormerHolder | undefined {
  const id = hexId(member.id);
  const hasHeldKey = member.isSigner === true || holdersOf(members).some((item) => item.id === id);
  return hasHeldKey ? { id, name: member.name } : undefined;
}

/** Finds a key holder that has already been removed, by name or ID. */
export function findRemovedHolder(
  members: readonly MemberInfo[],
  argument: string,
): FormerHolder | undefined {
  return holdersOf(members)
    .filter(({ id }) => !members.some((member) => hexId(member.id) === id))
    .find(({ id, name }) => id === argument || name === argument);
}

export function adviseRotation(
  members: readonly MemberInfo[],
  { id, name }: FormerHolder,
): RotationAdvice {
  const risk = `${sanitize(name)} (${id}) held the CA key, so its files can still be used to issue certificates`;
  const advice = `${risk}; rotate the certificate authority (CA)`;
  return isManaged(members.filter((member) => hexId(member.id) !== id))
    ? { message: `${advice}: ${ROTATE_COMMAND}`, command: String(ROTATE_COMMAND) }
    : {
        message: `${advice} by hand, because the cluster does not manage all members' certificates`,
      };
}

/**
 * Throws if a new member could not get a certificate, because no signer is running. A rotation needs every member, so
 * a dead member has to be removed before it.
 */
export function checkCanIssue(
  members: readonly MemberInfo[],
  old: MemberInfo | undefined,
  newName: string,
): void {
  const signers = members.filter(({ isSigner }) => isSigner === true);
  if (!isManaged(members) || signers.some(({ isRunning }) => isRunning !== false)) return;
  const lost = new Set([...signers, ...(old?.isRunning === false ? [old] : [])]);
  const commands = [
    ...[...lost].map(({ id }) => kvorumctl("member remove", [hexId(id)])),
    ROTATE_COMMAND,
    old?.isRunning === true
      ? "this command"
      : kvorumctl("member invite", [], { name: sanitize(newName) }),
  ].join(", then ");
  const names = signers.map(displayName).join(" or ");
  const text =
    signers.length === 0
      ? `no member holds the CA key, so the new member cannot get a certificate; run ${commands}`
      : `no running member holds the CA key, so the new member cannot get a certificate; start ${names}, ` +
        `or if the key is lost, rotate the certificate authority (CA): run ${commands}`;
  throw commandError(`nothing was changed: ${text}`);
}

const canSendKey = ({ response }: MemberInfo): boolean => response?.details?.pki?.isSigner === true;

/**
 * Reports whether `leaving` may be running and no other running member is known to be a signer. Removing it would then
 * stop renewals and invitations.
 */
export function isLastSigner(members: readonly MemberInfo[], leaving: MemberInfo): boolean {
  const mayRun = leaving.isRunning !== false || canSendKey(leaving);
  if (leaving.isSigner !== true || !mayRun) return false;
  return !members.some(
    (member) => member !== leaving && member.isSigner === true && member.isRunning === true,
  );
}

/** Throws if `leaving` is the last signer and cannot be told from this host to pass on the key. */
export function checkCanHandOver(members: readonly MemberInfo[], leaving: MemberInfo): void {
  if (!isLastSigner(members, leaving) || canSendKey(leaving)) return;
  throw handOverError(leaving, "this host cannot reach it");
}

function handOverError(leaving: MemberInfo, reason: string): CtlError {
  return commandError(
    `${displayName(leaving)} was not removed, because it is the only signer and cannot pass on the CA key: ${reason}; ` +
      `fix that, or use --force and rotate the CA afterward`,
  );
}

function toMemberPki({ id, name, response }: MemberInfo): MemberPki {
  const { endpoint = "", details } = response ?? {};
  const problem = response === undefined ? "cannot be reached from this host" : undefined;
  return { id, name, endpoint, problem, pki: details?.pki };
}

/** Makes `target` a signer. Resolves to the reason if that fails. */
export async function sendKey(
  session: Session,
  members: readonly MemberInfo[],
  target: MemberInfo,
): Promise<string | undefined> {
  try {
    await addSigner(session, members.map(toMemberPki), target.id);
    return undefined;
  } catch (error) {
    if (!(error instanceof EtcdError || error instanceof CtlError)) throw error;
    return summarizeError(error);
  }
}

/**
 * Passes the CA key to a remaining voter if `leaving` is the last signer, and resolves to a message that says so. If no
 * voter can take the key, it throws, unless `isForced` is set or no member depends on renewals.
 */
export async function handOverKey(
  session: Session,
  members: readonly MemberInfo[],
  { leaving, isForced }: { readonly leaving: MemberInfo; readonly isForced: boolean },
): Promise<string | undefined> {
  if (!isLastSigner(members, leaving)) return undefined;
  const others = members.filter((member) => member !== leaving);
  const voters = others.filter(({ isLearner, isRunning }) => !isLearner && isRunning === true);
  // The cluster rejects the removal of its last running voter, with a better explanation.
  if (voters.length === 0) return undefined;
  const name = displayName(leaving);
  let reason = "this host cannot reach it";
  for (const voter of canSendKey(leaving) ? voters : []) {
    const problem = await sendKey(session, members, voter);
    if (problem === undefined) {
      return `${name} was the only signer, so ${displayName(voter)} now holds the CA key.`;
    }
    reason = problem;
  }
  const needsSigner = others.some(
    ({ response }) => response === undefined || response.details?.pki?.isManaged === true,
  );
  if (needsSigner && !isForced) throw handOverError(leaving, reason);
  return `Warning: ${name} is the only signer and could not pass on the CA key (${reason}), so the cluster cannot issue certificates without it`;
}
