import assert from "node:assert/strict";
import { test } from "node:test";
import { adviseResume, formatResumeCommand } from "./resume-backup.ts";

const KNOWN = {
  "backup-to": "s3://b/p?region=eu&sse=AES256",
  "backup-recipients": "age1a,age1b",
  "backup-retention": "720h",
};

test("the advice to resume a backup quotes the URL and keeps the recipients", () => {
  const advice = adviseResume(KNOWN);
  assert.equal(
    formatResumeCommand(advice),
    "kvorumctl config set backup-to 's3://b/p?region=eu&sse=AES256' backup-recipients age1a,age1b backup-retention 720h",
  );
  assert.equal(advice.caveat, "");
});

test("unknown backup settings need a choice of recipients, and prune nothing", () => {
  const { args, caveat } = adviseResume();
  assert.equal(args.join(" "), "backup-to URL backup-recipients KEYS backup-retention 0");
  assert.match(caveat, /URL.*KEYS.*retention/);
});

test("resuming an unencrypted backup does not override the members' recipients", () => {
  const { args } = adviseResume({ ...KNOWN, "backup-recipients": "none" });
  assert.ok(!args.includes("backup-recipients"));
});
