/** Builds in-memory segments in the current format or in that of the first release. */
import { putUint32 } from "../../../base/lib/bytes.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { WriteGroup, type LogHead } from "../write-group.ts";
import { readFrame } from "../record.ts";
import { encodeHeader, HEADER_BYTES } from "../segment-header.ts";

export type Build = "this" | "released";

export interface BuiltSegment {
  readonly bytes: Uint8Array;
  /** Where the last group starts and ends. */
  readonly lastGroupStart: number;
  readonly end: number;
  readonly entries: number;
  /** The number of entries in all groups but the last. */
  readonly entriesBeforeLastGroup: number;
}

const FREE_BYTES = 8192;

/** Builds a segment from `groups`, each a list of entry payloads. Zeros follow the last group. */
export function buildSegment(
  groups: readonly (readonly Uint8Array[])[],
  build: Build,
): BuiltSegment {
  const position = { index: 0, term: 0 };
  const hardState = { term: 0, vote: 0n, commit: 0 };
  let head: LogHead = { last: position, hardState, checkpoint: position, chain: 0 };
  const metadata = { clusterId: 1n, nodeId: 2n };
  const start = { metadata, sequence: 0, previous: position, hardState, checkpoint: position };
  const parts: Uint8Array[] = [encodeHeader({ ...start, chain: 0 })];
  let end = HEADER_BYTES;
  let lastGroupStart = end;
  for (const list of groups) {
    const group = new WriteGroup(head);
    for (const data of list) {
      group.addEntry({ index: group.head.last.index + 1, term: 1, type: "EntryNormal", data });
    }
    const bytes = Uint8Array.from(group.toBytes());
    head = build === "this" ? group.head : { ...group.head, chain: unseal(bytes, head.chain) };
    parts.push(bytes);
    lastGroupStart = end;
    end += bytes.length;
  }
  const entries = head.last.index;
  const entriesBeforeLastGroup = entries - groups.at(-1)!.length;
  const bytes = Uint8Array.from(Buffer.concat([...parts, new Uint8Array(FREE_BYTES)]));
  return { bytes, lastGroupStart, end, entries, entriesBeforeLastGroup };
}

/**
 * Converts a group to the format of the first release, which wrote zeros instead of header seals (see header-seal.ts).
 * Returns its last checksum.
 */
function unseal(group: Uint8Array, chain: number): number {
  let last = chain;
  for (let offset = 0; ;) {
    const frame = readFrame(group, offset);
    if (frame.status !== "intact") return last;
    group.fill(0, offset + 18, offset + 24);
    putUint32(group, offset + 4, last);
    last = crc32c(group, 0, offset + 4, frame.end);
    putUint32(group, offset, last);
    offset = frame.end;
  }
}
