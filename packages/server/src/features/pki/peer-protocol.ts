/**
 * The requests that members exchange about certificates: JSON over the peer port, accepted only over mTLS. Member IDs
 * are hexadecimal, CAs are identified by fingerprint, certificates and private keys are in PEM, and DER is in base64.
 */
import type { Side } from "./managed-files.ts";
import type { PkiState } from "./state.ts";

export interface MemberReport {
  /** The member's state after merging the sender's. */
  readonly state: PkiState;
  readonly isManaged: boolean;
  readonly isSigner: boolean;
  /** The CAs that the member accepts from peers. */
  readonly trusted: readonly string[];
  /** The CAs whose key the member holds. */
  readonly keys: readonly string[];
  /** The certificates that a signer may replace, with their intermediates. */
  readonly certificates: Partial<Record<Side, string>>;
  /** The hosts in the member's URLs. */
  readonly hosts: readonly string[];
  /** The hosts that the member has moved away from. */
  readonly formerHosts?: readonly string[];
}

export interface Applicant {
  readonly name: string;
  readonly hosts: readonly string[];
  /** Only signers of 0.9.0 read this. */
  readonly release: string;
}

export interface JoinerDescription {
  readonly memberId: string;
  readonly name: string;
  readonly hosts: readonly string[];
  readonly publicKey: string;
  /** Without this, a signer of 0.9.0 would issue a certificate that is never renewed. */
  readonly canRenew: true;
}

/** Every member serves these operations to signers. */
export interface MemberOperations {
  sync(request: { readonly state: PkiState }): Promise<MemberReport>;
  /** Generates the member's next private key. */
  request(request: Record<string, never>): Promise<{ readonly csr: string }>;
  /** Installs certificates for a key from `request`. */
  install(request: { readonly certificates: Partial<Record<Side, string>> }): Promise<null>;
  storeKeys(request: { readonly keys: string }): Promise<null>;
}

/** A signer serves these operations to members that invite and admit. Each rejects with the reason if it cannot sign. */
export interface SignerOperations {
  /** Given a joining member, also rejects if that member would get no certificate. */
  checkSigner(request: { readonly joiner?: Applicant }): Promise<null>;
  signInvitation(request: {
    readonly id: string;
    readonly publicKey: string;
    readonly expiresMs: number;
  }): Promise<{ readonly certificate: string }>;
  /** Returns the joining member's files, by flag. */
  signJoiner(request: JoinerDescription): Promise<{ readonly files: Record<string, string> }>;
}

export type PeerOperations = MemberOperations & SignerOperations;

export const OPERATIONS: readonly (keyof PeerOperations)[] = [
  "sync",
  "request",
  "install",
  "storeKeys",
  "checkSigner",
  "signInvitation",
  "signJoiner",
];

export interface PkiMember {
  readonly id: bigint;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerURLs: readonly string[];
}

/** The cluster as one member sees it. */
export interface PkiCluster {
  readonly localId: bigint;
  /** Needs no quorum, and may be stale. */
  members(): readonly PkiMember[];
  /** Resolves once `members` is current. */
  readBarrier(): Promise<void>;
  isRemoved(id: bigint): boolean;
  /** When the Raft stream from a peer was established, or undefined if there is none. */
  connectedSince(id: bigint): number | undefined;
  /** Returns the peer URLs that an operator has moved a member to, until the member list has them. */
  plannedUrls(id: bigint): readonly string[];
  /** Returns the hosts that the local member has moved away from. */
  formerHosts(): readonly string[];
  /** Returns the operations of a member, which may be the local one. */
  connect(member: PkiMember): PeerOperations;
}
