/** `cluster tls require`: has the members close their plaintext ports, once nothing uses them. */
import { formatDuration, MILLISECOND } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../../command.ts";
import { listNames } from "../../../diagnosis/added-names.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import { pause, POLL_MS } from "../../../io/pause.ts";
import {
  beginChange,
  inspectHosts,
  listSecureEndpoints,
  recordMode,
  refusal,
  requireHealthy,
} from "./mode-change.ts";
import { type PlaintextClient, readPlaintextClients } from "./plaintext-clients.ts";
import { getMode, listUpdates, modeCommand } from "./route.ts";

const keyOf = ({ member, address, lastSeen }: PlaintextClient): string =>
  `${member} ${address} ${lastSeen}`;

/** Watches for a while, because a client may open a connection for each request. */
async function requireNoPlaintextClients(
  { flags, io, session }: CommandContext,
  members: readonly MemberState[],
): Promise<void> {
  const duration = flags.number("observe");
  const endMs = performance.now() + duration / MILLISECOND;
  let known: Set<string> | undefined;
  for (; ; await pause(POLL_MS)) {
    const clients = await readPlaintextClients(await session(), members);
    const active = clients.filter((seen) => seen.isConnected || known?.has(keyOf(seen)) === false);
    if (active.length > 0) {
      const addresses = [...new Set(active.map(({ address }) => address))].join(", ");
      throw refusal(
        `clients at ${addresses} still use plaintext: move them to TLS, or cut them off with --force`,
      );
    }
    if (performance.now() >= endMs) return;
    if (known === undefined)
      io.err(`Waiting for ${formatDuration(duration)} without a plaintext client\n`);
    known ??= new Set(clients.map(keyOf));
  }
}

function requireAllowed(lacking: readonly MemberState[]): void {
  if (lacking.length === 0) return;
  throw refusal(
    `TLS is off on ${listNames(lacking)}; run this first, and restart the members: ${modeCommand("allow")}`,
  );
}

export const tlsRequire: Command = async (command) => {
  const state = await beginChange(command);
  const { members } = state;
  requireAllowed(members.filter((member) => getMode(member) === "off"));
  const session = await command.session();
  if ((await listSecureEndpoints(session)).length < session.endpoints.length) {
    throw refusal(
      "this command itself uses plaintext: select the admin's context, or give https:// endpoints and a certificate",
    );
  }
  const updates = listUpdates(members, "https");
  if (updates.length > 0)
    throw refusal(`the members still dial each other in plaintext: ${updates.join(" && ")}`);
  requireHealthy(state);
  if (!command.flags.bool("force") && members.some((member) => getMode(member) === "allowed")) {
    await requireNoPlaintextClients(command, members);
  }
  const hosts = await inspectHosts(command, state);
  requireAllowed(hosts.flatMap(({ record, host }) => (record === undefined ? host.member : [])));
  return recordMode(hosts, "required");
};
