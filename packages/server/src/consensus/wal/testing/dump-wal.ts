import type { FileSystem } from "../../../base/env/file-system.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { WalRecord } from "../record.ts";
import { listSegments, readSegmentBytes } from "../segment-files.ts";
import { decodeHeader, type SegmentHeader } from "../segment-header.ts";
import { readSegment } from "../segment-reader.ts";

export type WalDumpItem =
  | { readonly kind: "segment"; readonly path: string; readonly header: SegmentHeader }
  | {
      readonly kind: "record";
      readonly path: string;
      readonly offset: number;
      readonly record: WalRecord;
    }
  | { readonly kind: "torn"; readonly path: string; readonly offset: number }
  | { readonly kind: "corrupt"; readonly path: string; readonly message: string };

/**
 * Yields everything in the files of a log, including overwritten entries. It does not
 * modify the files. Corruption is reported as an item after the intact records of its file, and the following
 * files are still dumped.
 */
export async function* dumpWal(fs: FileSystem, directory: string): AsyncGenerator<WalDumpItem> {
  const segments = await listSegments(fs, directory);
  for (const { path } of segments) {
    yield* dumpSegment(await readSegmentBytes(fs, path), path, path === segments.at(-1)!.path);
  }
}

function dumpSegment(bytes: Uint8Array, path: string, last: boolean): WalDumpItem[] {
  const items: WalDumpItem[] = [];
  try {
    const header = decodeHeader(bytes, path);
    items.push({ kind: "segment", path, header });
    const content = readSegment(
      bytes,
      { path, chain: header.chain, isLast: last },
      (record, offset) => {
        items.push({ kind: "record", path, offset, record });
      },
    );
    if (content.tail === "torn") items.push({ kind: "torn", path, offset: content.goodEnd });
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    items.push({ kind: "corrupt", path, message: error.message });
  }
  return items;
}
