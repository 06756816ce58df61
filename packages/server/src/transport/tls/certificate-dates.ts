/** Computes the validity period of the certificates in a file. */
import type { X509Certificate } from "node:crypto";
import { formatTimestamp } from "../../base/env/timestamp.ts";

/** `server`: presented to clients. `client`: presented to other members. `authority`: a trusted CA. */
export type CertificateUse = "server" | "client" | "authority";

export interface CertificateDates {
  readonly use: CertificateUse;
  readonly file: string;
  readonly periods: readonly ValidityPeriod[];
}

interface ValidityPeriod {
  readonly startMs: number;
  readonly endMs: number;
}

const DAY_MS = 24 * 3600 * 1000;

export function getCertificateDates(
  use: CertificateUse,
  file: string,
  certificates: readonly X509Certificate[],
): CertificateDates {
  const periods = certificates.map(({ validFromDate, validToDate }) => ({
    startMs: validFromDate.getTime(),
    endMs: validToDate.getTime(),
  }));
  return { use, file, periods };
}

/**
 * Returns when the file expires. A certificate depends on all the intermediates in its file, so the earliest expiry
 * applies. A CA bundle may hold an expired CA next to its replacement, so the next future expiry applies.
 */
export function getExpiryMs({ use, periods }: CertificateDates, nowMs: number): number {
  const ends = periods.map(({ endMs }) => endMs);
  const candidates = use === "authority" ? ends.filter((endMs) => endMs > nowMs) : ends;
  return candidates.length > 0 ? Math.min(...candidates) : Math.max(...ends);
}

/** Whole days until the file expires; negative when it has expired. */
export function daysLeft(dates: CertificateDates, nowMs: number): number {
  return Math.floor((getExpiryMs(dates, nowMs) - nowMs) / DAY_MS);
}

/** Returns the reason why the file is not currently valid, or undefined if it is. */
export function getValidityError(dates: CertificateDates, nowMs: number): string | undefined {
  const { use, file, periods } = dates;
  const started = periods.filter(({ startMs }) => startMs <= nowMs);
  const hasStarted = use === "authority" ? started.length > 0 : started.length === periods.length;
  if (!hasStarted) {
    const startMs = Math.max(...periods.map((period) => period.startMs));
    return `the certificate in ${file} is not valid before ${formatTimestamp(startMs)}`;
  }
  const endMs = getExpiryMs(dates, nowMs);
  if (endMs > nowMs) return undefined;
  return `the certificate in ${file} expired on ${formatTimestamp(endMs)}`;
}
