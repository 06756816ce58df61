/**
 * One recovery run from one seed. In each round, an operator runs random kvorumctl commands while random faults strike.
 * Then the faults end, the checks run, and the operator repairs the cluster. Each seed draws from its own random subset
 * of the actions and faults, so that rare combinations occur many times in some seeds (swarm testing).
 */
import { initialMemberId } from "../../../packages/server/src/testing/sim/cluster-config.ts";
import { NO_ARCHIVE_FAULTS } from "../../../packages/server/src/testing/sim/sim-archive.ts";
import { Nemesis } from "../../../packages/server/src/testing/sim/nemesis.ts";
import { ACTIONS, type Action, changeRelease } from "./actions.ts";
import { checkBackups } from "./check-backups.ts";
import {
  checkAgreement,
  checkDivergenceReported,
  checkHistory,
  checkNotFenced,
  checkStatus,
} from "./check-members.ts";
import { Clients } from "./clients.ts";
import { FAULTS, type Fault } from "./faults.ts";
import { startProcess } from "./kvorumctl.ts";
import { Operator } from "./operator.ts";
import { checkDeduplication } from "./resent-writes.ts";
import { World } from "./world.ts";

export interface RecoveryResult {
  /** Identical runs have the same digest. */
  readonly digest: string;
  /** How often each action, fault and check took effect. */
  readonly counts: ReadonlyMap<string, number>;
  readonly violation: Error | undefined;
}

const ROUNDS = 2;
const FAULT_PHASE_MS = 10_000;
/** The time that members get to notice a divergence or a rescue. */
const DETECTION_MS = 8_000;
const RECOVERY_MS = 60_000;
const PHASE_MS_MAX = 1_200_000;
const OBSERVE_MS = 250;
const HEARTBEAT_MS = 1_000;
const IMAGE_INTERVAL_MS = 2_000;

export async function runRecoverySeed(
  seed: number,
  print?: (line: string) => void,
): Promise<RecoveryResult> {
  const world = new World(seed, print);
  await new RecoveryRun(world).run().catch((error: unknown) => world.fail(String(error), error));
  return { digest: world.log.digest(), counts: world.counts, violation: world.violation };
}

class RecoveryRun {
  readonly #world: World;
  readonly #clients: Clients;
  readonly #operator: Operator;
  readonly #actions: readonly Action[];
  readonly #faults: readonly Fault[];

  constructor(world: World) {
    const size = world.pick([1, 3, 3, 3, 3, 5])!;
    const names: string[] = [];
    const subset = <T>(all: Readonly<Record<string, T>>, share: number): T[] => {
      const certain = world.pick(Object.keys(all));
      const chosen = Object.keys(all).filter(
        (name) => name === certain || world.prng.chance(share),
      );
      names.push(...chosen);
      return chosen.map((name) => all[name]!);
    };
    this.#world = world;
    this.#clients = new Clients(world);
    this.#operator = new Operator(world, size);
    this.#actions = subset(ACTIONS, world.pick([0.1, 0.3, 1])!);
    this.#faults = subset(FAULTS, world.pick([0, 0.3, 0.6])!);

    world.report(`${size} members, with ${names.join(", ")}`);
    world.production = Array.from({ length: size }, () => world.addMachine());
    const initialCluster = world.production.map(({ name, peerUrl }) => ({
      name,
      peerURLs: [peerUrl],
    }));
    const isOutdated = this.#actions.includes(changeRelease) && world.prng.chance(0.5);
    for (const machine of world.production) {
      machine.membership = { initialCluster, initialClusterState: "new" };
      machine.id = initialMemberId(machine.name);
      machine.isOutdated = isOutdated;
    }
  }

  async run(): Promise<void> {
    const world = this.#world;
    for (const machine of world.production) machine.start();
    this.#clients.start();
    this.#observe(0);
    await this.#runPhase(() => this.#waitForArchive());
    for (let round = 1; round <= ROUNDS; round++) {
      world.report(`round ${round}`);
      await this.#runPhase(() => this.#disturb());
      await this.#runPhase(() => this.#checkMembers());
      await this.#checkBackups(undefined);
      await this.#runPhase(() => this.#repair());
      await this.#checkBackups(await this.#runPhase(() => this.#waitForArchive()));
    }
  }

  /** Advances the time until the phase ends. Does nothing after a violation. */
  async #runPhase<T>(phase: () => Promise<T>): Promise<T | undefined> {
    const world = this.#world;
    if (world.violation !== undefined) return undefined;
    let outcome: { readonly result: T } | undefined;
    world.spawn(phase().then((result) => (outcome = { result })));
    const isOver = (): boolean => outcome !== undefined || world.violation !== undefined;
    if (!(await world.time.run(world.time.nowMs + PHASE_MS_MAX, isOver))) {
      world.fail("a phase never ends");
    }
    return outcome?.result;
  }

  async #checkBackups(current: string | undefined): Promise<void> {
    if (this.#world.violation !== undefined) return;
    startProcess(this.#world);
    await checkBackups(this.#world, current);
  }

  #observe(elapsedMs: number): void {
    const world = this.#world;
    for (const machine of world.machines) {
      machine.observe();
      if (elapsedMs % HEARTBEAT_MS === 0) machine.sendHeartbeats();
    }
    for (const machine of world.production) {
      world.archives.observe(machine);
      if (elapsedMs % IMAGE_INTERVAL_MS === 0 && !this.#clients.isCalm) machine.saveImage();
    }
    for (const { member } of this.#operator.trials) {
      const timeline = member?.features.backup.service.status().timeline;
      if (timeline) world.archives.trials.add(timeline);
    }
    checkNotFenced(world);
    world.clock.setTimer(OBSERVE_MS, () => this.#observe(elapsedMs + OBSERVE_MS));
  }

  async #disturb(): Promise<void> {
    const world = this.#world;
    const { clock, prng, time } = world;
    const endMs = time.nowMs + FAULT_PHASE_MS;
    const nemesis = new Nemesis({
      members: () => world.production.flatMap(({ sim }) => sim ?? []),
      network: world.network,
      clock,
      prng,
      report: (event) => world.report(event),
      changeMembership: undefined,
      intervalMsMax: world.pick([2_000, 5_000, 15_000])!,
    });
    let isActive = true;
    const strikeAfter = (delayMsMax: number): void =>
      void clock.setTimer(prng.nextFloat() * delayMsMax, () => {
        if (isActive) world.pick(this.#faults)!(world);
      });
    this.#clients.isCalm = false;
    for (const machine of world.production) machine.saveImage();
    world.spawn(nemesis.run());
    for (let count = prng.nextInt(4); count > 0; count--) strikeAfter(FAULT_PHASE_MS);
    // A command that still runs at the end sees the cluster recover.
    const deadline = clock.setTimer(FAULT_PHASE_MS + 5_000, () => this.#heal(nemesis));
    for (await world.sleepUpTo(1_500); time.nowMs < endMs; await world.sleepUpTo(1_500)) {
      // Faults at random times would rarely meet the few milliseconds in which a command changes something.
      if (prng.chance(0.15)) strikeAfter(world.pick([20, 500])!);
      if (prng.chance(0.15)) nemesis.strikeSoon();
      await world.pick(this.#actions)!(world, this.#operator);
    }
    isActive = false;
    deadline.cancel();
    nemesis.halt();
    await checkStatus(world);
    this.#heal(nemesis);
  }

  #heal(nemesis: Nemesis): void {
    const world = this.#world;
    world.report("peace");
    nemesis.stop();
    world.archives.setFaults(NO_ARCHIVE_FAULTS);
    for (const machine of world.production) machine.start();
    this.#clients.isCalm = true;
  }

  async #checkMembers(): Promise<void> {
    const world = this.#world;
    await world.clock.sleep(DETECTION_MS);
    const serving = await this.#operator.findServing(world.needsRepair ? 0 : RECOVERY_MS);
    const failed = world.production.find((machine) => !serving.includes(machine));
    if (failed !== undefined && !world.needsRepair) world.fail(`${failed.name} does not recover`);
    await checkAgreement(world, serving);
    checkDivergenceReported(world, serving);
    await checkStatus(world);
    for (const machine of serving) await checkHistory(world, machine);
  }

  async #repair(): Promise<void> {
    const world = this.#world;
    for (const machine of world.machines) machine.setWallSkew(0);
    // An operator who finds a split brain stops the other side.
    for (const machine of world.machines) {
      if (machine.isRemoved && !world.production.includes(machine)) machine.stop();
    }
    await this.#operator.repair();
    await checkAgreement(world, world.production);
    world.revertedMs = Math.min(world.revertedMs, world.time.nowMs);
    await checkDeduplication(world);
    world.trace.endRollbacks();
    world.needsRepair = false;
  }

  /** Resolves to production's timeline, once all writes so far are reported as restorable. */
  async #waitForArchive(): Promise<string | undefined> {
    const world = this.#world;
    const [machine] = await this.#operator.findServing();
    const revision = machine?.sim?.api?.currentRevision ?? Infinity;
    for (const endMs = world.time.nowMs + RECOVERY_MS; ;) {
      const status = machine?.member?.features.backup.service.status();
      await world.clock.sleep(OBSERVE_MS);
      if ((status?.progress?.restorableRevision ?? 0) >= revision) return status?.timeline;
      if (world.time.nowMs < endMs) continue;
      world.fail(`the archive does not reach revision ${revision}: ${JSON.stringify(status)}`);
      return undefined;
    }
  }
}
