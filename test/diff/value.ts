/**
 * Request arguments of an operation sequence. They are plain JSON with the schema's field names, so that a
 * sequence can be printed, shrunk and replayed. Values known only at run time, such as the current revision
 * or a member ID, are written as references, as are values too long to print.
 */

/** A placeholder for a number or string. It is resolved per run, and sometimes per server. */
export type Reference =
  /** The latest revision seen in any response, plus this number. */
  | { readonly $rev: number }
  /** The revision of the last successful compaction (0 if there was none), plus this number. */
  | { readonly $compacted: number }
  /** The ID of the n-th lease with a server-assigned ID. */
  | { readonly $lease: number }
  /** The ID of the member that receives the request. */
  | { readonly $member: true }
  /** The ID of the n-th added member. */
  | { readonly $added: number }
  /** An integer that a double cannot hold exactly, in decimal. */
  | { readonly $big: string }
  /** The `$repeat` string, repeated `count` times. */
  | { readonly $repeat: string; readonly count: number };

/** Bytes are Latin-1 strings. An object represents a message. */
export type Value = number | string | boolean | Reference | readonly Value[] | Fields;

/** Fields by their names in the schema. `$raw` appends hexadecimal bytes unchanged. */
export interface Fields {
  readonly [name: string]: Value;
}

/** The values that references resolve to, on one server at one point in a run. */
export interface Bindings {
  readonly revision: number;
  readonly compacted: number;
  readonly memberId: bigint;
  readonly leases: readonly bigint[];
  readonly added: readonly bigint[];
}

export function isReference(value: Value): value is Reference {
  return (
    typeof value === "object" &&
    !Array.isArray(value) &&
    /^\$(?!raw)/.test(Object.keys(value)[0] ?? "")
  );
}

/** Resolves a reference. A reference to a lease or member that was never created resolves to the unused ID 404. */
export function resolve(reference: Reference, bindings: Bindings): bigint | string {
  if ("$rev" in reference) return BigInt(bindings.revision + reference.$rev);
  if ("$compacted" in reference) return BigInt(bindings.compacted + reference.$compacted);
  if ("$lease" in reference) return bindings.leases[reference.$lease] ?? 404n;
  if ("$member" in reference) return bindings.memberId;
  if ("$added" in reference) return bindings.added[reference.$added] ?? 404n;
  if ("$big" in reference) return BigInt(reference.$big);
  return reference.$repeat.repeat(reference.count);
}
