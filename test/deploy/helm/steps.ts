/** Runs the steps of a scenario under a writer. */
import type { Client } from "@kvorum/client";
import { Writer } from "../../harness/writer.ts";
import { LONG_WAIT, type Release } from "./release.ts";

export const PREFIX = "/app/";

export type Steps = Readonly<Record<string, (release: Release, writer: Writer) => Promise<void>>>;

export function startWriter(client: Client): Writer {
  return new Writer(client, { prefix: PREFIX, intervalMs: 50 });
}

/** After each step, the release must recover by itself, with every acknowledged write. */
export async function runSteps(release: Release, writer: Writer, steps: Steps): Promise<void> {
  for (const [name, step] of Object.entries(steps)) {
    const startedMs = performance.now();
    await step(release, writer);
    await release.settle();
    if (writer.isRunning) await writer.waitForPuts(10);
    await writer.verify(LONG_WAIT);
    const summary = `${writer.acknowledged.length} writes, longest pause ${(writer.longestPauseMs / 1000).toFixed(1)} s`;
    writer.longestPauseMs = 0;
    console.log(`  ${name}: ${((performance.now() - startedMs) / 1000).toFixed(0)} s, ${summary}`);
  }
  await writer.stop();
}
