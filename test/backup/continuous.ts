/** The scenarios of `pnpm test backup continuous`. */
import { goTools } from "../harness/go-tools.ts";
import { deploy } from "../soak/deployment.ts";
import { type ArchiveLocation, openLocation, type StoreKind } from "./archive-location.ts";
import type { Results } from "./results.ts";
import { overflowSpool, SMALL_SPOOL } from "./spool-overflow.ts";
import { memberCommand, TotalLoss, type TotalLossOptions } from "./total-loss.ts";

const log = (line: string): void => console.log(`       ${line}`);

async function testTotalLoss(results: Results, options: TotalLossOptions): Promise<void> {
  const tools = await goTools("etcd", "etcdutl");
  const run = await TotalLoss.start(options);
  try {
    results.pass(await run.archiveUnderFaults());
    results.pass(await run.restoreRandomPoints());
    if (tools.skip === false) results.pass(await run.serveWithEtcd(tools.path.etcdutl));
    else results.skip(tools.skip);
    results.pass(await run.rebuildCluster());
    results.pass(await run.searchForSecrets());
  } catch (error) {
    log(run.deployment.cluster.logs(25));
    throw error;
  } finally {
    await run.close();
  }
}

async function testSpoolOverflow(results: Results, location: ArchiveLocation): Promise<void> {
  const flags = { "backup-to": location.url, ...SMALL_SPOOL };
  const { cluster, root, app, ctl } = await deploy(flags, { command: memberCommand(location) });
  try {
    await overflowSpool(location, root, ctl);
    results.pass("a full spool blocks no write, and its gap is recorded, shown and refused");
  } catch (error) {
    log(cluster.logs(25));
    throw error;
  } finally {
    for (const client of [root, app]) client.close();
    await cluster.dispose();
  }
}

export async function testContinuous(
  results: Results,
  store: StoreKind,
  seed: number,
): Promise<void> {
  const totalLoss = (isEncrypted: boolean) => (location: ArchiveLocation) =>
    testTotalLoss(results, { location, seed, isEncrypted, log });
  for (const [name, scenario] of [
    ["total loss", totalLoss(false)],
    ["total loss, encrypted", totalLoss(true)],
    ["spool overflow", (location: ArchiveLocation) => testSpoolOverflow(results, location)],
  ] as const) {
    const location = await openLocation(store);
    if ("skip" in location) return results.skip(location.skip);
    console.log(`${name} (${store}, seed ${seed})`);
    await results.run(name, () => scenario(location));
    await location.close();
  }
}
