/** `history purge`: permanently removes the history of a key or a prefix. */
import {
  Auth,
  hasStatus,
  type PurgeResponse,
  Event_EventType,
  EtcdError,
  EtcdErrors,
  type EraseRequest,
  History,
  PURGE_INCOMPLETE,
} from "@kvorum/proto";
import type { Client } from "@kvorum/client";
import { addConnectionFlags } from "../../advice/member-advice.ts";
import type { Command, CommandContext } from "../../command.ts";
import { confirmOrAbort } from "../../io/confirm.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { refuseOldEndpoint } from "../../diagnosis/old-release.ts";
import {
  checkLongerKeys,
  inferScope,
  knownKeyScope,
  prefixScope,
  type PurgeScope,
} from "./purge-scope.ts";
import type { Store } from "../../keyspace/pages.ts";
import type { Listing } from "../../report.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";
import { formatKey, textField, pluralize } from "../../printers/format-key.ts";

const UNSUPPORTED_MESSAGE =
  "etcd cannot purge the history of individual keys, only compact all keys; this command requires Kvorum";
const RESIDUAL_DATA_NOTE =
  "what remains: the current values, exports, backups made before the compaction, key names (the purged name too), " +
  "and freed disk blocks until the file system reuses them";

const PURGE_TIMEOUT_MS = 10 * 60_000;

interface Outcome {
  readonly scope: PurgeScope;
  readonly response: PurgeResponse;
  readonly erasure: Erasure;
  readonly mustErase: boolean;
  readonly archive: string | undefined;
}

export const historyPurge: Command = async (context) => {
  const { args, flags, session, print } = context;
  const scope = await withUnsupportedMessage(resolveScope(context), UNSUPPORTED_MESSAGE);
  const report = await purge(context, scope);
  if (!scope.isExact || flags.bool("exact")) return report;
  const problem = await checkLongerKeys(args[0]!, await session());
  if (problem === undefined) return report;
  await print(report);
  throw commandError(`this covers only ${scope.text}, and ${problem}`);
};

async function purge(context: CommandContext, scope: PurgeScope): Promise<Listing> {
  const { flags, io, session, print } = context;
  const { client, call, checkWritable } = await session();
  if (flags.bool("dry-run")) {
    const preview = previewPurge(await session(), scope, flags.bool("erase"));
    return withUnsupportedMessage(preview, UNSUPPORTED_MESSAGE);
  }
  await checkWritable();
  await refuseOldEndpoint({ client, call });
  if (flags.bool("erase")) await requireRoot({ client, call });
  const question = confirmationPrompt(scope);
  if (!flags.bool("yes")) await confirmOrAbort(io, question, "nothing was removed");
  const response = await withUnsupportedMessage(
    requestPurge(client, scope, flags.bool("erase")),
    UNSUPPORTED_MESSAGE,
  );
  // An endpoint on 0.9.0 neither compacts nor waits for the other members. An erasure does both.
  const mustErase = flags.bool("erase") || !response.complete;
  const compactRevision = response.uncompacted > 0 ? getRevision(response) : 0;
  const erasure = await eraseFiles(client, { compactRevision, force: flags.bool("erase") });
  const archive = await findArchive({ client, call });
  const report = purgeReport({ scope, response, erasure, mustErase, archive });
  if (!mustErase || isComplete(erasure)) return report;
  await print(report);
  const text = `${erasureErrors(erasure).join("; ")}; run this command again once that is resolved`;
  throw commandError(text);
}

/** Refuses `--erase` before the purge, which could not be undone. Only root may list the users. */
async function requireRoot({ client, call }: Store): Promise<void> {
  try {
    await call((options) => client.call(Auth.userList, {}, options));
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.permissionDenied)) throw error;
    throw commandError(`nothing was purged: ${ROOT_REQUIRED_MESSAGE}`);
  }
}

/** Ignores `--command-timeout`: the purge waits for a compaction on every member, and they enforce their own timeouts. */
async function requestPurge(
  client: Client,
  { range }: PurgeScope,
  mustErase: boolean,
): Promise<PurgeResponse> {
  try {
    return await client.call(History.purge, range, { timeoutMs: PURGE_TIMEOUT_MS });
  } catch (error) {
    // One member's failure is no reason to leave the values in the files of the others.
    if (mustErase && error instanceof EtcdError && error.message.startsWith(PURGE_INCOMPLETE)) {
      await eraseFiles(client, { compactRevision: 0, force: true });
    }
    throw error;
  }
}

async function resolveScope({ args, flags, io, session }: CommandContext): Promise<PurgeScope> {
  const [name] = args;
  const [isExact, isPrefix] = [flags.bool("exact"), flags.bool("prefix")];
  if (name === undefined || args.length > 1) {
    throw badArguments("history purge takes one key or prefix");
  }
  if (isExact && isPrefix) throw badArguments("--exact and --prefix are mutually exclusive");
  // An empty name is usually an unset variable, and a purge cannot be undone.
  if (!isPrefix && name === "") {
    throw badArguments("the name is empty; to purge all keys, pass --prefix ''");
  }
  if (isExact) return knownKeyScope(name, await session());
  return isPrefix ? prefixScope(name) : inferScope(name, await session(), io);
}

function confirmationPrompt({ text, isExact }: PurgeScope): string {
  const currentValueNote = `${isExact ? "Its current value is" : "Their current values are"} kept.`;
  return `This permanently removes the history of ${text}. ${currentValueNote} It may also compact the store, which affects all keys. Continue?`;
}

/** Returns the URL of the cluster's backup archive, if it has one and the caller may know it. */
async function findArchive({ client, call }: Store): Promise<string | undefined> {
  try {
    const { status } = await call((options) => client.backup.status(options));
    return status?.progress?.url || undefined;
  } catch (error) {
    if (error instanceof EtcdError) return undefined;
    throw error;
  }
}

function archiveLines(archive: string | undefined): string[] {
  if (archive === undefined) return [];
  return [
    `a purge does not reach the backup archive: ${archive} holds the old values until its retention removes them`,
  ];
}

const getRevision = ({ header }: PurgeResponse): number => header?.revision ?? 0;

function purgeReport(outcome: Outcome): Listing {
  const { scope, response, erasure, archive } = outcome;
  const { removed, hidden } = response;
  const isCompactedByErasure = response.uncompacted > 0 && erasure.members.length > 0;
  const compactRevision = isCompactedByErasure ? getRevision(response) : response.compactRevision;
  const uncompacted = isCompactedByErasure ? 0 : response.uncompacted;
  return {
    kind: "listing",
    lines: () => [
      `${pluralize(removed + hidden, "old version")} removed`,
      `scope: ${scope.text}`,
      ...(response.compacted || isCompactedByErasure
        ? [`compacted the store to revision ${compactRevision}`]
        : []),
      ...erasureLines(outcome),
      RESIDUAL_DATA_NOTE,
      ...archiveLines(archive),
    ],
    json: () => ({
      removed,
      compactRevision,
      exact: scope.isExact,
      versions: removed + hidden,
      revision: getRevision(response),
      uncompacted,
      erased: isComplete(erasure),
      members: erasure.members,
      backupArchive: archive,
    }),
  };
}

function erasureLines({ erasure, mustErase }: Outcome): string[] {
  const erased = erasure.members.filter(({ error }) => error === "").length;
  if (isComplete(erasure)) {
    const members = erased === 1 ? "the only member" : `all ${erased} members`;
    return [`the old values are gone from the files of ${members}`];
  }
  const lines =
    erased > 0 ? [`the old values are gone from the files of ${pluralize(erased, "member")}`] : [];
  if (mustErase) return lines;
  return [
    ...lines,
    ...erasureErrors(erasure),
    "no request returns the old values; to erase them, run this command again with --erase when that is resolved",
  ];
}

const COMPACTION_NOTE =
  "a purge compacts the store for all keys if that is needed to remove these versions, and rewrites every member's files";

/** `history purge --dry-run`: lists the keys that have historical versions. */
async function previewPurge(store: Store, scope: PurgeScope, erase: boolean): Promise<Listing> {
  const keys = await countOldVersions(store.client, scope);
  const archive = await findArchive(store);
  const versions = keys.reduce((sum, key) => sum + key.versions, 0);
  const total = `${pluralize(versions, "old version")} of ${pluralize(keys.length, "key")}`;
  return {
    kind: "listing",
    lines: () => [
      ...keys.map(
        (entry) => `${formatKey(entry.key)}  ${pluralize(entry.versions, "old version")}`,
      ),
      `${total} would be removed; nothing was changed`,
      ...(versions > 0 ? [COMPACTION_NOTE] : []),
      ...archiveLines(archive),
    ],
    json: () => ({
      dryRun: true,
      exact: scope.isExact,
      erase,
      versions,
      backupArchive: archive,
      keys: keys.map((entry) => ({ ...textField("key", entry.key), versions: entry.versions })),
    }),
  };
}

/** Counts each key's old versions and deletions. The current value is not counted. */
async function countOldVersions(
  client: Client,
  { range }: PurgeScope,
): Promise<{ readonly key: Uint8Array; readonly versions: number }[]> {
  const counts = new Map<string, number>();
  const parts = client.history.changes({ ...range, keysOnly: true, newestFirst: true });
  for await (const { changes } of parts) {
    for (const { type, kv } of changes.flatMap(({ event }) => event ?? [])) {
      const key = Buffer.from(kv!.key).toString("latin1");
      const newer = counts.get(key);
      counts.set(key, newer === undefined ? Number(type === Event_EventType.DELETE) : newer + 1);
    }
  }
  return [...counts.keys()]
    .filter((key) => counts.get(key)! > 0)
    .sort()
    .map((key) => ({ key: Buffer.from(key, "latin1"), versions: counts.get(key)! }));
}

const ROOT_REQUIRED_MESSAGE =
  "erasing values from the members' files requires the root role; authenticate as a user that has it";

export interface MemberErasure {
  /** The member ID in hexadecimal. */
  readonly id: string;
  readonly name: string;
  /** The reason why the member's files may still contain the values; empty on success. */
  readonly error: string;
}

export interface Erasure {
  readonly members: readonly MemberErasure[];
  /** The reason why the whole operation was rejected or aborted. */
  readonly failure?: string;
}

function isComplete({ members, failure }: Erasure): boolean {
  return failure === undefined && members.length > 0 && members.every(({ error }) => error === "");
}

/** Returns one message for each reason why files may still contain the values. */
function erasureErrors({ members, failure }: Erasure): string[] {
  const sanitize = (text: string): string => formatKey(Buffer.from(text));
  return [
    ...members
      .filter(({ error }) => error !== "")
      .map(({ id, name, error }) => {
        const member = name === "" ? id : `${sanitize(name)} (${id})`;
        return `not erased on member ${member}: ${sanitize(addConnectionFlags(error))}`;
      }),
    ...(failure === undefined ? [] : [`not erased: ${sanitize(failure)}`]),
  ];
}

/**
 * Asks the members to erase purged values from their files. Ignores `--command-timeout`: rewriting a large store takes
 * minutes, and the members enforce their own timeouts.
 */
async function eraseFiles(client: Client, request: EraseRequest): Promise<Erasure> {
  const members: MemberErasure[] = [];
  try {
    for await (const { memberId, name, error } of client.history.erase(request)) {
      members.push({ id: memberId.toString(16), name, error });
    }
    return { members };
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return {
      members,
      failure: error.is(EtcdErrors.permissionDenied) ? ROOT_REQUIRED_MESSAGE : error.message,
    };
  }
}
