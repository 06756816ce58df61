/** Reports plaintext and unverified ports beside mTLS, so that the cluster's certificates are not mistaken for protection. */
import { isLoopbackHost } from "@kvorum/proto";
import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { isPresumedRunning } from "../liveness.ts";
import type { ClusterState, MemberState } from "../observations.ts";

export const tlsMode: Check = {
  name: "tls-mode",
  isQuick: true,
  examine: (state) => [
    ...findPlaintextMembers(state),
    ...findUnverifiedPorts(state.members),
    ...findLostTls(state.members),
    ...findUnfinished(state.members),
  ],
};

export const USE_HTTPS_STEP =
  "restart it with https:// in the URLs that it listens on and advertises";

function requiresTls(members: readonly MemberState[]): boolean {
  return members.some(({ about }) => about?.tls?.mode === "required" || about?.requiresTls);
}

/** A cluster from `kvorum init` records no requirement, so its members start with whichever URLs they are given. */
function isCreatedSecure(members: readonly MemberState[]): boolean {
  return members.some(
    ({ about }) =>
      about?.pki?.isManaged === true &&
      about.tls?.mode === "off" &&
      about.listeners?.some(
        ({ kind, requiresCertificate }) => kind === "client" && requiresCertificate,
      ),
  );
}

const isLoopback = (url: string): boolean =>
  URL.canParse(url) && isLoopbackHost(new URL(url).hostname);

/** Returns the URLs at which a member serves plaintext, although its cluster requires TLS or was created with it. */
export function listPlaintextUrls(
  { about, clientUrls }: MemberState,
  members: readonly MemberState[],
): string[] {
  const isRequired = requiresTls(members);
  if (!(isRequired || isCreatedSecure(members)) || about?.tls?.mode === "allowed") return [];
  const isChanging = members.some((other) => other.about?.tls?.mode === "allowed");
  // A client with TLS cannot query a plaintext member. During a change of mode, a silent member may just be restarting.
  const known = about?.listeners?.flatMap(({ kind, url }) => (kind === "metrics" ? [] : url));
  const urls = known ?? (about === undefined && !isChanging ? clientUrls : []);
  // A listener for local tools is harmless, but clients are sent to an advertised URL.
  const isIntended = (url: string): boolean =>
    !isRequired && known !== undefined && isLoopback(url);
  return urls.filter((url) => url.startsWith("http:") && !isIntended(url));
}

/** The finding is advisory, because its remedy is a restart. */
function findPlaintextMembers(state: ClusterState): Finding[] {
  const isRequired = requiresTls(state.members);
  return state.members.flatMap((member) => {
    const urls = listPlaintextUrls(member, state.members);
    // The last member to restart in the mode `required` is listed with its old URLs while it is down.
    if (urls.length === 0 || !isPresumedRunning(member, state)) return [];
    const verb = member.about?.listeners === undefined ? "advertises" : "accepts";
    const problem = `${verb} plaintext at ${urls.join(", ")}, although the cluster ${isRequired ? "requires" : "was set up with"} TLS`;
    return {
      where: member.name,
      severity: isRequired ? "critical" : "warning",
      isAdvisory: true,
      problem,
      next: [USE_HTTPS_STEP],
    };
  });
}

/** Such a member started before the requirement was recorded. */
function findUnverifiedPorts(members: readonly MemberState[]): Finding[] {
  if (!requiresTls(members)) return [];
  return members.flatMap(({ name, about }) => {
    const urls = (about?.listeners ?? []).flatMap(({ kind, url, requiresCertificate }) =>
      kind !== "metrics" && url.startsWith("https:") && !requiresCertificate ? url : [],
    );
    if (urls.length === 0) return [];
    const problem = `accepts connections without a certificate at ${urls.join(", ")}, although the cluster requires one`;
    const next = ["restart it with --trusted-ca-file, --client-cert-auth and their --peer- forms"];
    return { where: name, severity: "critical", isAdvisory: true, problem, next };
  });
}

/** A member with a mode shows that the cluster is being secured again, which the other findings cover. */
function findLostTls(members: readonly MemberState[]): Finding[] {
  if (members.some(({ about }) => (about?.tls?.mode ?? "off") !== "off")) return [];
  const isOpen = members.some(
    ({ about }) =>
      about?.hasLostTls &&
      about.listeners?.some(({ kind, url }) => kind !== "metrics" && url.startsWith("http:")),
  );
  if (!isOpen) return [];
  const problem =
    "the members accept plaintext, but their data comes from a cluster that required TLS";
  const next = [
    step`to require TLS again, follow the steps of: ${kvorumctl("cluster tls status")}`,
    step`if plaintext is intended: ${kvorumctl("config unset", ["tls-required"])}`,
  ];
  return [{ where: CLUSTER, severity: "critical", isAdvisory: true, problem, next }];
}

function findUnfinished(members: readonly MemberState[]): Finding[] {
  const names = members.flatMap(({ name, about }) => (about?.tls?.mode === "allowed" ? name : []));
  if (names.length === 0) return [];
  const problem = `TLS is allowed, but not yet required, on ${names.join(", ")}`;
  const next = [kvorumctl("cluster tls status")];
  return [{ where: CLUSTER, severity: "warning", isAdvisory: true, problem, next }];
}
