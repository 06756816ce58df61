/** A short version of `pnpm test soak`, without Kubernetes and too short for memory to level off. */
import { test } from "node:test";
import { soak } from "./soak.ts";

const skip = process.platform !== "linux" && "measuring members needs /proc";

test("churn beyond the quota raises no alarm and loses no write", { skip }, async (t) => {
  await soak({
    quotaBytes: 256 * 1024 * 1024,
    quotas: 1.75,
    faultInterval: 0.2,
    seed: 1,
    log: (line) => t.diagnostic(line),
  });
});
