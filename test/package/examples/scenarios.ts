/** The faults that the examples run through, one after another on the same processes. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import type { RestoreKind } from "../../client/lifecycle/site.ts";
import { Deployment, type DeploymentOptions } from "./deployment.ts";
import type { Instance } from "./instance.ts";

export type Scenario = (deployment: Deployment, ttlMs: number) => Promise<void>;

/** Requires that no lease, leadership or report is lost, and that no cache becomes stale. */
const withoutLoss =
  (scenario: Scenario): Scenario =>
  async (deployment, ttlMs) => {
    const readNotices = () =>
      [...deployment.instances].map(({ lines }) =>
        lines.filter((line) => !/^(settings:|stalled:|report: published)/.test(line)),
      );
    const [keys, notices] = [await deployment.checkLeasedKeys(), readNotices()];
    await scenario(deployment, ttlMs);
    await deployment.edit();
    await deployment.converge();
    assert.deepEqual(readNotices(), notices);
    assert.deepEqual(await deployment.checkLeasedKeys(), keys);
  };

export const rollingRestart: Scenario = withoutLoss(async (deployment) => {
  for (const member of deployment.site.cluster.members) {
    await member.stop();
    await deployment.edit();
    await member.start();
  }
});

export const shortStall: Scenario = withoutLoss(async ({ instances }, ttlMs) => {
  await Promise.all(
    [...instances].map((instance) => whileStalled([instance], () => pause(ttlMs / 3))),
  );
});

async function whileStalled(
  instances: readonly Instance[],
  work: () => Promise<void>,
): Promise<void> {
  await Promise.all(instances.map((instance) => instance.stall()));
  await work();
  await Promise.all(instances.map((instance) => instance.resume()));
}

/** The others converge only once the leases of the stalled instances have expired. */
export const longStall: Scenario = (deployment) =>
  whileStalled(deployment.pickInstances(), async () => {
    await deployment.edit();
    await deployment.converge();
  });

/** The leader's own clock shows no loss, so only the fence can stop its write. */
export const revokedLeader: Scenario = (deployment) =>
  whileStalled(deployment.pickInstances().slice(-1), async () => {
    await deployment.revokeLeadership();
    await deployment.converge();
  });

/** Also starts instances during the outage, and stops some of them before they have reached the cluster. */
export const lostQuorum: Scenario = async (deployment) => {
  const running = [...deployment.instances];
  await deployment.site.loseQuorum();
  deployment.addInstances();
  const stopped = deployment.addInstances();
  await deployment.eventually("the programs to notice the outage", () => {
    for (const each of running) {
      if (each.program === "live-config") assert.equal(each.latest("stale"), true);
      if (each.program === "service-discovery") assert.equal(each.latest("registered"), false);
      assert.notEqual(each.latest("leader"), true);
    }
  });
  await deployment.stopInstances(stopped);
  await deployment.site.cluster.startAll();
};

/** The leader keeps its lease through an outage that is longer than the client's default wait for a write. */
export const shortOutage: Scenario = async (deployment, ttlMs) => {
  const keys = await deployment.checkLeasedKeys();
  await deployment.site.loseQuorum();
  await pause(ttlMs / 3);
  await deployment.site.cluster.startAll();
  await deployment.converge();
  assert.deepEqual(await deployment.checkLeasedKeys(), keys);
};

/** The backup has the current leader, so its job continues on the restored cluster. */
export const restore =
  (kind: RestoreKind): Scenario =>
  async (deployment) => {
    await deployment.site.save();
    await deployment.edit();
    await deployment.converge();
    await deployment.site.restore(kind);
  };

/** The backup has a former leader and instances that have stopped, and lacks their replacements. */
export const restoreOlder =
  (kind: RestoreKind): Scenario =>
  async (deployment) => {
    await deployment.site.save();
    await deployment.stopInstances(deployment.pickInstances());
    // A program that stops deletes its key, rather than leaving it to expire.
    await deployment.checkLeasedKeys();
    deployment.addInstances();
    await deployment.edit();
    await deployment.converge();
    await deployment.checkFencing();
    await deployment.site.restore(kind);
  };

export function testExamples(
  options: DeploymentOptions,
  scenarios: Readonly<Record<string, Scenario>>,
): void {
  const deployment = new Deployment();
  before(async () => {
    await deployment.start(options);
    deployment.addInstances();
    deployment.addInstances();
    await deployment.edit();
    await deployment.converge();
  });
  after(() => deployment.dispose());

  for (const [fault, scenario] of Object.entries(scenarios)) {
    test(`they run through ${fault}`, async () => {
      await scenario(deployment, options.ttlSeconds * 1000);
      await deployment.converge();
      await deployment.edit();
      await deployment.converge();
      await deployment.checkFencing();
    });
  }

  test("they stop cleanly without a quorum", async () => {
    await deployment.site.loseQuorum();
    await deployment.stopInstances([...deployment.instances]);
  });
}
