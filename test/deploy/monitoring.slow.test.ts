/** Checks that all metrics used by the alerts and dashboard exist. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { waitFor } from "../harness/wait-for.ts";
import {
  alertRules,
  dashboardQueries,
  CONDITIONAL_METRICS,
  startMonitoredCluster,
} from "./monitoring.ts";

const withoutSelectors = (expr: string): string => expr.replaceAll(/\{[^}]*\}/g, "");

test("members export every metric that the alerts and dashboard use", async () => {
  const exprs = [...alertRules(), ...dashboardQueries()].map(({ expr }) => withoutSelectors(expr));
  // A name before a parenthesis is a PromQL function.
  const queried = new Set(
    exprs.flatMap((expr) => expr.match(/\b[a-z]+(?:_[a-z]+){2,}\b(?!\()/g) ?? []),
  );
  for (const metric of CONDITIONAL_METRICS) queried.delete(metric);
  assert.ok(queried.size > 30, `only ${queried.size} metrics found`);
  const cluster = await startMonitoredCluster();
  try {
    await waitFor(async () => {
      const text = await (await fetch(`${cluster.member(0).clientUrl}/metrics`)).text();
      const served = new Set(text.match(/^\w+/gm));
      const missing = [...queried].filter((name) => !served.has(name));
      if (missing.length > 0) throw new Error(`not served: ${missing.join(", ")}`);
      return true;
    }, "all metrics");
  } finally {
    await cluster.dispose();
  }
});
