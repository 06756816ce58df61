/** Bugs with which one client harms the others. The bystander simulation has no case for any of them. */
import type { Edit, Mutation } from "./mutations.ts";

const GUARD = "member/memory/memory-guard.ts";
const NO_MEMORY = /failed: kvorum: not enough memory/;

/** A lagging watcher holds each compaction for a minute, whatever waits for it. */
const LONG_GRACE: Edit = {
  file: "store/mvcc/compaction/compaction-grace.ts",
  find: "+ EXPEDITED_GRACE_MS;",
  replace: "+ GRACE_MS;",
};

export const BYSTANDER_MUTATIONS: readonly Mutation[] = [
  {
    name: "slow-watcher-holds-commands",
    simulation: "bystanders",
    edits: [LONG_GRACE],
    symptom: /(Compact|Defragment) failed: context deadline exceeded/,
    firstSeed: 184,
  },
  {
    name: "slow-watcher-throttles-writes",
    simulation: "bystanders",
    edits: [
      LONG_GRACE,
      { file: "member/space/space-guard.ts", find: " || store.isCompactionInGrace", replace: "" },
    ],
    symptom: /^a (put|read) (waited|failed: context deadline exceeded)/,
    firstSeed: 15880,
  },
  {
    name: "restrained-leak-keeps-reservation",
    simulation: "bystanders",
    edits: [{ file: GUARD, find: "clients.unrestrained ?? clients.used", replace: "clients.used" }],
    symptom: NO_MEMORY,
    firstSeed: 701,
  },
  {
    name: "reservation-survives-restart",
    simulation: "bystanders",
    edits: [
      // The bootstrap options outlive a simulated process, so they can stand for a file.
      {
        file: "member/member-services.ts",
        find: "new MemoryGuard({",
        replace: "new MemoryGuard({ file: deps.bootstrap,",
      },
      {
        file: GUARD,
        find: "this.#options = options;",
        replace: "this.#options = options; this.loaded = options.file.reserved;",
      },
      {
        file: GUARD,
        find: "new MemoryBudget(limits, unreserved.data, this.#reserved).reserve(held);",
        replace: `this.loaded
          ? new MemoryBudget(limits, unreserved.data, this.loaded)
          : new MemoryBudget(limits, unreserved.data, this.#reserved).reserve(held);
          if (reserved.reserved.process > (this.#options.file.reserved?.process ?? 0)) this.#options.file.reserved = reserved.reserved;`,
      },
    ],
    symptom: NO_MEMORY,
    firstSeed: 429,
  },
];
