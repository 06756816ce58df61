/**
 * Masks the parts of a response that necessarily differ between two servers: IDs, ports, Raft terms and
 * indexes, sizes on disk, and remaining lease TTLs. Each value is replaced by a placeholder, so it must still
 * be present at the same path on both servers.
 */
import type { Tree } from "./wire-tree.ts";

/** Fields with server-specific values, in any message. */
const SERVER_SPECIFIC_FIELDS = new Set([
  "raft_term",
  "raftTerm",
  "raftIndex",
  "raftAppliedIndex",
  "dbSize",
  "dbSizeInUse",
]);

/** The maximum duration of a run. A remaining TTL within this margin of the granted TTL is masked. */
const LEASE_SLACK_SECONDS = 120;

type Message = { readonly [name: string]: Tree };

/** Maps one server's values to placeholders. */
export class Placeholders {
  readonly #numbers = new Map<string, string>();
  readonly #texts = new Map<string, string>();

  /** Registers a placeholder for an integer, and for its decimal form inside strings. */
  addNumber(value: bigint, name: string): void {
    if (value === 0n) return;
    this.#numbers.set(String(value), name);
    const unsigned = String(BigInt.asUintN(64, value));
    if (unsigned.length > 12) this.#texts.set(unsigned, name);
  }

  text(value: string, name: string): void {
    this.#texts.set(value, name);
  }

  maskText(text: string): string {
    let masked = this.#numbers.get(text.replace(/n$/, "")) ?? text;
    for (const [value, name] of this.#texts) masked = masked.replaceAll(value, name);
    // Go's protobuf library separates the fields of a message by one space or two, depending on a hash of the executable.
    return masked.replace("  alarm:", " alarm:");
  }

  maskNumber(value: number): Tree {
    return this.#numbers.get(String(value)) ?? value;
  }
}

function remainingTtl(message: Message): Tree | undefined {
  const { TTL, grantedTTL } = message;
  if (typeof TTL !== "number" || typeof grantedTTL !== "number") return TTL;
  return TTL <= grantedTTL && TTL >= grantedTTL - LEASE_SLACK_SECONDS ? "<time left>" : TTL;
}

const sorted = (values: Tree): Tree =>
  Array.isArray(values)
    ? [...(values as readonly Tree[])].sort((a, b) =>
        JSON.stringify(a) < JSON.stringify(b) ? -1 : 1,
      )
    : values;

/** Sorts a list that etcd stores in a Go map and therefore returns in random order. */
export function sortField(tree: Tree, field: string): Tree {
  if (typeof tree !== "object" || Array.isArray(tree)) return tree;
  const message = tree as Message;
  const values = message[field];
  return values === undefined ? tree : { ...message, [field]: sorted(values) };
}

function normalizeMessage(message: Message, placeholders: Placeholders): Tree {
  const result: Record<string, Tree> = {};
  for (const [field, value] of Object.entries(message)) {
    if (SERVER_SPECIFIC_FIELDS.has(field)) result[field] = `<${field}>`;
    else result[field] = normalize(value, placeholders);
  }
  const ttl = remainingTtl(message);
  if (ttl !== undefined) result["TTL"] = ttl;
  return result;
}

export function normalize(tree: Tree, placeholders: Placeholders): Tree {
  if (typeof tree === "number") return placeholders.maskNumber(tree);
  if (typeof tree === "string") return placeholders.maskText(tree);
  if (typeof tree === "boolean") return tree;
  if (Array.isArray(tree)) {
    return (tree as readonly Tree[]).map((item) => normalize(item, placeholders));
  }
  return normalizeMessage(tree as Message, placeholders);
}
