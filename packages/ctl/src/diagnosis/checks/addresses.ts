/** Detects members whose address has changed. Their data is intact, so a restart, replacement or rescue is wrong. */
import { areSameUrls, sharesUrl } from "@kvorum/proto";
import { shellQuote } from "../../io/shell-quote.ts";
import { hexId } from "../../printers/table-data.ts";
import { isAutoJoinCluster } from "../data-advice.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { isPresumedRunning } from "../liveness.ts";
import {
  type ClusterState,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../observations.ts";

/** How Node.js and Kvorum describe a certificate for other hosts. */
const WRONG_HOST = /does not match certificate's altnames|certificate is valid for/;
/** The host that the dialing member expected. It follows a move that the connected peer has announced. */
const DIALED_HOST = /(?:IP|Host): (\S+?)\.? is not |valid for .*, not (\S+)$/;

interface Change {
  readonly member: MemberState;
  readonly peerUrls: readonly string[];
  readonly problem: string;
  /** True if the member works at its listed address. */
  readonly isPlanned?: boolean;
}

function findChange(member: MemberState, state: ClusterState): Change[] {
  const id = hexId(member.id);
  const listed = member.peerUrls;
  if (listed.length === 0) return [];
  const reports = responsiveMembers(state).flatMap(([{ about }]) => about ?? []);
  const links = reports.flatMap(({ peers = [] }) => peers).filter((link) => link.id === id);
  const isCutOff =
    links.some(({ canSend }) => !canSend) || (valueOf(member.status)?.leader ?? 0n) === 0n;
  const move = reports
    .flatMap(({ moves = [] }) => moves)
    .find((one) => one.id === id && !areSameUrls(one.peerURLs, listed));
  if (move !== undefined) {
    const problem = `its move from ${listed.join(",")} to ${move.peerURLs.join(",")} is unfinished`;
    return [{ member, peerUrls: move.peerURLs, problem, isPlanned: !isCutOff }];
  }
  if (!isCutOff) return [];
  const advertised = member.about?.advertisedPeerURLs ?? listed;
  // After `member update`, the flags of a member that is still reached are merely outdated.
  if (!areSameUrls(advertised, listed) && !links.some(({ canSend }) => canSend)) {
    const problem = `runs at ${advertised.join(",")}, but the member list has ${listed.join(",")}`;
    return [{ member, peerUrls: advertised, problem }];
  }
  const isManaged = reports.some(({ pki }) => pki?.isManaged);
  const error = links.find(({ error = "" }) => WRONG_HOST.test(error))?.error;
  if (!isManaged || error === undefined) return [];
  const peerUrls = findDialedUrls(error, listed);
  return [{ member, peerUrls, problem: `its certificate is not valid for ${peerUrls.join(",")}` }];
}

/** Advising the listed address to a member that has left it would cancel its move. */
function findDialedUrls(error: string, listed: readonly string[]): readonly string[] {
  const match = DIALED_HOST.exec(error);
  const host = match?.[1] ?? match?.[2];
  if (host === undefined) return listed;
  const bracketed = host.includes(":") ? `[${host}]` : host;
  const dialed = listed.map((url) => url.replace(/\/\/.*(?=:\d+$)/, () => `//${bracketed}`));
  return sharesUrl(dialed, listed) ? listed : [...new Set(dialed)];
}

function findChanges(state: ClusterState): Change[] {
  return state.members.flatMap((member) => findChange(member, state));
}

function formatCommand(pairs: readonly string[]): string {
  return `kvorumctl member move ${pairs.map(shellQuote).join(" ")} --data-dir DIR`;
}

export const addresses: Check = {
  name: "addresses",
  isQuick: true,
  examine: (state) => {
    const changes = findChanges(state);
    const pairs = changes.flatMap(({ member, peerUrls }) =>
      peerUrls.map((url) => `${member.hasStarted ? member.name : hexId(member.id)}=${url}`),
    );
    const hasSigners = state.members.some(({ about }) => about?.pki?.isManaged);
    return changes.map(({ member, problem, isPlanned }) => ({
      where: member.name,
      severity: isPlanned === true ? "warning" : "critical",
      problem,
      next: [
        `on its host${hasSigners ? " and on a running signer's" : ""}:`,
        formatCommand(pairs),
        ...(isAutoJoinCluster(state)
          ? [
              "put the new address in every member's --initial-cluster and, with TLS, in its certificate",
            ]
          : []),
        "then restart it at the new address; to cancel the move, give the listed address instead",
      ],
    }));
  },
};

/** A host that refuses the connection is still at its address. */
function mayHaveMoved(member: MemberState, state: ClusterState): boolean {
  const { status, hasStarted } = member;
  if ("value" in status || !hasStarted || isPresumedRunning(member, state)) return false;
  return [undefined, "unreachable"].includes(status.kind) && !status.missing.includes("refused");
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
  const hint = (members: readonly MemberState[]): string[] =>
    members.length === 0
      ? []
      : ["if the address has changed:", formatCommand([...new Set(members.map(pair))])];
  return findings.map((finding) => {
    const { check, where, problem, next } = finding;
    if (!["leader", "down", "links", "reads"].includes(check)) return finding;
    const isSymptom = moving.some(
      (name) => [name, CLUSTER].includes(where) || problem.startsWith(`cannot send to ${name} `),
    );
    if (isSymptom) return { ...finding, next: ["complete the address change first"] };
    const concerned = vanished.filter(
      ({ name }) => where === (check === "leader" ? CLUSTER : name),
    );
    return { ...finding, next: [...hint(concerned), ...next] };
  });
}
