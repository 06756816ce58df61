/** Tests the check itself, on a copy of the source from which one item of each kind is removed. */
import assert from "node:assert/strict";
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { findMissing } from "./released.ts";

const root = join(import.meta.dirname, "../..");
const COPIED = [
  "packages",
  "docs/reference",
  "package.json",
  "tsconfig.base.json",
  "tsconfig.check.json",
];

/** The directory in which to replace a text, the replacement, and the expected report. */
const REMOVALS: readonly (readonly [string, string, string, string])[] = [
  [
    "packages/proto/src",
    "export const quorumOf",
    "const quorumOf",
    "values @kvorum/proto: quorumOf (since 0.2.0)",
  ],
  [
    "packages/client/src",
    "export type LeadOptions",
    "type LeadOptions",
    "types kvorum/client: LeadOptions (since 0.2.0)",
  ],
  [
    "packages/proto/src",
    "readonly isHead:",
    "readonly isFirst:",
    "members @kvorum/proto QueueEntry: .isHead (since 0.1.0)",
  ],
  [
    "packages/ctl/src",
    'use: "du ',
    'use: "usage ',
    "command kvorumctl du: --depth --separator --top (since 0.2.0)",
  ],
  [
    "packages/ctl/src",
    '"resume-file"',
    '"position-file"',
    "command kvorumctl watch: --resume-file (since 0.2.0)",
  ],
  [
    "packages/server/src",
    '"leader-priority"',
    '"priority"',
    "command kvorum: --leader-priority (since 0.2.0)",
  ],
  ["packages/server/src", '"verbose"', '"loud"', "command kvorum dev: --verbose (since 0.2.0)"],
  [
    "packages/ctl/src",
    "ETCD_LOCK_REV",
    "LOCK_REV",
    "variables kvorumctl: ETCD_LOCK_REV (since 0.1.0)",
  ],
  [
    "packages/ctl/src",
    "upSince:",
    "startedAt:",
    "json kvorumctl status: members.upSince (since 0.2.0)",
  ],
  [
    "packages/ctl/src",
    "grantedTtl:",
    "granted:",
    "json -o, leaseTimeToLive report: grantedTtl (since 0.2.0)",
  ],
  [
    "packages/proto/proto",
    "bool ignore_lease = 6",
    "bool ignore_lease = 7",
    "message etcdserverpb.PutRequest: ignore_lease=6:bool (since 0.1.0)",
  ],
  [
    "packages/server/src",
    '"kvorum_disk_short"',
    '"kvorum_disk_low"',
    "metrics gauge: kvorum_disk_short (since 0.2.0)",
  ],
  [
    "docs/reference",
    "`side`, `use`",
    "`side`",
    "labels kvorum_certificate_days_left: use (since 0.3.0)",
  ],
];

test("the check names each removed item", async (t) => {
  const copy = mkdtempSync(join(tmpdir(), "kvorum-removals-"));
  t.after(() => rmSync(copy, { recursive: true }));
  const filter = (path: string): boolean => !/\/(dist|node_modules)$/.test(path);
  for (const name of COPIED) {
    cpSync(join(root, name), join(copy, name), { recursive: true, filter });
  }
  const packages = readdirSync(join(root, "packages")).map((name) => `packages/${name}`);
  for (const dir of [".", ...packages]) {
    symlinkSync(join(root, dir, "node_modules"), join(copy, dir, "node_modules"));
  }
  for (const [dir, from, to] of REMOVALS) {
    for (const entry of readdirSync(join(copy, dir), { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      const text = entry.isFile() ? readFileSync(path, "utf8") : "";
      if (text.includes(from)) writeFileSync(path, text.replaceAll(from, to));
    }
  }
  const missing = await findMissing(copy);
  const unreported = REMOVALS.map((row) => row[3]).filter((line) => !missing.includes(line));
  assert.deepEqual(unreported, [], `the check reported:\n${missing.join("\n")}`);
});
