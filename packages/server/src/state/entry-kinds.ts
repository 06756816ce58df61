/** Every kind of request that the log can hold, and the rules for each. The compiler rejects a kind without a row. */
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction,
  type AlarmResponse,
  type AuthDisableRequest,
  type AuthEnableRequest,
  type AuthRoleAddRequest,
  type AuthRoleDeleteRequest,
  type AuthRoleGrantPermissionRequest,
  type AuthRoleRevokePermissionRequest,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserDeleteRequest,
  type AuthUserGrantRoleRequest,
  type AuthUserRevokeRoleRequest,
  type BackupChange,
  type ClusterMemberAttrSetRequest,
  type ClusterVersionSetRequest,
  type CompactionRequest,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type InternalAuthenticateRequest,
  type InvitationChange,
  isBackupSetting,
  type LeaseCheckpointRequest,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseRevokeRequest,
  type LeaseRevokeResponse,
  type PurgeRequest,
  type PutRequest,
  type PutResponse,
  type ResponseHeader,
  type RestoreRequest,
  type RestoreResponse,
  type SettingsChangeRequest,
  type TxnRequest,
} from "@kvorum/proto";
import type { TxnResult } from "../mvcc/txn/apply-txn.ts";
import type { AuthStore } from "../auth/auth-store.ts";
import type { Caller } from "../auth/caller.ts";
import type { RequestPermissions } from "../auth/request-permissions.ts";
import type { Purge } from "../history/segments/purges.ts";
import type { Capability } from "../lib/capabilities.ts";
import { isTrafficRule } from "./traffic-rules.ts";
import type { BackupChangeResult } from "./backup-store.ts";

export interface EmptyResponse {
  readonly header: ResponseHeader;
}

/** The result of a compaction, which is returned before the revisions are removed in the background. */
export interface CompactionResult {
  readonly header: ResponseHeader;
  /** Resolves when the compacted revisions are removed from the store. */
  readonly removed: Promise<void>;
}

/** The result of a purge. The member responds once `removed` has resolved. */
export interface PurgeResult {
  readonly header: ResponseHeader;
  /** Resolves to the number of removed versions, once they are gone from this member's disk. */
  readonly removed: Promise<number>;
  readonly purge: Purge;
  /** Earlier purges, which had already hidden some versions. */
  readonly earlier: readonly Purge[];
}

/** Requests that change users and roles, or enable or disable authentication. */
export interface AuthChanges {
  authEnable: { message: AuthEnableRequest; response: EmptyResponse };
  authDisable: { message: AuthDisableRequest; response: EmptyResponse };
  authUserAdd: { message: AuthUserAddRequest; response: EmptyResponse };
  authUserDelete: { message: AuthUserDeleteRequest; response: EmptyResponse };
  authUserChangePassword: { message: AuthUserChangePasswordRequest; response: EmptyResponse };
  authUserGrantRole: { message: AuthUserGrantRoleRequest; response: EmptyResponse };
  authUserRevokeRole: { message: AuthUserRevokeRoleRequest; response: EmptyResponse };
  authRoleAdd: { message: AuthRoleAddRequest; response: EmptyResponse };
  authRoleDelete: { message: AuthRoleDeleteRequest; response: EmptyResponse };
  authRoleGrantPermission: { message: AuthRoleGrantPermissionRequest; response: EmptyResponse };
  authRoleRevokePermission: { message: AuthRoleRevokePermissionRequest; response: EmptyResponse };
}

export type AuthChangeKind = keyof AuthChanges;

/** The requests that can be proposed, each with the response that applying it produces. */
export interface RaftRequestKinds extends AuthChanges {
  put: { message: PutRequest; response: PutResponse };
  deleteRange: { message: DeleteRangeRequest; response: DeleteRangeResponse | TxnResult };
  txn: { message: TxnRequest; response: TxnResult };
  compaction: { message: CompactionRequest; response: CompactionResult };
  leaseGrant: { message: LeaseGrantRequest; response: LeaseGrantResponse };
  leaseRevoke: { message: LeaseRevokeRequest; response: LeaseRevokeResponse };
  leaseCheckpoint: { message: LeaseCheckpointRequest; response: undefined };
  alarm: { message: AlarmRequest; response: AlarmResponse };
  clusterVersionSet: { message: ClusterVersionSetRequest; response: undefined };
  clusterMemberAttrSet: { message: ClusterMemberAttrSetRequest; response: undefined };
  authenticate: { message: InternalAuthenticateRequest; response: EmptyResponse };
  historyPurge: { message: PurgeRequest; response: PurgeResult };
  invitation: { message: InvitationChange; response: EmptyResponse };
  settingsChange: { message: SettingsChangeRequest; response: EmptyResponse };
  backup: { message: BackupChange; response: BackupChangeResult };
  liveRestore: { message: RestoreRequest; response: RestoreResponse };
}

export type RaftRequestKind = keyof RaftRequestKinds;
export type ApplyResponse = RaftRequestKinds[RaftRequestKind]["response"];

interface Authorities {
  readonly auth: AuthStore;
  readonly permissions: RequestPermissions;
}

interface EntryKind<Message> {
  /**
   * The capability that applying the entry needs; undefined if every release can. The request is rejected while a
   * member lacks it, and once the log holds such an entry, members without it receive no more entries.
   */
  readonly capability: Capability | ((message: Message) => Capability) | undefined;
  /** Throws an `EtcdError`. Every member checks this when it applies the entry, because permissions may have changed. */
  readonly authorize: (state: Authorities, caller: Caller, message: Message) => void;
  /** False if the entry changes nothing that a snapshot file holds. Some of those contain secrets. */
  readonly isArchived: boolean;
}

type Messages = { [K in RaftRequestKind]: RaftRequestKinds[K]["message"] };

const requireRoot = ({ auth }: Authorities, caller: Caller): void => auth.checkRoot(caller);
const requireUser = ({ auth }: Authorities, caller: Caller): void => auth.checkUser(caller);

export const ENTRY_KINDS: { readonly [K in RaftRequestKind]: EntryKind<Messages[K]> } = {
  put: {
    capability: undefined,
    authorize: ({ permissions }, caller, message) => permissions.put(caller, message),
    isArchived: true,
  },
  deleteRange: {
    capability: undefined,
    authorize: ({ permissions }, caller, message) => permissions.deleteRange(caller, message),
    isArchived: true,
  },
  txn: {
    capability: undefined,
    authorize: ({ permissions }, caller, message) => permissions.txn(caller, message),
    isArchived: true,
  },
  leaseGrant: { capability: undefined, authorize: requireUser, isArchived: true },
  leaseRevoke: {
    capability: undefined,
    authorize: ({ permissions }, caller, { ID }) => permissions.lease(caller, "write", ID),
    isArchived: true,
  },
  alarm: {
    capability: undefined,
    authorize: (state, caller, { action }) =>
      (action === AlarmRequest_AlarmAction.GET ? requireUser : requireRoot)(state, caller),
    isArchived: true,
  },
  authEnable: { capability: undefined, authorize: requireRoot, isArchived: true },
  authDisable: { capability: undefined, authorize: requireRoot, isArchived: true },
  authUserAdd: { capability: undefined, authorize: requireRoot, isArchived: true },
  authUserDelete: { capability: undefined, authorize: requireRoot, isArchived: true },
  authUserChangePassword: { capability: undefined, authorize: requireRoot, isArchived: true },
  authUserGrantRole: { capability: undefined, authorize: requireRoot, isArchived: true },
  authUserRevokeRole: { capability: undefined, authorize: requireRoot, isArchived: true },
  authRoleAdd: { capability: undefined, authorize: requireRoot, isArchived: true },
  authRoleDelete: { capability: undefined, authorize: requireRoot, isArchived: true },
  authRoleGrantPermission: { capability: undefined, authorize: requireRoot, isArchived: true },
  authRoleRevokePermission: { capability: undefined, authorize: requireRoot, isArchived: true },
  compaction: { capability: undefined, authorize: requireRoot, isArchived: true },
  leaseCheckpoint: { capability: undefined, authorize: requireRoot, isArchived: true },
  authenticate: { capability: undefined, authorize: requireUser, isArchived: false },
  clusterVersionSet: { capability: undefined, authorize: requireRoot, isArchived: false },
  clusterMemberAttrSet: { capability: undefined, authorize: requireRoot, isArchived: false },
  historyPurge: {
    capability: "history",
    authorize: ({ permissions }, caller, message) =>
      permissions.deleteRange(caller, { ...message, prevKv: false }),
    isArchived: false,
  },
  invitation: { capability: "invitations", authorize: requireRoot, isArchived: false },
  settingsChange: {
    capability: ({ set }) => {
      if (set.some(({ flag }) => isTrafficRule(flag))) return "traffic-rules";
      return set.some(({ flag }) => isBackupSetting(flag)) ? "backup-settings" : "settings";
    },
    authorize: requireRoot,
    isArchived: true,
  },
  backup: { capability: "backup", authorize: requireRoot, isArchived: true },
  liveRestore: { capability: "live-restore", authorize: requireRoot, isArchived: false },
};

interface Request<K extends RaftRequestKind> {
  readonly kind: K;
  readonly message: Messages[K];
}

export function authorize<K extends RaftRequestKind>(
  state: Authorities,
  { kind, message, caller }: Request<K> & { readonly caller: Caller },
): void {
  ENTRY_KINDS[kind].authorize(state, caller, message);
}

export function getRequiredCapability<K extends RaftRequestKind>({
  kind,
  message,
}: Request<K>): Capability | undefined {
  const { capability } = ENTRY_KINDS[kind];
  return typeof capability === "function" ? capability(message) : capability;
}
