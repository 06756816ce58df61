/** Each product's own CLI, with default timeouts and all endpoints, while one follower has failed. */
import { setTimeout as pause } from "node:timers/promises";
import { runInBackground } from "../../test/ctl/background.ts";
import type { Cluster } from "../../test/harness/cluster.ts";
import { type Ctl, openCtl } from "../../test/harness/ctl.ts";
import type { Member } from "../../test/harness/member.ts";
import { waitFor } from "../../test/harness/wait-for.ts";
import {
  type Benchmark,
  emptySamples,
  type Metric,
  type RunConfig,
  SERVER_KINDS,
} from "../benchmark.ts";
import { disposeTarget, startRelayed } from "../target.ts";

const COMMANDS = ["put k v", "get --prefix k", "lease grant 60", "member list"];
const WATCH_LIMIT_MS = 90_000;

/** Runs each command once with each member listed first. */
async function measureSuccess(ctl: Ctl, { members }: Cluster): Promise<number> {
  let succeeded = 0;
  for (const first of members) {
    const listed = ctl.withEndpoints(
      [...new Set([first, ...members])].map(({ endpoint }) => endpoint).join(),
    );
    const results = await Promise.all(COMMANDS.map((line) => listed.run(line.split(" "))));
    succeeded += results.filter(({ code }) => code === 0).length;
  }
  return (100 * succeeded) / (members.length * COMMANDS.length);
}

/** Freezes the follower that serves a watch, and measures how long the next event takes. */
async function measureWatch(ctl: Ctl, cluster: Cluster, leader: Member): Promise<number> {
  const followers = cluster.members.filter((member) => member !== leader);
  const ids = await Promise.all(
    followers.map(async (member) => (await cluster.statusOf(member)).id),
  );
  const put = (value: string) => cluster.clientOf(leader).put("watched").value(value).exec();
  const { revision } = (await put("before")).header;
  const listed = ctl.withEndpoints(followers.map(({ endpoint }) => endpoint).join());
  const watch = runInBackground(listed, "watch", "watched", `--rev=${revision}`, "-w", "fields");
  const serving = await waitFor(
    () => followers[ids.findIndex((id) => watch.output().includes(id))],
    "the watch",
  );
  serving.pause();
  const startMs = performance.now();
  await put("after");
  await waitFor(() => watch.output().includes("after"), "the event", { timeoutMs: WATCH_LIMIT_MS });
  const elapsedMs = performance.now() - startMs;
  serving.resume();
  await watch.interrupt();
  await waitFor(() => cluster.clientOf(serving).get("watched").exec(), "the member to recover");
  return elapsedMs;
}

async function measure({ runs }: RunConfig): Promise<Metric[]> {
  const [success, watch] = [emptySamples(), emptySamples()];
  for (let round = 0; round < runs; round++) {
    for (const kind of SERVER_KINDS) {
      const target = await startRelayed(kind);
      const { cluster, network } = target;
      try {
        const opened = await openCtl(kind === "etcd" ? "etcdctl" : "kvorumctl", cluster.endpoints);
        if (opened.skip !== false) throw new Error(opened.skip);
        watch[kind].push({
          value: await measureWatch(opened.ctl, cluster, await cluster.leader()),
        });
        const leader = await cluster.leader();
        const follower = cluster.members.find((member) => member !== leader)!;
        network.isolate(follower, BigInt((await cluster.statusOf(follower)).id));
        await pause(1000);
        success[kind].push({ value: await measureSuccess(opened.ctl, cluster) });
      } finally {
        await disposeTarget(target);
      }
    }
  }
  return [
    {
      title: "commands that succeed with one of 3 members cut off",
      unit: "%",
      goals: [{ of: "value", atLeast: 100, comparedWith: "unit" }],
      samples: success,
    },
    {
      title: "delay of a watch whose member freezes",
      unit: "ms",
      goals: [{ of: "value", atMost: 5000, comparedWith: "unit" }],
      samples: watch,
    },
  ];
}

export const failedMemberBenchmark: Benchmark = {
  name: "failed-member",
  isSlow: true,
  quickRuns: 1,
  needsEtcd: true,
  run: measure,
};
