/** Keeps docs/reference/safeguards.md complete for the safeguards that the code enumerates, and its probes current. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { MemberFault } from "../packages/proto/src/member-details.ts";
import { ManualClock } from "../packages/server/src/base/env/testing/manual-clock.ts";
import { Rejections } from "../packages/server/src/transport/rpc/rejections.ts";
import { PROBES } from "./safeguards/probes.ts";

const ROOT = join(import.meta.dirname, "..");
const PAGE = readFileSync(join(ROOT, "docs/reference/safeguards.md"), "utf8");
/** The first two rows are the table's header. */
const TRIGGERS = [...PAGE.matchAll(/^\| ([^|]+)(?: \| [^|]+){3} \|$/gm)]
  .slice(2)
  .map((row) => row[1]!.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1"));

/** The compiler requires every kind. */
const FAULTS: Record<MemberFault["kind"], true> = {
  fenced: true,
  diverged: true,
  outOfMemory: true,
  noLeader: true,
  replicationStalled: true,
  diskFull: true,
  diskStalled: true,
  diskError: true,
  applyStalled: true,
  fileLost: true,
  corrupt: true,
};

test("the table of safeguards has a full row for each rejection reason and fault, and names no others", () => {
  const names = [...TRIGGERS.join().matchAll(/\(`([^)]+)`\)/g)].flatMap((list) =>
    list[1]!.split("`, `"),
  );
  const { totals } = new Rejections(new ManualClock(), { warn: () => undefined });
  assert.deepEqual(names.sort(), [...totals.keys(), ...Object.keys(FAULTS)].sort());
});

test("each row has one probe, and each probe one row", () => {
  const keys = Object.keys(PROBES);
  const rows = TRIGGERS.filter((row) => keys.filter((key) => row.includes(key)).length !== 1);
  const probes = keys.filter((key) => TRIGGERS.filter((row) => row.includes(key)).length !== 1);
  assert.deepEqual({ rows, probes }, { rows: [], probes: [] });
});

test("the messages and metrics of the probes occur in the product's code", () => {
  const code = ["packages/proto/src", "packages/server/src"]
    .flatMap((dir) =>
      readdirSync(join(ROOT, dir), { recursive: true, encoding: "utf8" })
        .filter((path) => path.endsWith(".ts") && !/\.test\.ts$|\btesting\b/.test(path))
        .map((path) => readFileSync(join(ROOT, dir, path), "utf8")),
    )
    .join("\n")
    .replaceAll(/^ *(\/\/|\/?\*).*/gm, "");
  const texts = Object.values(PROBES).flatMap((probe) => probe.texts);
  assert.deepEqual(
    texts.filter((text) => !code.includes(text)),
    [],
  );
});
