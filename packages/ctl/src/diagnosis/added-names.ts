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

export class AddedNames {
  readonly #session: Session;
  #prober: Prober | undefined;

  constructor(session: Session, prober?: Prober) {
    this.#session = session;
    this.#prober = prober;
  }

  /** Sets `addedName` where it is known. Sends no request if all members have started, and needs no quorum. */
  async annotate(members: readonly Member[]): Promise<readonly NamedMember[]> {
    return withNames(members, await this.#read(members));
  }

  /** Asks every member, because some may be down or run etcd. */
  async #read(members: readonly Member[]): Promise<readonly MemberName[] | undefined> {
    const unstarted = members.filter(({ name }) => name === "");
    if (unstarted.length === 0) return undefined;
    const urls = new Set([
      ...this.#session.endpoints,
      ...members.flatMap(({ clientURLs }) => clientURLs),
    ]);
    const done = new AbortController();
    setMaxListeners(0, done.signal);
    const reads = [...urls].map(async (endpoint) => {
      const response = await this.#getProber().probe(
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

  #getProber(): Prober {
    return (this.#prober ??= new Prober(this.#session));
  }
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
