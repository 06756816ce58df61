/** Sends writes with IDs, and copies of them, across the restores and rescues that kvorumctl runs. */
import { toPutRequest } from "@kvorum/proto";
import { parseWriteId } from "../../../packages/server/src/base/lib/write-id.ts";
import type { Machine } from "./machine.ts";
import type { World } from "./world.ts";

interface Write {
  readonly id: string;
  readonly createdMs: number;
  revision?: number;
}

const RECOVERY_MS = 30_000;

function createWrite(world: World): Promise<Write | undefined> {
  const nonce = Buffer.from(world.prng.bytes(8)).toString("hex");
  return world.request((api) => {
    const position = api.getLogPosition();
    return position === undefined
      ? undefined
      : { id: `${position}.${nonce}`, createdMs: world.time.nowMs };
  });
}

/** Resolves to true if the attempt succeeds. */
async function send(world: World, write: Write, machine: Machine | undefined): Promise<boolean> {
  const isReplaced = write.createdMs < world.replacedMs;
  if (isReplaced) world.count("copy after a restore or a rescue");
  const attempt = {
    id: parseWriteId(write.id),
    isResend: world.prng.chance(0.5),
    onRecordedError: () => {},
  };
  const request = toPutRequest({ key: "/resent", value: write.id });
  const response = await world.requestAt(machine, (api) =>
    api.withCall({ isCanceled: false, writeAttempt: attempt }).put(request),
  );
  if (response === undefined) return false;
  // Reverted disks bring back an earlier epoch, and lose a write together with its record.
  if (write.createdMs <= world.revertedMs) return true;
  const { revision } = response.header!;
  if (write.revision !== undefined) world.count("repeated response");
  write.revision ??= revision;
  if (isReplaced) world.fail(`${write.id} crosses a restore or a rescue`);
  if (revision !== write.revision)
    world.fail(`${write.id} was applied at ${write.revision} and ${revision}`);
  return true;
}

export class ResentWrites {
  readonly #world: World;
  readonly #writes: Write[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Sends a new write, a copy of a recent one, and a copy of any. */
  async step(): Promise<void> {
    const [world, writes] = [this.#world, this.#writes];
    const created = await createWrite(world);
    if (created !== undefined) writes.push(created);
    const sent = [created, world.pick(writes.slice(-4)), world.pick(writes)].filter(
      (write) => write !== undefined,
    );
    await Promise.all(sent.map((write) => send(world, write, world.pick(world.production))));
  }
}

/** Checks that all members of a repaired cluster respond to attempts of one new write. */
export async function checkDeduplication(world: World): Promise<void> {
  for (
    const endMs = world.time.nowMs + RECOVERY_MS;
    world.time.nowMs < endMs;
    await world.clock.sleep(500)
  ) {
    const write = await createWrite(world);
    if (write === undefined) continue;
    const results = await Promise.all(
      world.production.map((machine) => send(world, write, machine)),
    );
    if (!results.includes(false)) return world.count("checked deduplication");
  }
  world.fail("deduplication does not recover");
}
