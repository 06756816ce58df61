/**
 * Members with `--auto-join` under crashes, pauses, partitions and lost disks. No two machines may ever hold different
 * clusters. Odd seeds lose one disk at a time, and must recover by themselves with every acknowledged write. Even
 * seeds lose any disks and remove members, so they may end without a quorum. Half of each kind start some
 * members with an incomplete `--initial-cluster`. Joins are abandoned, successors are refused, and lost disks return.
 */
import type { KvorumMember } from "../../../packages/server/src/features/features.ts";
import { Prng } from "../../../packages/server/src/base/lib/testing/prng.ts";
import type { MemberSettings } from "../../../packages/server/src/member/member-options.ts";
import { randomSettings } from "../../../packages/server/src/testing/sim/cluster-config.ts";
import {
  CommitRecorder,
  Violation,
} from "../../../packages/server/src/testing/sim/commit-record.ts";
import { SimTime } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import { get, put } from "../../../packages/server/src/testing/sim/sim-cluster.ts";
import {
  NO_NETWORK_FAULTS,
  SimNetwork,
} from "../../../packages/server/src/testing/sim/sim-network.ts";
import { Machine, type Volume, type World } from "./machine.ts";

const FAULTS_MS = 120_000;
const RECOVERY_MS = 120_000;
const OPERATOR_URL = "http://operator:2380";
const TICK_MS = 250;

export interface SimulationOptions {
  readonly print?: ((line: string) => void) | undefined;
  /** See `World.takesSilenceForEmpty`. */
  readonly plant?: boolean;
}

export class Simulation implements World {
  readonly time: SimTime = new SimTime();
  readonly prng: Prng;
  readonly network: SimNetwork;
  readonly settings: MemberSettings;
  readonly machines: Machine[] = [];
  readonly unlisted: Machine[] = [];
  readonly takesSilenceForEmpty: boolean;
  readonly #clock = this.time.createClock();
  readonly #keepsQuorum: boolean;
  readonly #print: ((line: string) => void) | undefined;
  readonly #failure = Promise.withResolvers<never>();
  readonly #recorders = new Map<bigint, CommitRecorder>();
  readonly #acknowledged: { readonly clusterId: bigint; readonly key: string }[] = [];
  #partitions: (readonly [Machine, Machine])[] = [];
  /** The machines that last started with an incomplete list. */
  readonly #misconfigured = new Set<Machine>();
  readonly #volumes = new Map<Machine, Volume>();
  /** The machines whose settings the cluster has recorded. The operator configures the others again. */
  readonly #recorded = new Set<Machine>();
  #allowsTwoClusters = false;
  #drawsLists: boolean;
  #isWriting = true;
  #lostDisks = 0;

  constructor(seed: number, { print, plant = false }: SimulationOptions = {}) {
    this.prng = new Prng(seed);
    this.network = new SimNetwork(this.prng, this.#clock);
    this.settings = { ...randomSettings(this.prng), strictReconfigCheck: true };
    this.#keepsQuorum = seed % 2 === 1;
    this.#drawsLists = seed % 4 >= 2;
    this.takesSilenceForEmpty = plant;
    this.#print = print;
    const voters = this.#pick(this.#keepsQuorum ? [3, 3, 5] : [2, 3, 3, 5]);
    const replicas = this.prng.nextInt(2);
    // The replica's name sorts first, although it must not bootstrap.
    for (let position = 0; position < replicas + voters; position++) {
      this.machines.push(new Machine(this, `m${position + 1}`, position < replicas));
    }
    for (const machine of this.machines) machine.auditLog = machine.name;
  }

  /** Resolves to a summary, or rejects with the first violation. */
  async run(): Promise<string> {
    const ended = Promise.race([this.#runPhases(), this.#failure.promise]);
    await this.time.settle(ended, FAULTS_MS + 6 * RECOVERY_MS);
    return `${this.#lostDisks} disks lost, ${this.#recorders.size} clusters in turn, ${this.#acknowledged.length} writes acknowledged`;
  }

  /**
   * Every list includes the last machine, whose own list is complete. Members that list only each other cannot know of
   * a cluster behind a partition, and would rightly bootstrap.
   */
  listFor(machine: Machine): readonly Machine[] {
    const { machines, prng } = this;
    const last = machines.at(-1);
    if (this.unlisted.includes(machine)) return machines;
    this.#misconfigured.delete(machine);
    if (!this.#drawsLists || machine === last || !prng.chance(0.2)) return machines;
    const listed = machines.filter(
      (other) => other === machine || other === last || prng.chance(0.5),
    );
    this.#misconfigured.add(machine);
    this.report(`${machine.name} lists ${listed.map(({ name }) => name).join(" ")}`);
    return listed;
  }

  isPartitioned(from: Machine, to: Machine): boolean {
    return this.#partitions.some((link) => link[0] === from && link[1] === to);
  }

  applyPartitions(): void {
    this.network.heal();
    for (const [{ identity: from }, { identity: to }] of this.#partitions) {
      if (from !== undefined && to !== undefined) {
        this.network.disconnect(from.memberId, to.memberId);
      }
    }
  }

  recorderOf(clusterId: bigint): CommitRecorder {
    const holder = this.machines.find(
      ({ heldClusterId = clusterId }) => heldClusterId !== clusterId,
    );
    if (holder !== undefined && !this.#allowsTwoClusters) {
      throw new Violation(`a second cluster runs beside that of ${holder.name}`);
    }
    const recorder = this.#recorders.get(clusterId) ?? new CommitRecorder();
    this.#recorders.set(clusterId, recorder);
    return recorder;
  }

  report(event: string): void {
    this.#print?.(`${this.time.nowMs.toFixed(0)} ${event}`);
  }

  fail(error: Error): void {
    this.#failure.reject(error);
  }

  async #runPhases(): Promise<void> {
    this.#tick();
    this.network.faults = {
      ...NO_NETWORK_FAULTS,
      loss: this.prng.nextFloat() * 0.02,
      delayMeanMs: 5,
    };
    for (const machine of this.machines) this.#startLater(machine);
    while (this.time.nowMs < FAULTS_MS) {
      await this.#clock.sleep(this.prng.nextFloat() * this.#pick([300, 3_000, 10_000]));
      this.#injectFault();
    }
    this.network.faults = NO_NETWORK_FAULTS;
    this.#partition([]);
    this.#drawsLists = false;
    for (const machine of this.unlisted) machine.crash();
    this.#crash([...this.#misconfigured]);
    if (!(await this.#recover())) {
      if (!this.#keepsQuorum) this.#loseDisks(this.machines);
      if (this.#keepsQuorum || !(await this.#recover())) {
        const reasons = this.machines.map(({ name, waitReason }) => `${name}: ${waitReason}`);
        throw new Violation(`the cluster does not recover: ${reasons.join("; ")}`);
      }
    }
    this.#isWriting = false;
    if (this.#keepsQuorum) this.#checkSettings();
    if (this.#keepsQuorum && this.prng.chance(0.3)) await this.#bootWithoutVolumes();
    await this.#checkData();
  }

  #checkSettings(): void {
    const lacking = this.machines.find(({ name, auditLog }) => auditLog !== name);
    if (lacking !== undefined) throw new Violation(`${lacking.name} has lost its saved settings`);
  }

  /** The members form an empty cluster, and their volumes return one at a time. */
  async #bootWithoutVolumes(): Promise<void> {
    this.#allowsTwoClusters = true;
    const volumes = this.machines.map((machine) => machine.loseDisk());
    if (!(await this.#recover())) throw new Violation("empty members form no cluster");
    for (const [position, machine] of this.machines.entries()) {
      machine.attach(volumes[position]!);
      machine.start();
      await this.#clock.sleep(15_000);
      if (position === 0 && !machine.waitReason?.includes("may be the only copy")) {
        throw new Violation(`the first volume to return reports: ${machine.waitReason}`);
      }
    }
    if (!(await this.#recover())) throw new Violation("the original cluster does not return");
  }

  #injectFault(): void {
    const { prng, machines } = this;
    const machine = this.#pick(machines);
    const some = machines.filter(() => prng.chance(0.5));
    const others = machines.filter((other) => !some.includes(other));
    const links = some.flatMap((from) => others.map((to) => [from, to] as const));
    const loseDisk = (): void =>
      this.#loseDisksIfAllowed(
        this.#keepsQuorum ? [machine] : this.#pick([[machine], [machine], some, machines]),
      );
    this.#pick([
      loseDisk,
      loseDisk,
      () => this.#isolateBootstrapper(),
      () => this.#crash([machine]),
      () => this.#crash(some),
      () => machine.sim?.pause(prng.nextFloat() * 8_000),
      () =>
        this.#partition(
          prng.chance(0.3) ? links : [...links, ...links.map(([a, b]) => [b, a] as const)],
        ),
      () => this.#partition([]),
      () => this.#partition([]),
      () => this.#remove(machine),
      () => this.#returnVolume(),
      () => (prng.chance(0.5) ? this.#abandonJoin() : this.#refuseSuccessor(machine)),
    ])();
  }

  #abandonJoin(): void {
    if (this.unlisted.some(({ sim }) => sim !== undefined)) return;
    const machine = new Machine(this, `x${this.unlisted.length + 1}`, false);
    machine.abandonsJoin = true;
    this.unlisted.push(machine);
    machine.start();
  }

  /** An operator's learner takes the only place for a while. */
  #refuseSuccessor(machine: Machine): void {
    this.#leader?.membership.memberAdd([OPERATOR_URL], true).then(
      () => {
        if (this.time.nowMs < FAULTS_MS) this.#loseDisksIfAllowed([machine]);
        this.#clock.setTimer(10_000, () => this.#removeOperatorLearner());
      },
      (error: unknown) => this.report(`no learner is added: ${String(error)}`),
    );
  }

  #removeOperatorLearner(): void {
    const leader = this.#leader;
    const learner = leader?.core.members.find(({ peerURLs }) => peerURLs[0] === OPERATOR_URL);
    if (learner === undefined) return;
    leader!.membership
      .memberRemove(learner.id)
      .catch((error: unknown) => this.report(`the learner stays: ${String(error)}`));
  }

  /** The cluster has usually replaced the volume's member in the meantime. */
  #returnVolume(): void {
    if (!this.#keepsQuorum || this.#volumes.size === 0) return;
    const [machine, volume] = this.#pick([...this.#volumes]);
    if (!this.machines.every((other) => other === machine || other.hasServed)) return;
    this.#volumes.delete(machine);
    machine.attach(volume);
    this.#startLater(machine);
  }

  get #leader(): KvorumMember | undefined {
    return this.machines.find(({ sim }) => sim?.member?.isLeader === true && !sim.member.isRemoved)
      ?.sim?.member;
  }

  /** The member that would bootstrap is empty and hears from nobody, which independent faults rarely bring about. */
  #isolateBootstrapper(): void {
    const first = this.machines.find(({ isReadReplica }) => !isReadReplica)!;
    const others = this.machines.filter((other) => other !== first);
    this.#partition(others.flatMap((other) => [[first, other] as const, [other, first] as const]));
    this.#loseDisksIfAllowed([first]);
  }

  #loseDisksIfAllowed(lost: readonly Machine[]): void {
    const isSafe = this.machines.every((other) => lost.includes(other) || other.hasServed);
    if (isSafe || !this.#keepsQuorum) this.#loseDisks(lost);
  }

  #partition(links: (readonly [Machine, Machine])[]): void {
    this.report(`partitions: ${links.map(([from, to]) => `${from.name}>${to.name}`).join(" ")}`);
    this.#partitions = links;
    this.applyPartitions();
  }

  #crash(machines: readonly Machine[]): void {
    for (const machine of machines) {
      machine.crash();
      this.#startLater(machine);
    }
  }

  #loseDisks(machines: readonly Machine[]): void {
    this.#lostDisks += machines.length;
    for (const machine of machines) {
      if (machine.hasServed) this.#recorded.add(machine);
      const volume = machine.loseDisk();
      if (volume.clusterId !== undefined) this.#volumes.set(machine, volume);
      if (!this.#recorded.has(machine)) machine.auditLog = machine.name;
    }
    this.#crash(machines);
  }

  #remove({ name, identity }: Machine): void {
    const leader = this.#leader;
    if (this.#keepsQuorum || leader === undefined || identity === undefined) return;
    leader.membership.memberRemove(identity.memberId).then(
      () => this.report(`${name} is removed`),
      (error: unknown) => this.report(`${name} is not removed: ${String(error)}`),
    );
  }

  #startLater(machine: Machine): void {
    this.#clock.setTimer(this.prng.nextFloat() * this.#pick([200, 5_000]), () => machine.start());
  }

  /** Writes a key, and stands in for the streams that the real transport keeps between all members. */
  #tick(): void {
    this.#clock.setTimer(TICK_MS, () => this.#tick());
    for (const { sim } of this.machines) {
      const member = sim?.member;
      for (const { id } of member?.core.members ?? []) {
        if (id !== member!.identity.memberId) {
          this.network.transmit(member!.identity.memberId, id, () => {});
        }
      }
    }
    const { isServing, sim, identity } = this.#pick(this.machines);
    if (!this.#isWriting || !isServing) return;
    const key = `key-${this.time.nowMs}`;
    put(sim!.api!, key, "value").then(
      () => this.#acknowledged.push({ clusterId: identity!.clusterId, key }),
      // The write may or may not have been applied.
      () => {},
    );
  }

  /** Resolves to true once every machine serves in its role, and the member list has no other entry. */
  async #recover(): Promise<boolean> {
    const endMs = this.time.nowMs + RECOVERY_MS;
    // Lets pauses, delayed requests and removals end.
    await this.#clock.sleep(20_000);
    while (this.time.nowMs < endMs) {
      for (const machine of this.machines) {
        if (!this.#keepsQuorum && machine.waitReason?.includes("restart it to discard")) {
          machine.crash();
        }
        machine.start();
      }
      this.#removeOperatorLearner();
      if (this.machines.every((machine) => this.#isSettled(machine))) return true;
      await this.#clock.sleep(TICK_MS);
    }
    return false;
  }

  #isSettled({ isServing, sim }: Machine): boolean {
    if (!isServing) return false;
    const { core, leaderId } = sim!.member!;
    const hasMachine = (id: bigint, isLearner: boolean): boolean =>
      this.machines.some(
        (machine) => machine.identity?.memberId === id && machine.isReadReplica === isLearner,
      );
    // An abandoned learner stays until another member needs its place.
    const members = core.members.filter(
      ({ isLearner, peerURLs }) =>
        !isLearner || !this.unlisted.some(({ peerUrl }) => peerUrl === peerURLs[0]),
    );
    return (
      hasMachine(leaderId, false) &&
      members.length === this.machines.length &&
      members.every(({ id, isLearner }) => hasMachine(id, isLearner))
    );
  }

  async #checkData(): Promise<void> {
    const [first] = this.machines;
    await put(first!.sim!.api!, "last", "value");
    const { clusterId } = first!.identity!;
    const writes = this.#acknowledged.filter(
      (write) => this.#keepsQuorum || write.clusterId === clusterId,
    );
    const keys = ["last", ...writes.map(({ key }) => key)];
    for (const { name, sim } of this.machines) {
      const values = await Promise.all(keys.map((key) => get(sim!.api!, key)));
      const lost = keys.find((_key, position) => values[position] !== "value");
      if (lost !== undefined) {
        throw new Violation(`${name} lacks the acknowledged write of ${lost}`);
      }
    }
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.prng.nextInt(items.length)]!;
  }
}
