/** Measures the CPU time of a watch's catch-up, a compaction and lists after updates, and how it grows with the store. */
import type { Benchmark, Goal, Metric, RunConfig, Sample } from "../benchmark.ts";
import { disposeTarget, startSecureMember } from "../target.ts";
import { UpdatedStore } from "../updated-store.ts";

const SERVERS = [
  ["etcd", {}],
  ["kvorum", {}],
  ["kvorum", { "storage-engine": "rocksdb" }],
] as const;
const LISTS = 3;
const SCALE = 10;
const SCALING_UPDATES = 10_000;

type Server = (typeof SERVERS)[number];

const formatCount = (count: number): string => count.toLocaleString("en-US");

function onBothEngines(atMost: number, comparedWith: "etcd" | "unit" = "etcd"): Goal[] {
  return [false, true].map((isForRocksdb) => ({ of: "value", atMost, comparedWith, isForRocksdb }));
}

/** Every run needs a new store, because it removes the versions that it measures. */
async function withStore<R>(
  [kind, flags]: Server,
  keys: number,
  valueBytes: number,
  use: (store: UpdatedStore) => Promise<R>,
): Promise<R> {
  const target = await startSecureMember(kind, flags);
  const store = new UpdatedStore(target, keys, valueBytes);
  try {
    await store.fill();
    return await use(store);
  } finally {
    await disposeTarget(target);
    store.removeCopy();
  }
}

/** Measures the servers in turn. Resolves to a function that makes a metric from one sample of each run. */
async function measureServers<R>(runs: number, measure: (server: Server) => Promise<R>) {
  const results = SERVERS.map((): R[] => []);
  for (let run = 0; run < runs; run++) {
    for (const [position, server] of SERVERS.entries())
      results[position]!.push(await measure(server));
  }
  return (
    title: string,
    select: (run: R) => Sample | undefined,
    goals: Goal[] = [],
    unit = "s",
  ): Metric => {
    const [etcd = [], kvorum = [], rocksdb] = results.map((ofServer) =>
      ofServer.flatMap((run) => select(run) ?? []),
    );
    return { title, unit, goals, samples: { etcd, kvorum }, rocksdb };
  };
}

async function measureSteps({
  runs,
  keys = 100_000,
  valueBytes = 2000,
}: RunConfig): Promise<Metric[]> {
  const behind = Math.ceil(keys / 10);
  const toMetric = await measureServers(runs, (server) =>
    withStore(server, keys, valueBytes, async (store) => {
      const updates = await store.update(keys);
      store.saveCopy();
      return {
        updates,
        catchUp: await store.catchUp(behind),
        compaction: await store.compact(),
        lists: await store.list(LISTS),
        scrub: server[0] === "kvorum" ? await store.scrub() : undefined,
        withoutHistory: await store.compactCopyWithoutHistory(),
        slowestPut: await store.compactCopyUnderPuts(),
      };
    }),
  );
  const size = `${formatCount(keys)} keys × ${valueBytes} B`;
  return [
    toMetric(`${size}: ${formatCount(keys)} updates`, (run) => run.updates, onBothEngines(1)),
    toMetric(
      `… a watch resumes ${formatCount(behind)} revisions back`,
      (run) => run.catchUp,
      onBothEngines(1),
    ),
    toMetric("… one physical compaction", (run) => run.compaction, onBothEngines(2)),
    toMetric(`… ${LISTS} streamed lists of all keys`, (run) => run.lists, onBothEngines(0.8)),
    toMetric(
      "… the compaction with `--history-retention 0`, after a restart",
      (run) => run.withoutHistory,
      onBothEngines(1),
    ),
    toMetric(
      "… slowest put during the compaction, after a restart",
      (run) => run.slowestPut,
      onBothEngines(1),
      "ms",
    ),
    toMetric("… background verification, CPU time per hour", (run) => run.scrub),
  ];
}

async function measureScaling({
  runs,
  keys = 100_000,
  valueBytes = 500,
}: RunConfig): Promise<Metric[]> {
  const updates = Math.min(keys, SCALING_UPDATES);
  const measure = async (store: UpdatedStore) => {
    await store.update(updates, keys);
    // Kvorum would otherwise serve these few events from memory.
    await store.restart();
    const [catchUp, first] = [await store.catchUp(updates), await store.compact()];
    await store.update(updates, keys);
    const repeated = await store.compact();
    await store.update(updates);
    return { catchUp, first, repeated, spread: await store.compact() };
  };
  const toMetric = await measureServers(runs, async (server) => ({
    small: await withStore(server, keys, valueBytes, measure),
    large: await withStore(server, SCALE * keys, valueBytes, measure),
  }));
  const size = `${formatCount(updates)} updates in ${formatCount(keys)} keys × ${valueBytes} B`;
  const describe = (
    step: "catchUp" | "first" | "repeated" | "spread",
    title: string,
    goals: Goal[],
  ) => [
    toMetric(`${title}, ${size}`, ({ small }) => small[step]),
    toMetric(`… in ${formatCount(SCALE * keys)} keys`, ({ large }) => large[step]),
    toMetric(
      "… larger ÷ smaller store",
      ({ small, large }) => ({ value: large[step].value / small[step].value }),
      goals,
      "",
    ),
  ];
  return [
    ...describe("catchUp", "watch catch-up", onBothEngines(2, "unit")),
    ...describe("first", "first compaction", []),
    ...describe("repeated", "repeated compaction", onBothEngines(2, "unit")),
    ...describe("spread", "repeated compaction of updates spread over all keys", []),
  ];
}

const ONE_RUN = { isSlow: true, fullConfig: { runs: 1, seconds: 0 }, quickRuns: 1 };

export const compactionBenchmarks: readonly Benchmark[] = [
  { name: "compaction", ...ONE_RUN, run: measureSteps },
  { name: "compaction-scaling", ...ONE_RUN, run: measureScaling },
];
