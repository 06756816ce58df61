/**
 * The long runs of a migration, against every supported version of etcd unless --etcd names a minor version or any
 * release, such as 3.6.8. A release is built on demand, and has auth only if Kvorum can vote beside it then.
 *
 *   pnpm test migration trip                                          the round trip: to Kvorum, back to etcd, and on
 *   pnpm test migration faults [--seed N] [--seeds N] [--rounds N]    linearizability under faults
 *   pnpm test migration requests [--seed N] [--seeds N] [--calls N]   random requests leave equal states
 *   pnpm test migration past [--seed N] [--seeds N]                   clusters with a past; the seed picks the versions
 *   pnpm test migration kubernetes                                    the round trip under kube-apiserver
 *   pnpm test migration large [--megabytes N]                         the round trip with a large database
 *
 * The last line is `N passed, N failed`, with `, N skipped` if a release of etcd is unavailable.
 */
import { parseArgs } from "node:util";
import { runFaults } from "./faults.ts";
import { ETCD_VERSIONS, type EtcdVersion } from "./mixed-cluster.ts";
import { Unavailable } from "./past/releases.ts";
import { runPast } from "./past/take-over.ts";
import { runRequests } from "./requests.ts";
import { runLargeRoundTrip, runRoundTripOn, runRoundTripUnderKubernetes } from "./round-trip.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    etcd: { type: "string" },
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
    rounds: { type: "string", default: "2" },
    calls: { type: "string", default: "1000" },
    megabytes: { type: "string", default: "1000" },
  },
});

const log = (line: string): void => console.log(`  ${line}`);
const runs: Record<string, (version: EtcdVersion, seed: number) => Promise<void>> = {
  trip: (version) => runRoundTripOn(version, log),
  faults: (version, seed) => runFaults(version, seed, Number(values.rounds), log),
  requests: (version, seed) => runRequests(version, seed, Number(values.calls), log),
  past: (_version, seed) => runPast(seed, log),
  kubernetes: (version) => runRoundTripUnderKubernetes(version, log),
  large: (version) => runLargeRoundTrip(version, Number(values.megabytes), log),
};

const names = positionals.length > 0 ? positionals : Object.keys(runs);
const versions = values.etcd === undefined ? ETCD_VERSIONS : [values.etcd as EtcdVersion];
if (!/^3\.[5-7](\.\d+)?$/.test(versions[0]) || names.some((name) => !(name in runs))) {
  throw new Error(
    `expected ${Object.keys(runs).join(", ")}, and --etcd ${ETCD_VERSIONS.join(", ")} or a release of these`,
  );
}
const counts = { passed: 0, failed: 0, skipped: 0 };
for (const name of names) {
  for (let seed = Number(values.seed); seed < Number(values.seed) + Number(values.seeds); seed++) {
    for (const version of name === "past" ? versions.slice(0, 1) : versions) {
      console.log(`${name}${name === "past" ? "" : ` --etcd ${version}`} --seed ${seed}`);
      await runs[name]!(version, seed).then(
        () => counts.passed++,
        (error: unknown) => {
          const isSkipped = error instanceof Unavailable;
          counts[isSkipped ? "skipped" : "failed"]++;
          console.log(isSkipped ? `  skipped: ${error.message}` : error);
        },
      );
    }
  }
}
const skipped = counts.skipped > 0 ? `, ${counts.skipped} skipped` : "";
console.log(`${counts.passed} passed, ${counts.failed} failed${skipped}`);
process.exit(counts.failed > 0 ? 1 : 0);
