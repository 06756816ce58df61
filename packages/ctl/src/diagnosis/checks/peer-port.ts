/** Reports peer ports that accept the certificates of applications. Users and roles do not apply on that port. */
import { type Step, step, withEffect } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import { type Check, CLUSTER } from "../finding.ts";
import type { ClusterState, MemberState } from "../observations.ts";

const REASONS = {
  plaintext: "it does not require TLS",
  unverified: "it verifies none",
  sharedCa: "both ports trust their CA",
} as const;

type Cause = keyof typeof REASONS;

const GIVE_CERTIFICATES =
  "give each member a --peer-cert-file and --peer-key-file from a CA that issues nothing else, and that CA as --peer-trusted-ca-file";

/** Members that restart one at a time must be able to talk to those that have not restarted yet. */
function advise(cause: Cause, members: readonly MemberState[]): Step[] {
  const roll = kvorumctl("cluster roll", [], {
    skip: "security",
    "allow-downtime": members.filter(({ isLearner }) => !isLearner).length < 3,
  }).running("ssh {host} sudo systemctl restart kvorum");
  const restart = step`then restart the members: ${roll}`;
  if (cause === "sharedCa") {
    return [
      "list the common names of all members' certificates in --peer-cert-allowed-cn on each member",
      restart,
    ];
  }
  if (cause === "unverified") {
    return [
      `${GIVE_CERTIFICATES}, in place of any --peer-auto-tls`,
      withEffect(
        "restart",
        "then restart all members at the same time, which interrupts the service: a member that restarts alone rejects the old certificates of the others",
      ),
    ];
  }
  const updates = members
    .filter(({ peerUrls }) => peerUrls.some((url) => url.startsWith("http:")))
    .map(({ id, peerUrls }) => {
      const urls = new Set(peerUrls.map((url) => url.replace(/^http:/, "https:")));
      return kvorumctl("member update", [hexId(id)], { "peer-urls": [...urls].join() });
    });
  const close = ["leave only https:// in the peer URLs of each member's settings", restart];
  if (updates.length === 0) return close;
  return [
    `${GIVE_CERTIFICATES}; list each of its --listen-peer-urls with both http:// and https://`,
    restart,
    "move the members to TLS:",
    ...updates,
    ...close,
  ];
}

/**
 * Without auth, an application's certificate has full access on the client port too, as in kubeadm's layout. A migration
 * keeps etcd's settings until it is finalized.
 */
function isWeakness({ about }: MemberState): boolean {
  if (about?.migration !== undefined) return false;
  return about?.openPeerPort?.hasAuth === true || about?.tls?.mode === "required";
}

function describe({ members }: ClusterState) {
  const open = members.filter(({ about }) => about?.openPeerPort !== undefined);
  return [...Map.groupBy(open, ({ about }) => about!.openPeerPort!.cause)].map(([cause, group]) => {
    const names = group.map(({ name }) => name).join(", ");
    return {
      isWeakness: group.some(isWeakness),
      text: `the peer port of ${names} accepts ${cause === "plaintext" ? "all" : "the certificates of"} applications, because ${REASONS[cause as Cause]}: each can act as a member, whatever its roles`,
      next: advise(cause as Cause, members),
    };
  });
}

export const peerPort: Check = {
  name: "peer-port",
  isQuick: true,
  examine: (state) =>
    describe(state)
      .filter((found) => found.isWeakness)
      .map(({ text: problem, next }) => ({
        where: CLUSTER,
        severity: "warning",
        isAdvisory: true,
        problem,
        next,
      })),
  listNotes: (state) =>
    describe(state)
      .filter((found) => !found.isWeakness)
      .map(({ text, next }) => ({ kind: "security", text, next })),
};
