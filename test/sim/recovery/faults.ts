/** The faults that `Nemesis` lacks, because they lose data or need an operator afterward. */
import {
  ARCHIVE_OUTAGE,
  NO_ARCHIVE_FAULTS,
} from "../../../packages/server/src/testing/sim/sim-archive.ts";
import { DAY_MS } from "./archives.ts";
import type { Machine } from "./machine.ts";
import type { World } from "./world.ts";

export type Fault = (world: World) => void;

const CLOCK_JUMP_MS = 30 * DAY_MS;

/** Returns one machine, a majority or all of them. */
function pickVictims(world: World): Machine[] {
  const rest = world.production.filter(({ isHeld }) => !isHeld);
  const count = world.pick([
    1,
    Math.floor(rest.length / 2) + 1,
    Math.floor(rest.length / 2) + 1,
    rest.length,
  ])!;
  while (rest.length > count) rest.splice(world.prng.nextInt(rest.length), 1);
  return rest;
}

function startLater(world: World, machine: Machine, delayMsMax = 1_500): void {
  world.clock.setTimer(world.prng.nextFloat() * delayMsMax, () => {
    if (world.production.includes(machine)) machine.start();
  });
}

/** Lasts longer than a crash, so that the members fall far behind. */
function stopMachines(world: World, victims: readonly Machine[] = pickVictims(world)): void {
  for (const machine of victims) {
    machine.stop();
    startLater(world, machine, 12_000);
  }
}

function revertDisks(world: World): void {
  const age = 1 + world.prng.nextInt(4);
  const isSimultaneous = world.prng.chance(0.7);
  // Disks are usually reverted after an outage, from which the other machines return at their own pace.
  if (world.prng.chance(0.6)) stopMachines(world, world.production);
  for (const machine of pickVictims(world)) {
    const image = isSimultaneous ? machine.images.at(-age) : world.pick(machine.images);
    if (image === undefined) continue;
    world.report(`${machine.name}'s disk is reverted to revision ${image.revision}`);
    world.count("reverted disk");
    world.needsRepair = true;
    world.trace.beginRollback("truncation", image.revision);
    world.revertedMs = Infinity;
    machine.revert(image);
    startLater(world, machine);
  }
}

function jumpClocks(world: World): void {
  const skewMs = world.pick([CLOCK_JUMP_MS, CLOCK_JUMP_MS, -CLOCK_JUMP_MS])!;
  const isAtStart = world.prng.chance(0.5);
  for (const machine of pickVictims(world)) {
    world.report(`${machine.name}'s clock is off by ${skewMs / DAY_MS} days`);
    world.count("clock jump");
    machine.setWallSkew(skewMs);
    if (!isAtStart) continue;
    machine.stop();
    startLater(world, machine);
  }
}

function loseMachines(world: World): void {
  const victims = pickVictims(world);
  world.report(`[${victims.map(({ name }) => name).join()}] are lost`);
  world.count("lost machines");
  world.needsRepair = true;
  world.lose(victims);
}

/** A machine that has been given up, removed or left out of a rescue starts again with its old data. */
function startStray(world: World): void {
  const strays = world.machines.filter(
    ({ network, wasReady }) => network === world.network && wasReady,
  );
  const stray = world.pick(strays.filter((machine) => !world.production.includes(machine)));
  if (stray === undefined || !(stray.isRemoved || stray.isExcluded)) return;
  world.count("returned machine");
  stray.start();
}

function disturbArchive(world: World): void {
  const { prng, archives } = world;
  const unreliable = {
    ...NO_ARCHIVE_FAULTS,
    failure: 0.2,
    hang: 0.05,
    latencyMsMax: prng.nextFloat() * 300,
  };
  const [name, faults] = world.pick(
    Object.entries({ down: ARCHIVE_OUTAGE, unreliable, healthy: NO_ARCHIVE_FAULTS }),
  )!;
  archives.setFaults(faults);
  world.report(`the archive is ${name}`);
}

export const FAULTS: Readonly<Record<string, Fault>> = {
  stopMachines,
  revertDisks,
  jumpClocks,
  loseMachines,
  startStray,
  disturbArchive,
};
