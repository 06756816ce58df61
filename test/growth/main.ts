/** Usage: `pnpm test growth [--limit-mib 512] [--seed N] [--kinds hot,leases] [--members 3] [--key-bytes 4000]` */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { Cluster } from "../harness/cluster.ts";
import { AgedStore, KINDS } from "./aged-store.ts";
import { emulateLimit } from "./emulated-limit.ts";
import { fillAndRecover } from "./fill-and-recover.ts";

const { values } = parseArgs({
  options: {
    "limit-mib": { type: "string", default: "512" },
    seed: { type: "string", default: "1" },
    kinds: { type: "string", default: KINDS.join() },
    members: { type: "string", default: "3" },
    "key-bytes": { type: "string", default: "4000" },
  },
});
const kinds = values.kinds
  .split(",")
  .map((name) => KINDS.find((kind) => kind === name) ?? assert.fail(`kinds are ${KINDS.join()}`));
const flags = { "quota-backend-bytes": String(2 ** 34), "election-timeout": "5000" };
const cluster = await Cluster.create({ size: Number(values.members), flags });
await fillAndRecover({
  cluster,
  store: new AgedStore({
    seed: Number(values.seed),
    kinds,
    longKeyBytes: Number(values["key-bytes"]),
  }),
  limit: emulateLimit(cluster.members, Number(values["limit-mib"])),
  log: (line) => console.log(`${Math.round(performance.now() / 1000)} s: ${line}`),
});
console.log("1 passed, 0 failed");
