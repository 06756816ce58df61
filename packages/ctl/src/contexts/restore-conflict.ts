/**
 * Keeps a context from using members from before a restore. Only the operator knows whether the restored cluster is a
 * replacement or a rehearsal, so the command fails instead of choosing one.
 */
import type { ClientOptions } from "@kvorum/client";
import { isLaterRestore } from "@kvorum/proto";
import { kvorumctl } from "../advice/suggested-command.ts";
import { commandError } from "../ctl-error.ts";
import { hasAddress } from "./address.ts";
import { Probe } from "./probe.ts";

export interface ProbeSettings {
  readonly name: string;
  readonly given: readonly string[];
  /** The options of the command's client. */
  readonly options: ClientOptions;
  readonly timeoutMs: number;
  readonly warn: (text: string) => void;
}

/** Sends no password or token. Resolves to undefined on failure. */
async function ask<T>(
  { options }: ProbeSettings,
  endpoint: string,
  request: (probe: Probe) => Promise<T>,
): Promise<T | undefined> {
  using probe = new Probe({ ...options, authToken: undefined }, endpoint);
  return await request(probe).catch(() => undefined);
}

async function readTerm(settings: ProbeSettings, endpoint: string): Promise<number | undefined> {
  return (await ask(settings, endpoint, (probe) => probe.identify(settings.timeoutMs)))?.raftTerm;
}

/**
 * Rejects if `rival` leads to a later restore than `endpoint`, whose cluster still expects a member there. A learned
 * address causes only a warning, because the user never chose it.
 */
export async function checkNoLaterRestore(
  settings: ProbeSettings,
  endpoint: string,
  rival: string,
): Promise<void> {
  const rivalTerm = (await readTerm(settings, rival)) ?? 0;
  if (!isLaterRestore(rivalTerm, 0)) return;
  const [term = Infinity, members] = await Promise.all([
    readTerm(settings, endpoint),
    ask(settings, endpoint, (probe) => probe.members(settings.timeoutMs)),
  ]);
  const isListed = members?.some(({ clientURLs }) => hasAddress(clientURLs, rival)) ?? true;
  if (!isListed || !isLaterRestore(rivalTerm, term)) return;
  const details = `for details: ${kvorumctl("status").toString()}`;
  if (!settings.given.includes(rival)) {
    return settings.warn(
      `${rival} serves a restored cluster, but context ${settings.name} uses an older one; ${details}`,
    );
  }
  throw commandError(
    `${rival} serves a restored cluster, and ${endpoint} an older one: stop one of them, or add context ` +
      `${settings.name} again with only the right endpoints; ${details}`,
  );
}

/** Rejects if `endpoint` leads back to the cluster from before the restore. A repeated restore has a higher term. */
export async function checkNotReplaced(
  settings: ProbeSettings,
  endpoint: string,
  restoredTerm: number,
): Promise<void> {
  if (!isLaterRestore(restoredTerm, (await readTerm(settings, endpoint)) ?? 0)) return;
  throw commandError(
    `${endpoint} serves the cluster that context ${settings.name} used before a restore: ` +
      "stop that old member, or add the context again to go back to its cluster",
  );
}
