/** The results of commands as data. Printers turn them into text. */
import type {
  MemberDetails,
  AlarmResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  DeleteRangeResponse,
  DowngradeResponse,
  HashKVResponse,
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeResponse,
  LeaseTimeToLiveResponse,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  MoveLeaderResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  StatusResponse,
  TxnResponse,
  WatchResponse,
} from "@kvorum/proto";
import type { Style } from "./io/style.ts";

export interface EndpointHealth {
  readonly endpoint: string;
  readonly health: boolean;
  /** A duration in Go's format. */
  readonly took: string;
  /** Empty when healthy. */
  readonly error: string;
}

export interface EndpointStatus {
  readonly endpoint: string;
  readonly response: StatusResponse;
  /** Set only if the member runs Kvorum. */
  readonly about?: MemberDetails | undefined;
}

/** The status of a snapshot file. Sizes are in bytes. */
export interface SnapshotStatus {
  readonly hash: number;
  readonly revision: number;
  readonly totalKey: number;
  readonly totalSize: number;
  /** The storage version; empty when the file has none. */
  readonly version: string;
}

/** HashKV of a snapshot file. */
export interface FileHash {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}

/** A change to users or roles. The response contains only a header. */
export interface AuthChange {
  readonly kind: "authChange";
  /** A human-readable confirmation of the change. */
  readonly text: string;
  readonly response: { readonly header: ResponseHeader | undefined };
}

/** Kvorum's additions to the JSON of a membership change. */
export interface MemberOutcome {
  readonly changed: boolean;
  /** Present if the removed member held the CA key. */
  readonly rotateCa?: { readonly message: string; readonly command?: string } | undefined;
}

interface MemberChangeReport<Kind, Response> {
  readonly kind: Kind;
  readonly id: bigint;
  readonly response: Response;
  readonly outcome?: MemberOutcome | undefined;
}

/**
 * The result of an extension command. It supplies a renderer for each output format, and only the selected
 * one is called.
 */
export interface Listing {
  readonly kind: "listing";
  /** Renders the plain text output. */
  readonly lines: (style: Style) => readonly string[];
  readonly table?: () => {
    readonly header: readonly string[];
    readonly rows: readonly (readonly string[])[];
  };
  /** Returns the machine-readable output: any JSON-serializable data, with the values of keys as StoredValue. */
  readonly json: () => unknown;
}

/** A listing without a table, whose lines have no styles. */
export function textListing(lines: readonly string[], json: unknown): Listing {
  return { kind: "listing", lines: () => lines, json: () => json };
}

export type Report =
  | Listing
  | {
      readonly kind: "get";
      readonly response: RangeResponse;
      readonly valueOnly: boolean;
      /** The content that was requested. Default: "pairs". */
      readonly holds?: "pairs" | "keys" | "count";
    }
  | {
      readonly kind: "put";
      readonly response: PutResponse;
      /** The lease that `--ttl` has granted. */
      readonly lease?: bigint;
    }
  | { readonly kind: "del"; readonly response: DeleteRangeResponse }
  | { readonly kind: "txn"; readonly response: TxnResponse }
  | { readonly kind: "watch"; readonly response: WatchResponse }
  | { readonly kind: "leaseGrant"; readonly response: LeaseGrantResponse }
  | { readonly kind: "leaseRevoke"; readonly id: bigint; readonly response: LeaseRevokeResponse }
  | { readonly kind: "leaseKeepAlive"; readonly response: LeaseKeepAliveResponse }
  | {
      readonly kind: "leaseTimeToLive";
      readonly response: LeaseTimeToLiveResponse;
      readonly keys: boolean;
    }
  /** `lease keep-alive` found that its lease has expired or been revoked. */
  | { readonly kind: "leaseLost"; readonly id: bigint }
  | { readonly kind: "leaseList"; readonly response: LeaseLeasesResponse }
  | {
      readonly kind: "memberAdd";
      readonly response: MemberAddResponse;
      readonly name: string;
      readonly peerUrls: string;
      readonly outcome?: MemberOutcome | undefined;
    }
  | MemberChangeReport<"memberRemove", MemberRemoveResponse>
  | MemberChangeReport<"memberUpdate", MemberUpdateResponse>
  | MemberChangeReport<"memberPromote", MemberPromoteResponse>
  | { readonly kind: "memberList"; readonly response: MemberListResponse }
  | { readonly kind: "endpointHealth"; readonly items: readonly EndpointHealth[] }
  | {
      readonly kind: "endpointStatus";
      readonly items: readonly EndpointStatus[];
    }
  | {
      readonly kind: "endpointHashKv";
      readonly items: readonly { readonly endpoint: string; readonly response: HashKVResponse }[];
    }
  | {
      readonly kind: "moveLeader";
      readonly from: bigint;
      readonly to: bigint;
      readonly response: MoveLeaderResponse;
    }
  | { readonly kind: "alarm"; readonly response: AlarmResponse }
  | {
      readonly kind: "downgrade";
      readonly action: "validate" | "enable" | "cancel";
      readonly response: DowngradeResponse;
    }
  | AuthChange
  | { readonly kind: "authStatus"; readonly response: AuthStatusResponse }
  | { readonly kind: "roleGet"; readonly role: string; readonly response: AuthRoleGetResponse }
  | { readonly kind: "roleList"; readonly response: AuthRoleListResponse }
  | { readonly kind: "userGet"; readonly name: string; readonly response: AuthUserGetResponse }
  | { readonly kind: "userList"; readonly response: AuthUserListResponse }
  | { readonly kind: "snapshotStatus"; readonly status: SnapshotStatus }
  | { readonly kind: "hashKv"; readonly hash: FileHash };

export type ReportKind = Report["kind"];
export type ReportOf<K extends ReportKind> = Extract<Report, { kind: K }>;
