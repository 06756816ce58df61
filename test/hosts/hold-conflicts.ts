import type { Hold } from "./application/messages.ts";

/** Finds each change of holder that did not raise the token. Holders that overlap alternate, and so cause one too. */
export function findHoldConflicts(holds: readonly Hold[]): string[] {
  const latest = new Map<string, Hold>();
  return holds
    .toSorted((a, b) => a.at - b.at)
    .flatMap((hold) => {
      const { resource, holder, token } = hold;
      const previous = latest.get(resource);
      latest.set(resource, hold);
      if (previous === undefined || previous.holder === holder || previous.token < token) return [];
      return `${holder} held the ${resource} with token ${token} after ${previous.holder} with ${previous.token}`;
    });
}
