import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../env/testing/manual-clock.ts";
import { ServiceReports } from "./service-reports.ts";

function open(watchdogMs: number | undefined) {
  const notifications: Readonly<Record<string, string>>[] = [];
  const notify = async (state: Readonly<Record<string, string>>): Promise<void> => {
    notifications.push(state);
  };
  const clock = new ManualClock();
  const member = { status: "leader, revision 1" };
  const reports = new ServiceReports({ watchdogMs, notify }, clock, () => member.status);
  return { told: notifications, clock, member, reports };
}

test("the service manager is notified of readiness and of status changes", async () => {
  const { told: notifications, clock, member, reports } = open(undefined);
  reports.ready();
  clock.advance(60_000);
  member.status = "leader, revision 2";
  clock.advance(60_000);
  await reports.stopping();
  clock.advance(60_000);
  assert.deepEqual(notifications, [
    { READY: "1", STATUS: "leader, revision 1" },
    { STATUS: "leader, revision 2" },
    { STOPPING: "1", STATUS: "stopping" },
  ]);
});

test("the watchdog gets at least two keep-alives per interval", () => {
  const { told: notifications, clock, reports } = open(3_000);
  reports.ready();
  clock.advance(30_000);
  assert.equal(notifications.filter((state) => state["WATCHDOG"] === "1").length, 21);
});
