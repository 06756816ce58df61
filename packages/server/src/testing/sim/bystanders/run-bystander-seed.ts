/**
 * Runs one drawn combination of a client that misbehaves, other activities, a member's state and sizes, and checks that the
 * bystanders are served in time. All clients speak gRPC to the daemon's RPC server.
 */
import { toError } from "../../../base/lib/error-code.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { checkBetweenSteps } from "../check-invariants.ts";
import { EventLog } from "../event-log.ts";
import { SimTime } from "../sim-clock.ts";
import { addAdmin } from "../sim-cluster.ts";
import { ACTIVITIES, RESTART } from "./activities.ts";
import { Application } from "./application.ts";
import { CAUSES, LOGIN_FLOOD, SLOW_READERS } from "./causes.ts";
import { between, drawSizes, logUniform, MIB, pick, type Sizes } from "./draw.ts";
import type { EvidenceSink } from "./evidence-sink.ts";
import { addKeys, addValues, DATA_FRACTION } from "./fill-data.ts";
import { BAD_DISKS, MEMBER_STATES } from "./member-states.ts";
import { HOSTS, Scenario } from "./scenario.ts";
import { type Limits, ServingCluster } from "./serving-cluster.ts";

export interface BystanderSeedOptions {
  readonly seed: number;
  readonly evidence: EvidenceSink;
  readonly print?: (line: string) => void;
}

export interface BystanderResult {
  readonly violation: Error | undefined;
  readonly digest: string;
  /** 1 for each cause, activity and state that the seed has drawn, and for a tolerated rejection. */
  readonly counts: ReadonlyMap<string, number>;
  readonly longestWaits: ReadonlyMap<string, number>;
}

interface Plan {
  readonly sizes: Sizes;
  readonly limits: Limits;
  /** The part of the data's memory budget that is used at the start. */
  readonly storedKeysFraction: number;
  /** The names of the cause, the activities and the state. */
  readonly actors: readonly string[];
}

const ACTORS = { ...CAUSES, ...ACTIVITIES, ...MEMBER_STATES };
const REJECTED_FOR_CLIENTS = "writes rejected beside an unrestrained leak";
const AMPLE_BYTES = 2048 * MIB;
const START_MS_MAX = 10_000;
const SAMPLE_INTERVAL_MS = 250;
const SETUP_MS_MAX = 60_000;

function drawPlan(prng: Prng): Plan {
  const cause = pick(prng, Object.keys(CAUSES));
  // A slow reader's backlog grows with the rate of writes, which matters little to the other causes.
  const sizes = drawSizes(prng, cause in SLOW_READERS ? 0.08 : 0.01);
  const { tightLimit, memoryBytes, connectionsMax, valueBytes, putIntervalMs } = sizes;
  const storedKeysFraction = tightLimit === "memory" ? between(prng, 0.5, 0.85) : 0;
  // A tight limit has room for the stored data, and for some seconds of the application's writes.
  const neededBytes =
    sizes.storedBytes +
    DATA_FRACTION * memoryBytes +
    valueBytes * (3 + between(prng, 3_000, 15_000) / putIntervalMs);
  const limits = {
    memoryBytes,
    connectionsMax,
    quotaBytes: tightLimit === "quota" ? Math.round(neededBytes) : AMPLE_BYTES,
    diskBytes: tightLimit === "disk" ? Math.round(3 * neededBytes) : AMPLE_BYTES,
  };
  const activities = Object.keys(ACTIVITIES).filter(() => prng.chance(0.3));
  const states = prng.chance(0.2) ? [pick(prng, Object.keys(MEMBER_STATES))] : [];
  const hasBadDisk = states.some((name) => name in BAD_DISKS);
  // A restart beside a bad disk would leave no quorum.
  const actors = [cause, ...activities, ...states].filter(
    (name) => !hasBadDisk || name !== RESTART,
  );
  return {
    sizes: hasBadDisk ? { ...sizes, members: 3 } : sizes,
    limits,
    storedKeysFraction,
    actors,
  };
}

async function play(scenario: Scenario, prng: Prng, plan: Plan): Promise<void> {
  const { cluster, clock, sizes, server } = scenario;
  const fork = (): Prng => new Prng(prng.nextUint64());
  await scenario.waitFor("the start", START_MS_MAX, () =>
    cluster.servers.every(({ ports }) => ports.at(-1)!.isServing),
  );
  if (plan.actors.includes(LOGIN_FLOOD) || prng.chance(0.1)) {
    const api = server.machine.api!;
    for (const user of Object.keys(HOSTS)) await addAdmin(api, user, user);
    await api.changeAuth("authEnable", {});
    scenario.usesAuth = true;
  }
  if (prng.chance(0.3)) scenario.otherServer = pick(prng, cluster.servers);
  await addValues(scenario, prng, sizes.storedBytes);
  await addKeys(scenario, prng, { fraction: plan.storedKeysFraction, durationMs: 0 });
  new Application(scenario, fork()).start();
  for (const name of plan.actors) scenario.spawn(ACTORS[name]!(scenario, fork()));
  scenario.spawn(scenario.every(SAMPLE_INTERVAL_MS, () => sample(scenario)));
  await clock.sleep(sizes.durationMs);
  // Nothing is checked during an outage, so the run makes up for it.
  while (scenario.check.isInOutage) await clock.sleep(SAMPLE_INTERVAL_MS);
  await clock.sleep(scenario.check.outageMs);
}

function sample({ cluster, check, evidence }: Scenario): void {
  check.sampleData();
  for (const { space } of cluster.servers) {
    if (space?.isApplyThrottled) evidence.addObservation("isApplyThrottled");
  }
}

export async function runBystanderSeed(options: BystanderSeedOptions): Promise<BystanderResult> {
  const prng = new Prng(options.seed);
  const time = new SimTime();
  const events = new EventLog(options.print);
  const report = (event: string): void => events.add(time.nowMs, event);
  const failure = Promise.withResolvers<never>();
  const onViolation = (error: Error): void => failure.reject(error);
  const { evidence } = options;
  const plan = drawPlan(prng);
  const { sizes, limits, actors } = plan;
  const settings = {
    autoCompaction: prng.chance(0.3)
      ? ({ mode: "periodic", periodMs: logUniform(prng, 2_000, 8_000) } as const)
      : ({ mode: "off" } as const),
    earlyCompactionKeep: pick(prng, [0, 5]),
    snapshotCount: pick(prng, [50, 10_000]),
  };
  report(JSON.stringify({ ...plan, ...settings }));
  const cluster = new ServingCluster({
    ...settings,
    time,
    prng: new Prng(prng.nextUint64()),
    size: sizes.members,
    limits,
    report,
    onLog: (message) => evidence.addLog(message),
    onViolation,
  });
  const scenario = new Scenario({
    clock: time.createClock(),
    cluster,
    sizes,
    report,
    evidence,
    onViolation,
  });
  const machines = () =>
    cluster.servers.map(({ machine, ports }) => ({
      name: machine.name,
      selfChecking: [...machine.selfChecking, ...(ports.at(-1)?.selfChecking ?? [])],
    }));
  checkBetweenSteps(time, machines, onViolation);
  let violation: Error | undefined;
  try {
    const played = Promise.race([play(scenario, prng, plan), failure.promise]);
    await time.settle(played, SETUP_MS_MAX + sizes.durationMs);
  } catch (error) {
    violation = toError(error);
    violation.message += ` (with ${actors.join(", ")})`;
    report(violation.message);
  }
  for (const port of cluster.servers.flatMap(({ ports }) => ports))
    evidence.addMetrics(port.formatMetrics());
  return {
    violation,
    digest: events.digest(),
    counts: new Map(
      [...actors, ...(scenario.check.hasRejectedForClients ? [REJECTED_FOR_CLIENTS] : [])].map(
        (name) => [name, 1],
      ),
    ),
    longestWaits: scenario.check.longestWaits,
  };
}
