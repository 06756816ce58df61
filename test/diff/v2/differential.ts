/** Runs v2 sequences against etcd 3.5 and Kvorum, and shrinks those that reproduce a difference. */
import type { Cluster } from "../../harness/cluster.ts";
import type { ServerKind } from "../../harness/server-kind.ts";
import { startV2Cluster } from "../../harness/v2-cluster.ts";
import { fewerSteps } from "../shrink.ts";
import { generateProgramme, type Programme, showStep } from "./programme.ts";
import { type Difference, runProgramme } from "./run.ts";

const SHRINK_RUNS_MAX = 200;
const SHOWN_CHARACTERS_MAX = 2_000;

export interface Verdict {
  readonly known: ReadonlyMap<string, number>;
  /** The difference that was found, with the steps that lead to it. */
  readonly difference: string | undefined;
}

/** Two servers that serve the v2 API, reused across sequences. */
export class Pair {
  readonly #clusters: readonly [Cluster, Cluster];
  readonly #names: readonly [ServerKind, ServerKind];

  private constructor(
    clusters: readonly [Cluster, Cluster],
    names: readonly [ServerKind, ServerKind],
  ) {
    this.#clusters = clusters;
    this.#names = names;
  }

  static async start(left: ServerKind, right: ServerKind): Promise<Pair> {
    const clusters = await Promise.all([startV2Cluster(1, left), startV2Cluster(1, right)]);
    return new Pair(clusters, [left, right]);
  }

  async dispose(): Promise<void> {
    await Promise.all(this.#clusters.map((cluster) => cluster.dispose()));
  }

  async runSeed(seed: number, calls: number, shrinkRunsMax = SHRINK_RUNS_MAX): Promise<Verdict> {
    const programme = generateProgramme(seed, calls);
    const { difference, known } = await this.#run(programme);
    if (difference === undefined) return { known, difference: undefined };
    let last = difference;
    const shows = async (candidate: Programme): Promise<boolean> => {
      const again = (await this.#run(candidate)).difference;
      if (again === undefined || signature(again) !== signature(difference)) return false;
      last = again;
      return true;
    };
    const end = programme.steps.indexOf(difference.last) + 1;
    const cut = { ...programme, steps: programme.steps.slice(0, end) };
    const shortest = await fewerSteps(cut, shows, { left: shrinkRunsMax });
    return { known, difference: this.#describe(shortest, last) };
  }

  #run(programme: Programme) {
    const [left, right] = this.#clusters;
    return runProgramme(programme, [left.member(0).endpoint, right.member(0).endpoint]);
  }

  #describe({ seed, steps }: Programme, { step, mismatches, left, right }: Difference): string {
    const both = (one: unknown, other: unknown): string[] => [
      `    ${this.#names[0]}: ${shown(one)}`,
      `    ${this.#names[1]}: ${shown(other)}`,
    ];
    return [
      `seed ${seed}`,
      ...steps.map(showStep),
      `the responses to step ${step.number} differ:`,
      ...mismatches.slice(0, 10).flatMap((one) => [`  ${one.path}`, ...both(one.left, one.right)]),
      "  all",
      ...both(left, right),
    ].join("\n");
  }
}

/** Identifies a difference by step type and response path. */
function signature({ step, mismatches }: Difference): string {
  const what = step.do === "expire" ? step.do : `${step.do} ${step.call.method}`;
  return `${what} ${(mismatches[0]?.path ?? "").replaceAll(/\d+/g, "#")}`;
}

function shown(tree: unknown): string {
  const text = JSON.stringify(tree) ?? "nothing";
  return text.length <= SHOWN_CHARACTERS_MAX ? text : `${text.slice(0, SHOWN_CHARACTERS_MAX)}…`;
}
