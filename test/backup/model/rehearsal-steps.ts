/** The steps that rehearse a restore beside production. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { createClient } from "@kvorum/client";
import { rehearse } from "../rehearse.ts";
import { assertKeys, waitForArchive } from "./invariants.ts";
import type { Backup, Site, Step } from "./site.ts";

function observeProduction(site: Site): Promise<object> {
  return site.withClient(async ({ kv, cluster }) => ({
    revision: (await kv.range({ key: "/" })).header!.revision,
    members: (await cluster.memberList()).members,
    timelines: readdirSync(site.path("archive/timelines")),
    contexts: readFileSync(site.path("contexts.json"), "utf8"),
    credentials: site.tls,
  }));
}

async function verifyAndServe(site: Site, backup: Backup): Promise<void> {
  const before = await observeProduction(site);
  const args = [backup.location, ...site.sourceFlags(backup), "--ca-backup=ca.age"];
  const { verified, keys } = await rehearse(site.operator.dir, [...args, "--verify"]);
  assert.deepEqual({ verified, keys }, { verified: true, keys: backup.keys.size });
  const { pairs, credentials } = await rehearse(site.operator.dir, args);
  assertKeys(pairs!, backup.keys, "the rehearsal");
  const tls = { ...site.tls, ...credentials };
  const client = createClient({
    endpoints: [site.hosts[0]!.clientUrl],
    tls,
    commandTimeoutMs: 3000,
  });
  await assert.rejects(
    client.kv.range({ key: "/" }).finally(() => client.close()),
    Error,
    "production accepts the rehearsal's certificate",
  );
  assert.deepEqual(await observeProduction(site), before);
}

export const REHEARSAL_STEPS: Readonly<Record<string, Step>> = {
  "rehearse-file": (site, random) => verifyAndServe(site, random.pick(site.files)),
  "rehearse-archive": async (site) => verifyAndServe(site, await waitForArchive(site)),
};
