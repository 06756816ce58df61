/** Runs the steps of a scenario under a writer. */
import type { Release } from "./release.ts";
import type { Writer } from "./writer.ts";

export type Steps = Readonly<Record<string, (release: Release, writer: Writer) => Promise<void>>>;

/** After each step, the release must recover by itself, with every acknowledged write. */
export async function runSteps(release: Release, writer: Writer, steps: Steps): Promise<void> {
  for (const [name, step] of Object.entries(steps)) {
    const startedMs = performance.now();
    await step(release, writer);
    await release.settle();
    const summary = await writer.verify();
    console.log(`  ${name}: ${((performance.now() - startedMs) / 1000).toFixed(0)} s, ${summary}`);
  }
  await writer.stop();
}
