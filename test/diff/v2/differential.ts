/** Runs v2 sequences against etcd 3.5 and Kvorum, and shrinks those that reproduce a difference. */
import type { Cluster } from "../../harness/cluster.ts";
import type { ServerKind } from "../../harness/server-kind.ts";
import { startV2Cluster } from "../../harness/v2-cluster.ts";
import { removeSteps } from "../shrink.ts";
import { generateSequence, type Sequence, formatStep } from "./sequence.ts";
import { type Difference, runSequence } from "./run-sequence.ts";

const SHRINK_RUNS_MAX = 200;
const DISPLAY_CHARS_MAX = 2_000;

export interface SeedResult {
  readonly known: ReadonlyMap<string, number>;
  /** The difference that was found, with the steps that lead to it. */
  readonly difference: string | undefined;
}

/** Two servers that serve the v2 API, reused across sequences. */
export class ServerPair {
  readonly #clusters: readonly [Cluster, Cluster];
  readonly #names: readonly [ServerKind, ServerKind];

  private constructor(
    clusters: readonly [Cluster, Cluster],
    names: readonly [ServerKind, ServerKind],
  ) {
    this.#clusters = clusters;
    this.#names = names;
  }

  static async start(left: ServerKind, right: ServerKind): Promise<ServerPair> {
    const clusters = await Promise.all([startV2Cluster(1, left), startV2Cluster(1, right)]);
    return new ServerPair(clusters, [left, right]);
  }

  async dispose(): Promise<void> {
    await Promise.all(this.#clusters.map((cluster) => cluster.dispose()));
  }

  async runSeed(seed: number, calls: number, shrinkRunsMax = SHRINK_RUNS_MAX): Promise<SeedResult> {
    const sequence = generateSequence(seed, calls);
    const { difference, known } = await this.#run(sequence);
    if (difference === undefined) return { known, difference: undefined };
    let last = difference;
    const reproduces = async (candidate: Sequence): Promise<boolean> => {
      const rerun = (await this.#run(candidate)).difference;
      if (rerun === undefined || signature(rerun) !== signature(difference)) return false;
      last = rerun;
      return true;
    };
    const end = sequence.steps.indexOf(difference.last) + 1;
    const truncated = { ...sequence, steps: sequence.steps.slice(0, end) };
    const shortest = await removeSteps(truncated, reproduces, { remaining: shrinkRunsMax });
    return { known, difference: this.#formatDifference(shortest, last) };
  }

  #run(sequence: Sequence) {
    const [left, right] = this.#clusters;
    return runSequence(sequence, [left.member(0).endpoint, right.member(0).endpoint]);
  }

  #formatDifference(
    { seed, steps }: Sequence,
    { step, mismatches, left, right }: Difference,
  ): string {
    const formatPair = (one: unknown, other: unknown): string[] => [
      `    ${this.#names[0]}: ${formatTree(one)}`,
      `    ${this.#names[1]}: ${formatTree(other)}`,
    ];
    return [
      `seed ${seed}`,
      ...steps.map(formatStep),
      `the responses to step ${step.number} differ:`,
      ...mismatches
        .slice(0, 10)
        .flatMap((mismatch) => [
          `  ${mismatch.path}`,
          ...formatPair(mismatch.left, mismatch.right),
        ]),
      "  all",
      ...formatPair(left, right),
    ].join("\n");
  }
}

/** Identifies a difference by step type and response path. */
function signature({ step, mismatches }: Difference): string {
  const operation = step.do === "expire" ? step.do : `${step.do} ${step.call.method}`;
  return `${operation} ${(mismatches[0]?.path ?? "").replaceAll(/\d+/g, "#")}`;
}

function formatTree(tree: unknown): string {
  const text = JSON.stringify(tree) ?? "nothing";
  return text.length <= DISPLAY_CHARS_MAX ? text : `${text.slice(0, DISPLAY_CHARS_MAX)}…`;
}
