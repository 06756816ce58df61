/**
 * Random tokens that every member keeps in memory and expires after a period of disuse. New tokens are distributed
 * through the log but are not replicated state, so clients must authenticate again after a restart. The log holds only
 * token hashes, so reading it, or a backup of it, does not allow impersonating a client.
 */
import { hash } from "node:crypto";
import type { Clock, Random } from "../../base/env/env.ts";

const LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const TOKEN_LETTER_COUNT = 16;
const SWEEPS_PER_TTL = 8;

interface Bearer {
  readonly user: string;
  deadlineMs: number;
}

export interface SimpleTokensOptions {
  readonly clock: Clock;
  /** An unused token expires after this time. */
  readonly ttlMs: number;
}

export class SimpleTokens {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** Authenticated users by token hash. */
  readonly #bearers = new Map<string, Bearer>();
  #nextSweepMs = 0;

  constructor({ clock, ttlMs }: SimpleTokensOptions) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  assign(tokenHash: string, user: string): void {
    this.#bearers.set(tokenHash, { user, deadlineMs: this.#clock.monotonicMs() + this.#ttlMs });
  }

  /** Returns the token's user and resets its TTL. */
  getUser(token: string): string | undefined {
    const bearer = this.#bearers.get(hashToken(token));
    const nowMs = this.#clock.monotonicMs();
    if (bearer === undefined || bearer.deadlineMs <= nowMs) return undefined;
    bearer.deadlineMs = nowMs + this.#ttlMs;
    return bearer.user;
  }

  invalidateUser(user: string): void {
    for (const [token, bearer] of this.#bearers) {
      if (bearer.user === user) this.#bearers.delete(token);
    }
  }

  invalidateAll(): void {
    this.#bearers.clear();
  }

  /** Periodically evicts expired tokens. */
  tick(nowMs: number): void {
    if (nowMs < this.#nextSweepMs) return;
    this.#nextSweepMs = nowMs + this.#ttlMs / SWEEPS_PER_TTL;
    for (const [token, { deadlineMs }] of this.#bearers) {
      if (deadlineMs <= nowMs) this.#bearers.delete(token);
    }
  }
}

export function hashToken(token: string): string {
  return hash("sha256", token, "base64");
}

/** Creates a token in etcd's format: random letters followed by the applied index at creation. */
export function createSimpleToken(random: Random, appliedIndex: number): string {
  const letters = Array.from(
    { length: TOKEN_LETTER_COUNT },
    () => LETTERS[random.nextInt(LETTERS.length)],
  );
  return `${letters.join("")}.${appliedIndex}`;
}
