/**
 * Permanently destroys one machine during a run and replaces it with a new member. Like an operator, it
 * checks the cluster's state before each step, because any request may fail, or succeed without a response.
 */
import type { Member as MemberMessage } from "@kvorum/proto";
import type { InitialMember } from "../../lib/initial-cluster.ts";
import type { Prng } from "../../lib/prng.ts";
import type { MemberPort } from "../../member/ports.ts";
import type { SimClock } from "./sim-clock.ts";
import type { SimMember } from "./sim-member.ts";

/** Starts the machine of a newly added member. */
export type JoinCluster = (
  name: string,
  peerURL: string,
  cluster: readonly InitialMember[],
) => SimMember;

export interface ReplacementOptions {
  readonly members: () => readonly SimMember[];
  readonly clock: SimClock;
  readonly prng: Prng;
  readonly report: (event: string) => void;
  readonly join: JoinCluster;
}

const PEACE_MS = 8_000;
const STEP_GAP_MS = 1_000;
/** A timeout is needed because a member that dies never responds. */
const PATIENCE_MS = 3_000;
const NEWCOMER = "newcomer";
const PEER_URL = `http://${NEWCOMER}:2380`;

export class Replacement {
  readonly #options: ReplacementOptions;
  #lostId: bigint | undefined;
  #machine: SimMember | undefined;
  #isDone = false;

  constructor(options: ReplacementOptions) {
    this.#options = options;
  }

  /** True once the new member is a voter. */
  get isDone(): boolean {
    return this.#isDone;
  }

  async run(): Promise<void> {
    const { clock, prng, report } = this.#options;
    await clock.sleep(prng.nextFloat() * PEACE_MS);
    while (!this.#isDone) {
      const step = this.#step().catch((error: unknown) =>
        report(`replacement step failed and will be retried: ${String(error)}`),
      );
      await Promise.race([step, clock.sleep(PATIENCE_MS)]);
      await clock.sleep(prng.nextFloat() * STEP_GAP_MS);
    }
  }

  async #step(): Promise<void> {
    const { members, prng } = this.#options;
    const running = members().filter(({ api }) => api !== undefined);
    const chosen = running[prng.nextInt(Math.max(1, running.length))];
    if (chosen?.api === undefined) return;
    if (this.#lostId === undefined) return this.#lose(chosen);
    await this.#replace(chosen.api, await chosen.api.memberList(true));
  }

  #lose(victim: SimMember): void {
    this.#options.report(`${victim.name} is permanently lost`);
    this.#lostId = victim.member?.identity.memberId;
    victim.retire();
  }

  async #replace(api: MemberPort, known: readonly MemberMessage[]): Promise<void> {
    const newcomer = known.find(({ peerURLs }) => peerURLs.includes(PEER_URL));
    const hasEnded = this.#machine?.isGone === true;
    if (known.some(({ ID }) => ID === this.#lostId)) await api.memberRemove(this.#lostId ?? 0n);
    else if (newcomer === undefined) await api.memberAdd([PEER_URL], true);
    else if (newcomer.isLearner && hasEnded) await this.#giveUp(api, newcomer);
    else if (newcomer.name === "") this.#start(known);
    else if (newcomer.isLearner) await api.memberPromote(newcomer.ID);
    else this.#finish();
  }

  #finish(): void {
    this.#isDone = true;
    this.#options.report("replacement is done");
  }

  /**
   * A joining member exits if it cannot reach any member. Remove it, so that another machine can join as a
   * new member.
   */
  async #giveUp(api: MemberPort, { ID }: MemberMessage): Promise<void> {
    await api.memberRemove(ID);
    this.#machine = undefined;
  }

  #start(known: readonly MemberMessage[]): void {
    if (this.#machine !== undefined) return;
    const others = known.filter(({ peerURLs }) => !peerURLs.includes(PEER_URL));
    const cluster = others.map(({ name, peerURLs }) => ({ name, peerURLs }));
    this.#machine = this.#options.join(NEWCOMER, PEER_URL, cluster);
  }
}
