/** Combines the members' views of the cluster's certificates, which can differ while a change spreads. */
import type {
  KeyHolder,
  PkiDetails,
  RotationStatus,
  ServedCertificate,
  TrustedCa,
} from "@kvorum/proto";
import { formatAge } from "../printers/format-age.ts";

/** A certificate is due after a third of its lifetime, and overdue after half, as in the members' metrics. */
export function isOverdue({ renewAtMs, notAfterMs }: ServedCertificate, now: number): boolean {
  return renewAtMs !== undefined && now > renewAtMs + (notAfterMs - renewAtMs) / 4;
}

/** Returns "in 3d" or "5m ago". */
export function formatRelative(time: number, now: number): string {
  if (time > now) return `in ${formatAge(now, Math.max(time, now + 1000))}`;
  return `${formatAge(Math.min(time, now - 1000), now)} ago`;
}

export function formatExpiry(notAfterMs: number, now: number): string {
  return `${notAfterMs > now ? "expires" : "expired"} ${formatRelative(notAfterMs, now)}`;
}

/** Returns the latest rotation. It counts as `retiring` until every member has completed it. */
export function currentRotation(views: readonly PkiDetails[]): RotationStatus | undefined {
  const rotations = views.flatMap(({ rotation }) => rotation ?? []);
  const [latest] = rotations.toSorted((a, b) => b.generation - a.generation);
  if (latest?.phase !== "complete") return latest;
  const isComplete = rotations.every(({ phase }) => phase === "complete");
  return isComplete ? latest : { ...latest, phase: "retiring" };
}

export function unfinishedRotation(views: readonly PkiDetails[]): RotationStatus | undefined {
  const rotation = currentRotation(views);
  return rotation?.phase === "complete" ? undefined : rotation;
}

/** Returns each CA that any member trusts. */
export function trustedCas(views: readonly PkiDetails[]): readonly TrustedCa[] {
  const all = views.flatMap(({ cas }) => cas);
  return [...new Map(all.map((ca) => [ca.fingerprint, ca])).values()];
}

/** Returns the holders of a trusted CA's key. A holder counts as removed if any member has applied its removal. */
export function keyHolders(views: readonly PkiDetails[]): readonly KeyHolder[] {
  const trusted = new Set(trustedCas(views).map(({ fingerprint }) => fingerprint));
  const holders = views.flatMap((view) => view.keyHolders).filter(({ ca }) => trusted.has(ca));
  return [...Map.groupBy(holders, ({ id, ca }) => `${id} ${ca}`).values()].flatMap(
    (reports) => reports.find(({ isRemoved }) => isRemoved) ?? reports.slice(0, 1),
  );
}

/** Abbreviates a fingerprint for display. */
export const shortFingerprint = (fingerprint: string): string => fingerprint.slice(0, 12);
