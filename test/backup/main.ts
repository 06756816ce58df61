/**
 * Usage: `pnpm test backup [--keys 100000]` for snapshot files of a large store, or
 * `pnpm test backup continuous [--store dir|minio|rclone] [--seed 1]`. The last line is `N passed, N failed`.
 */
import { parseArgs } from "node:util";
import { STORE_KINDS } from "./archive-location.ts";
import { testContinuous } from "./continuous.ts";
import { testLargeStore } from "./large-store.ts";
import { Results } from "./results.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    keys: { type: "string", default: "100000" },
    store: { type: "string", default: "dir" },
    seed: { type: "string", default: "1" },
  },
});
const mode = positionals.join(" ");
const store = STORE_KINDS.find((kind) => kind === values.store);
if (store === undefined || !["", "continuous"].includes(mode) || !/^\d+$/.test(values.seed)) {
  console.error(
    `usage: pnpm test backup [--keys N] | continuous [--store ${STORE_KINDS.join("|")}] [--seed N]`,
  );
  process.exit(2);
}
const results = new Results();
if (mode === "") await testLargeStore(results, Number(values.keys));
else await testContinuous(results, store, Number(values.seed));
process.exit(results.finish());
