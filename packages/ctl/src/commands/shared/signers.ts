/** Finds the signers, which are the members that hold the CA key, and makes other members signers. */
import { Certificates, type MethodDefinition, type PkiDetails } from "@kvorum/proto";
import { RESTORE_CA } from "../../advice/restore-ca.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { badFeature, commandError, type CtlError } from "../../ctl-error.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import type { MemberState } from "../../diagnosis/observations.ts";
import type { Session } from "../../session/session.ts";
import { withUnsupportedMessage } from "./with-unsupported-message.ts";

export const CERTIFICATES_UNSUPPORTED = "this server does not issue certificates: use your own CA";

/** Sends a request that is safe to repeat to a signer's endpoint, because members do not forward it. */
export function callSigner<Request, Response>(
  { client, call }: Session,
  endpoint: string,
  method: MethodDefinition<Request, Response>,
  request: Partial<Request>,
): Promise<Response> {
  const response = call((options) =>
    client.call(method, request, { ...options, endpoint, retry: "repeatable" }),
  );
  return withUnsupportedMessage(response, CERTIFICATES_UNSUPPORTED);
}

export interface MemberPki {
  readonly id: bigint;
  readonly name: string;
  readonly addedName?: string | undefined;
  /** The endpoint at which the member was probed; empty if it has never started. */
  readonly endpoint: string;
  /** Why the member could not be checked; undefined if it responded. */
  readonly problem: string | undefined;
  /** Undefined if the member did not respond, does not use TLS, or runs etcd. */
  readonly pki: PkiDetails | undefined;
}

export function toMemberPki({
  id,
  name,
  addedName,
  endpoint,
  status,
  about,
}: MemberState): MemberPki {
  const problem = "missing" in status ? status.missing : undefined;
  return { id, name, addedName, endpoint, problem, pki: about?.pki };
}

/** Queries every member, and needs no quorum. The result includes the members that did not respond. */
export async function readMemberPki(session: Session): Promise<readonly MemberPki[]> {
  const { members } = await (await openCollector(session)).collect();
  return members.map(toMemberPki);
}

export const byMemberId = (a: MemberPki, b: MemberPki): number => (a.id < b.id ? -1 : 1);

/** Returns the signers that responded, lowest ID first. */
export function findSigners(members: readonly MemberPki[]): readonly MemberPki[] {
  return members.filter(({ pki }) => pki?.isSigner === true).toSorted(byMemberId);
}

/** Returns the error that explains why `findSigners` found no signer. */
export function noSignerError(members: readonly MemberPki[]): CtlError {
  const unchecked = members.filter(({ problem }) => problem !== undefined);
  const problems = unchecked.map(({ name, problem }) => `${name}: ${problem}`).join("; ");
  if (unchecked.length === members.length) {
    return commandError(
      `no member could be checked (${problems}); for the remedy, run ${kvorumctl("doctor")}`,
    );
  }
  if (members.every(({ pki }) => pki === undefined) && unchecked.length === 0) {
    const text = "this cluster does not issue certificates: that requires Kvorum with TLS";
    return badFeature(text);
  }
  const failed = members.find(({ pki }) => pki?.error !== undefined);
  const remedy = (): string => {
    if (unchecked.length > 0)
      return `start a signer, or make it reachable (${problems}); ${String(RESTORE_CA)}`;
    if (failed !== undefined) return `${failed.name} reports: ${failed.pki?.error}`;
    return members.every(({ pki }) => pki?.isManaged === true)
      ? `${String(RESTORE_CA)}; if the key is lost, create a new CA with ${kvorumctl("cert rotate-ca")}`
      : "start a member with --ca-key-file, or use your own CA";
  };
  return commandError(`no reachable member holds the CA key: ${remedy()}`);
}

/**
 * Has a signer send the CA key to the member `id`. Returns false if that member was already a signer. `members` is the
 * result of `readMemberPki`.
 */
export async function addSigner(
  session: Session,
  members: readonly MemberPki[],
  id: bigint,
): Promise<boolean> {
  const signers = findSigners(members);
  if (signers.some((signer) => signer.id === id)) return false;
  const [signer] = signers;
  if (signer === undefined) throw noSignerError(members);
  const request = { memberId: id };
  return (await callSigner(session, signer.endpoint, Certificates.addSigner, request)).changed;
}
