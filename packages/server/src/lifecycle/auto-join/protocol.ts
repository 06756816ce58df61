/**
 * The two requests of `--auto-join`, as JSON over the peer port. A member without data probes the others, and then
 * either bootstraps a cluster or asks the leader to admit it. IDs are hexadecimal.
 */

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
}

export interface AdmitRequest {
  readonly requestId: string;
  readonly name: string;
  readonly token: string;
  readonly peerUrls: readonly string[];
  readonly isReadReplica: boolean;
  readonly clusterId: string;
}

export interface AdmitResponse {
  readonly memberId: string;
  readonly members: readonly { readonly id: string; readonly peerUrls: readonly string[] }[];
}

/** Both methods reject with an error whose message says why there is no response, or why the request was refused. */
export interface AutoJoinPeers {
  probe(url: string): Promise<ProbeResponse>;
  admit(url: string, request: AdmitRequest): Promise<AdmitResponse>;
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
  readonly enablesAuth: boolean;
  /** True if neither clients nor members need a certificate. If auth is also disabled, joining needs none either. */
  readonly isOpen: boolean;
  readonly dataDir: string;
  readonly walDir: string;
}
