/** Checks what the production members serve, and what `kvorumctl status` says about them. */
import { RangeAtRequest, RangeRequest } from "@kvorum/proto";
import { ALL_KEYS } from "../../../packages/server/src/testing/sim/reference-model.ts";
import { REGISTERS } from "./clients.ts";
import { kvorumctl } from "./kvorumctl.ts";
import type { Machine } from "./machine.ts";
import { type State, toState } from "./trace.ts";
import type { World } from "./world.ts";

/** Longer than the faults that end by themselves. */
const READ_WAIT_MS = 20_000;

async function read(world: World, machine: Machine): Promise<State | undefined> {
  const response = await world.requestAt(machine, (api) =>
    api.range(RangeRequest.create(ALL_KEYS)),
  );
  return response && toState(response.header!.revision, response.kvs);
}

/** Reads from one member after another. Each must have gone through the state that the one before it has returned. */
export async function checkAgreement(world: World, machines: readonly Machine[]): Promise<void> {
  let previous: { readonly name: string; readonly state: State } | undefined;
  for (const machine of [...machines, ...machines.slice(0, 1)]) {
    const state = await read(world, machine);
    if (state === undefined) continue;
    const { name = "", state: earlier = state } = previous ?? {};
    const own = machine.states.get(earlier.revision) ?? earlier;
    if (state.revision < earlier.revision || own.text !== earlier.text) {
      world.fail(
        `${name} and ${machine.name} both serve, and differ at revision ${earlier.revision}`,
      );
    }
    previous = { name: machine.name, state };
  }
}

/** A member that holds writes which the serving ones lack must say so. */
export function checkDivergenceReported(world: World, serving: readonly Machine[]): void {
  for (const { name, id, member, states } of world.production) {
    const own = states.get(member?.core.state.store.currentRevision ?? 0);
    const rival = serving.find((other) => {
      const state = other.states.get(own?.revision ?? 0);
      const isPeer = other.member?.core.members.some((peer) => peer.id === id) === true;
      return isPeer && state !== undefined && state !== own;
    });
    if (rival === undefined) continue;
    world.count("divergence");
    if (member?.divergence.details === undefined) {
      world.fail(`${name} differs from ${rival.name}, and does not report it`);
    }
  }
}

export async function checkStatus(world: World): Promise<void> {
  if (world.production.length === 0) return;
  const countStarts = (): number => world.machines.reduce((sum, { starts }) => sum + starts, 0);
  const starts = countStarts();
  const { code, stdout } = await kvorumctl(world, "status -w json");
  if (code !== 0) return;
  const { members } = JSON.parse(stdout) as { members: readonly { name: string }[] };
  const machines = members.flatMap(({ name }) => world.find(name) ?? []);
  for (const machine of machines) {
    const endMs = world.time.nowMs + READ_WAIT_MS;
    while (machine.sim?.api?.isLearner !== true && (await read(world, machine)) === undefined) {
      // A fault or a removal that was under way may have ended the process since.
      if (countStarts() !== starts || machine.isRemoved) return;
      if (world.time.nowMs > endMs) {
        return world.fail(`status exits with 0, but ${machine.name} does not serve`);
      }
    }
  }
  await checkAgreement(world, machines);
}

/** A member must keep every revision that it has applied since its last snapshot or restore. */
export async function checkHistory(world: World, machine: Machine): Promise<void> {
  const { name, states, wasDiskFull } = machine;
  let revision = machine.sim?.api?.currentRevision ?? 0;
  // A full disk makes a member give up its history.
  if (wasDiskFull || !states.has(revision)) return;
  while (states.has(revision - 1)) revision--;
  const expected = states.get(revision)!;
  const problem = await world.requestAt(machine, async ({ features, getCaller }) => {
    const history = features.history.service;
    const { reach } = await history.revisionAt({ revision: 0, time: 0 }, getCaller);
    if (reach!.revision > revision) return `reaches only revision ${reach!.revision}`;
    const parts = [];
    for await (const { kvs } of history.rangeAt(
      RangeAtRequest.create({ ...ALL_KEYS, revision }),
      getCaller,
    ))
      parts.push(kvs);
    const { values } = toState(revision, parts.flat());
    world.count("checked history");
    const key = REGISTERS.find((each) => values.get(each) !== expected.values.get(each));
    return key && `has ${key}=${values.get(key)}`;
  });
  if (problem === undefined || states.get(revision) !== expected) return;
  world.fail(`${name} has applied revision ${revision}, but its history ${problem}`);
}

export function checkNotFenced(world: World): void {
  for (const { name, member, mayBeFenced } of world.production) {
    if (member?.features.rescue.monitor.isFenced === true && !mayBeFenced) {
      world.fail(`${name} is fenced, but no rescue has left it out`);
    }
  }
}
