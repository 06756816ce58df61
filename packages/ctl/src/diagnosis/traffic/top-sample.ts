/** Merges the members' heaviest clients, prefixes and keys into one ranking for the cluster. */
import type { KeyUsage, TopResponse } from "@kvorum/proto";
import { formatPrefix, textField } from "../../printers/format-key.ts";
import { formatClient } from "./client-name.ts";
import { addLoads, BY_TIME, type Load, NO_LOAD, type Order, toLoad } from "./load.ts";
import {
  type Answer,
  failuresOf,
  type MemberFailure,
  responsesOf,
  type Send,
} from "./member-finder.ts";

/** A row that is low on every member may be high in the sum, so each member is asked for more rows than are shown. */
const MEMBER_ROWS_MIN = 100;

export interface TopRow {
  /** Escaped for display. */
  readonly label: string;
  /** The fields that identify the row in JSON. */
  readonly identity: Readonly<Record<string, string>>;
  readonly load: Load;
  /** The members that reported the row. */
  readonly members: readonly string[];
}

export const SECTIONS = [
  { name: "clients", title: "CLIENT" },
  { name: "prefixes", title: "PREFIX" },
  { name: "keys", title: "KEY" },
] as const;

export type SectionName = (typeof SECTIONS)[number]["name"];

export interface TopSample extends Readonly<Record<SectionName, readonly TopRow[]>> {
  readonly total: Load;
  readonly members: readonly { readonly member: string; readonly load: Load }[];
  readonly failures: readonly MemberFailure[];
  /** True if rows may be missing, because the user lacks the root role. */
  readonly isPartial: boolean;
}

export const PARTIAL_NOTE =
  "Without the root role, only your own clients and the keys that you may read are listed.";

export function requestTop({ order }: Order, rows = 0): Send<TopResponse> {
  const limit = Math.max(rows, MEMBER_ROWS_MIN);
  return (client, options) => client.traffic.top({ order, limit }, options);
}

/** Identifies a row across members and samples. Labels are not unique: a user's name may contain " at ". */
export const rowId = ({ identity }: Pick<TopRow, "identity">): string => JSON.stringify(identity);

function rowsOf(member: string, response: TopResponse, section: SectionName): readonly TopRow[] {
  const { windowMs } = response;
  const members = [member];
  if (section === "clients") {
    return response.clients.map(({ user, address, usage }) => {
      const identity = { user, address };
      return { label: formatClient(identity), identity, load: toLoad(usage, windowMs), members };
    });
  }
  return response[section].map(({ key, usage }: KeyUsage) => ({
    label: formatPrefix(key),
    identity: textField(section === "keys" ? "key" : "prefix", key),
    load: toLoad(usage, windowMs),
    members,
  }));
}

function rank(rows: readonly TopRow[], { field }: Order): readonly TopRow[] {
  const merged = new Map<string, TopRow>();
  for (const row of rows) {
    const { load = NO_LOAD, members = [] } = merged.get(rowId(row)) ?? {};
    const sum = { load: addLoads(load, row.load), members: [...members, ...row.members] };
    merged.set(rowId(row), { ...row, ...sum });
  }
  return [...merged.values()].sort(
    (a, b) =>
      b.load[field] - a.load[field] ||
      b.load[BY_TIME.field] - a.load[BY_TIME.field] ||
      (a.label < b.label ? -1 : 1),
  );
}

/** Omits the etcd members if a shadow member reports their writes. */
export function withoutShadowed<T>(answers: readonly Answer<T>[]): readonly Answer<T>[] {
  if (!answers.some(({ isShadow }) => isShadow)) return answers;
  return answers.filter(({ result }) => "value" in result || result.kind !== "unsupported");
}

export function mergeTop(answers: readonly Answer<TopResponse>[], order: Order): TopSample {
  const responses = responsesOf(answers);
  const merge = (section: SectionName): readonly TopRow[] =>
    rank(
      responses.flatMap(({ member, response }) => rowsOf(member, response, section)),
      order,
    );
  const members = responses.map(({ member, response }) => ({
    member,
    load: toLoad(response.total, response.windowMs),
  }));
  return {
    total: members.map(({ load }) => load).reduce(addLoads, NO_LOAD),
    members,
    clients: merge("clients"),
    prefixes: merge("prefixes"),
    keys: merge("keys"),
    failures: failuresOf(withoutShadowed(answers)),
    isPartial: responses.some(({ response }) => response.partial),
  };
}
