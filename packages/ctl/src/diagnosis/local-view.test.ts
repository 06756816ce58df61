import assert from "node:assert/strict";
import { test } from "node:test";
import { STARTUP_DISK_FULL } from "@kvorum/proto";
import { QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import { type PageRequester, readLocalReport, readOpenEndpoints } from "./local-view.ts";
import { cluster, down, member } from "./testing/observations.ts";

function serving(pages: Readonly<Record<string, readonly [number, string]>>): PageRequester {
  return (path) => {
    const [statusCode, text] = pages[path] ?? [404, "404 page not found"];
    const times = {
      clock: undefined,
      sentAt: 0,
      receivedAt: 0,
      certificateExpiry: undefined,
      chain: [],
    };
    return Promise.resolve({ value: { statusCode, text, ...times } });
  };
}

const metricsText = (hasLeader: number): string =>
  `etcd_server_id{server_id="ab"} 1\netcd_server_has_leader ${hasLeader}\n`;

test("etcd's open endpoints tell whether a member has a leader and can read", async () => {
  const leaderless = await readOpenEndpoints(serving({ "/metrics": [200, metricsText(0)] }));
  assert.deepEqual([leaderless?.status.header?.memberId, leaderless?.status.leader], [0xabn, 0n]);
  const health = [503, '{"health":"false","reason":"RANGE ERROR:timed out"}'] as const;
  const cutOff = await readOpenEndpoints(
    serving({ "/metrics": [200, metricsText(1)], "/health": health }),
  );
  assert.equal(cutOff?.readError, "RANGE ERROR:timed out");
});

test("a server that is not a member yields no view", async () => {
  assert.equal(await readOpenEndpoints(serving({})), undefined);
  assert.deepEqual(await readLocalReport(serving({}), undefined, { shouldRead: true }), {
    missing: "/diagnosis returned no report (HTTP 404)",
  });
});

test("a member that a full disk keeps from starting is reported with that cause and remedy", async () => {
  const request = serving({ "/diagnosis": [503, STARTUP_DISK_FULL] });
  const status = await readLocalReport(request, undefined, { shouldRead: true });
  assert.ok("missing" in status, "the member has no report");
  const state = cluster([member(1), member(2), { ...down(3), status }]);
  const [finding] = diagnose(state, QUICK_CHECKS).findings;
  assert.match(`${finding?.problem}; ${finding?.next.join()}`, /disk is full; free up space[^,]*$/);
});
