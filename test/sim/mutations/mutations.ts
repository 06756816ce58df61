/** Bugs that the simulations must find. Each is an edit of the source, so that the product needs no hook for it. */
import { BOOKKEEPING_MUTATIONS } from "./bookkeeping-mutations.ts";
import { BYSTANDER_MUTATIONS } from "./bystander-mutations.ts";
import { WRITE_ID_MUTATIONS } from "./write-id-mutations.ts";

export interface Edit {
  /** Relative to `packages/server/src`, or to `packages/client/src` for a bug in the client. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

export interface Mutation {
  readonly name: string;
  /**
   * `raft` runs the core alone, including joint configurations. `cluster` runs whole members, `backup` with continuous
   * backup, `links` on slow links, `old` with
   * counters near their limits, `write-ids` under resent writes, and `bystanders` beside a client that misbehaves. `client`
   * runs the client library against a real member, behind an unreliable proxy.
   */
  readonly simulation:
    | "raft"
    | "cluster"
    | "backup"
    | "links"
    | "old"
    | "write-ids"
    | "bystanders"
    | "client";
  readonly edits: readonly Edit[];
  /** Matches the violation that the simulation must report. */
  readonly symptom: RegExp;
  /** The search starts here and wraps around. A seed with links takes many seconds, so name one that finds the bug. */
  readonly firstSeed?: number;
}

const LEADER_READS = "consensus/raft/leader-reads.ts";
const RECORD_PAGE = "store/mvcc/records/record-page.ts";
const QUORUM = 'jointVoteResult(raft.tracker.config.voters, witnesses) === "VoteWon"';

function staleRead(name: string, ...edits: Edit[]): Mutation {
  return { name, simulation: "raft", edits, symptom: /stale read/ };
}

const countsAsQuorum = (replace: string): Edit => ({ file: LEADER_READS, find: QUORUM, replace });

export const MUTATIONS: readonly Mutation[] = [
  staleRead("no-commit-in-term", {
    file: LEADER_READS,
    find: "} else if (!raft.committedEntryInCurrentTerm()) {",
    replace:
      "} else if (!raft.committedEntryInCurrentTerm() && !isConfirmedByRequest(raft, message)) {",
  }),
  staleRead(
    "learner-counts",
    countsAsQuorum(
      `${QUORUM} || (witnesses.size === 2 && raft.tracker.get(request.from)?.isLearner && raft.tracker.ordered.filter((peer) => !peer.isLearner).length === 3)`,
    ),
  ),
  staleRead(
    "two-of-five-count",
    countsAsQuorum(
      `${QUORUM} || (witnesses.size === 2 && raft.tracker.config.voters.incoming.size === 5)`,
    ),
  ),
  staleRead(
    "outgoing-voters-ignored",
    countsAsQuorum(QUORUM.replace(/raft[\w.]*voters/, "{ ...$&, outgoing: new Set() }")),
  ),
  // A leader transfer, or a paused leader, ends a lease early.
  staleRead(
    "lease-counts",
    countsAsQuorum(`${QUORUM} || (raft.config.checkQuorum && raft.tracker.quorumActive())`),
  ),
  // A follower asks only the leader of its own term, and ignores responses from earlier terms, so this takes three bugs.
  staleRead(
    "term-ignored",
    { file: LEADER_READS, find: "if (request.logTerm === raft.term) ", replace: "" },
    {
      file: "consensus/raft/raft.ts",
      find: 'type !== "MsgReadIndex"',
      replace: '!type.startsWith("MsgRead")',
    },
    {
      file: "consensus/raft/follower.ts",
      find: "  message.to = raft.lead;",
      replace:
        '  message.to = message.type === "MsgReadIndex" && raft.id > 1n && message.from === NONE ? 1n : raft.lead;',
    },
  ),
  staleRead("request-confirms-other-reads", {
    file: LEADER_READS,
    find: "  const { readOnlyOption } = raft.config;",
    replace: `  const { readOnlyOption } = raft.config;
      const waiting = raft.readIndexQueue.heartbeatContext();
      if (waiting && message.logTerm === raft.term) raft.readIndexQueue.acknowledge(message.from, waiting);
      respondToConfirmedReads(raft);`,
  }),
  {
    name: "response-confirms-later-rounds",
    simulation: "links",
    edits: [
      {
        file: "member/log/read-rounds.ts",
        find: "let count = position + 1;",
        replace: "let count = this.#rounds.length;",
      },
    ],
    symptom: /stale read/,
  },
  {
    name: "late-response-dropped",
    simulation: "links",
    edits: [
      {
        file: "member/log/read-rounds.ts",
        find: "return this.start(this.#rounds.at(-1)!.batch);",
        replace:
          "for (const round of this.#rounds) round.context.fill(0); return this.start(this.#rounds.at(-1)!.batch);",
      },
      { file: "member/log/read-rounds.ts", find: "(this.#smoothedMs ?? 0) + ", replace: "" },
      { file: "member/log/read-rounds.ts", find: ">= ROUNDS_MAX", replace: ">= 1" },
      countsAsQuorum("raft.tracker.ordered.length === 1"),
    ],
    symptom: /serves no linearizable read/,
    firstSeed: 215,
  },
  {
    name: "renewals-capped",
    simulation: "links",
    edits: [
      {
        file: "member/services/lease-service.ts",
        find: "const FORWARDED_MAX =",
        replace: "const FORWARDED_MAX = 32, UNUSED =",
      },
    ],
    symptom: /being renewed expired/,
    firstSeed: 8,
  },
  {
    name: "log-not-retained",
    simulation: "links",
    edits: [
      {
        file: "member/member-core.ts",
        find: "retain: (index) => this.catchUps.retain(index),",
        replace: "",
      },
    ],
    symptom: /serves no linearizable read/,
  },
  {
    name: "obsolete-record-has-revision-zero",
    simulation: "old",
    edits: [
      {
        file: RECORD_PAGE,
        find: "putUint32(this.#page, start + 12, 0);",
        replace: "putUint64(this.#page, start, 0);",
      },
      {
        file: RECORD_PAGE,
        find: "getUint32(this.#page, start + 12) === 0;",
        replace: "getUint64(this.#page, start) === 0;",
      },
      { file: RECORD_PAGE, find: "isMatch && !this.#isObsolete(start)", replace: "isMatch" },
    ],
    symptom: /has prev_kv .*, expected none/,
    firstSeed: 19,
  },
  ...WRITE_ID_MUTATIONS,
  ...BYSTANDER_MUTATIONS,
  ...BOOKKEEPING_MUTATIONS,
];
