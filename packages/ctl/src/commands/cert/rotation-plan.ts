/** Decides whether a step of a CA rotation may run, and which member carries it out. */
import type { PkiDetails, RotationStatus } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { commandError } from "../../ctl-error.ts";
import { currentRotation, keyHolders, unfinishedRotation } from "../../diagnosis/cluster-pki.ts";
import { byMemberId, findSigners, type MemberPki, noSignerError } from "../shared/signers.ts";
import type { StaleClients } from "./stale-clients.ts";

export const pkiViews = (members: readonly MemberPki[]): readonly PkiDetails[] =>
  members.flatMap(({ pki }) => pki ?? []);

const holdsKey = ({ pki }: MemberPki, ca: string | undefined): boolean =>
  pki?.cas.some(({ hasKey, fingerprint }) => hasKey && fingerprint === ca) === true;

export interface Rotation extends RotationStatus {
  /** The CAs that the rotation replaces. Members may trust others, which only issue client certificates. */
  readonly retiring: readonly string[];
}

/**
 * Returns the member that coordinates the rotation. All callers choose the same one, so that concurrent commands do not
 * create two CAs. If the key is lost, it is the first of `preferred`, or any managed member.
 */
export function chooseCoordinator(
  members: readonly MemberPki[],
  preferred: readonly bigint[] = [],
): MemberPki {
  const newest = currentRotation(pkiViews(members))?.ca;
  const sorted = members.filter(({ pki }) => pki !== undefined).toSorted(byMemberId);
  const signer = sorted.find((member) => holdsKey(member, newest)) ?? findSigners(members)[0];
  if (signer !== undefined) return signer;
  // The key is not known to be lost while a member that may hold it is unreachable from this host.
  if (members.some(({ problem }) => problem !== undefined)) throw noSignerError(members);
  const coordinator =
    sorted.find(({ id }) => preferred.includes(id)) ??
    sorted.find(({ pki }) => pki?.isManaged) ??
    sorted[0];
  if (coordinator === undefined) throw noSignerError(members);
  return coordinator;
}

/** A rotation that is being finished must complete first, unless its key is lost or exposed and has to be replaced. */
export function checkNotFinishing(members: readonly MemberPki[]): void {
  const views = pkiViews(members);
  const rotation = unfinishedRotation(views);
  if (rotation?.phase !== "retiring") return;
  const isExposed = keyHolders(views).some(({ ca, isRemoved }) => isRemoved && ca === rotation.ca);
  if (isExposed || !members.some((member) => holdsKey(member, rotation.ca))) return;
  const text = `the last CA rotation is being finished; resume it: ${kvorumctl("cert rotate-ca", [], { finish: true })}`;
  throw commandError(text);
}

/** Throws unless the first step of a rotation has got far enough. */
export function rotationToFinish(members: readonly MemberPki[]): Rotation {
  const views = pkiViews(members);
  if (views.length === 0) throw noSignerError(members);
  const rotation = currentRotation(views);
  if (rotation !== undefined && rotation.phase !== "distributing") {
    const used = views.flatMap((view) => [...view.keyHolders, ...view.certificates]);
    const retiring = used.map(({ ca }) => ca).filter((ca) => ca !== rotation.ca);
    return { ...rotation, retiring };
  }
  const cause =
    rotation === undefined
      ? "there is no CA rotation to finish; start one"
      : "not all members trust the new CA yet; resume the first step";
  throw commandError(`${cause}: ${kvorumctl("cert rotate-ca")}`);
}

/** Returns the reasons against retiring the old CA that concern other clients, each with its remedy. */
export function clientObstacles({ clients, unchecked }: StaleClients): readonly string[] {
  const names = clients.map(({ name, address }) => `${name} at ${address}`).join(", ");
  return [
    ...(clients.length === 0
      ? []
      : [`clients still use the old CA: ${names} (reconnect each with files from "cert issue")`]),
    ...unchecked.map(({ name, reason }) => `the clients of ${name} are unknown (${reason})`),
  ];
}
