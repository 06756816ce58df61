/** Keeps the latest `Top` response of every member. A slow member delays only its own figures. */
import type { TopResponse } from "@kvorum/proto";
import type { Order } from "../../diagnosis/traffic/load.ts";
import type { Answer, FoundMember } from "../../diagnosis/traffic/member-finder.ts";
import { requestTop } from "../../diagnosis/traffic/top-sample.ts";
import { summarizeError } from "../../session/error-summary.ts";

/** The members are found again after this many polls, because they may have been added, removed or restarted. */
const POLLS_PER_SEARCH = 5;

export class TopPoller {
  readonly #findMembers: () => Promise<readonly FoundMember[]>;
  readonly #onChange: () => void;
  readonly #latest = new Map<string, Answer<TopResponse>>();
  readonly #pending = new Set<string>();
  #members: readonly FoundMember[] = [];
  #isSearching = false;
  #polls = 0;
  /** Why the members are unknown. */
  error: string | undefined;

  constructor(findMembers: () => Promise<readonly FoundMember[]>, onChange: () => void) {
    this.#findMembers = findMembers;
    this.#onChange = onChange;
  }

  get answers(): readonly Answer<TopResponse>[] {
    const waiting = { result: { missing: "waiting for its response" }, appliedIndex: 0 };
    return this.#members.map(({ name }) => this.#latest.get(name) ?? { member: name, ...waiting });
  }

  /** Asks every member that has answered the previous request. */
  poll(order: Order): void {
    const isDue = this.#polls++ % POLLS_PER_SEARCH === 0 || this.#members.length === 0;
    if (isDue && !this.#isSearching) void this.#search(order);
    this.#askAll(order);
  }

  async #search(order: Order): Promise<void> {
    this.#isSearching = true;
    try {
      this.#members = await this.#findMembers();
      this.error = undefined;
      this.#askAll(order);
    } catch (error) {
      // The known members may outlive the configured endpoints, so they are still polled.
      if (this.#members.length === 0) this.error = summarizeError(error);
    }
    this.#isSearching = false;
    this.#onChange();
  }

  #askAll(order: Order): void {
    for (const member of this.#members) {
      if (!this.#pending.has(member.name)) void this.#ask(member, order);
    }
  }

  async #ask(member: FoundMember, order: Order): Promise<void> {
    this.#pending.add(member.name);
    this.#latest.set(member.name, await member.ask(requestTop(order)));
    this.#pending.delete(member.name);
    this.#onChange();
  }
}
