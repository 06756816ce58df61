import { STORAGE_ENGINES, type StorageEngine } from "@kvorum/proto";
import { COMMANDS } from "./commands.ts";
import { AUTH_KINDS, type AuthKind } from "./scene.ts";
import { TOPOLOGIES, type Topology } from "./topologies.ts";

const SETUPS = AUTH_KINDS.flatMap((auth) => STORAGE_ENGINES.map((engine) => ({ auth, engine })));

/** In this many consecutive seeds, each situation meets each kind of auth on each engine, each topology and each command. */
export const ROTATIONS = Math.max(SETUPS.length, Object.keys(TOPOLOGIES).length);

/** `TOPOLOGY` gives every situation the same topology. */
export function rotate(
  situation: number,
  seed: number,
): { auth: AuthKind; engine: StorageEngine; topology: Topology; command: string } {
  const topologies = Object.keys(TOPOLOGIES) as Topology[];
  const commands = Object.keys(COMMANDS);
  // The situations take the topologies in reverse, so that each topology also meets each setup.
  const { TOPOLOGY: name = topologies.at((seed - situation) % topologies.length) } = process.env;
  const topology = topologies.find((each) => each === name);
  if (topology === undefined) throw new Error(`TOPOLOGY must be one of: ${topologies.join(", ")}`);
  return {
    ...SETUPS[(situation + seed) % SETUPS.length]!,
    command: commands[(situation + seed) % commands.length]!,
    topology,
  };
}
