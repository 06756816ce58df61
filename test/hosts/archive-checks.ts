/** Checks that whatever is reported restorable restores, and matches the trace. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { BackupState } from "@kvorum/proto";
import type { ListedTimeline } from "../backup/archive-commands.ts";
import { readContents } from "../backup/contents.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import { succeeded } from "./network.ts";
import type { Round } from "./round.ts";
import type { State } from "./workload.ts";

/** Only trial copies have this key. */
export const TRIAL_KEY = "/trial";

interface Span {
  readonly timeline: string;
  readonly first: number;
  readonly last: number;
}

const describeSpan = ({ timeline, first, last }: Span): string =>
  `revisions ${first} to ${last} of timeline ${timeline}`;

export async function listTimelines({
  operator,
  archive,
}: FaultCluster): Promise<ListedTimeline[]> {
  const args = ["backup", "list", `--from=${archive.url}`];
  return (await operator.json<{ timelines: ListedTimeline[] }>(...args)).timelines;
}

/** Waits until the members report `revision` as restorable. Resolves to the revision that they report. */
export function waitUntilArchived(cluster: FaultCluster, revision: number): Promise<number> {
  return cluster.retry(cluster.endpoints, async ({ backup }) => {
    const { timeline, state, progress } = (await backup.status()).status!;
    const restorable = progress?.restorableRevision ?? 0;
    assert.ok(restorable >= revision, `revision ${revision} is not archived: ${progress?.error}`);
    // The last release reports no state.
    const isRestorable = state === BackupState.RESTORABLE || state === BackupState.UNREPORTED;
    assert.ok(isRestorable, `the state of the backup is ${state}`);
    cluster.timeline = timeline;
    return restorable;
  });
}

export class ArchiveChecks {
  /** The number of restores that were compared with the trace. */
  restores = 0;
  /** What `backup list` has reported before. No run lasts as long as the retention. */
  #reported: readonly Span[] = [];
  #files = 0;

  /** The checks that need no running cluster. */
  async checkDuringFault(round: Round): Promise<void> {
    if (!round.cluster.archive.isMounted) return;
    const state = await this.#restoreDefault(round);
    if (state === undefined) return;
    const problems = round.trace.compareWithAll(state.revision, state.pairs);
    assert.deepEqual(problems, [], `the default restore, to revision ${state.revision}, is wrong`);
  }

  async checkAll(round: Round): Promise<void> {
    const { cluster, trace } = round;
    const revision = await waitUntilArchived(cluster, await cluster.catchUp());
    const [reported, byDefault] = await Promise.all([
      this.#restoreFrom(round, cluster.timeline, revision),
      this.#restoreDefault(round),
      this.#checkListing(round),
    ]);
    for (const state of [reported, byDefault]) {
      if (state === undefined) continue;
      const what = state === reported ? "the point that the members report" : "the default restore";
      assert.ok(state.revision >= revision, `${what} is at ${state.revision}, before ${revision}`);
      const problems = trace.compare(trace.current, state.revision, state.pairs);
      assert.deepEqual(problems, [], `${what}, revision ${state.revision}, is wrong`);
    }
  }

  /** Restores the end of each span that has stopped growing, and one revision at which all keys were read. */
  async #checkListing(round: Round): Promise<void> {
    const { cluster, trace, random } = round;
    const spans = (await listTimelines(cluster)).flatMap(({ id, spans }) =>
      spans.map(({ start, end }) => ({ timeline: id, first: start.revision, last: end.revision })),
    );
    const isIn = (all: readonly Span[], { timeline, first, last }: Span): boolean =>
      all.some((span) => span.timeline === timeline && span.first <= first && last <= span.last);
    const gone = this.#reported.filter((span) => !isIn(spans, span)).map(describeSpan);
    const listing = spans.map(describeSpan).join(", ");
    assert.deepEqual(gone, [], `${gone.join(", ")} are not restorable any more, only ${listing}`);
    const ends = spans
      .filter((span) => span.timeline !== cluster.timeline && !isIn(this.#reported, span))
      .map((span) => ({ span, revision: span.last }));
    this.#reported = spans;
    const read = trace.branches.flatMap(({ reads }) => [...reads.keys()]);
    const inner = spans.flatMap((span) =>
      read
        .filter((at) => span.first <= at && at <= span.last)
        .map((at) => ({ span, revision: at })),
    );
    for (const { span, revision } of [...ends, ...(inner.length > 0 ? [random.pick(inner)] : [])]) {
      const { pairs } = await this.#restoreFrom(round, span.timeline, revision);
      // The trace does not follow the writes of a trial copy.
      if (cluster.trialTimelines.has(span.timeline)) continue;
      const problems = trace.compareWithAll(revision, pairs);
      assert.deepEqual(problems, [], `revision ${revision} of timeline ${span.timeline} is wrong`);
    }
  }

  async #restoreFrom(round: Round, timeline: string, revision: number): Promise<State> {
    const state = await this.#restore(round, [`--timeline=${timeline}`, `--to=${revision}`]);
    assert.equal(state?.revision, revision, `a restore from timeline ${timeline}`);
    return state;
  }

  /** Without `--timeline`, a restore must give production's data, or refuse to choose. */
  async #restoreDefault(round: Round): Promise<State | undefined> {
    const state = await this.#restore(round, []);
    assert.ok(state?.pairs.has(TRIAL_KEY) !== true, "the default restore chose a trial copy");
    return state;
  }

  /** Resolves to undefined if the command asks for a timeline. */
  async #restore({ cluster }: Round, flags: readonly string[]): Promise<State | undefined> {
    const { operator, archive } = cluster;
    const file = join(operator.dir, `restored-${this.#files++}.db`);
    const from = [`--from=${archive.url}`, `--output=${file}`, "--bump-revision=0"];
    const result = await operator.run(["backup", "restore", ...from, ...flags, "-w", "json"]);
    if (flags.length === 0 && result.code === 1 && result.stderr.includes("--timeline")) {
      return undefined;
    }
    const output = succeeded(result, `backup restore ${flags.join(" ")}`);
    const { pairs } = await readContents(file);
    rmSync(file);
    this.restores++;
    return { revision: (JSON.parse(output) as { revision: number }).revision, pairs };
  }
}
