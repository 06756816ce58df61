/** Builds the command that starts the new member: a join line, or else the flags that etcd also supports. */
import { EtcdError, GrpcCode, type InvitationInfo, sharesUrl } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { commandError } from "../../../ctl-error.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { Session } from "../../../session/session.ts";
import { formatNeededFlag } from "../join/member-invite.ts";
import { isManaged } from "./ca-key.ts";
import type { ClusterView, MemberInfo } from "./cluster-view.ts";
import { findOldAndNew, type Replacement } from "./next-step.ts";

export interface StartCommand {
  /** The lines of one shell command. */
  readonly lines: readonly string[];
  /** Absent if the cluster does not support invitations. */
  readonly invitation?: { readonly token: string; readonly expiresMs: number };
  /** Explanations of the placeholders in the command. */
  readonly hints?: readonly string[];
}

export interface InviteOptions {
  readonly view: ClusterView;
  readonly call: Session["call"];
  readonly warn: (text: string) => void;
}

const PLACEHOLDER_HINT =
  "Replace each placeholder, such as FILE, with the value for the new member's host.";

/** Reports whether the cluster cannot serve a request at all, as opposed to not at the moment. */
function isUnsupported(error: unknown): error is EtcdError {
  const codes: readonly number[] = [
    GrpcCode.Unimplemented,
    GrpcCode.FailedPrecondition,
    GrpcCode.InvalidArgument,
  ];
  return error instanceof EtcdError && codes.includes(error.code);
}

/** Reports whether the new member has an unused invitation. False if the cluster cannot list invitations. */
export async function hasPendingInvitation(
  { view, call }: InviteOptions,
  { name }: Replacement,
): Promise<boolean> {
  if (view.binary !== "kvorum") return false;
  try {
    const { invitations } = await call((options) => view.client.cluster.invitationList(options));
    return pendingIds(invitations, name).length > 0;
  } catch (error) {
    if (isUnsupported(error)) return false;
    throw error;
  }
}

function pendingIds(invitations: readonly InvitationInfo[], name: string): string[] {
  return invitations
    .filter((invitation) => invitation.name === name && invitation.state === "pending")
    .map(({ id }) => id);
}

/**
 * Revokes the pending invitations for the new member, so that only the latest join line works. Resolves to true if the
 * learner has already used one.
 */
export async function revokeInvitations(
  { view, call }: InviteOptions,
  { name, newId }: Replacement,
): Promise<boolean> {
  if (view.binary !== "kvorum") return false;
  const { cluster } = view.client;
  let hasJoined = false;
  try {
    const { invitations } = await call((options) => cluster.invitationList(options));
    hasJoined = invitations.some(({ memberId }) => memberId === newId);
    const ids = pendingIds(invitations, name);
    if (ids.length > 0) await call((options) => cluster.invitationRevoke(ids, options));
  } catch (error) {
    if (!isUnsupported(error)) throw error;
  }
  return hasJoined;
}

export async function createStartCommand(
  { view, call, warn }: InviteOptions,
  members: readonly MemberInfo[],
  replacement: Replacement,
): Promise<StartCommand> {
  const withFlags = (): StartCommand => ({
    lines: formatStartCommand(view.binary, members, replacement),
  });
  if (view.binary !== "kvorum") return withFlags();
  const { name, peerUrls, isReadReplica: readReplica = false } = replacement;
  try {
    const { token, expires, neededFlags } = await call((options) =>
      view.client.cluster.memberInvite({ name, peerUrls, readReplica }, options),
    );
    const files = neededFlags.map((flag) => ` ${formatNeededFlag(flag)}`).join("");
    // The token also carries the address, for a configuration file.
    const address = shellQuote(peerUrls.join(","));
    return {
      lines: [`kvorum --join ${token} --initial-advertise-peer-urls ${address}${files}`],
      invitation: { token, expiresMs: expires },
      hints: files === "" ? [] : [PLACEHOLDER_HINT],
    };
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    const problem = `cannot create an invitation: ${summarizeError(error)}`;
    // A member of such a cluster gets its certificate only by invitation.
    if (isManaged(members)) throw commandError(problem);
    if (error.code !== GrpcCode.Unimplemented) warn(problem);
    return withFlags();
  }
}

/** `--join` and `--auto-join` exclude each other, and an invited member would not replace itself. */
export function createAutoJoinCommand(
  members: readonly MemberInfo[],
  replacement: Replacement,
): StartCommand {
  const { old } = findOldAndNew(members, replacement);
  const remaining = members.filter(
    (member) =>
      member !== old && (member.name !== "" || sharesUrl(member.peerUrls, replacement.peerUrls)),
  );
  return {
    lines: formatStartCommand("kvorum --auto-join", remaining, replacement),
    hints: [
      "Add the members' other flags, such as --data-dir and those for TLS. A member that keeps its name and address can use its usual command.",
      "If the name or the address is new, give the other members this --initial-cluster too.",
    ],
  };
}

export function formatStartCommand(
  binary: string,
  members: readonly MemberInfo[],
  { name, peerUrls, isReadReplica }: Replacement,
): readonly string[] {
  const isNew = (member: MemberInfo): boolean => sharesUrl(member.peerUrls, peerUrls);
  const cluster = members.flatMap((member) =>
    member.peerUrls.map((url) => `${isNew(member) ? name : member.name}=${url}`),
  );
  const others = members.filter((member) => !isNew(member));
  const clientUrls = peerUrls.map((url) => deriveClientUrl(url, others));
  const flags = (all: Readonly<Record<string, string>>): string =>
    Object.entries(all)
      .map(([flag, value]) => `--${flag} ${shellQuote(value)}`)
      .join(" ");
  return [
    `${binary} ${flags({ name, "initial-cluster-state": "existing" })}${isReadReplica === true ? " --read-replica" : ""} \\`,
    `  ${flags({ "initial-cluster": cluster.join(",") })} \\`,
    `  ${flags({ "initial-advertise-peer-urls": peerUrls.join(","), "listen-peer-urls": toListenUrls(peerUrls) })} \\`,
    `  ${flags({ "advertise-client-urls": clientUrls.join(","), "listen-client-urls": toListenUrls(clientUrls) })}`,
  ];
}

/**
 * Derives the new member's client URL. If the other members all use one client port and none runs on the new host, that
 * port is used. Otherwise the client port is the peer port minus one.
 */
function deriveClientUrl(peerUrl: string, others: readonly MemberInfo[]): string {
  const url = new URL(peerUrl);
  const otherClientUrls = others
    .flatMap(({ clientUrls }) => clientUrls)
    .map((text) => new URL(text));
  const [first] = otherClientUrls;
  const canReusePort = otherClientUrls.every(({ port, hostname }) => {
    return port === first?.port && hostname !== url.hostname;
  });
  const port = canReusePort && first !== undefined ? first.port : String(Number(url.port) - 1);
  return `${first?.protocol ?? url.protocol}//${url.hostname}:${port}`;
}

/** Converts advertised URLs to listen URLs, which require an IP address rather than a host name. */
function toListenUrls(urls: readonly string[]): string {
  const all = urls.map((text) => {
    const { protocol, hostname, port } = new URL(text);
    const isListenable = /^(?:[\d.]+|\[.*\]|localhost)$/.test(hostname);
    return isListenable ? text : `${protocol}//0.0.0.0:${port}`;
  });
  return [...new Set(all)].join(",");
}
