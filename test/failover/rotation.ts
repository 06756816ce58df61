import { STORAGE_ENGINES, type StorageEngine } from "@kvorum/proto";
import { AUTH_KINDS, type AuthKind } from "./scene.ts";

const SETUPS = AUTH_KINDS.flatMap((auth) => STORAGE_ENGINES.map((engine) => ({ auth, engine })));

/** In this many consecutive seeds, each situation meets each kind of auth on each engine. */
export const ROTATIONS = SETUPS.length;

export function rotate(situation: number, seed: number): { auth: AuthKind; engine: StorageEngine } {
  return SETUPS[(situation + seed) % ROTATIONS]!;
}
