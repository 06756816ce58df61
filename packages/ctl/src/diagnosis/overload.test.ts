import assert from "node:assert/strict";
import { test } from "node:test";
import { CHECKS, QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import type { MemberState, MemberTraffic } from "./observations.ts";
import { cluster, deepObservations, down, member, metrics } from "./testing/observations.ts";
import { NO_LOAD } from "./traffic/load.ts";

const load = { ...NO_LOAD, serverMsPerSecond: 900, requestsPerSecond: 450, watchers: 7 };
const batch = { user: "batch", address: "10.0.0.7", load };
const KILL = "kvorumctl block set user batch address 10.0.0.7 --for 10m";

const loaded = (value: MemberTraffic, overrides: Partial<MemberState> = {}): MemberState =>
  member(1, { traffic: { value }, ...overrides });

function stepsOf(check: string, ...members: MemberState[]): readonly string[] {
  const { findings } = diagnose(cluster(members), CHECKS);
  return findings.filter((finding) => finding.check === check).flatMap(({ next }) => next);
}

test("status names the client behind an overload, and the commands that restrain it", () => {
  const { findings } = diagnose(cluster([loaded({ dominant: batch })]), QUICK_CHECKS);
  assert.match(findings[0]?.problem ?? "", /^overloaded by batch at 10.0.0.7, which takes 90% /);
  assert.deepEqual(findings[0]?.next.slice(1), [
    `to stop it now: ${KILL}`,
    "or to slow it down: kvorumctl limit set user batch --requests 50",
  ]);
});

test("a suggested command is safe to paste, whatever the user's name", () => {
  const steps = stepsOf("overload", loaded({ dominant: { ...batch, user: "-y; $(x)" } }));
  assert.match(steps[1] ?? "", /block set --for 10m -- user '-y; \$\(x\)' address 10.0.0.7$/);
});

test("during an overload, a silent member is not to be restarted, but a stopped one is", () => {
  const others = [loaded({ dominant: batch }), member(2)];
  const silent = stepsOf("down", ...others, down(3, "no response"));
  assert.deepEqual(silent, [`batch at 10.0.0.7 may be the cause; first stop it: ${KILL}`]);
  assert.match(stepsOf("down", ...others, down(3))[0] ?? "", /systemctl restart/);
});

test("failing reads are attributed to an overload only if there is one", () => {
  const failing = member(2, { readError: "no response" });
  assert.ok(stepsOf("reads", loaded({ dominant: batch }), failing)[0]?.endsWith(KILL));
  assert.match(stepsOf("reads", loaded({}), failing)[0] ?? "", /^check its links/);
});

test("findings about descriptors and watchers name the client", () => {
  const crowded = loaded(
    { mostConnections: { ...batch, connections: 900 }, mostWatchers: batch },
    {
      metrics: metrics({ process_open_fds: 60_000 }),
      deep: deepObservations({ lagging: { value: 1 } }),
    },
  );
  assert.match(
    stepsOf("files", crowded).join(),
    /^batch at 10.0.0.7 holds 900 .*address 10.0.0.7$/,
  );
  assert.match(stepsOf("watchers", crowded)[1] ?? "", /^batch at 10.0.0.7 has the most watchers/);
});
