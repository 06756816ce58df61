/**
 * The state that members share about their CAs. It travels between peers rather than through Raft: renewal must work
 * while expired certificates prevent a quorum, and a restored backup must not bring back CAs that it has no keys for.
 */
import type { KeyHolder, RotationPhase } from "@kvorum/proto";
import { isId } from "../../base/lib/json.ts";

/** The latest CA rotation. Certificates are in PEM. */
export interface Rotation {
  /** Increases with every phase of every rotation. */
  readonly generation: number;
  readonly phase: RotationPhase;
  readonly ca: string;
  /** The CAs that `ca` replaces. */
  readonly retiring: string;
  /** The certificates that link `ca` to a retiring CA. Empty if no retiring CA could sign it. */
  readonly crossChain: string;
  /** The members that receive the key of `ca`. */
  readonly signers: readonly string[];
}

export type Holder = Omit<KeyHolder, "isRemoved">;

export interface PkiState {
  readonly rotation?: Rotation | undefined;
  /** An entry is dropped only with its CA, so that a key's exposure is remembered after its holder is removed. */
  readonly holders: readonly Holder[];
}

export const EMPTY_STATE: PkiState = { holders: [] };

const PHASES: readonly unknown[] = ["distributing", "overlapping", "retiring", "complete"];

/** The order of the arguments does not matter, so members converge however they exchange their states. */
export function mergeStates(a: PkiState, b: PkiState): PkiState {
  const byKey = new Map<string, Holder>();
  for (const holder of [...a.holders, ...b.holders]) {
    const key = `${holder.id} ${holder.ca}`;
    // A member has no name until it has started.
    if (holder.name >= (byKey.get(key)?.name ?? "")) byKey.set(key, holder);
  }
  const holders = [...byKey].sort(([x], [y]) => (x < y ? -1 : 1)).map(([, holder]) => holder);
  return { rotation: laterRotation(a.rotation, b.rotation), holders };
}

function laterRotation(a: Rotation | undefined, b: Rotation | undefined): Rotation | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  if (a.generation !== b.generation) return a.generation > b.generation ? a : b;
  // Two members started a rotation at once. Neither has passed its first phase, which needs every member to agree.
  return a.ca >= b.ca ? a : b;
}

export function isSameRotation(a: Rotation | undefined, b: Rotation | undefined): boolean {
  return a?.generation === b?.generation && a?.ca === b?.ca;
}

/** Validates a state from a file or a peer. Throws `RangeError`. */
export function toState(value: unknown): PkiState {
  const { rotation, holders } = (value ?? {}) as Partial<PkiState>;
  const isValid =
    Array.isArray(holders) &&
    holders.every(isHolder) &&
    (rotation === undefined || isRotation(rotation));
  if (!isValid) throw new RangeError("invalid certificate state");
  return { rotation, holders };
}

function isHolder(holder: Partial<Holder> | null): boolean {
  return isId(holder?.id) && typeof holder?.name === "string" && typeof holder.ca === "string";
}

function isRotation(rotation: Partial<Rotation> | null): boolean {
  const { generation, phase, ca, retiring, crossChain, signers } = rotation ?? {};
  return (
    Number.isSafeInteger(generation) &&
    PHASES.includes(phase) &&
    [ca, retiring, crossChain].every((pem) => typeof pem === "string") &&
    Array.isArray(signers) &&
    signers.every(isId)
  );
}
