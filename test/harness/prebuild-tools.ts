import { releasedBuild } from "../upgrade/released-build.ts";
import { RELEASES } from "../upgrade/releases.ts";
import { goTools } from "./go-tools.ts";
import type { Suite } from "./suite-process.ts";

/** Builds etcd and the earlier releases once, so that concurrent suites do not each do it within their time limit. */
export async function prebuildTools(suites: readonly Suite[], needsEtcd: boolean): Promise<void> {
  if (needsEtcd) {
    await goTools("etcd", "etcdctl", "everyday", "badrequests", "etcdutl").catch(console.error);
  }
  if (suites.some(({ name }) => name.startsWith("test/upgrade/"))) {
    await Promise.all(RELEASES.map(releasedBuild)).catch(console.error);
  }
}
