import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { answer, topResponse } from "../../diagnosis/testing/traffic.ts";
import type { FoundMember } from "../../diagnosis/traffic/member-finder.ts";
import { sparkline, TopPage } from "./top-page.ts";

test("a sparkline scales to its peak, and shows the newest values", () => {
  assert.equal(sparkline([99, 0, 1, 4, 8], 4), " ▁▄█");
  assert.equal(sparkline([0], 3), "   ");
});

test("a member that hangs is named and asked once, while the others are updated", async () => {
  const users = Object.fromEntries(
    Array.from({ length: 30 }, (_, i) => [`u${i}`, { serverMicros: 1e4 * i, requests: 30 - i }]),
  );
  const asked: string[] = [];
  const member = (name: string, response: Promise<unknown>): FoundMember => ({
    name,
    ask: () => {
      asked.push(name);
      return response as Promise<never>;
    },
  });
  const members = [
    member("m1", Promise.resolve(answer("m1", topResponse(1000, users)))),
    member("m2", new Promise(() => undefined)),
  ];
  const page = new TopPage(
    () => Promise.resolve(members),
    () => undefined,
  );
  for (let i = 0; i < 3; i++) await page.refresh().then(() => nextTurn());
  assert.deepEqual(asked, ["m1", "m2", "m1", "m1"]);
  const screen = (): string[] =>
    page
      .panes({ columns: 60, rows: 10 })
      .flatMap(({ lines }) =>
        lines.map(({ cells }) => cells.map(({ text }) => text.trim()).join("|")),
      );
  assert.deepEqual(screen(), [
    "1 of 2 members, sorted by time",
    "m2 is missing: waiting for its response",
    "CLIENT|TIME|REQ/S|BYTES/S|TREND",
    "u29 at 10.0.0.7|29%|1.0|0 B|███",
    "PREFIX|TIME|REQ/S|BYTES/S|TREND",
    "/u29/|29%|1.0|0 B|███",
    "KEY|TIME|REQ/S|BYTES/S|TREND",
    "/u29/k|29%|1.0|0 B|███",
    "MEMBER|TIME|REQ/S|BYTES/S|TREND",
    "m1|435%|465|0 B|███",
  ]);
  page.onKey("s");
  assert.match(screen()[3] ?? "", /^u0 at/);
});

test("throttling is shown on a narrow terminal, however busy the other columns are", async () => {
  const usage = { serverMicros: 1, requests: 1, bytes: 1, watchers: 1, leases: 1, throttled: 1 };
  const ask = () => Promise.resolve(answer("m1", topResponse(1000, { app: usage })) as never);
  const page = new TopPage(
    () => Promise.resolve([{ name: "m1", ask }]),
    () => undefined,
  );
  await page.refresh().then(() => nextTurn());
  for (const columns of [60, 80]) {
    assert.match(JSON.stringify(page.panes({ columns, rows: 24 })), /TIME.*THROTTLED\/S/);
  }
});
