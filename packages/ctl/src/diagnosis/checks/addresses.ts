/** Detects members whose address has changed. Their data is intact, so a restart, replacement or rescue is wrong. */
import { areSameUrls, type PeerLink, sharesUrl } from "@kvorum/proto";
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import { isAutoJoinCluster } from "../data-advice.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { isPresumedRunning, linksTo } from "../liveness.ts";
import {
  type ClusterState,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../observations.ts";

interface Change {
  readonly member: MemberState;
  readonly peerUrls: readonly string[];
  readonly problem: string;
  /** True if the member is reached in the meantime. */
  readonly isPlanned?: boolean;
}

const usesTls = (url: string): boolean => url.startsWith("https:");

/** Ignores a peer that has yet to apply the update which lists the URL. */
function findUnlistedLink(member: MemberState, state: ClusterState): PeerLink | undefined {
  const links = linksTo(member, state).filter(
    ({ canSend, unlistedURL: url }) =>
      canSend && url !== undefined && !sharesUrl([url], member.peerUrls),
  );
  return links.find(({ wasListed }) => wasListed) ?? links[0];
}

function findChange(member: MemberState, state: ClusterState): Change[] {
  const id = hexId(member.id);
  const listed = member.peerUrls;
  if (listed.length === 0) return [];
  const reports = responsiveMembers(state).flatMap(([{ about }]) => about ?? []);
  const links = linksTo(member, state);
  const isCutOff =
    links.some(({ canSend }) => !canSend) || (valueOf(member.status)?.leader ?? 0n) === 0n;
  const move = reports
    .flatMap(({ moves = [] }) => moves)
    .find((one) => one.id === id && !areSameUrls(one.peerURLs, listed));
  if (move !== undefined) {
    const problem = `its move from ${listed.join(",")} to ${move.peerURLs.join(",")} is unfinished`;
    return [{ member, peerUrls: move.peerURLs, problem, isPlanned: !isCutOff }];
  }
  const advertised = member.about?.advertisedPeerURLs ?? listed;
  const isUnreached = isCutOff && !links.some(({ canSend }) => canSend);
  const isFoundByFlags = findUnlistedLink(member, state)?.wasListed === false;
  // The flags of a member that is reached at its listed URL are merely outdated.
  if (!areSameUrls(advertised, listed) && (isUnreached || isFoundByFlags)) {
    const problem = `runs at ${advertised.join(",")}, but the member list has ${listed.join(",")}`;
    return [{ member, peerUrls: advertised, problem, isPlanned: !isCutOff }];
  }
  const isManaged = reports.some(({ pki }) => pki?.isManaged);
  const peerUrls = findUncertifiedUrls(links, listed);
  if (!isManaged || peerUrls === undefined) return [];
  return [{ member, peerUrls, problem: `its certificate is not valid for ${peerUrls.join(",")}` }];
}

/** Advising the listed address to a member that has left it would cancel its move. */
function findUncertifiedUrls(
  links: readonly PeerLink[],
  listed: readonly string[],
): readonly string[] | undefined {
  const reported = links.flatMap(({ uncertifiedURL }) => uncertifiedURL ?? []).slice(0, 1);
  if (reported.length === 0) return undefined;
  return sharesUrl(reported, listed) ? listed : reported;
}

function findChanges(state: ClusterState): Change[] {
  return state.members.flatMap((member) => findChange(member, state));
}

function suggestMove(pairs: readonly string[], dropsTls = false): Step {
  return kvorumctl("member move", pairs, { "allow-plaintext": dropsTls, "data-dir": "DIR" });
}

function toPairs({ member, peerUrls }: Pick<Change, "member" | "peerUrls">): string[] {
  return peerUrls.map((url) => `${member.hasStarted ? member.name : hexId(member.id)}=${url}`);
}

function adviseAutoJoin(state: ClusterState): Step[] {
  return isAutoJoinCluster(state)
    ? ["put the new address in every member's --initial-cluster and, with TLS, in its certificate"]
    : [];
}

function adviseMoves(changes: readonly Change[], state: ClusterState): Step[] {
  const hasSigners = state.members.some(({ about }) => about?.pki?.isManaged);
  const dropsTls = changes.some(
    ({ member, peerUrls }) => member.peerUrls.every(usesTls) && !peerUrls.every(usesTls),
  );
  return [
    dropsTls
      ? "restart it with its https URLs; or, to turn off peer TLS, on every member's host:"
      : `on its host${hasSigners ? " and on a running signer's" : ""}:`,
    suggestMove(changes.flatMap(toPairs), dropsTls),
    ...adviseAutoJoin(state),
    "then restart it at the new address; to cancel the move, give the listed address instead",
  ];
}

/** Detects a member whose peers still use the URL that it had before `member update`. */
function findPendingUpdate(member: MemberState, state: ClusterState): Finding[] {
  const { unlistedURL: url, listedURLError } = findUnlistedLink(member, state) ?? {};
  const { name, id, peerUrls, about } = member;
  if (url === undefined || peerUrls.length === 0) return [];
  const listed = peerUrls.join(",");
  const cause = listedURLError === undefined ? "" : `: ${listedURLError}`;
  const problem = `is reached at ${url}, but not at its listed URL ${listed}${cause}`;
  const next: Step[] = [];
  if (!usesTls(url) && peerUrls.some(usesTls)) {
    next.push("make sure that every member runs with its peer certificate and CA");
  }
  if (about?.tls?.mode === "allowed" && sharesUrl([url.replace(/^http:/, "https:")], peerUrls)) {
    next.push(
      "it accepts TLS there, so its log says why it rejects a peer; a peer must connect from an address in its certificate",
    );
  } else if (areSameUrls(about?.advertisedPeerURLs ?? [], peerUrls)) {
    next.push(`check its --listen-peer-urls, its certificate, and the network to ${listed}`);
  } else if (about?.pki?.isManaged === true) {
    next.push(
      "on its host, save the new URL, and then restart it:",
      suggestMove(toPairs({ member, peerUrls })),
    );
  } else {
    next.push(`restart it with ${listed} in --listen-peer-urls and --initial-advertise-peer-urls`);
  }
  const revert = kvorumctl("member update", [hexId(id)], { "peer-urls": url });
  next.push(...adviseAutoJoin(state), step`or revert the update: ${revert}`);
  return [{ where: name, severity: "warning", problem, next }];
}

export const addresses: Check = {
  name: "addresses",
  isQuick: true,
  examine: (state) => {
    const changes = findChanges(state);
    return state.members.flatMap((member): Finding[] => {
      const change = changes.find((one) => one.member === member);
      if (change === undefined) return findPendingUpdate(member, state);
      const severity = change.isPlanned === true ? "warning" : "critical";
      return [
        {
          where: member.name,
          severity,
          problem: change.problem,
          next: adviseMoves(changes, state),
        },
      ];
    });
  },
};

/** A host that refuses the connection is still at its address. */
function mayHaveMoved(member: MemberState, state: ClusterState): boolean {
  const { status, hasStarted } = member;
  if ("value" in status || !hasStarted || isPresumedRunning(member, state)) return false;
  return [undefined, "unreachable"].includes(status.kind) && status.isRefused !== true;
}

/**
 * Replaces the advice for the symptoms of a known address change. A host that has silently changed its address looks
 * like one that has failed, so the advice for those starts with a condition.
 */
export function withMoveAdvice<T extends Finding & { readonly check: string }>(
  findings: readonly T[],
  state: ClusterState,
): readonly T[] {
  const moving = findChanges(state).flatMap(({ member, isPlanned }) =>
    isPlanned ? [] : member.name,
  );
  const isEtcd = responsiveMembers(state).some(([{ about }]) => about === undefined);
  const isOverloaded = findings.some(({ check }) => check === "overload");
  const vanished =
    isEtcd || isOverloaded ? [] : state.members.filter((member) => mayHaveMoved(member, state));
  const pair = ({ id, name }: MemberState): string => `${id === 0n ? "NAME" : name}=ADDRESS`;
  const hint = (members: readonly MemberState[]): Step[] =>
    members.length === 0
      ? []
      : ["if the address has changed:", suggestMove([...new Set(members.map(pair))])];
  return findings.map((finding) => {
    const { check, where, peer, next } = finding;
    if (!["leader", "down", "links", "reads"].includes(check)) return finding;
    const isSymptom = moving.some((name) => [name, CLUSTER].includes(where) || peer === name);
    if (isSymptom) return { ...finding, next: ["complete the address change first"] };
    const concerned = vanished.filter(
      ({ name }) => where === (check === "leader" ? CLUSTER : name),
    );
    return { ...finding, next: [...hint(concerned), ...next] };
  });
}
