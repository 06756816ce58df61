/**
 * A member's view of the certificates that the cluster issues itself; part of `MemberDetails`. It holds nothing secret
 * and needs no quorum. Times are in milliseconds since the Unix epoch, member IDs are hexadecimal, and a CA is
 * identified by the SHA-256 fingerprint of its certificate.
 */
export interface PkiDetails {
  /** True if the member's certificate files are in its data directory, where the cluster may replace them. */
  readonly isManaged: boolean;
  /** True if the member holds the keys that it needs to issue certificates. */
  readonly isSigner: boolean;
  /** The certificates that the member serves. */
  readonly certificates: readonly ServedCertificate[];
  readonly cas: readonly TrustedCa[];
  /** The members that are known to have held the key of a trusted CA, including removed ones. */
  readonly keyHolders: readonly KeyHolder[];
  /** Absent if the cluster has never rotated its CA. */
  readonly rotation?: RotationStatus;
  /** Why the member cannot use its CA key, or could not store its last renewal. */
  readonly error?: string;
  /** Why the member still uses certificate files that have since been replaced. */
  readonly reloadError?: string;
  readonly sharedNames?: SharedNamesDetails;
  /** The client certificates in use that expire first, if any expires soon. */
  readonly expiringClients?: readonly ExpiringClient[];
}

export interface ExpiringClient {
  /** The common name. */
  readonly name: string;
  readonly notAfterMs: number;
}

export const EXPIRY_WARNING_MS_MAX: number = 14 * 86_400_000;

/** How long before its expiry a client certificate is reported. A short-lived one is reported in its last third. */
export function expiryWarningMs(validity: {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}): number {
  return Math.min(EXPIRY_WARNING_MS_MAX, (validity.notAfterMs - validity.notBeforeMs) / 3);
}

export interface SharedNamesDetails {
  /** The host names and addresses that every member should serve to clients. */
  readonly names: readonly string[];
  /** The responding member and, on a signer, the others as it last saw them. Empty if no name was ever shared. */
  readonly members: readonly {
    readonly id: string;
    /** The positions in `names` of the names that the member's certificate lacks. */
    readonly missing: readonly number[];
    /** The removed names that it still has. */
    readonly obsolete: readonly string[];
  }[];
}

export interface ServedCertificate {
  readonly side: "client" | "peer";
  readonly commonName: string;
  readonly notAfterMs: number;
  /** The trusted CA that issued the certificate; empty if there is none. */
  readonly ca: string;
  /** When a signer should renew the certificate. Absent if it is not renewed automatically. */
  readonly renewAtMs?: number;
}

export interface TrustedCa {
  readonly fingerprint: string;
  readonly commonName: string;
  readonly notAfterMs: number;
  readonly sides: readonly ("client" | "peer")[];
  /** True if the responding member holds the key. */
  readonly hasKey: boolean;
}

export interface KeyHolder {
  readonly id: string;
  readonly name: string;
  readonly ca: string;
  /** A removed holder can issue certificates until the CA is rotated. */
  readonly isRemoved: boolean;
}

/**
 * - `distributing`: the members are being told to trust the new CA.
 * - `overlapping`: the new CA issues all certificates, and the old one is still trusted.
 * - `retiring`: the last members are moving to the new CA.
 * - `complete`: only the new CA is trusted.
 */
export type RotationPhase = "distributing" | "overlapping" | "retiring" | "complete";

export interface RotationStatus {
  /** Increases with every phase. If members disagree, the highest generation is current. */
  readonly generation: number;
  readonly phase: RotationPhase;
  /** The new CA. */
  readonly ca: string;
}
