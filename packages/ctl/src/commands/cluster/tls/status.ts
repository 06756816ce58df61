/** `cluster tls status`: shows how far the cluster is on the route to mTLS. */
import { Auth } from "@kvorum/proto";
import { type Step, step } from "../../../advice/step.ts";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import type { Command } from "../../../command.ts";
import { badArguments, SilentExit } from "../../../ctl-error.ts";
import { peerPort } from "../../../diagnosis/checks/peer-port.ts";
import { formatRelative } from "../../../diagnosis/cluster-pki.ts";
import { diagnose } from "../../../diagnosis/diagnose.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { alignLines } from "../../../printers/columns.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { Session } from "../../../session/session.ts";
import { observeListed } from "../roll/cluster-observer.ts";
import { listSecureEndpoints } from "./mode-change.ts";
import { readPlaintextClients } from "./plaintext-clients.ts";
import { findUnsupported, getMode, listUpdates, modeCommand, rollCommand } from "./route.ts";

const HEADER = ["member", "tls", "peer urls"];

async function listNextSteps(session: Session, members: readonly MemberState[]): Promise<Step[]> {
  const { client, call } = session;
  const modes = members.map(getMode);
  if (!modes.every((mode) => mode === "required" || mode === "configured")) {
    const reasons = members.flatMap((member) => findUnsupported(member) ?? []);
    if (reasons.length > 0) return [...new Set(reasons)];
    if (modes.includes("off")) return [modeCommand("allow"), rollCommand(members)];
    const updates = listUpdates(members, "https");
    if (updates.length > 0) return updates;
    const links = members.flatMap(({ about }) => about?.peers ?? []);
    if (links.some(({ unlistedURL }) => unlistedURL?.startsWith("http:"))) {
      return [
        step`some members still dial each other in plaintext; if that lasts, see ${kvorumctl("status")}`,
      ];
    }
    if ((await listSecureEndpoints(session)).length < session.endpoints.length) {
      return [
        "move every client to TLS, and repeat this command with the admin's context or certificate",
      ];
    }
    return ["move every client to TLS", modeCommand("require"), rollCommand(members)];
  }
  const { enabled } = await call((options) => client.call(Auth.authStatus, {}, options));
  const edits = members.flatMap(({ name, about }) => {
    const flags = about?.tls?.plaintextFlags.join(", ");
    return flags
      ? `write https:// in these settings of ${name}, unless you have since its start: ${flags}`
      : [];
  });
  if (enabled) return edits;
  return [step`add root and a user for each client, then: ${kvorumctl("auth enable")}`, ...edits];
}

export const tlsStatus: Command = async ({ args, session: openSession, print }) => {
  if (args.length > 0) throw badArguments("cluster tls status takes no arguments");
  const session = await openSession();
  const state = await observeListed(session);
  const { members } = state;
  const byAddress = Map.groupBy(
    await readPlaintextClients(session, members),
    ({ address }) => address,
  );
  const clients = [...byAddress].map(([address, group]) => ({
    address,
    connected: group.some(({ isConnected }) => isConnected),
    lastSeen: new Date(Math.max(...group.map(({ lastSeen }) => lastSeen))).toISOString(),
  }));
  const peerSteps = diagnose(state, [peerPort]).findings.flatMap((finding) => finding.next);
  const next = [...(await listNextSteps(session, members)), ...peerSteps].map(String);
  const rows = members.map((member) => [member.name, getMode(member), member.peerUrls.join()]);
  const clientRows = clients.map(({ address, connected, lastSeen }) => [
    address,
    connected ? "connected" : formatRelative(Date.parse(lastSeen), Date.now()),
  ]);
  await print({
    kind: "listing",
    lines: () => [
      ...alignLines([HEADER.map((cell) => cell.toUpperCase()), ...rows]),
      ...(clients.length === 0
        ? []
        : ["", ...alignLines([["PLAINTEXT CLIENT", "LAST SEEN"], ...clientRows])]),
      ...(next.length === 0 ? [] : ["", "Next:", ...next.map((line) => `  ${line}`)]),
    ],
    table: () => ({ header: HEADER, rows }),
    json: () => ({
      members: members.map((member) => ({
        id: hexId(member.id),
        name: member.name,
        mode: getMode(member),
        peerURLs: member.peerUrls,
      })),
      plaintextClients: clients,
      next,
    }),
  });
  if (members.some((member) => getMode(member) === "unknown"))
    throw new SilentExit(ExitCode.attention);
};
