/** `client list`: shows the connections of all members, and the blocked clients. */
import type { ClientListResponse } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import {
  type Answer,
  askEach,
  failuresOf,
  type FoundMember,
  responsesOf,
} from "../../diagnosis/traffic/member-finder.ts";
import { tableLines } from "../../printers/columns.ts";
import type { Listing } from "../../report.ts";
import { printAnswers, requireAnyAnswer } from "./answers.ts";
import { type ClientSelection, parseClientSelection, parseRowLimit } from "./arguments.ts";
import {
  blockJson,
  blockLines,
  blocksOf,
  connectionJson,
  connectionsOf,
  connectionTable,
  findMembers,
  FIRST_NUMBER_COLUMN,
  formatRange,
  selectMembers,
  toFilter,
} from "./connections.ts";

/** A `limit` of 0 is the members' default. */
export function listConnections(
  members: readonly FoundMember[],
  selection: ClientSelection,
  limit = 0,
): Promise<readonly Answer<ClientListResponse>[]> {
  const request = { ...toFilter(selection), limit };
  return askEach(selectMembers(members, selection), (client, options) =>
    client.traffic.clientList(request, options),
  );
}

export function clientListReport(
  answers: readonly Answer<ClientListResponse>[],
  { limit, showsWatches }: { readonly limit: number; readonly showsWatches: boolean },
): Listing {
  const responses = responsesOf(answers);
  const [received, blocks] = [connectionsOf(responses), blocksOf(responses)];
  const connections = received.slice(0, limit);
  const count = responses.reduce(
    (sum, { response }) => sum + response.count - response.connections.length,
    received.length,
  );
  return {
    kind: "listing",
    lines: (style) => {
      const table = connectionTable(connections);
      const [heading = "", ...rows] = tableLines(table, FIRST_NUMBER_COLUMN, style);
      const body = connections.flatMap(({ watches }, i) => [
        rows[i] ?? "",
        ...(showsWatches ? watches.map((range) => `    watches ${formatRange(range)}`) : []),
      ]);
      const omitted = count - connections.length;
      return [
        ...(count === 0 ? ["No connections."] : [heading, ...body]),
        ...(omitted === 0 ? [] : [`${omitted} more; to list them, raise --limit`]),
        ...blockLines(blocks, { expected: responses.map(({ member }) => member) }),
      ];
    },
    table: () => connectionTable(connections),
    json: () => ({
      connections: connections.map(connectionJson),
      count,
      blocks: blocks.map(blockJson),
      missing: failuresOf(answers),
    }),
  };
}

export const clientList: Command = async (context) => {
  const selection = parseClientSelection(context, { isOptional: true });
  const limit = parseRowLimit(context);
  // One of the connections may be kvorumctl's own.
  const answers = await listConnections(await findMembers(context), selection, limit + 1);
  requireAnyAnswer(answers);
  const showsWatches = context.flags.bool("watches");
  return printAnswers(context, answers, clientListReport(answers, { limit, showsWatches }));
};
