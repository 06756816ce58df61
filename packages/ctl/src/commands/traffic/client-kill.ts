/** `client kill`, `block set` and `block unset`: close connections on all members, and keep a client out for a while. */
import type { ClientKillResponse } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { formatClient } from "../../diagnosis/traffic/client-name.ts";
import {
  type Answer,
  askEach,
  failuresOf,
  type FoundMember,
  responsesOf,
} from "../../diagnosis/traffic/member-finder.ts";
import { withoutPort } from "../../diagnosis/traffic/observe-traffic.ts";
import { confirmOrAbort, isInteractive } from "../../io/confirm.ts";
import { tableLines } from "../../printers/columns.ts";
import { pluralize } from "../../printers/format-key.ts";
import { type Listing, textListing } from "../../report.ts";
import { formatFailures, requireAnyAnswer } from "./answers.ts";
import { type ClientSelection, hasPort, parseClientSelection } from "./arguments.ts";
import { listConnections } from "./client-list.ts";
import {
  blockJson,
  blockLines,
  blocksOf,
  connectionJson,
  connectionsOf,
  connectionTable,
  findMembers,
  FIRST_NUMBER_COLUMN,
  selectMembers,
  toFilter,
} from "./connections.ts";
import { prepareChange } from "./prepare-change.ts";
import { isUnknownUser, lookupOptions, unknownUserWarning } from "./rules.ts";

const BLOCK_MS_MAX = 3_600_000;
const describeNoMatch = (): string =>
  `no connection matches; to list them: ${kvorumctl("client list")}`;

type Answers = readonly Answer<ClientKillResponse>[];

function killReport(answers: Answers): Listing {
  const responses = responsesOf(answers);
  const [connections, blocks] = [connectionsOf(responses), blocksOf(responses)];
  const count = responses.reduce((sum, { response }) => sum + response.count, 0);
  const watchers = connections.reduce((sum, connection) => sum + connection.watchers, 0);
  const atLeast = count > connections.length ? "at least " : "";
  return {
    kind: "listing",
    lines: (style) => [
      ...(count === 0 ? [] : tableLines(connectionTable(connections), FIRST_NUMBER_COLUMN, style)),
      `Closed ${pluralize(count, "connection")} with ${atLeast}${pluralize(watchers, "watcher")}.`,
      ...(blocks.length > 0
        ? blockLines(blocks)
        : [`Most clients reconnect at once. To keep one out, use ${kvorumctl("block set")}.`]),
    ],
    table: () => connectionTable(connections),
    json: () => ({
      closed: connections.map(connectionJson),
      count,
      blocks: blocks.map(blockJson),
      missing: failuresOf(answers),
    }),
  };
}

/** Prints what was done. Fails if that is nothing, or if a member may still have something to do. */
async function finish(
  { print }: CommandContext,
  answers: Answers,
  { report, noMatch, rest }: { report: Listing; noMatch: string; rest: string },
): Promise<undefined> {
  requireAnyAnswer(answers);
  const hasEffect = responsesOf(answers).some(
    ({ response }) => response.count > 0 || response.blocks.length > 0,
  );
  if (hasEffect) await print(report);
  const failures = failuresOf(answers);
  if (failures.length > 0) {
    const others = hasEffect ? "" : "nothing matches on the members that responded, but ";
    throw commandError(`${others}${rest} on ${formatFailures(failures)}`);
  }
  if (!hasEffect) throw commandError(noMatch);
}

/** A user or an address may cover more clients than the operator has in mind. */
async function confirm(
  { io, flags }: CommandContext,
  members: readonly FoundMember[],
  selection: ClientSelection,
): Promise<void> {
  const isOneClient = selection.user !== "" && selection.address !== "";
  if (flags.bool("yes") || !isInteractive(io) || isOneClient) return;
  const connections = connectionsOf(responsesOf(await listConnections(members, selection)));
  const clients = new Set(
    connections.map(({ user, address }) => formatClient({ user, address: withoutPort(address) })),
  );
  if (clients.size <= 1) return;
  const examples = [...clients].slice(0, 3).join(", ") + (clients.size > 3 ? ", …" : "");
  const question = `This closes the connections of ${clients.size} clients (${examples}). Continue?`;
  await confirmOrAbort(io, question, "nothing was closed");
}

/** A block on the member of one connection would only move the client to the next, so it is extended to all. */
async function toBlockedClient(
  members: readonly FoundMember[],
  selection: ClientSelection,
): Promise<ClientSelection> {
  if (selection.connection === undefined && !hasPort(selection.address)) return selection;
  const answers = await listConnections(members, selection);
  requireAnyAnswer(answers);
  const [match] = connectionsOf(responsesOf(answers));
  if (match !== undefined) {
    return { user: match.user, address: withoutPort(match.address), connection: undefined };
  }
  const failures = failuresOf(answers);
  const missing =
    failures.length === 0 ? "" : `could not ask ${formatFailures(failures)}; elsewhere `;
  throw commandError(`${missing}${describeNoMatch()}`);
}

/** A block succeeds even if it names the wrong client. A lookup that fails only omits its warning. */
async function warnAboutBlock(
  { io, flags }: CommandContext,
  members: readonly FoundMember[],
  selection: ClientSelection,
  answers: Answers,
): Promise<void> {
  const responses = responsesOf(answers);
  const blocking = members.filter(({ name }) => responses.some(({ member }) => member === name));
  const mayBeUnknown =
    selection.user !== "" && responses.every(({ response }) => response.count === 0);
  const lookup = lookupOptions(flags);
  const [unknown, lists] = await Promise.all([
    askEach(mayBeUnknown ? blocking : [], (client, options) =>
      isUnknownUser(client, selection.user, { ...options, ...lookup }),
    ),
    askEach(blocking, (client, options) =>
      client.traffic.clientList(toFilter(selection), { ...options, ...lookup }),
    ),
  ]);
  if (responsesOf(unknown).some(({ response }) => response)) {
    io.err(unknownUserWarning(selection.user));
  }
  const remaining = responsesOf(lists).flatMap(({ response }) => response.connections);
  if (remaining.some(({ isCaller }) => isCaller)) {
    const own = selection.user === "" ? "address" : "user";
    io.err(`Warning: the block covers your own ${own}; ${kvorumctl("block unset")} still works\n`);
  }
}

/** `blockFlag` names the flag with the duration of the block. */
async function closeConnections(context: CommandContext, blockFlag: string): Promise<undefined> {
  const { flags } = context;
  const given = parseClientSelection(context);
  const blockMs = Math.ceil(flags.milliseconds(blockFlag));
  if (flags.changed(blockFlag) && (blockMs <= 0 || blockMs > BLOCK_MS_MAX)) {
    throw badArguments(
      `--${blockFlag} must be above 0 and at most 1h; for longer, use ${kvorumctl("limit set")}`,
    );
  }
  await prepareChange(context, killReport([]));
  const members = await findMembers(context);
  const selection = blockMs > 0 ? await toBlockedClient(members, given) : given;
  await confirm(context, members, selection);
  const request = { ...toFilter(selection), blockMs };
  const answers = await askEach(selectMembers(members, selection), (client, options) =>
    client.traffic.clientKill(request, options),
  );
  if (blockMs > 0) await warnAboutBlock(context, members, selection, answers);
  const rest = "the client may still be served";
  return finish(context, answers, {
    report: killReport(answers),
    noMatch: describeNoMatch(),
    rest,
  });
}

export const clientKill: Command = (context) => closeConnections(context, "block");

export const blockSet: Command = (context) => closeConnections(context, "for");

function unblockReport(answers: Answers): Listing {
  const blocks = blocksOf(responsesOf(answers));
  return textListing(blockLines(blocks, { hasEnded: true }), {
    unblocked: blocks.map(blockJson),
    missing: failuresOf(answers),
  });
}

export const blockUnset: Command = async (context) => {
  const selection = parseClientSelection(context);
  if (hasPort(selection.address)) {
    throw badArguments("a block has no port; give only the IP address");
  }
  await prepareChange(context, unblockReport([]));
  const answers = await askEach(await findMembers(context), (client, options) =>
    client.traffic.clientUnblock(toFilter(selection), options),
  );
  return finish(context, answers, {
    report: unblockReport(answers),
    noMatch: `no block matches; to list them: ${kvorumctl("block list")}`,
    rest: "the client may still be blocked",
  });
};
