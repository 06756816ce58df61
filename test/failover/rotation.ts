import { STORAGE_ENGINES, type StorageEngine } from "@kvorum/proto";
import { COMMANDS } from "./commands.ts";
import { AUTH_KINDS, type AuthKind } from "./scene.ts";
import { TOPOLOGIES, type Topology } from "./topologies.ts";

const SETUPS = AUTH_KINDS.flatMap((auth) => STORAGE_ENGINES.map((engine) => ({ auth, engine })));

/** In this many consecutive seeds, each situation meets each kind of auth on each engine, each topology and each command. */
export const ROTATIONS = SETUPS.length;

export function rotate(
  situation: number,
  seed: number,
): { auth: AuthKind; engine: StorageEngine; topology: Topology; command: string } {
  const topologies = Object.keys(TOPOLOGIES) as Topology[];
  const commands = Object.keys(COMMANDS);
  // The situations take the topologies in reverse and with a shift, so that each topology also meets each setup.
  const index = seed - situation + Math.floor(situation / ROTATIONS);
  return {
    ...SETUPS[(situation + seed) % ROTATIONS]!,
    command: commands[(situation + seed) % commands.length]!,
    topology: topologies.at(index % topologies.length)!,
  };
}
