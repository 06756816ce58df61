/** Runs fixtures/application.mjs, or a bundle of it, against a cluster with mTLS. */
import assert from "node:assert/strict";
import type { SecureCluster } from "../harness/secure-cluster.ts";
import type { Project } from "./project.ts";

export async function checkApplication(
  project: Project,
  [program, ...args]: readonly [string, ...string[]],
  { cluster, caFile, issue }: SecureCluster,
): Promise<void> {
  const { certFile, keyFile } = issue("app");
  const input = JSON.stringify({
    endpoints: cluster.members.map(({ endpoint }) => `https://${endpoint}`),
    files: [caFile, certFile, keyFile],
    pid: cluster.members.length > 1 ? cluster.member(0).pid : undefined,
  });
  const { stdout, stderr } = await project.run(program, [...args, input]);
  assert.deepEqual([stdout, stderr], ["before\nafter\nEtcdError\n", ""]);
}
