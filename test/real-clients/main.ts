/**
 * Runs one scenario with real client libraries on etcd and on Kvorum, in plaintext and with TLS. It fails if the scenario
 * fails on either server, or if a client sees any difference. It then runs the manual's programs in those languages.
 *
 * Usage: `pnpm test clients [--full] [--release VERSION] [--install] [CLIENT …]`
 *
 * `--full` adds the clients whose builds are slow. `--release` tests an earlier release instead of the checkout.
 * `--install` only downloads and builds, so that a later run needs no network.
 */
import { parseArgs } from "node:util";
import { createCertificate } from "../conformance/certificate.ts";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { serverCommand } from "../harness/server-kind.ts";
import { releaseCommand } from "../upgrade/released-build.ts";
import { type Client, CLIENTS, pinnedVersion } from "./clients.ts";
import { Driver, type Program } from "./driver.ts";
import { runPagePrograms } from "./page-programs.ts";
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

const TRANSPORTS = ["plaintext", "TLS"] as const;
const cases = TRANSPORTS.flatMap((transport) =>
  [...programs].map(([client, program]) => ({ transport, client, program })),
);

/** Starts one member for each transport, because etcd serves a port differently if it has both. */
async function startMember(command: readonly string[], isTls: boolean): Promise<Member> {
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
  return member;
}

/** Starts each case when the previous one becomes idle. On a busy host, requests would time out if all ran at once. */
async function runCases(command: readonly string[]): Promise<Run[]> {
  const members = {
    plaintext: await startMember(command, false),
    TLS: await startMember(command, true),
  };
  const runs: Promise<Run>[] = [];
  for (const { transport, client, program } of cases) {
    const url = members[transport].flags["advertise-client-urls"]!;
    const driver = new Driver(program, [
      url,
      `${PING_SECONDS}`,
      ...(transport === "TLS" ? [caFile] : []),
    ]);
    await new Promise<void>((startNext) => {
      const run = runScenario(driver, `/${client.name}/`, startNext);
      runs.push(
        run.finally(() => {
          driver.stop();
          startNext();
        }),
      );
    });
  }
  const results = await Promise.all(runs);
  for (const member of Object.values(members)) {
    if (member.running) await member.kill();
    else console.error(`a member has exited:\n${member.logTail()}`);
  }
  return results;
}

const [etcd, kvorum] = await Promise.all([runCases(etcdCommand), runCases(kvorumCommand)]);
const results = cases.map(({ client, transport }, i) => ({
  title: `${title(client)}, ${transport}`,
  problems: findProblems(etcd[i]!, kvorum[i]!),
}));
// The manual describes the checkout.
if (values.release === undefined) {
  results.push(
    ...(await runPagePrograms(new Set([...programs.keys()].map(({ language }) => language)))),
  );
}
for (const { title: name, problems } of results) {
  const verdict = `${problems.length > 0 ? "not ok" : "ok    "} ${name}`;
  console.log([verdict, ...problems].join("\n         "));
}
const failed = results.filter(({ problems }) => problems.length > 0).length;
const skipped = selected.length - programs.size;
console.log(`${results.length - failed} passed, ${failed} failed, ${skipped} skipped`);
process.exit(failed > 0 ? 1 : 0);
