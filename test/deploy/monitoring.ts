/** Tests the alerts and the dashboard against a Prometheus that scrapes a cluster under load. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parse } from "yaml";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import { runCommand, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { deployDir } from "./dockerfile.ts";

export interface AlertRule {
  readonly alert: string;
  readonly expr: string;
}

interface Panel {
  readonly title: string;
  readonly targets?: readonly { readonly expr: string }[];
}

export const rulesFile = join(deployDir, "prometheus-rules.yml");

export function alertRules(): AlertRule[] {
  const file = parse(readFileSync(rulesFile, "utf8")) as { groups: { rules: AlertRule[] }[] };
  return file.groups.flatMap(({ rules }) => rules);
}

/** The queries of all panels, each with the panel's title. */
export function dashboardQueries(): { title: string; expr: string }[] {
  const text = readFileSync(join(deployDir, "grafana-dashboard.json"), "utf8");
  const { panels } = JSON.parse(text) as { panels: Panel[] };
  return panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ title, expr })));
}

/** Checks with `promtool` that the rules are valid and fire when they should. */
export async function checkAlerts(): Promise<void> {
  for (const args of [
    ["check", "rules", rulesFile],
    ["test", "rules", join(import.meta.dirname, "prometheus-rules-test.yml")],
    ["test", "rules", join(import.meta.dirname, "prometheus-backup-rules-test.yml")],
  ]) {
    // The tests take seconds of CPU time, which the release tests share with other steps.
    const { code, stdout, stderr } = await runCommand("promtool", args, { timeoutMs: 300_000 });
    assert.equal(code, 0, stdout + stderr);
  }
}

/** These metrics exist only while an alarm is active, or with TLS. */
export const CONDITIONAL_METRICS = [
  "etcd_debugging_server_alarms",
  "kvorum_certificate_days_left",
  "kvorum_client_certificate_expiry_timestamp_seconds",
  "kvorum_member_certificate_expiry_timestamp_seconds",
  "kvorum_member_certificate_renewal_overdue",
  "kvorum_member_is_signer",
] as const;

const SCRAPE_SECONDS = 1;
const RATE_INTERVAL = "10s";

/** Starts three members with continuous backup, so that they export its metrics. */
export function startMonitoredCluster(): Promise<Cluster> {
  const flags = { "backup-to": pathToFileURL(makeTempDir("archive")).href };
  return Cluster.start({ size: 3, flags });
}

/** Splits a rule at its set operators, and drops the thresholds, so that each part has data on a healthy cluster. */
function operandsOf(expr: string): string[] {
  return expr
    .trim()
    .split(/\s(?:and|unless) (?:on \([^)]*\) )?/)
    .map((operand) => operand.replace(/ [<=>]+ [\d.]+$/, ""));
}

/** Checks that every dashboard query and every alert's metrics return data. */
export async function checkDashboard(): Promise<void> {
  const cluster = await startMonitoredCluster();
  const abortController = new AbortController();
  const load = putAndGet(cluster, abortController.signal);
  try {
    const url = await startPrometheus(cluster);
    // One panel shows the time since the last replay.
    for (const command of ["now", "verify"]) {
      await kvorumctl(cluster.endpoints).out("backup", command);
    }
    // The rules for missing targets have no data while every member runs.
    const rules = alertRules().filter(
      ({ alert, expr }) =>
        !/Missing$|NoTargets$/.test(alert) &&
        CONDITIONAL_METRICS.every((metric) => !expr.startsWith(metric)),
    );
    const queries = [
      ...dashboardQueries(),
      ...rules.flatMap(({ alert, expr }) =>
        operandsOf(expr).map((operand) => ({ title: alert, expr: operand })),
      ),
    ];
    let empty: string[] = [];
    await waitFor(
      async () => {
        empty = [];
        for (const { title, expr } of queries) {
          const query = expr
            .replaceAll("$__rate_interval", RATE_INTERVAL)
            .replaceAll("$job", "kvorum")
            .replaceAll("$instance", ".*");
          if (!(await hasData(url, query))) empty.push(`${title}: ${query}`);
        }
        return empty.length === 0;
      },
      "data for every query",
      { timeoutMs: 60_000, intervalMs: 1_000 },
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${empty.join("\n")}`);
    });
  } finally {
    abortController.abort();
    await load;
    await cluster.dispose();
  }
}

/** Runs a typical client workload, a few hundred requests per second, until `signal` aborts. */
async function putAndGet(cluster: Cluster, signal: AbortSignal): Promise<void> {
  const client = cluster.newClient();
  const watcher = await client.watch().prefix("load/").create();
  while (!signal.aborted) {
    await client.put(`load/${Date.now() % 100}`).value("x".repeat(100));
    await client.get("load/1");
    await pause(5);
  }
  await watcher.cancel();
  client.close();
}

/** Starts Prometheus and resolves to its URL. It is killed when this process exits. */
async function startPrometheus(cluster: Cluster): Promise<string> {
  const dir = makeTempDir("prometheus");
  const config = {
    global: { scrape_interval: `${SCRAPE_SECONDS}s`, evaluation_interval: "1s" },
    rule_files: [rulesFile],
    scrape_configs: [
      {
        job_name: "kvorum",
        static_configs: [{ targets: cluster.members.map(({ endpoint }) => endpoint) }],
      },
    ],
  };
  const file = join(dir, "prometheus.yml");
  writeFileSync(file, JSON.stringify(config));
  const [port = 0] = await freePorts(1);
  const listen = `--web.listen-address=127.0.0.1:${port}`;
  startCommand("prometheus", [`--config.file=${file}`, `--storage.tsdb.path=${dir}/data`, listen]);
  const url = `http://127.0.0.1:${port}`;
  await waitFor(async () => (await fetch(`${url}/-/ready`)).ok, "Prometheus to be ready");
  return url;
}

interface QueryResponse {
  readonly status: string;
  readonly error?: string;
  readonly data?: { readonly result: readonly { readonly value: readonly [number, string] }[] };
}

async function hasData(url: string, query: string): Promise<boolean> {
  const response = await fetch(`${url}/api/v1/query?query=${encodeURIComponent(query)}`);
  const { status, error, data } = (await response.json()) as QueryResponse;
  assert.equal(status, "success", `${query}: ${error}`);
  return data!.result.some(({ value }) => Number.isFinite(Number(value[1])));
}
