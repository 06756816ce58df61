/** For each row of the noisy-client benchmark, the operator finds the client with `top` and stops it with one command. */
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { countErrors, type Generator, type Tally } from "../../bench/noisy/generator.ts";
import { LoadedCluster, NOISY_USER } from "../../bench/noisy/loaded-cluster.ts";
import { NOISES } from "../../bench/noisy/noises.ts";
import type { Ctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { waitFor } from "../harness/wait-for.ts";

const STORE = { keys: 50_000, valueBytes: 100 };
const TARGET = ["user", NOISY_USER];
const WAIT = { timeoutMs: 60_000, intervalMs: 100 };
/** The victim's requests that must succeed after the remedy. */
const VICTIM_REQUESTS = 20;
const REJECTIONS = 3;

const REMEDIES = {
  limit: {
    apply: ["limit", "set", ...TARGET, "--requests=1", "--bytes=1KB"],
    undo: ["limit", "unset", ...TARGET],
  },
  kill: {
    apply: ["client", "kill", ...TARGET, "--block=10m", "--yes"],
    undo: ["block", "unset", ...TARGET],
  },
};

interface Top {
  readonly clients: readonly { readonly user: string; readonly throttledPerSecond: number }[];
}

async function listUsers(ctl: Ctl): Promise<string[]> {
  const { clients } = JSON.parse(await ctl.out("top", "-o", "json")) as Top;
  return clients.map(({ user }) => user);
}

async function isThrottled(ctl: Ctl): Promise<boolean> {
  const { clients } = JSON.parse(await ctl.out("top", "-o", "json")) as Top;
  return clients.some(
    ({ user, throttledPerSecond }) => user === NOISY_USER && throttledPerSecond > 0,
  );
}

function countRejections({ errors }: Tally): number {
  return Object.entries(errors)
    .filter(([message]) => message.includes("too many requests"))
    .reduce((sum, [, count]) => sum + count, 0);
}

async function waitForMore(
  generator: Generator<Tally>,
  count: (tally: Tally) => number,
  more: number,
  what: string,
): Promise<void> {
  const target = count(await generator.report()) + more;
  await waitFor(async () => count(await generator.report()) >= target, what, WAIT);
}

const { skip } = await goTools("noisy");

describe("a noisy client", { skip }, () => {
  let loaded: LoadedCluster | undefined;
  after(() => loaded?.dispose());

  for (const { name, shape, spoilsCluster } of NOISES) {
    test(`${name}: top lists it first, and a limit or a block stops it`, async (context) => {
      loaded ??= await LoadedCluster.start("kvorum", STORE);
      const { ctl } = loaded;
      // The fill, or the previous row, must not be what puts the user first.
      const isListed = async (): Promise<boolean> => (await listUsers(ctl)).includes(NOISY_USER);
      await waitFor(async () => !(await isListed()), "top to forget the noisy user", WAIT);
      const { term } = await loaded.leadership();
      const victim = await loaded.startVictim("leader");
      const noise = await (await loaded.prepareNoise(name, shape, "leader"))();
      const isFirst = async (): Promise<boolean> => (await listUsers(ctl))[0] === NOISY_USER;
      let harm;
      try {
        await waitFor(isFirst, "top to list the noisy user first", WAIT);
        context.diagnostic(`listed first after ${(await noise.report()).seconds.toFixed(1)} s`);
        await ctl.out(...REMEDIES.limit.apply);
        // A limit queues new watchers instead of rejecting them.
        if (name === "watch") {
          await waitFor(() => isThrottled(ctl), "the limit's delays", WAIT);
        } else {
          await waitForMore(
            noise,
            countRejections,
            shape.clients * REJECTIONS,
            "the limit's rejections",
          );
        }
        await ctl.out(...REMEDIES.kill.apply);
        await ctl.out(...REMEDIES.limit.undo);
        await waitForMore(
          noise,
          countRejections,
          shape.clients * REJECTIONS,
          "the block's rejections",
        );
        const { succeeded } = await noise.report();
        await waitForMore(
          victim,
          (tally) => tally.succeeded,
          VICTIM_REQUESTS,
          "the victim's requests",
        );
        assert.equal((await noise.report()).succeeded, succeeded, "a blocked request was served");
      } finally {
        [, harm] = await Promise.all([noise.stop(), victim.stop()]);
        for (const { undo } of Object.values(REMEDIES)) await ctl.run(undo);
      }
      assert.deepEqual([countErrors(harm), harm.isLeaseLost], [0, false], JSON.stringify(harm));
      assert.equal((await loaded.leadership()).term, term);
      if (spoilsCluster === true) {
        await loaded.dispose();
        loaded = undefined;
      }
    });
  }
});
