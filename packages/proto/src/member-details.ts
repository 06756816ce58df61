/**
 * Details of a Kvorum member for which etcd's `Status` has no field. A client requests them with the metadata
 * key `DETAILS_REQUEST` in its `Status` call. The member returns JSON under `DETAILS_RESPONSE` in the response
 * metadata. etcd ignores the key, and etcd's clients never send it.
 */
import type { PkiDetails } from "./pki-details.ts";

export const DETAILS_REQUEST = "kvorum-about";
export const DETAILS_RESPONSE = "kvorum-about-bin";

export interface MemberDetails {
  readonly version: string;
  /** The lowest release among the members. */
  readonly clusterVersion: string;
  readonly certificates: readonly CertificateValidity[];
  /**
   * The last entry in the member's log, committed or not. When a cluster has lost its quorum, these two fields
   * identify which member has the newest data.
   */
  readonly lastLogTerm?: number;
  readonly lastLogIndex?: number;
  /** The time of the latest revision, in milliseconds since the Unix epoch; absent if unknown. */
  readonly lastWriteMs?: number;
  /** An absolute path. */
  readonly dataDir?: string;
  /** The peers that this member rejects; absent if there are none. */
  readonly refused?: readonly RejectedMember[];
  /** Absent without TLS, and before 0.3.0. */
  readonly pki?: PkiDetails;
  /** The links to the other members. Absent before 0.3.0. */
  readonly peers?: readonly PeerLink[];
}

/** The two Raft streams between a member and one peer. Each is dialed by its sender. */
export interface PeerLink {
  /** The peer's ID, in hexadecimal. */
  readonly id: string;
  /** True if the peer acknowledged a heartbeat on the member's stream in the last few seconds. */
  readonly canSend: boolean;
  /** True if data arrived on the peer's stream in the last few seconds. */
  readonly canReceive: boolean;
  /** Why the last dial failed, or why the stream is unusable. Present only if `canSend` is false. */
  readonly error?: string;
}

/** A member whose release is too old to apply all log entries. */
export interface RejectedMember {
  /** Hexadecimal. */
  readonly id: string;
  readonly release: string;
  /** The minimum release that the cluster accepts. */
  readonly needed: string;
}

export interface CertificateValidity {
  /** The connections that use the certificate. */
  readonly side: "client" | "peer";
  /** `server`: presented to clients. `client`: presented to other members. `authority`: a CA certificate. */
  readonly use: "server" | "client" | "authority";
  /** Whole days; negative once it has expired. */
  readonly daysLeft: number;
  /** Present if a signer renews the certificate. `MemberDetails.pki` says whether that is overdue. */
  readonly renews?: true;
}
