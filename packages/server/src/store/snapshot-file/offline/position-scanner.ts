/**
 * Finds the position of a snapshot while it streams past, so that a pipe or an upload needs no temporary copy.
 *
 * etcd's pages come in any order, and its free pages hold both older and newer data. The scanner therefore summarizes
 * everything that looks like a page, and follows the references from the root only at the end.
 */
import { toBuffer } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { decodeMeta, type Meta } from "../bolt/meta.ts";
import { decodeBranch, decodeLeaf, isLeaf, type LeafElement } from "../bolt/page-decoder.ts";
import { PAGE_FLAG, PAGE_HEADER_BYTES, readPageHeader, readUint64 } from "../bolt/page.ts";
import { BUCKET_HEADER_BYTES } from "../bolt/tree-writer.ts";
import { parseRevisionKey } from "../buckets/key-bucket.ts";
import { META_KEY } from "../buckets/meta-bucket.ts";
import { BUCKET_NAME } from "../buckets/names.ts";
import { type SnapshotPosition, toPosition } from "./snapshot-position.ts";

export interface ScannedPosition extends SnapshotPosition {
  /** In hexadecimal. */
  readonly memberIds: readonly string[];
}

type NamedRecord = readonly [key: string, value: Buffer];

/** Most pages are leaves of bucket `key`. Their summary is the last revision. */
type PageSummary =
  number | { readonly children?: readonly number[]; readonly records?: readonly NamedRecord[] };

interface IncompletePage {
  readonly id: number;
  readonly lastId: number;
  readonly parts: Buffer[];
}

const META_KEYS: readonly string[] = Object.values(META_KEY);
const MEMBER_ID = /^[0-9a-f]{1,16}$/;

function toRecords({ key, value, isBucket }: LeafElement): NamedRecord[] {
  const name = toBuffer(key).toString();
  const isNeeded = isBucket || META_KEYS.includes(name) || MEMBER_ID.test(name);
  return isNeeded ? [[name, Buffer.from(value)]] : [];
}

/** Returns undefined for a malformed page, which is harmless if it is free. */
function summarize(bytes: Buffer): PageSummary | undefined {
  if (bytes.length < PAGE_HEADER_BYTES) return undefined;
  const page = { header: readPageHeader(bytes), bytes, file: "", offset: 0 };
  try {
    if (!isLeaf(page)) return { children: decodeBranch(page).map(({ child }) => child) };
    const elements = decodeLeaf(page);
    const last = elements.at(-1);
    return (last && parseRevisionKey(last.key)?.main) ?? { records: elements.flatMap(toRecords) };
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

export class PositionScanner {
  readonly #summaries: (PageSummary | undefined)[] = [];
  /** Several can overlap, because the overflow of a free page may have been reused. */
  #incomplete: IncompletePage[] = [];
  /** A string describes an invalid meta page. */
  #meta: Meta | string | undefined;
  #rest: Buffer = Buffer.alloc(0);

  /** The first chunk must hold the fields of the first meta page. A chunk's other pages must not change afterward. */
  add(chunk: Uint8Array): void {
    const meta = (this.#meta ??= decodeMeta(toBuffer(chunk)));
    if (typeof meta === "string") return;
    let bytes = this.#rest.length === 0 ? toBuffer(chunk) : Buffer.concat([this.#rest, chunk]);
    for (; bytes.length >= meta.pageSize; bytes = bytes.subarray(meta.pageSize)) {
      this.#addPage(bytes.subarray(0, meta.pageSize), meta);
    }
    this.#rest = bytes;
  }

  /** Returns undefined if the stream was not a readable database. */
  finish(): ScannedPosition | undefined {
    if (typeof this.#meta !== "object") return undefined;
    const buckets = this.#readTree(this.#summaries[this.#meta.root])?.records;
    const [keys, meta, members] = [BUCKET_NAME.key, BUCKET_NAME.meta, BUCKET_NAME.members].map(
      (name) => this.#readTree(this.#findRoot(buckets?.get(name))),
    );
    if (keys === undefined || meta === undefined) return undefined;
    const memberIds = [...(members?.records.keys() ?? [])];
    return { ...toPosition(meta.records, keys.lastRevision), memberIds };
  }

  #addPage(bytes: Buffer, { txid, highWater }: Meta): void {
    const id = this.#summaries.length;
    this.#summaries.push(undefined);
    const second = id === 1 ? decodeMeta(bytes) : undefined;
    if (typeof second === "object" && second.txid > txid) this.#meta = second;
    const header = readPageHeader(bytes);
    const isNode = header.flags === PAGE_FLAG.leaf || header.flags === PAGE_FLAG.branch;
    if (isNode && header.id === id && header.overflow < highWater) {
      this.#incomplete.push({ id, lastId: id + header.overflow, parts: [] });
    }
    for (const page of this.#incomplete) {
      page.parts.push(bytes);
      if (page.lastId > id) continue;
      this.#summaries[page.id] = summarize(page.id === id ? bytes : Buffer.concat(page.parts));
    }
    this.#incomplete = this.#incomplete.filter(({ lastId }) => lastId > id);
  }

  #findRoot(bucket: Buffer | undefined): PageSummary | undefined {
    if (bucket === undefined || bucket.length < BUCKET_HEADER_BYTES) return undefined;
    const root = readUint64(bucket, 0);
    return root === 0 ? summarize(bucket.subarray(BUCKET_HEADER_BYTES)) : this.#summaries[root];
  }

  #readTree(
    root: PageSummary | undefined,
  ): { records: Map<string, Buffer>; lastRevision: number } | undefined {
    const tree = { records: new Map<string, Buffer>(), lastRevision: 0 };
    const queue = [root];
    for (const page of queue) {
      // A tree with more pages than the file has a cycle.
      if (page === undefined || queue.length > this.#summaries.length) return undefined;
      if (typeof page === "number") {
        tree.lastRevision = Math.max(tree.lastRevision, page);
        continue;
      }
      for (const [key, value] of page.records ?? []) tree.records.set(key, value);
      for (const child of page.children ?? []) queue.push(this.#summaries[child]);
    }
    return tree;
  }
}
