/**
 * The cluster of a context, which tells whether another endpoint belongs to it. Only the context's own endpoints see
 * its certificate, and its password is not used at all.
 */
import type { Identity } from "@kvorum/client";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Host } from "../host/host.ts";
import { clientOptions } from "../connection/client-options.ts";
import { hasAddress } from "./address.ts";
import { endpointsOf, onlyContext } from "./choose-context.ts";
import type { Context } from "./context-file.ts";
import { knownId, rememberId } from "./known-ids.ts";
import { Probe } from "./probe.ts";

/** How long a cluster that does not answer may delay a write to another one. */
const PATIENCE_MS = 2000;
/** With a known id, the answer matters only if a restore has changed it. */
const PATIENCE_WITH_ID_MS = 1000;

/**
 * `probably`: the cluster id is the same, but clusters that were founded with the same flags share it. `unknown`: the
 * context's cluster has never answered.
 */
export type Belonging = "yes" | "probably" | "no" | "unknown";

/** An endpoint that is about to get a write. */
export interface Target {
  readonly probe: Probe;
  readonly identity: () => Promise<Identity>;
}

interface Answer {
  readonly probe: Probe;
  readonly identity: Identity;
}

const orNothing = <T>(promise: Promise<T>): Promise<T | undefined> =>
  promise.catch(() => undefined);

/** Also limits what has no timeout of its own: the lookup of SRV records, and the search for a failure's cause. */
async function within<T>(milliseconds: number, promise: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), Math.min(milliseconds, 2 ** 31 - 1));
  });
  try {
    return await Promise.race([orNothing(promise), late]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Compares two endpoints with the same cluster id and member id. One member's revision and term never decrease, and
 * it has one name and one set of URLs. Only proof counts: without an answer, they may be the same.
 */
async function areDifferentMembers(own: Probe, other: Probe, id: bigint): Promise<boolean> {
  const before = await own.identify(PATIENCE_MS);
  const between = await other.identify(PATIENCE_MS);
  const after = await own.identify(PATIENCE_MS);
  // A load balancer may have switched to another member.
  if ([before, between, after].some(({ memberId }) => memberId !== id)) return false;
  for (const field of ["revision", "raftTerm"] as const) {
    const [first, second, third] = [before[field], between[field], after[field]];
    if (first > 0 && second > 0 && third > 0 && (second < first || second > third)) return true;
  }
  const [here, there] = await Promise.all(
    [own, other].map(async (probe) => {
      const member = (await probe.members(PATIENCE_MS)).find(({ ID }) => ID === id);
      return member?.name ? [member.name, ...member.clientURLs].join(" ") : undefined;
    }),
  );
  return here !== undefined && there !== undefined && here !== there;
}

export class ContextCluster {
  readonly context: Context;
  readonly #flags: FlagValues;
  readonly #host: Host;
  readonly #probes: Probe[] = [];
  #answers: readonly Promise<Answer>[] = [];
  #id: Promise<bigint | undefined> | undefined;
  #isClosed = false;

  /** Uses only the timeouts and limits of `flags`. */
  constructor(context: Context, flags: FlagValues, host: Host) {
    this.context = context;
    this.#flags = onlyContext(flags, context);
    this.#host = host;
  }

  /** True when the context names this endpoint itself. Asks nobody. */
  lists(endpoint: string): boolean {
    return hasAddress(endpointsOf(this.context), endpoint);
  }

  /** Asks once for the present id, and remembers it. Undefined if no endpoint answers in time. */
  liveId(timeoutMs: number): Promise<bigint | undefined> {
    this.#id ??= within(timeoutMs, this.#ask(timeoutMs));
    return this.#id;
  }

  /** Rejects if the target does not say who it is. */
  async holds(target: Target): Promise<Belonging> {
    if (this.lists(target.probe.endpoint)) return "yes";
    const known = knownId(this.#host.env, this.context);
    const [identity, live] = await Promise.all([
      target.identity(),
      this.liveId(known === undefined ? PATIENCE_MS : PATIENCE_WITH_ID_MS),
    ]);
    if (live !== undefined) {
      return live === identity.clusterId ? this.#compare(target.probe, identity) : "no";
    }
    if (known === identity.clusterId) return "probably";
    if (await this.#isFellowMember(target.probe, identity)) return "probably";
    return known === undefined ? "unknown" : "no";
  }

  close(): void {
    this.#isClosed = true;
    for (const probe of this.#probes) probe.close();
  }

  async #ask(timeoutMs: number): Promise<bigint | undefined> {
    const options = await clientOptions(this.#flags, this.#host, undefined);
    if (this.#isClosed) return undefined;
    this.#probes.push(...options.endpoints.map((endpoint) => new Probe(options, endpoint)));
    this.#answers = this.#probes.map(async (probe) => {
      const identity = await probe.identify(timeoutMs);
      if (identity.clusterId === 0n) throw new Error(`${probe.endpoint} tells no cluster id`);
      return { probe, identity };
    });
    const { clusterId } = (await Promise.any(this.#answers)).identity;
    rememberId(this.#host.env, this.context, clusterId);
    return clusterId;
  }

  /** Tells a member of this cluster from one of an unrelated cluster with the same id, as far as reading can. */
  async #compare(target: Probe, { memberId }: Identity): Promise<Belonging> {
    const candidates = this.#answers.map(async (answer) => {
      const { probe, identity } = await answer;
      if (identity.memberId !== memberId) throw new Error(`${probe.endpoint} is another member`);
      return probe;
    });
    const own = await within(PATIENCE_MS, Promise.any(candidates));
    if (own === undefined) return "probably";
    return (await orNothing(areDifferentMembers(own, target, memberId))) === true ? "no" : "yes";
  }

  /**
   * True when the target's cluster has another member at one of the context's endpoints. The target's own URL proves
   * nothing: it answers and the context's endpoints do not, so they are not the same place.
   */
  async #isFellowMember(target: Probe, { memberId }: Identity): Promise<boolean> {
    const members = (await orNothing(target.members(PATIENCE_MS))) ?? [];
    const others = members.filter(({ ID }) => ID !== memberId);
    return others.some(({ clientURLs }) => clientURLs.some((url) => this.lists(url)));
  }
}
