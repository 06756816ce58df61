/** Sessions that take turns holding one lock, and check that they exclude each other. */
import { setTimeout as pause } from "node:timers/promises";
import { type Client, getOp, Mutex, type Session } from "@kvorum/client";

const TTL_SECONDS = 15;
const HOLD_MS = 1500;
const POLL_MS = 400;

export class LockContenders {
  /** The number of times that the lock was held to the end. */
  turns = 0;
  /** False once a command has said that it replaces all keys and leases. */
  isChecked = true;
  readonly #client: Client;
  readonly #name: string;
  readonly #report: (violation: string) => void;
  readonly #holders = new Set<Session>();

  constructor(client: Client, name: string, report: (violation: string) => void) {
    this.#client = client;
    this.#name = name;
    this.#report = report;
  }

  /** Runs one session until a request fails or `signal` aborts. */
  async contend(signal: AbortSignal): Promise<void> {
    const session = await this.#client.session({ ttlSeconds: TTL_SECONDS });
    try {
      for (const mutex = new Mutex(session, this.#name); ;) {
        const isHeld = await mutex.tryLock({ signal, timeoutMs: 10_000 });
        if (isHeld) await this.#hold(session, mutex, signal);
        // After a turn, the others get the chance to take theirs.
        await pause(isHeld ? 2 * POLL_MS : POLL_MS, undefined, { signal });
      }
    } finally {
      await session.close({ timeoutMs: 3000 });
    }
  }

  async #hold(session: Session, mutex: Mutex, signal: AbortSignal): Promise<void> {
    const others = [...this.#holders];
    this.#holders.add(session);
    try {
      for (const other of others) await this.#requireExpired(other, "has two holders");
      await pause(HOLD_MS, undefined, { signal });
      // Without an operation, the transaction would be serializable, and a lagging member could answer it.
      const check = { compare: [mutex.isOwner()], success: [getOp(mutex.key)] };
      const { succeeded } = await this.#client.kv.txn(check);
      if (!succeeded) await this.#requireExpired(session, "was taken from its holder");
    } finally {
      this.#holders.delete(session);
    }
    await mutex.unlock({ signal, timeoutMs: 10_000 });
    this.turns++;
  }

  /** Asks the cluster, because a session on a busy machine may notice its expiry late. */
  async #requireExpired({ leaseId }: Session, problem: string): Promise<void> {
    const { TTL } = await this.#client.lease.timeToLive({ ID: leaseId });
    if (TTL <= 0 || !this.isChecked) return;
    this.#report(`the lock ${this.#name} ${problem}: lease ${leaseId.toString(16)} is alive`);
  }
}
