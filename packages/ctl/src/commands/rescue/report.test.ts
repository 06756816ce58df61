import assert from "node:assert/strict";
import { test } from "node:test";
import { unstyled } from "../../io/style.ts";
import { type SurvivingMember, rescueReport } from "./report.ts";
import { formatNextSteps, formatSummary } from "./summary.ts";

const NOW = Date.UTC(2026, 0, 31, 12);
const survivors: readonly SurvivingMember[] = [
  {
    name: "m1",
    term: 4,
    lastIndex: 1207,
    appliedIndex: 1206,
    revision: 981,
    writtenMs: NOW - 12 * 60_000,
    dataDir: "/var/lib/kvorum/m1",
  },
  {
    name: "old\u001b[2Jname",
    term: 3,
    lastIndex: 90_190,
    appliedIndex: 90_190,
    revision: 70,
    writtenMs: undefined,
    dataDir: "/mnt/m2",
  },
];

test("surviving members are listed in a table, followed by the possible data loss", () => {
  const summary = {
    newest: survivors[0]!,
    lost: ["m3", "m4", "m5"],
    mayLackWrites: true,
    archive: { state: "none" },
  } as const;
  const report = rescueReport(
    { survivors, lost: summary.lost, remarks: formatSummary(summary), details: { rescued: false } },
    NOW,
  );
  assert.equal(
    report.lines(unstyled).join("\n"),
    `\
MEMBER            TERM   LAST  APPLIED  REVISION  WRITTEN  PLACE
m1                   4   1207     1206       981      12m  /var/lib/kvorum/m1
"old\\x1b[2Jname"     3  90190    90190        70        -  /mnt/m2

m1 has the newest data. Lost: m3, m4 and m5.
Writes after revision 981 may be missing if only the lost members had acknowledged them.
m1 knows of no backup archive. If the cluster had one, name it with --from.`,
  );
  const json = JSON.parse(JSON.stringify(report.json())) as { members: unknown[]; lost: unknown };
  assert.deepEqual(json.lost, ["m3", "m4", "m5"]);
  assert.deepEqual(json.members[0], {
    name: "m1",
    term: 4,
    lastIndex: 1207,
    appliedIndex: 1206,
    revision: 981,
    dataDir: "/var/lib/kvorum/m1",
    written: "2026-01-31T11:48:00.000Z",
  });
});

test("no write is missing when the lost members are fewer than a quorum", () => {
  const [newest] = survivors;
  const lines = formatSummary({
    newest: newest!,
    lost: ["m2"],
    mayLackWrites: false,
    archive: { state: "none" },
  });
  assert.deepEqual(lines, ["m1 has the newest data. Lost: m2.", "No committed write is missing."]);
});

test("a survivor has the newest data only if its archive has been found to hold no more", () => {
  const claims = (
    ["skipped", "unreachable", "current", "recoverable", "ahead", "diverged"] as const
  ).filter((state) => {
    const summary = { newest: survivors[0]!, lost: ["m2", "m3"], mayLackWrites: true };
    return formatSummary({ ...summary, archive: { state } })
      .join()
      .includes("newest data");
  });
  assert.deepEqual(claims, ["current"]);
});

test("the follow-up commands can be pasted into a shell", () => {
  const lines = formatNextSteps({
    name: "m1",
    dataDir: "/var/lib/my data",
    clientUrls: ["http://10.0.0.1:2379"],
  });
  assert.deepEqual(lines, [
    "Start m1 with its usual flags or service:",
    "  kvorum --name m1 --data-dir '/var/lib/my data' …",
    "Then add new members one at a time. This prints the command that starts a member on its host:",
    "  kvorumctl member invite --endpoints=http://10.0.0.1:2379",
  ]);
});
