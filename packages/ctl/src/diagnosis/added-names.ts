/** Finds the names of members that have not started, which etcd's member list leaves empty. */
import { setMaxListeners } from "node:events";
import type { Member, MemberName } from "@kvorum/proto";
import type { Session } from "../session/session.ts";
import { valueOf } from "./observations.ts";
import { Prober } from "./prober.ts";

export interface Named {
  readonly name: string;
  /** The name under which the member was added. It is set only until the member starts, and only if the cluster has it. */
  readonly addedName?: string | undefined;
}

export type NamedMember = Member & Named;

/** Returns the name that selects the member, which is empty if it is unknown. */
export const nameOf = ({ name, addedName }: Named): string => addedName ?? name;

export const listNames = (members: readonly Named[]): string =>
  members.map(({ name }) => name).join(", ");

/** Sets `addedName` where it is known. Sends no request if all members have started, and needs no quorum. */
export async function withAddedNames(
  members: readonly Member[],
  session: Session,
  prober?: Prober,
): Promise<readonly NamedMember[]> {
  const unstarted = members.filter(({ name }) => name === "");
  if (unstarted.length === 0) return members;
  return withNames(members, await readNames(members, unstarted, session, prober));
}

/** Asks every member, because some may be down or run etcd. */
function readNames(
  members: readonly Member[],
  unstarted: readonly Member[],
  session: Session,
  prober = new Prober(session),
): Promise<readonly MemberName[] | undefined> {
  const urls = new Set([...session.endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)]);
  const done = new AbortController();
  setMaxListeners(0, done.signal);
  const reads = [...urls].map(async (endpoint) => {
    const response = await prober.probe(
      endpoint,
      async (client, options) => {
        const { names } = await client.cluster.memberNames(options);
        if (listsAll(names, unstarted)) return names;
        // The linearizable read returns once this member has applied the addition.
        await client.cluster.memberList(options);
        return (await client.cluster.memberNames(options)).names;
      },
      done.signal,
    );
    const names = valueOf(response) ?? [];
    if (!listsAll(names, unstarted)) throw new Error(`${endpoint} does not report the names`);
    return names;
  });
  return Promise.any(reads)
    .catch(() => undefined)
    .finally(() => done.abort());
}

function listsAll(names: readonly MemberName[], members: readonly Member[]): boolean {
  return members.every(({ ID }) => names.some(({ id }) => id === ID));
}

function withNames(members: readonly Member[], names: readonly MemberName[] = []): NamedMember[] {
  return members.map((member) => {
    const addedName = names.find(({ id }) => id === member.ID)?.name ?? "";
    return member.name === "" && addedName !== "" ? { ...member, addedName } : member;
  });
}
