/**
 * An earlier release writes a data directory and the current code serves it. The latest release must also be
 * able to read it again after a rollback.
 */
import assert from "node:assert/strict";
import { createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import {
  readContent,
  checkExtensions,
  setAlarm,
  writeContent,
  writeExtensions,
} from "./content.ts";
import { hasExtensions, LAST_RELEASE, type Release } from "./releases.ts";

export interface DataDirUpgradeOptions {
  /** The release that `from` starts. */
  readonly release: Release;
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Kills the member instead of stopping it, so that the next start must replay the WAL. */
  readonly isKilled: boolean;
}

/** Rejects if the new release does not return the content that the old one wrote. */
export async function checkDataDirUpgrade({
  release,
  from,
  to,
  isKilled,
}: DataDirUpgradeOptions): Promise<void> {
  const cluster = await Cluster.start({ size: 1, command: from });
  const member = cluster.member(0);
  const { endpoint } = member;
  const client = createClient({ endpoints: [endpoint], commandTimeoutMs: 15_000 });
  try {
    const isExtended = hasExtensions(release.version);
    if (isExtended) await writeExtensions(client);
    const written = await writeContent(client);
    await setAlarm(client, endpoint, true);
    const content = await readContent(client, endpoint, written);
    const history = isExtended ? await checkExtensions(client) : undefined;
    for (const command of release === LAST_RELEASE ? [to, from, to] : [to, to]) {
      await (isKilled ? member.kill() : member.stop());
      member.command = command;
      await member.start();
      assert.deepEqual(await readContent(client, endpoint, written), content);
      if (isExtended) assert.deepEqual(await checkExtensions(client), history);
    }
    await setAlarm(client, endpoint, false);
    await client.kv.put({ key: "kept/more", value: "there is room again" });
  } finally {
    client.close();
    await cluster.dispose();
  }
}
