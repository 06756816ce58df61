/**
 * Runs one scenario with real client libraries on etcd and on Kvorum, in plaintext and with TLS. It fails if the scenario
 * fails on either server, or if a client sees any difference.
 *
 * Usage: `pnpm test clients [--full] [--release VERSION] [--install] [CLIENT …]`
 *
 * `--full` adds the clients whose builds are slow. `--release` tests an earlier release instead of the checkout.
 * `--install` only downloads and builds, so that a later run needs no network.
 */
import { parseArgs } from "node:util";
import { createCertificate } from "../conformance/certificate.ts";
import { Cluster } from "../harness/cluster.ts";
import { serverCommand } from "../harness/server-kind.ts";
import { releaseCommand } from "../upgrade/released-build.ts";
import { type Client, CLIENTS, pinnedVersion } from "./clients.ts";
import { Driver, type Program } from "./driver.ts";
import { PING_SECONDS, REVISION_KEYS, runScenario } from "./scenario.ts";
import { findProblems, type Run } from "./transcript.ts";

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    full: { type: "boolean", default: false },
    install: { type: "boolean", default: false },
    release: { type: "string" },
  },
});
if (!names.every((name) => CLIENTS.some((client) => client.name === name))) {
  console.error(`a client must be one of: ${CLIENTS.map(({ name }) => name).join(", ")}`);
  process.exit(2);
}
const selected = CLIENTS.filter(({ name, isSlow }) =>
  names.length > 0 ? names.includes(name) : values.full || !isSlow,
);
const title = (client: Client): string => `${client.name} ${pinnedVersion(client)}`;

const programs = new Map<Client, Program>();
for (const client of selected) {
  const installed = await client.install();
  if ("skip" in installed) console.log(`skipped: ${title(client)}: ${installed.skip}`);
  else programs.set(client, installed);
}
const etcdCommand = await serverCommand("etcd");
const kvorumCommand = await (values.release === undefined
  ? serverCommand("kvorum")
  : releaseCommand(values.release));
if (values.install) process.exit(0);

const { certFile, keyFile, caFile } = createCertificate();

/** Runs all clients at once on one member, so that their idle periods overlap. */
async function runClients(command: readonly string[], isTls: boolean): Promise<Run[]> {
  const cluster = await Cluster.create({ size: 1, command });
  const member = cluster.member(0);
  const url = `${isTls ? "https" : "http"}://${member.endpoint}`;
  Object.assign(
    member.flags,
    { "listen-client-urls": url, "advertise-client-urls": url, "max-txn-ops": `${REVISION_KEYS}` },
    // etcd enforces its ping limit on a plaintext port, so only the TLS port can keep the default.
    isTls ? { "cert-file": certFile, "key-file": keyFile } : { "grpc-keepalive-min-time": "1s" },
  );
  await cluster.startAll();
  const runs = [...programs].map(([{ name }, program]) => {
    const driver = new Driver(program, [url, `${PING_SECONDS}`, ...(isTls ? [caFile] : [])]);
    return runScenario(driver, `/${name}/`).finally(() => driver.stop());
  });
  const results = await Promise.all(runs);
  if (!member.running) console.error(cluster.logs());
  await cluster.dispose();
  return results;
}

const counts = { passed: 0, failed: 0 };

async function compare(isTls: boolean): Promise<void> {
  const [etcd, kvorum] = await Promise.all([
    runClients(etcdCommand, isTls),
    runClients(kvorumCommand, isTls),
  ]);
  for (const [i, client] of [...programs.keys()].entries()) {
    const problems = findProblems(etcd[i]!, kvorum[i]!);
    counts[problems.length > 0 ? "failed" : "passed"]++;
    const verdict = `${problems.length > 0 ? "not ok" : "ok    "} ${title(client)}, ${isTls ? "TLS" : "plaintext"}`;
    console.log([verdict, ...problems].join("\n         "));
  }
}

await Promise.all([false, true].map(compare));
console.log(
  `${counts.passed} passed, ${counts.failed} failed, ${selected.length - programs.size} skipped`,
);
process.exit(counts.failed > 0 ? 1 : 0);
