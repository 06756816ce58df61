/** Test fixtures: members of a cluster that issues its own certificates. Member 1 is the signer. */
import type { PkiDetails, ServedCertificate, TrustedCa } from "@kvorum/proto";
import type { MemberState } from "../observations.ts";
import { member, NOW } from "./observations.ts";

export const DAY_MS = 86_400_000;

/** Returns a 12-day certificate. */
export function servedCertificate(ageDays: number): ServedCertificate {
  const issuedMs = NOW - ageDays * DAY_MS;
  const times = { renewAtMs: issuedMs + 4 * DAY_MS, notAfterMs: issuedMs + 12 * DAY_MS };
  return { side: "peer", commonName: "member", ca: "aa", ...times };
}

export function trustedCa(fingerprint: string, overrides: Partial<TrustedCa> = {}): TrustedCa {
  const notAfterMs = NOW + 1000 * DAY_MS;
  return {
    fingerprint,
    commonName: "CA",
    notAfterMs,
    sides: ["peer"],
    hasKey: false,
    ...overrides,
  };
}

export function managedMember(id: number, overrides: Partial<PkiDetails> = {}): MemberState {
  const pki = {
    isManaged: true,
    isSigner: id === 1,
    certificates: [servedCertificate(1)],
    cas: [trustedCa("aa", { hasKey: id === 1 })],
    keyHolders: [{ id: "1", name: "m1", ca: "aa", isRemoved: false }],
    ...overrides,
  };
  const certificates = [{ side: "peer", use: "server", daysLeft: 11, renews: true }] as const;
  return member(id, { about: { version: "0.3.0", clusterVersion: "0.3.0", certificates, pki } });
}
