/** Parses the arguments that select clients and limits, and the rates of a limit. */
import { isIP } from "node:net";
import { canonicalUrl, type LimitTarget, parseSize } from "@kvorum/proto";
import { quote, toBytes } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { fullCommandName, leafCommand } from "../../grammar/command-spec.ts";

export type Invocation = Pick<CommandContext, "path" | "args" | "flags">;

const ROWS_MAX = 100_000;

/** Parses pairs such as `user alice`, whose first words are the command's `selectors`. */
function parseSelectors(
  context: Invocation,
  { isOptional = false } = {},
): ReadonlyMap<string, string> {
  const { path, args, flags } = context;
  const kinds = Object.keys(leafCommand(path).selectors ?? {});
  const command = fullCommandName(path);
  const expected = `${kinds.slice(0, -1).join(", ")} or ${kinds.at(-1)}`;
  const usage = `expected ${expected}, followed by a value, as in: ${command} user alice`;
  if (!isOptional && args.length === 0) {
    const note = flags.changed("user") ? " (--user is the user that you log in as)" : "";
    throw badArguments(`nothing is selected${note}; ${usage}`);
  }
  const selectors = new Map<string, string>();
  for (let i = 0; i < args.length; i += 2) {
    const [kind = "", value] = args.slice(i);
    if (!kinds.includes(kind)) throw badArguments(`unexpected ${quote(kind)}; ${usage}`);
    // The empty prefix covers all keys, but an empty name is probably an unset shell variable.
    const isMissing = value === undefined || (value === "" && kind !== "prefix");
    if (isMissing) throw badArguments(`${kind} needs a value`);
    if (selectors.has(kind)) throw badArguments(`${kind} is given twice; run one command for each`);
    selectors.set(kind, value);
  }
  return selectors;
}

export interface ClientSelection {
  /** Empty if any matches, as is `address`. */
  readonly user: string;
  readonly address: string;
  readonly connection: { readonly member: string; readonly id: number } | undefined;
}

export const formatConnectionId = (member: string, id: number): string => `${member}/${id}`;

function parseConnectionId(text: string): ClientSelection["connection"] {
  const [, member, id] = /^(.+)\/([1-9]\d{0,14})$/s.exec(text) ?? [];
  if (member !== undefined) return { member, id: Number(id) };
  throw badArguments(
    `invalid connection ${quote(text)}; use MEMBER/ID from ${kvorumctl("client list")}`,
  );
}

const HOST_AND_PORT = /^(?:\[(.+)\]|([^:]+)):\d{1,5}$/;

export const hasPort = (address: string): boolean => HOST_AND_PORT.test(address);

function checkAddress(text: string): void {
  const [, v6, v4] = HOST_AND_PORT.exec(text) ?? [];
  if (isIP(v6 ?? v4 ?? text) !== 0) return;
  throw badArguments(
    `invalid address ${quote(text)}; use IP or IP:PORT from ${kvorumctl("client list")}`,
  );
}

export function parseClientSelection(
  context: Invocation,
  options?: { isOptional: boolean },
): ClientSelection {
  const selectors = parseSelectors(context, options);
  const [address, connection] = [selectors.get("address"), selectors.get("connection")];
  if (address !== undefined) checkAddress(address);
  return {
    user: selectors.get("user") ?? "",
    address: canonicalUrl(address ?? ""),
    connection: connection === undefined ? undefined : parseConnectionId(connection),
  };
}

export function parseLimitTarget(context: Invocation): LimitTarget {
  const selectors = parseSelectors(context);
  if (selectors.size > 1) throw badArguments("a limit applies to a user or to a prefix, not both");
  return { user: selectors.get("user") ?? "", prefix: toBytes(selectors.get("prefix") ?? "") };
}

const withoutPerSecond = (text: string): string => text.replace(/\/s$/, "");

/** Parses `500`, `2.5k` or `500/s`. */
export function parseRequestRate(text: string): number {
  const [, amount, thousands] = /^(\d+(?:\.\d+)?)(k?)$/i.exec(withoutPerSecond(text)) ?? [];
  // The exponent keeps 1.1k exact, which a multiplication would not.
  const rate = Number(`${amount}e${thousands ? 3 : 0}`);
  if (Number.isSafeInteger(rate) && rate >= 1) return rate;
  throw badArguments(
    `invalid --requests ${quote(text)}; give a whole number per second from 1 up, such as 500 or 2k`,
  );
}

/** Parses `10MB`, `512KiB/s` or a number of bytes. */
export function parseByteRate(text: string): number {
  const rate = parseSize(withoutPerSecond(text)) ?? 0;
  if (rate >= 1) return rate;
  throw badArguments(
    `invalid --bytes ${quote(text)}; give a size per second above 0, such as 10MB or 512KiB`,
  );
}

export function parseRowLimit({ flags }: Pick<CommandContext, "flags">): number {
  const rows = flags.number("limit");
  if (rows < 1 || rows > ROWS_MAX) throw badArguments(`--limit must be from 1 to ${ROWS_MAX}`);
  return rows;
}
