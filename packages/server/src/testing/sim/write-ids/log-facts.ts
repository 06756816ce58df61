/** Collects the facts about a committed log that `check-write-ids.ts` needs. It reads no write mark and no result table. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Purge } from "../../../store/history/segments/purges.ts";
import { decodeMemberChange, toChangeKind } from "../../../store/membership/member-change.ts";
import { decodeConfChangeV1 } from "../../../consensus/raft/codec.ts";
import type { Entry } from "../../../consensus/raft/messages.ts";
import { authorize } from "../../../store/state/entry-kinds.ts";
import { decodeRaftRequest, type RaftRequest } from "../../../store/state/raft-request.ts";
import type { StateMachine } from "../../../store/state/state-machine.ts";
import { Violation } from "../commit-record.ts";
import { findWriteNumber } from "./write-requests.ts";

export interface Application {
  readonly index: number;
  readonly term: number;
  readonly user: string;
}

/** An entry that no write ID may cross. */
export interface Boundary {
  readonly index: number;
  readonly cause: "restore" | "rescue";
}

interface StateBefore {
  readonly term: number;
  readonly purges: readonly Purge[];
  readonly revokedUsers: readonly string[];
  /** The number of earlier writes with an ID. */
  readonly writes: number;
}

export class LogFacts {
  /** The entry that applied or rejected each write, by the write's number. */
  readonly applications = new Map<number, Application>();
  /** The index of each entry that can start an epoch, by its request ID. */
  readonly epochStarts = new Map<bigint, number>();
  /** The indexes at which a member has requested a new epoch. */
  readonly epochRequests: number[] = [];
  /** Lacks the restores, because only the reference model knows which commits were accepted. */
  readonly boundaries: Boundary[] = [];
  /** The state before each entry. */
  readonly #states: StateBefore[] = [];
  readonly #removed = new Set<bigint>();
  #baseIndex: number | undefined;

  /** Returns the states that follow the entries from `first` to `last`, as far as another entry follows them. */
  statesAfter(first: number, last: number = first): StateBefore[] {
    const base = this.#baseIndex ?? 0;
    return this.#states.slice(Math.max(0, first - base), Math.max(0, last - base + 1));
  }

  /** Takes the reference model's state before the entry. Throws if the entry is a duplicate. */
  add(entry: Entry, state: StateMachine): void {
    const { index, term, type, data } = entry;
    const { auth, purges } = state;
    const revokedUsers = auth.userNames.filter((name) => auth.user(name).roles.length === 0);
    this.#baseIndex ??= index - 1;
    this.#states.push({ term, purges: purges.all, revokedUsers, writes: this.applications.size });
    if (type !== "EntryNormal") return this.#addMemberChange(entry);
    if (data.length === 0) return;
    const { id, request } = decodeRaftRequest(data);
    if (request === undefined) return;
    if (request.kind === "clusterMemberAttrSet") {
      const { startsWriteEpoch } = request.message;
      this.epochStarts.set(id, index);
      if (startsWriteEpoch) this.epochRequests.push(index);
    }
    const number = findWriteNumber(data, request);
    if (number === undefined || hasOldCredentials(state, request)) return;
    const earlier = this.applications.get(number);
    if (earlier !== undefined) {
      throw new Violation(
        `write ${number} was applied twice, at the entries ${earlier.index} and ${index}`,
      );
    }
    this.applications.set(number, { index, term, user: request.caller.user });
  }

  #addMemberChange({ index, data }: Entry): void {
    const { type, context, nodeId } = decodeConfChangeV1(data);
    if (toChangeKind(type) !== "remove") return;
    this.#removed.add(nodeId);
    if (decodeMemberChange(context).requestId === 0n)
      this.boundaries.push({ index, cause: "rescue" });
  }
}

/** Such an entry changes nothing and is not the write's result, so another attempt may follow it. */
function hasOldCredentials(state: StateMachine, request: RaftRequest): boolean {
  try {
    if (state.auth.isEnabled) authorize(state, request);
    return false;
  } catch (error) {
    return error instanceof EtcdError && error.is(EtcdErrors.authOldRevision);
  }
}
