/** The longest write stall while etcd's members are converted to Kvorum or back, against a rolling restart of etcd. */
import type { Member } from "../../test/harness/member.ts";
import { Application } from "../../test/migration/application.ts";
import { type MixedCluster, withCluster } from "../../test/migration/mixed-cluster.ts";
import { type Benchmark, emptySamples, type Metric, type RunConfig } from "../benchmark.ts";

/** Each member leads when its turn comes, which is the worst order. */
async function measureStall(
  mixed: MixedCluster,
  application: Application,
  change: (member: Member) => Promise<void>,
) {
  await application.takeStallMs();
  let value = 0;
  for (const member of mixed.members) {
    await mixed.moveLeader(member);
    await change(member);
    await mixed.waitUntilHealthy();
    value = Math.max(value, await application.takeStallMs());
  }
  return { value };
}

async function measure({ runs }: RunConfig): Promise<Metric[]> {
  const [forward, back] = [emptySamples(), emptySamples()];
  await withCluster({ isSecure: true }, async (mixed) => {
    const application = await Application.start(mixed.deployment!);
    for (let round = 0; round < runs; round++) {
      const restart = await measureStall(mixed, application, (member) =>
        member.stop().then(() => member.start()),
      );
      for (const samples of [forward, back]) samples.etcd.push(restart);
      forward.kvorum.push(await measureStall(mixed, application, (member) => mixed.adopt(member)));
      back.kvorum.push(
        await measureStall(mixed, application, (member) => mixed.replace(member, "etcd")),
      );
    }
    await application.verify();
  });
  return [
    {
      title: "write stall while all members are converted to Kvorum",
      unit: "ms",
      goals: [],
      samples: forward,
    },
    {
      title: "write stall while all members go back to etcd",
      unit: "ms",
      goals: [],
      samples: back,
    },
  ];
}

export const migrationBenchmark: Benchmark = {
  name: "migration",
  isSlow: true,
  needsEtcd: true,
  run: measure,
};
