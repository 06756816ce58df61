/** Selects the members for `client` commands, and formats their connections and blocks. */
import {
  type ClientBlock,
  type ClientFilter,
  type ConnectionInfo,
  prefixEnd,
  type WatchedRange,
} from "@kvorum/proto";
import { formatDurationMs, quote } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { formatClient } from "../../diagnosis/traffic/client-name.ts";
import { type FoundMember, openMemberFinder } from "../../diagnosis/traffic/member-finder.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { isOpenEnded } from "../../input/key-range.ts";
import { formatAge } from "../../printers/format-age.ts";
import { formatKey, textField } from "../../printers/format-key.ts";
import type { TableData } from "../../printers/table-data.ts";
import { type ClientSelection, formatConnectionId } from "./arguments.ts";

export type Connection = ConnectionInfo & { readonly member: string };
export type Block = ClientBlock & { readonly member: string };

type Responses = readonly {
  readonly member: string;
  readonly response: {
    readonly connections: readonly ConnectionInfo[];
    readonly blocks: readonly ClientBlock[];
  };
}[];

/** A member exempts only the connection of the call itself, so kvorumctl must not keep a second one open. */
export async function findMembers({ session }: CommandContext): Promise<readonly FoundMember[]> {
  const opened = await session();
  opened.client.close();
  return (await openMemberFinder(opened)).find();
}

/** A connection ID is valid on one member only. */
export function selectMembers(
  members: readonly FoundMember[],
  { connection }: ClientSelection,
): readonly FoundMember[] {
  if (connection === undefined) return members;
  const [member, other] = members.filter(({ name }) => name === connection.member);
  if (member !== undefined && other === undefined) return [member];
  const name = quote(connection.member);
  const text =
    member === undefined
      ? `no member is named ${name}; the members are ${members.map((known) => known.name).join(", ")}`
      : `several members are named ${name}; select the connection by its address and port`;
  throw commandError(text);
}

export function toFilter({ user, address, connection }: ClientSelection): ClientFilter {
  return { user, address, connection: connection?.id ?? 0 };
}

/** Returns the connections with the most requests first, without kvorumctl's own. */
export function connectionsOf(responses: Responses): readonly Connection[] {
  return responses
    .flatMap(({ member, response }) => response.connections.map((info) => ({ ...info, member })))
    .filter(({ isCaller }) => !isCaller)
    .sort((a, b) => b.requests - a.requests);
}

export function blocksOf(responses: Responses): readonly Block[] {
  return responses.flatMap(({ member, response }) =>
    response.blocks.map((block) => ({ ...block, member })),
  );
}

export const FIRST_NUMBER_COLUMN = 4;

export function connectionTable(connections: readonly Connection[]): TableData {
  const names = ["connection", "user", "address", "protocol"];
  return {
    header: [...names, "age", "idle", "calls", "watchers", "requests", "bytes"],
    rows: connections.map((connection) => [
      formatConnectionId(connection.member, connection.id),
      connection.user === "" ? "-" : formatKey(Buffer.from(connection.user)),
      connection.address || "-",
      connection.protocol || "-",
      ...[connection.ageMs, connection.idleMs].map((ms) => (ms < 1000 ? "0s" : formatAge(0, ms))),
      ...[connection.openCalls, connection.watchers, connection.requests].map((count) =>
        count.toLocaleString("en"),
      ),
      humanizeBytes(connection.bytes),
    ]),
  };
}

export function formatRange({ key, rangeEnd }: WatchedRange): string {
  if (rangeEnd.length === 0) return `key ${formatKey(key)}`;
  if (isOpenEnded(rangeEnd)) {
    return key.length === 0 || isOpenEnded(key) ? "all keys" : `keys from ${formatKey(key)}`;
  }
  const isPrefix = Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  return isPrefix ? `prefix ${formatKey(key)}` : `keys ${formatKey(key)} to ${formatKey(rangeEnd)}`;
}

export function connectionJson(connection: Connection): Readonly<Record<string, unknown>> {
  const { member, id, user, address, protocol, openCalls, watchers, requests, bytes } = connection;
  return {
    connection: formatConnectionId(member, id),
    ...{ member, user, address, protocol },
    ageSeconds: connection.ageMs / 1000,
    idleSeconds: connection.idleMs / 1000,
    ...{ openCalls, watchers, requests, bytes },
    watches: connection.watches.map(({ key, rangeEnd }) => ({
      ...textField("key", key),
      ...textField("rangeEnd", rangeEnd),
    })),
  };
}

/**
 * Returns one line for each client, such as "alice is blocked on m1, m2 for 9m58s". It also names those of the
 * `expected` members that lack the block.
 */
export function blockLines(
  blocks: readonly Block[],
  { hasEnded = false, expected = [] }: { hasEnded?: boolean; expected?: readonly string[] } = {},
): readonly string[] {
  const groups = Map.groupBy(blocks, ({ user, address }) => JSON.stringify([user, address]));
  return [...groups.values()].map((group) => {
    const [client, members] = [
      formatClient(group[0]!),
      group.map(({ member }) => member).join(", "),
    ];
    if (hasEnded) return `${client} is no longer blocked on ${members}`;
    const seconds = Math.ceil(Math.max(...group.map(({ remainingMs }) => remainingMs)) / 1000);
    const line = `${client} is blocked on ${members} for ${formatDurationMs(seconds * 1000)}`;
    const lacking = expected.filter((name) => !group.some(({ member }) => member === name));
    if (lacking.length === 0) return line;
    return `${line}, but not on ${lacking.join(", ")}; a restart ends a block, so repeat ${kvorumctl("block set")}`;
  });
}

export function blockJson(block: Block): Readonly<Record<string, unknown>> {
  const { member, user, address, remainingMs } = block;
  return { member, user, address, remainingSeconds: remainingMs / 1000 };
}
