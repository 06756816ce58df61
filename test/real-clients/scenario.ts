/** The scenario that every client runs. One watch stays open throughout, and must deliver every change. */
import { setTimeout as pause } from "node:timers/promises";
import type { Driver } from "./driver.ts";
import { abbreviate, type Run, Transcript } from "./transcript.ts";

/** The gRPC libraries of Go and Java raise this interval to their minimum of 10 s. */
export const PING_SECONDS = 3;
export const REVISION_KEYS = 10_000;
/** A server that enforces etcd's default ping limit closes the connection at the fourth ping. */
const IDLE_MS = 7 * PING_SECONDS * 1000;
const TTL = "600";

type Pair = readonly [key: string, value: string];

/** Checks each response against the expected keys and values, and leaves the other details to the transcript. */
class Session {
  readonly transcript = new Transcript();
  readonly #driver: Driver;
  /** Keeps the clients of one server apart. */
  readonly prefix: string;

  constructor(driver: Driver, prefix: string) {
    this.#driver = driver;
    this.prefix = prefix;
  }

  async call(words: readonly string[], expected: string | RegExp = "ok"): Promise<string> {
    const response = await this.#driver.call(words);
    this.#check(words[0]!, response, expected);
    return response;
  }

  /** Resolves to the revision of the first key. */
  async list(prefix: string, pairs: readonly Pair[]): Promise<string> {
    const response = await this.call(["list", prefix], ["ok", ...pairs.map(String)].join(" "));
    return /,(\d+)(?: |$)/.exec(response)?.[1] ?? "";
  }

  async expectEvents(type: "PUT" | "DELETE", pairs: readonly Pair[]): Promise<void> {
    const expected = pairs.map(([key, value]) => `${type} ${key},${type === "PUT" ? value : ""}`);
    const events = await this.#driver.nextEvents(pairs.length);
    this.#check("events", events.join(" "), expected.join(" "));
  }

  async put(...pair: Pair): Promise<void> {
    await this.call(["put", ...pair]);
    await this.expectEvents("PUT", [pair]);
  }

  /** Puts the pairs in one transaction, after another transaction has failed its comparison. */
  async commit(pairs: readonly Pair[]): Promise<void> {
    const guard = `${this.prefix}guard`;
    await this.call(["txn", guard, "closed", guard, "broken"], "ok false");
    await this.call(["txn", guard, "open", ...pairs.flat()], "ok true");
    await this.expectEvents("PUT", pairs);
  }

  async delete(prefix: string, pairs: readonly Pair[]): Promise<void> {
    await this.call(["delete", prefix]);
    await this.expectEvents("DELETE", pairs);
    await this.list(prefix, []);
  }

  /** The libraries choose a lock's key and value, so the transcript omits them. */
  async expectHolders(lock: string, count: number): Promise<void> {
    const response = await this.#driver.call(["list", lock]);
    this.#check(
      "holders",
      `${response.split(" ")[0]} ${response.split(lock).length - 1}`,
      `ok ${count}`,
    );
  }

  #check(label: string, output: string, expected: string | RegExp): void {
    this.transcript.record(label, output);
    const actual = output.replaceAll(/,\d+,\d+(?= |$)/g, "");
    if (typeof expected === "string" ? actual === expected : expected.test(actual)) return;
    throw new Error(
      `${label}: expected ${abbreviate(String(expected))}, got ${abbreviate(actual)}`,
    );
  }
}

async function startWatch(session: Session): Promise<void> {
  const guard: Pair = [`${session.prefix}guard`, "open"];
  await session.call(["put", ...guard]);
  // A watch from this revision misses nothing, even if the library returns before the server has created it.
  await session.call(["watch", session.prefix, await session.list(session.prefix, [guard])]);
  await session.expectEvents("PUT", [guard]);
}

async function useValues(session: Session, size: number): Promise<void> {
  const prefix = `${session.prefix}${size}/`;
  const pair = (name: string, text: string): Pair => [prefix + name, "".padEnd(size, text)];
  const [first, second, leased] = [pair("a", "first"), pair("b", "second"), pair("c", "leased")];
  await session.put(...pair("a", "replaced"));
  await session.put(...first);
  await session.commit([second]);
  await session.call(["grant", TTL]);
  await session.call(["attach", ...leased]);
  await session.expectEvents("PUT", [leased]);
  await session.call(["renew"], `ok ${TTL}`);
  await session.list(prefix, [first, second, leased]);
  await session.call(["revoke"]);
  await session.expectEvents("DELETE", [leased]);
  await session.call(["attach", ...leased], /^error .*lease not found/);
  await session.delete(prefix, [first, second]);
}

async function useLargeRevision(session: Session): Promise<void> {
  const prefix = `${session.prefix}many/`;
  const pairs = Array.from(
    { length: REVISION_KEYS },
    (_, i): Pair => [prefix + (REVISION_KEYS + i), `v${i}`],
  );
  await session.commit(pairs);
  const revision = await session.list(prefix, pairs);
  await session.delete(prefix, pairs);
  // A second watch reads both revisions from the history.
  await session.call(["watch", prefix, revision]);
  await session.expectEvents("PUT", pairs);
  await session.expectEvents("DELETE", pairs);
}

async function holdWhileIdle(session: Session, onIdle: () => void): Promise<void> {
  const lock = `/locks${session.prefix}door`;
  const leased: Pair = [`${session.prefix}leased`, "held"];
  await session.call(["grant", TTL]);
  await session.call(["attach", ...leased]);
  await session.expectEvents("PUT", [leased]);
  await session.call(["lock", lock]);
  onIdle();
  await pause(IDLE_MS);
  await session.put(`${session.prefix}later`, "awake");
  await session.call(["renew"], `ok ${TTL}`);
  await session.list(leased[0], [leased]);
  await session.expectHolders(lock, 1);
  await session.call(["unlock"]);
  await session.expectHolders(lock, 0);
}

const STAGES: Record<string, (session: Session, onIdle: () => void) => Promise<void>> = {
  "the start of the watch": startWatch,
  "small values": (session) => useValues(session, 10),
  "1 MB values": (session) => useValues(session, 1_000_000),
  "a 10,000-key revision": useLargeRevision,
  "the idle period": holdWhileIdle,
};

export async function runScenario(
  driver: Driver,
  prefix: string,
  onIdle: () => void,
): Promise<Run> {
  const session = new Session(driver, prefix);
  const { lines } = session.transcript;
  for (const [name, stage] of Object.entries(STAGES)) {
    try {
      await stage(session, onIdle);
    } catch (error) {
      return { lines, failure: `${name}: ${(error as Error).message}` };
    }
  }
  return { lines };
}
