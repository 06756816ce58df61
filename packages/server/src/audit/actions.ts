/** Classifies every RPC for the audit log. A test fails for an RPC that has no row here. */
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  Auth,
  Backup,
  Certificates,
  Cluster,
  DowngradeRequest_DowngradeAction,
  Election,
  Health,
  History,
  Invitations,
  type JoinRequest,
  KV,
  Lease,
  Limit_Mode,
  type LimitTarget,
  Lock,
  Maintenance,
  type MethodDefinition,
  Permission_Type,
  type RestoreRequest,
  Settings,
  Traffic,
  Watch,
} from "@kvorum/proto";
import type { Category, Target } from "./record.ts";
import {
  bytesField,
  clientText,
  enumName,
  firstItems,
  hexId,
  rangeTarget,
  settingName,
  settingTarget,
  txnTarget,
  urlList,
} from "./targets.ts";

interface Rules<Request, Response> {
  /** Picks the fields to record. `response` is undefined unless the request succeeded. */
  readonly target?: (request: Request, response: Response | undefined) => Target;
  /** True for a request that changes nothing, such as a poll. It is recorded only if it is denied. */
  readonly isRead?: (request: Request, response: Response | undefined) => boolean;
  /** Replaces the action's name, for an RPC that has several uses. */
  readonly nameOf?: (request: Request) => string | undefined;
  /** The request may hold a secret that an error message would repeat. */
  readonly hasSecrets?: true;
  /** The credential is an invitation, not a user's. */
  readonly isInvited?: true;
}

export interface Action extends Rules<unknown, unknown> {
  readonly category: Exclude<Category, "audit">;
  readonly name: string;
}

const inCategory =
  (category: Action["category"]) =>
  <Request, Response>(
    method: MethodDefinition<Request, Response>,
    name: string,
    target?: Rules<Request, Response>["target"],
    rules?: Omit<Rules<Request, Response>, "target">,
  ): readonly [path: string, action: Action] => [
    method.path,
    { category, name, target, ...rules } as Action,
  ];

/** Recorded whatever the outcome. */
const admin = inCategory("admin");
const login = inCategory("login");
/** Recorded only if denied. */
const access = inCategory("access");

const SECRET = { hasSecrets: true } as const;
const INVITED = { hasSecrets: true, isInvited: true } as const;

const userNamed = ({ name }: { name: string }): Target => ({ user: clientText(name) });
const roleNamed = ({ role }: { role: string }): Target => ({ role: clientText(role) });
const memberById = ({ ID }: { ID: bigint }): Target => ({ member_id: hexId(ID) });
const leaseById = ({ ID }: { ID: bigint }): Target => ({ lease: hexId(ID) });
const byName = ({ name }: { name: Uint8Array }): Target => bytesField("name", name);
const byLeader = ({ leader }: { leader: { name: Uint8Array } | undefined }): Target =>
  leader === undefined ? {} : byName(leader);

function joiner({ invitation, name, peerUrls }: JoinRequest): Target {
  return {
    invitation: clientText(invitation),
    name: clientText(name),
    peer_urls: urlList(peerUrls),
  };
}

/** Undefined for previews, polls and the chunks of the file. */
function restoreStep({ begin, prepare, commit, abort }: RestoreRequest): string | undefined {
  const steps = { begin, prepare, commit, abort };
  return Object.entries(steps).find(([, step]) => Boolean(step))?.[0];
}

const AUTH = [
  login(Auth.authenticate, "login", userNamed, SECRET),
  admin(Auth.authEnable, "auth.enable"),
  admin(Auth.authDisable, "auth.disable"),
  admin(Auth.userAdd, "user.add", userNamed, SECRET),
  admin(Auth.userDelete, "user.delete", userNamed),
  admin(Auth.userChangePassword, "user.change-password", userNamed, SECRET),
  admin(Auth.userGrantRole, "user.grant-role", (request) => ({
    user: clientText(request.user),
    ...roleNamed(request),
  })),
  admin(Auth.userRevokeRole, "user.revoke-role", (request) => ({
    ...userNamed(request),
    ...roleNamed(request),
  })),
  admin(Auth.roleAdd, "role.add", ({ name }) => roleNamed({ role: name })),
  admin(Auth.roleDelete, "role.delete", roleNamed),
  admin(Auth.roleGrantPermission, "role.grant-permission", ({ name, perm }) => ({
    role: clientText(name),
    ...(perm && { permission: enumName(Permission_Type, perm.permType), ...rangeTarget(perm) }),
  })),
  admin(Auth.roleRevokePermission, "role.revoke-permission", (request) => ({
    ...roleNamed(request),
    ...rangeTarget(request),
  })),
  access(Auth.authStatus, "auth.status"),
  access(Auth.userGet, "user.get", userNamed),
  access(Auth.userList, "user.list"),
  access(Auth.roleGet, "role.get", roleNamed),
  access(Auth.roleList, "role.list"),
];

const MEMBERSHIP = [
  admin(
    Cluster.memberAdd,
    "member.add",
    ({ peerURLs, isLearner }, response) => ({
      ...(response?.member && memberById(response.member)),
      peer_urls: urlList(peerURLs),
      learner: isLearner,
    }),
    SECRET,
  ),
  admin(
    Cluster.memberUpdate,
    "member.update",
    (request) => ({ ...memberById(request), peer_urls: urlList(request.peerURLs) }),
    SECRET,
  ),
  admin(Cluster.memberRemove, "member.remove", memberById),
  admin(Cluster.memberPromote, "member.promote", memberById),
  access(Cluster.memberList, "member.list"),
  admin(
    Invitations.create,
    "invitation.create",
    ({ name, ttl, peerUrls }, response) => ({
      invitation: response?.id,
      name: clientText(response?.name ?? name),
      peer_urls: urlList(peerUrls),
      ttl,
    }),
    SECRET,
  ),
  admin(
    Invitations.revoke,
    "invitation.revoke",
    ({ ids }, response) => ({ invitations: firstItems(response?.revoked ?? ids).map(clientText) }),
    SECRET,
  ),
  admin(
    Invitations.join,
    "member.join",
    (request, response) => ({
      ...joiner(request),
      member_id: response && hexId(response.memberId),
    }),
    INVITED,
  ),
  admin(Invitations.withdraw, "member.withdraw", joiner, INVITED),
  access(Invitations.preflight, "member.preflight", joiner, INVITED),
  access(Invitations.greet, "invitation.greet"),
  access(Invitations.list, "invitation.list"),
  admin(Certificates.issue, "cert.issue", ({ user, ttl }) => ({ user: clientText(user), ttl })),
  admin(Certificates.addSigner, "cert.add-signer", ({ memberId: ID }) => memberById({ ID })),
  admin(
    Certificates.rotateCa,
    "cert.rotate-ca",
    ({ finish, signers }, response) => ({
      finish,
      signers: firstItems(signers).map(hexId),
      phase: response?.phase,
    }),
    { isRead: (_request, response) => response?.changed === false },
  ),
  access(Certificates.trust, "cert.trust"),
];

const MAINTENANCE = [
  admin(
    Settings.change,
    "settings.change",
    ({ set, unset }, response) => ({
      set: firstItems(set).map((setting) => settingTarget(setting, response !== undefined)),
      unset: firstItems(unset).map(settingName),
    }),
    SECRET,
  ),
  access(Settings.list, "settings.list"),
  admin(
    Maintenance.alarm,
    "alarm",
    ({ action, alarm, memberID }) => ({
      action: enumName(AlarmRequest_AlarmAction, action),
      alarm: enumName(AlarmType, alarm),
      member_id: hexId(memberID),
    }),
    { isRead: ({ action }) => action === AlarmRequest_AlarmAction.GET },
  ),
  admin(KV.compact, "compact", ({ revision }) => ({ revision })),
  admin(Maintenance.defragment, "defragment"),
  admin(Maintenance.moveLeader, "move-leader", ({ targetID: ID }) => memberById({ ID })),
  admin(Maintenance.snapshot, "snapshot.save"),
  admin(Maintenance.downgrade, "downgrade", ({ action, version }) => ({
    action: enumName(DowngradeRequest_DowngradeAction, action),
    version: clientText(version),
  })),
  access(Maintenance.status, "status"),
  access(Maintenance.hash, "hash"),
  access(Maintenance.hashKV, "hashkv"),
  admin(Backup.snapshot, "backup.snapshot"),
  admin(
    Backup.restore,
    "restore",
    (request) => ({
      id: clientText(request.id),
      step: restoreStep(request),
      bytes: request.begin?.totalBytes,
      keep_users: request.commit?.keepUsers,
    }),
    { isRead: (request) => restoreStep(request) === undefined },
  ),
  access(Backup.status, "backup.status"),
  admin(History.purge, "history.purge", rangeTarget),
  admin(History.erase, "history.erase", ({ compactRevision, force }) => ({
    compact_revision: compactRevision,
    force,
  })),
];

/** The empty prefix covers all keys, so it is recorded too. */
function prefixTarget({ prefix }: { prefix: Uint8Array }): Target {
  return prefix.length === 0 ? { prefix: "" } : bytesField("prefix", prefix);
}

function limited(target: LimitTarget | undefined): Target {
  if (target === undefined) return {};
  if (target.user === "") return prefixTarget(target);
  return { user: clientText(target.user), ...bytesField("prefix", target.prefix) };
}

const TRAFFIC = [
  admin(
    Traffic.clientKill,
    "client.kill",
    ({ filter, blockMs, unblock }, response) => ({
      connection: filter?.connection || undefined,
      address: clientText(filter?.address ?? "") || undefined,
      user: clientText(filter?.user ?? "") || undefined,
      ...(unblock
        ? { unblocked: response?.blocks.length }
        : { block_ms: blockMs, closed: response?.count }),
    }),
    { nameOf: ({ unblock }) => (unblock ? "client.unblock" : undefined) },
  ),
  admin(Traffic.limitSet, "limit.set", ({ limit }) => ({
    ...limited(limit?.target),
    requests_per_second: limit?.requestsPerSecond,
    bytes_per_second: limit?.bytesPerSecond,
    mode: limit && enumName(Limit_Mode, limit.mode),
  })),
  admin(Traffic.limitUnset, "limit.unset", ({ target }) => limited(target)),
  admin(Traffic.protectionSet, "protection.set", ({ protection }) => ({
    ...(protection && prefixTarget(protection)),
    keys_max: protection?.keysMax,
  })),
  admin(Traffic.protectionUnset, "protection.unset", prefixTarget),
  access(Traffic.top, "top"),
  access(Traffic.clientList, "client.list"),
  access(Traffic.limitList, "limit.list"),
  access(Traffic.protectionList, "protection.list"),
];

const DATA = [
  access(KV.range, "kv.range", rangeTarget),
  access(KV.rangeStream, "kv.range", rangeTarget),
  access(KV.put, "kv.put", rangeTarget),
  access(KV.deleteRange, "kv.delete", rangeTarget),
  access(KV.txn, "kv.txn", txnTarget),
  access(Watch.watch, "watch.create"),
  access(Lease.leaseGrant, "lease.grant"),
  access(Lease.leaseRevoke, "lease.revoke", leaseById),
  access(Lease.leaseKeepAlive, "lease.keep-alive"),
  access(Lease.leaseTimeToLive, "lease.time-to-live", leaseById),
  access(Lease.leaseLeases, "lease.list"),
  access(Lock.lock, "lock.lock", byName),
  access(Lock.unlock, "lock.unlock", rangeTarget),
  access(Election.campaign, "election.campaign", byName),
  access(Election.proclaim, "election.proclaim", byLeader),
  access(Election.leader, "election.leader", byName),
  access(Election.observe, "election.observe", byName),
  access(Election.resign, "election.resign", byLeader),
  access(History.changes, "history.changes", rangeTarget),
  access(History.rangeAt, "history.range", rangeTarget),
  access(History.revisionAt, "history.revision"),
  access(Health.check, "health.check"),
  access(Health.watch, "health.watch"),
];

/** By RPC path. */
export const ACTIONS: ReadonlyMap<string, Action> = new Map([
  ...AUTH,
  ...MEMBERSHIP,
  ...MAINTENANCE,
  ...TRAFFIC,
  ...DATA,
]);
