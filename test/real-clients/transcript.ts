import { createHash } from "node:crypto";

const KV = /^([^,]+),([^,]*),(\d+),(\d+)$/;
const LINE_LENGTH_MAX = 300;

/** Shortens a long text to its start and a digest. */
export function abbreviate(text: string): string {
  if (text.length <= LINE_LENGTH_MAX) return text;
  const digest = createHash("sha256").update(text).digest("hex").slice(0, 12);
  return `${text.slice(0, 100)}… (${text.length} characters, SHA-256 ${digest})`;
}

/** The results that a client has seen, in a form that is the same on any server that behaves like etcd. */
export class Transcript {
  readonly lines: string[] = [];
  readonly #revisions = new Map<string, number>();

  record(label: string, output: string): void {
    // Go's protojson adds a space after a comma in some builds, and a client may quote that JSON in an error.
    const words = output.replaceAll(', "', ',"').split(" ");
    this.lines.push(`${label}: ${abbreviate(words.map((word) => this.#renumber(word)).join(" "))}`);
  }

  /** Other clients write to the same server, so revisions are numbered in the order of their first appearance. */
  #renumber(word: string): string {
    const [, key, value, version, revision] = KV.exec(word) ?? [];
    if (revision === undefined) return word;
    if (!this.#revisions.has(revision)) this.#revisions.set(revision, this.#revisions.size + 1);
    return `${key},${value},${version},#${this.#revisions.get(revision)}`;
  }
}

/** The outcome of the scenario on one server. */
export interface Run {
  readonly lines: readonly string[];
  readonly failure?: string;
}

/** A failure on etcd also counts, because two equal failures would prove nothing. */
export function findProblems(etcd: Run, kvorum: Run): string[] {
  const failures = Object.entries({ etcd, Kvorum: kvorum }).flatMap(([server, { failure }]) =>
    failure === undefined ? [] : `on ${server}: ${failure}`,
  );
  if (failures.length > 0) return failures;
  const length = Math.max(etcd.lines.length, kvorum.lines.length);
  return Array.from({ length }, (_, i) => [etcd.lines[i], kvorum.lines[i]])
    .filter(([expected, actual]) => expected !== actual)
    .flatMap(([expected, actual]) => [`etcd:   ${expected}`, `Kvorum: ${actual}`]);
}
