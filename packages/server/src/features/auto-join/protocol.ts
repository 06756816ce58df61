/**
 * The requests of `--auto-join`, as JSON over the peer port. A member without data probes the others, and then
 * either bootstraps a cluster or fetches its settings and asks the leader to admit it. IDs are hexadecimal.
 */

export interface ProbeRequest {
  /** Set by a member that has no leader, and may have been removed. */
  readonly removed?: RemovedMember;
}

export interface RemovedMember {
  readonly memberId: string;
  readonly stamp: string | undefined;
  readonly revision: number;
}

export interface ProbeResponse {
  readonly name: string;
  /** `--initial-cluster-token`, which tells clusters apart if they share a CA or have none. */
  readonly token: string;
  /** Exactly one of these is set. */
  readonly empty?: EmptyState;
  readonly member?: MemberState;
  /** Identifies the admission request for which the sender is waiting, if there is one. */
  readonly requestId?: string;
}

export interface EmptyState {
  /** Differs between processes. A process that has acquired data never reports that it is empty again. */
  readonly processId: string;
  /** The names in `--initial-cluster`, sorted. */
  readonly listed: readonly string[];
  /** False for a read replica, and with `--initial-cluster-state=existing`. */
  readonly mayBootstrap: boolean;
  readonly isReadReplica: boolean;
  /** True with `--initial-restore-from`. */
  readonly restores: boolean;
  /** True while the member checks whether it may bootstrap, and while it does. */
  readonly isClaiming: boolean;
}

export interface MemberState {
  readonly clusterId: string;
  /** Empty if the member knows no leader, or has been removed. */
  readonly leaderUrls: readonly string[];
  readonly data?: DataSummary;
  /** True if the cluster has removed `ProbeRequest.removed`, other than by a rescue, which fences it instead. */
  readonly hasRemoved?: boolean;
  /** True if this member has applied everything that `ProbeRequest.removed` has. */
  readonly holdsHistory?: boolean;
}

export interface DataSummary {
  readonly keys: number;
  readonly revision: number;
  readonly lastWriteMs: number | undefined;
}

/** The settings that a member takes from its data directory. */
export interface SavedSettings {
  readonly peerUrls: readonly string[];
  readonly flags: Readonly<Record<string, string>>;
  /** The flags of its certificates and CRLs, without which a successor must not start. */
  readonly neededFlags: readonly string[];
}

export interface SettingsResponse {
  /** The shared flags, as for an invited member. */
  readonly flags: Readonly<Record<string, string>>;
  /** The flags whose values belong to one host. */
  readonly neededFlags: readonly string[];
  /** The responder's `--audit-log`. */
  readonly auditLog?: string;
  /** PEM blocks, by flag. */
  readonly crls: Readonly<Record<string, readonly string[]>>;
  /** The settings that the last member with the applicant's name had saved. */
  readonly saved?: SavedSettings | undefined;
}

/** This member's configuration. */
export interface LocalSettings {
  readonly saved: SavedSettings | undefined;
  /** True if the data directory holds other settings than when the configuration was read. */
  isStale(): boolean;
  share(): Promise<SettingsResponse>;
  /**
   * Verifies and saves the flags of the first response and the CRLs of all. Resolves to true if the member must restart
   * to use them, and rejects with a message for the operator.
   */
  adopt(responses: readonly [SettingsResponse, ...SettingsResponse[]]): Promise<boolean>;
}

export interface AdmitRequest {
  readonly requestId: string;
  readonly name: string;
  readonly token: string;
  readonly peerUrls: readonly string[];
  readonly isReadReplica: boolean;
  readonly clusterId: string;
  readonly capabilities: readonly string[];
}

export interface AdmitResponse {
  readonly memberId: string;
  readonly members: readonly { readonly id: string; readonly peerUrls: readonly string[] }[];
}

/** The methods reject with an error whose message says why there is no response, or why the request was refused. */
export interface AutoJoinPeers {
  /** Rejects if the member's release is too old to share a cluster with this one. */
  checkRelease?(url: string): Promise<void>;
  probe(url: string, request?: ProbeRequest): Promise<ProbeResponse>;
  /** Resolves to undefined if the member runs without `--auto-join`. */
  getSettings(url: string, request: AdmitRequest): Promise<SettingsResponse | undefined>;
  admit(url: string, request: AdmitRequest): Promise<AdmitResponse>;
}

export interface Sender {
  readonly address: string;
  readonly credential?: PeerCredential | undefined;
}

/** The verified peer certificate of a request. */
export interface PeerCredential {
  readonly commonName: string;
  /** The only member that the certificate admits, if `cert issue-member` issued it. */
  readonly memberName?: string | undefined;
  /** True if the cluster issued the certificate for one member ID, whose removal revokes it. */
  readonly hasMemberId?: boolean;
  readonly isValidFor: (host: string) => boolean;
}

export interface AutoJoinSettings {
  readonly name: string;
  readonly token: string;
  readonly peerUrls: readonly string[];
  /** `--initial-cluster`, which may include this member. */
  readonly listed: readonly { readonly name: string; readonly peerURLs: readonly string[] }[];
  readonly mayBootstrap: boolean;
  readonly isReadReplica: boolean;
  readonly restores: boolean;
  /** True with `--adopt-etcd-data`, which rules out a bootstrap. */
  readonly adopts?: boolean;
  readonly enablesAuth: boolean;
  /** True if neither clients nor members need a certificate. If auth is also disabled, joining needs none either. */
  readonly isOpen: boolean;
  readonly electionTimeoutMs: number;
  readonly dataDir: string;
  readonly walDir: string;
}
